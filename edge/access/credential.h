// SPDX-License-Identifier: Apache-2.0
// Session credentials as clients hold them: "0x<id>.<secret>", both hexadecimal. Only the SHA-256
// of the secret, called the proof, is passed on to the node. The secret itself is in no log,
// command or state.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storage/command/command.h"

enum {
    SECRET_BYTES = 16,
    SECRET_TEXT_MAX = 2 * SECRET_BYTES + 1, // with the NUL
    SESSION_ID_MAX = 19,                    // "0x", 16 digits, NUL
    CREDENTIAL_MAX = SESSION_ID_MAX + SECRET_TEXT_MAX,
};

struct credential {
    uint64_t id; // 0: none was given
    uint8_t proof[SESSION_PROOF_BYTES];
};

// Makes a new secret and its proof.
void credential_make(char secret[SECRET_TEXT_MAX], uint8_t proof[SESSION_PROOF_BYTES]);
// Computes the proof of the secret whose hexadecimal form encodes `bytes`. This lets a binary
// protocol use the same secret.
void credential_prove(const uint8_t bytes[SECRET_BYTES], uint8_t proof[SESSION_PROOF_BYTES]);
void credential_write(char into[CREDENTIAL_MAX], uint64_t id, const char *secret);
// Parses a credential. If the text is not one, returns false and sets the id to 0.
bool credential_parse(const char *text, struct credential *credential);

void session_id_write(char into[SESSION_ID_MAX], uint64_t id);
// Parses "0x" and up to 16 lower-case hexadecimal digits without a leading zero. Returns false for
// anything else.
bool session_id_parse(const char *text, size_t length, uint64_t *id);
