// SPDX-License-Identifier: Apache-2.0
// Reads the exports of Consul (an array) and etcd (an object with `kvs`). Values are base64 in
// both, and so are etcd's keys.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "cli/copy/copy_lines.h"
#include "cli/client/target.h"

// "app", "app/" and "/app" are one znode, so at most one of them may have a value.
static const char *take_entry(struct copy *copy, struct json_object *entry, struct buffer *key,
                              bool valued)
{
    const char *value = json_text(entry, "value");

    if (key->length == 0 || memchr(key->data, '\0', key->length) != NULL)
        return "is not an export of Consul or etcd: it has an entry without a key";
    char *path = copy_top(target_text(key));
    struct item *item = copy_put(copy, path);
    free(path);
    if (item->value.length > 0 && value[0] != '\0') {
        notify("the key %s maps to the same znode as another key", brief(target_text(key)).text);
        return "has two values for one znode";
    }
    item->valued |= valued;
    item->live = json_number(entry, "lease") != 0;
    item->left_out = item->live ? "it has a lease" : NULL;
    bool is_text = json_is_null(entry, "value") ||
                   json_object_is_type(json_member(entry, "value"), json_type_string);
    return is_text && json_decode(value, &item->value) ? NULL : "has a value that is not base64";
}

// etcd omits empty values, and with --keys-only all values. So if no entry of an export has a
// value, its values count as unknown.
const char *copy_take_foreign(struct copy *copy, struct json_object *value)
{
    struct json_object *entries = json_is_null(value, "kvs") ? value : json_member(value, "kvs");
    size_t count = json_length(entries);
    const char *wrong = NULL;
    struct buffer key = {0};
    bool valued = false;

    for (size_t i = 0; i < count; i++)
        valued |= !json_is_null(json_object_array_get_idx(entries, i), "value");
    for (size_t i = 0; i < count && wrong == NULL; i++) {
        struct json_object *entry = json_object_array_get_idx(entries, i);
        buffer_clear(&key);
        if (entries != value)
            json_decode(json_text(entry, "key"), &key);
        else if (!json_has_nul(entry, "key"))
            buffer_text(&key, json_text(entry, "key"));
        wrong = take_entry(copy, entry, &key, valued);
    }
    if (copy->lack == NULL && json_number(value, "count") > (int64_t)count)
        copy->lack = memory_format("etcd has %" PRId64 " keys, but the input has %zu",
                                   json_number(value, "count"), count);
    buffer_deinit(&key);
    return wrong;
}
