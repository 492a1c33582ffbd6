// SPDX-License-Identifier: Apache-2.0
// A generated token has 128 random bits and cannot be guessed, so a plain, unsalted hash is enough.
#include "edge/access/token.h"

#include <gnutls/crypto.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/random.h"

void token_make(char text[TOKEN_MADE_MAX])
{
    uint64_t bits[2];

    random_bytes(bits, sizeof bits);
    snprintf(text, TOKEN_MADE_MAX, "clw_%016" PRIx64 "%016" PRIx64, bits[0], bits[1]);
}

void token_hash(const char *text, size_t length, uint8_t hash[TOKEN_HASH_BYTES])
{
    ASSERT(gnutls_hash_fast(GNUTLS_DIG_SHA256, text, length, hash) == 0);
}
