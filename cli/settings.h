// SPDX-License-Identifier: Apache-2.0
// Which cluster is meant, and how one gets in: from the environment, or for `@NAME` from the section of that name in
// ~/.config/curlew/config. Secrets come from files and commands only.
#pragma once

#include <stdbool.h>

#include "base/failure.h"
#include "cli/token_source.h"

enum { SETTINGS_NODES_MAX = 16 };

struct settings {
    char *nodes[SETTINGS_NODES_MAX]; // URLs without a slash at their end, in the order of asking
    unsigned node_count;
    char *authority; // PEM certificates that a node's must descend from; NULL: those of the system
    char *certificate; // PEM certificate to show, and its key; NULL: none
    char *key;
    char *token;                 // the first one; NULL: none
    struct token_source *source; // has the newest token; NULL: none
    bool confirm;                // each change is asked about on a terminal
};

// `name`: of the cluster, NULL for that of the environment. Errors, with a sentence: USAGE;
// UNAUTHENTICATED if only the token is missing, and its source may have one later.
enum error settings_load(const char *name, struct settings *settings, struct failure *failure);
// Sets `token` from the source. Returns whether there is one.
bool settings_take_token(struct settings *settings);
// Prints the names that `@` may stand before, a line each, as far as they begin like this.
void settings_list(const char *begin);
void settings_deinit(struct settings *settings);
