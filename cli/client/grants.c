// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/client/grants.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "cli/text/output.h"

struct json_object *grants_read(char *const *arguments)
{
    struct json_object *grants = json_object_new_object();

    for (; *arguments != NULL; arguments++) {
        const char *level = strrchr(*arguments, '=');
        if (level == NULL || **arguments != '/') {
            fprintf(stderr, "curlew: \"%s\" is not a grant; it must be like /web=write\n",
                    *arguments);
            json_object_put(grants);
            return NULL;
        }
        struct buffer path = {0};
        buffer_append(&path, *arguments, (size_t)(level - *arguments));
        buffer_u8(&path, '\0');
        json_add_text(grants, (const char *)path.data, level + 1);
        buffer_deinit(&path);
    }
    return grants;
}

void grants_print(struct json_object *grants)
{
    if (!json_object_is_type(grants, json_type_object))
        return;
    json_object_object_foreach(grants, path, level)
    {
        output_text(path, strlen(path));
        printf("\t%s\n", json_object_get_string(level));
    }
}

void token_make(char into[TOKEN_MAX])
{
    snprintf(into, TOKEN_MAX, "clw_%016" PRIx64 "%016" PRIx64, random_u64(), random_u64());
}
