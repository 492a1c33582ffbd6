// SPDX-License-Identifier: Apache-2.0
// Parses and prints grants such as `/web=write`, and generates tokens.
#pragma once

#include "cli/text/json.h"

enum { TOKEN_MAX = 64 };

// Parses NULL-terminated arguments, which may be none, into a JSON object. Returns NULL after
// reporting an invalid grant.
struct json_object *grants_read(char *const *arguments);
// Prints one line per grant: the path, a tab and the level.
void grants_print(struct json_object *grants);
// Generates a token on the client, so that the request that registers it can be repeated safely.
void token_make(char into[TOKEN_MAX]);
