// SPDX-License-Identifier: Apache-2.0
// Turns subtrees into the environment variables of `curlew run`: PATH/db/max-size is DB_MAX_SIZE.
#pragma once

#include "cli/text/json.h"

// Adds the values below `path` to the object `variables`, and replaces those of the same name.
// `subtree` is the reply of view=object. Reports each znode that cannot be a variable. Returns
// false if there is one, or if no value has text.
bool variables_add(struct json_object *variables, const char *prefix, const char *path,
                   struct json_object *subtree);
// Returns this process's environment, followed by the variables that it lacks. It is never freed.
// Warns if an empty variable hides a value, as Compose makes one from an unset variable.
char **variables_environment(struct json_object *variables);
