// SPDX-License-Identifier: Apache-2.0
// Root tokens, which allow everything on this node. Each start generates one and writes it to a
// file beside the database. Anyone who can read that file has the data already, so this needs no
// setup and the token cannot be lost. The operator may supply a second one in a file, the same on
// every node.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/credentials/loader.h"

#define ROOT_TOKEN_FILE "root-token" // one line, readable only by its owner

// The form of a token that a user chooses: letters, digits and -._~+/=, with at least
// TOKEN_TEXT_VARIETY different characters.
enum { TOKEN_TEXT_MIN = 32, TOKEN_TEXT_MAX = 200, TOKEN_TEXT_VARIETY = 10 };
bool token_text_valid(const char *text, size_t length);

struct root_token;

// Writes the token file in `directory`, which is created if absent, and keeps the file locked for
// the life of the token. `given` is the path of the operator's file; NULL: none. It is read through
// `loader`, as loader_add does; close the token only after loader_stop. Errors: LOCKED, IO,
// DISK_FULL, with a message.
enum error root_token_open(uint16_t node, const char *directory, const char *given,
                           struct loader *loader, struct root_token **token,
                           struct failure *failure);
void root_token_close(struct root_token *token);

// Returns whether the text is one of the root tokens; false if `token` is NULL. Compares in
// constant time. Thread: any.
bool root_token_is(struct root_token *token, const char *text, size_t length);
// Returns a number that changes whenever the operator's token is replaced by a different one. A
// client that authenticated as root before that must do so again. Thread: any.
uint64_t root_token_generation(const struct root_token *token);
// Returns the node number in a text that has the form of a generated root token, otherwise 0.
uint16_t root_token_node(const char *text, size_t length);

// Reads the generated token, for `curlewd token`. Errors: MISSING if no node runs there or it has
// not written the token yet, IO; with a message.
enum error root_token_read(const char *directory, char into[TOKEN_TEXT_MAX + 1],
                           struct failure *failure);
