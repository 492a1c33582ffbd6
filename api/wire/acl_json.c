// SPDX-License-Identifier: Apache-2.0
// Reads and writes access lists as JSON. Error details quote the invalid entry.
#include "api/wire/acl_json.h"

#include <string.h>

enum {
    ENTRIES_MAX = 256, // more entries do not fit into a list
    SHOWN_BYTES = 100,
};

static enum error add(struct buffer *list, const struct json_string_value *text, const char *where,
                      const struct principal *principal, struct problem *problem)
{
    const char *reason =
        "an entry must be scheme:id:permissions, with permissions as letters from \"cdrwa\"";
    size_t shown = text->length < SHOWN_BYTES ? text->length : SHOWN_BYTES;
    struct acl_words words;

    if (acl_read_words(text->text, text->length, &words) &&
        acl_add(list, &words, principal, &reason) == ERROR_OK)
        return ERROR_OK;
    return problem_set(problem, ERROR_INVALID_ACL, "\"%.*s\" in \"acl\" of %s: %s", (int)shown,
                       text->text, where, reason);
}

enum error acl_json_read(struct json_object *object, const char *where,
                         const struct principal *principal, struct buffer *list, struct acl *acl,
                         enum json_presence *presence, struct problem *problem)
{
    struct json_string_value texts[ENTRIES_MAX];
    const char *reason;
    size_t count;

    *acl = (struct acl){0};
    enum error error =
        json_get_texts(object, "acl", where, texts, ENTRIES_MAX, &count, presence, problem);
    if (error != ERROR_OK || *presence == JSON_ABSENT)
        return error;
    for (size_t i = 0; i < count && error == ERROR_OK; i++)
        error = add(list, &texts[i], where, principal, problem);
    if (error == ERROR_OK && acl_take(list, acl, &reason) != ERROR_OK)
        error = problem_set(problem, ERROR_INVALID_ACL, "\"acl\" of %s: %s", where, reason);
    return error;
}

void acl_json_write(struct json_writer *json, struct acl acl, bool plain)
{
    struct buffer text = {0};
    struct acl_entry entry;

    json_key(json, "acl");
    json_open(json, '[');
    if (acl.length == 0)
        json_put_string(json, "world:anyone:cdrwa");
    while (acl_next(&acl, &entry)) {
        buffer_clear(&text);
        acl_write_entry(&text, &entry, plain);
        json_put_text(json, text.data, text.length);
    }
    json_close(json, ']');
    buffer_deinit(&text);
}
