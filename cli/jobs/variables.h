// SPDX-License-Identifier: Apache-2.0
// Turns subtrees into the environment variables of `curlew run`: PATH/db/max-size is DB_MAX_SIZE.
#pragma once

#include "cli/text/arguments.h"
#include "cli/text/json.h"

// The options of `curlew run`.
struct variable_rules {
    const char *prefix;         // NULL: none
    bool keep_case;             // names do not become capitals
    struct argument_texts kept; // for these names, the environment's value wins
    bool override;              // for all other names, the znode's value wins
};

// Reports an option that cannot be meant, and returns false for it.
bool variables_check_rules(const struct variable_rules *rules);
// Adds the values below `path` to the object `variables`, and replaces those of the same name.
// `subtree` is the reply of view=object. Reports each znode that cannot be a variable. Returns
// false if there is one, or if no value has text.
bool variables_add(struct json_object *variables, const struct variable_rules *rules,
                   const char *path, struct json_object *subtree);
// Gives the kept variables the environment's values. Reports each variable for which the
// environment has another value and the rules do not say which wins. Returns false if there is one.
bool variables_reconcile(struct json_object *variables, const struct variable_rules *rules);
// Returns this process's environment, with `variables` in place of those of the same name. It is
// never freed.
char **variables_environment(struct json_object *variables);
