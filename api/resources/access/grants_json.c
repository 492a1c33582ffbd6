// SPDX-License-Identifier: Apache-2.0
// Converts grants between JSON and their stored form.
#include "api/resources/access/grants_json.h"

#include <string.h>

enum error grants_json_read(struct json_object *object, const char *where, struct buffer *into,
                            enum json_presence *presence, struct problem *problem)
{
    struct json_pair pairs[GRANTS_MAX];
    struct grant grants[GRANTS_MAX];
    const char *reason = NULL;
    size_t count;

    enum error error =
        json_get_pairs(object, "grants", where, pairs, GRANTS_MAX, &count, presence, problem);
    if (error != ERROR_OK)
        return error;
    for (size_t i = 0; i < count; i++) {
        enum level level = level_parse(pairs[i].text, pairs[i].length);
        if (level == LEVEL_COUNT)
            return problem_set(problem, ERROR_BAD_JSON,
                               "the grant on \"%.200s\" must be \"none\", \"read\", \"write\" or "
                               "\"admin\"",
                               pairs[i].name);
        grants[i] = (struct grant){
            .path = pairs[i].name, .path_length = strlen(pairs[i].name), .level = (uint8_t)level};
    }
    if (grants_write(into, grants, count, &reason) != ERROR_OK)
        return problem_set(problem, ERROR_BAD_JSON, "\"grants\" of %s: %s", where, reason);
    return ERROR_OK;
}

void grants_json_write(struct json_writer *json, struct grants grants)
{
    struct grant grant;

    json_key(json, "grants");
    json_open(json, '{');
    while (grants_next(&grants, &grant)) {
        json_key_text(json, grant.path, grant.path_length);
        json_put_string(json, level_name((enum level)grant.level));
    }
    json_close(json, '}');
}

void grants_json_write_principal(struct json_writer *json, const struct principal *principal)
{
    json_known_string(json, "user", principal->name);
    if (principal->requester.kind == REQUESTER_USER) {
        grants_json_write(json, (struct grants){principal->grants.data, principal->grants.length});
        return;
    }
    json_key(json, "grants");
    json_open(json, '{');
    json_member_string(json, "/", level_name(principal_level(principal, "/", 1, NULL)));
    json_close(json, '}');
}
