// SPDX-License-Identifier: Apache-2.0
// Tokens as clients hold them: "clw_" and 32 hexadecimal digits, or a text that the user chose
// (rules in root_token.h). Only the SHA-256 is passed on to the node. The text itself is in no log,
// command or state.
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "storage/command/command.h"

enum { TOKEN_MADE_MAX = 4 + 32 + 1 }; // with the NUL

// Generates a random token.
void token_make(char text[TOKEN_MADE_MAX]);
void token_hash(const char *text, size_t length, uint8_t hash[TOKEN_HASH_BYTES]);
