// SPDX-License-Identifier: Apache-2.0
// Each credential has exactly one spelling, so different texts are different credentials.
#include "edge/access/credential.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "edge/access/token.h"

static const char digits[] = "0123456789abcdef";

static void spell(const uint8_t bytes[SECRET_BYTES], char secret[SECRET_TEXT_MAX])
{
    for (size_t i = 0; i < SECRET_BYTES; i++) {
        secret[2 * i] = digits[bytes[i] >> 4];
        secret[2 * i + 1] = digits[bytes[i] & 15];
    }
    secret[SECRET_TEXT_MAX - 1] = '\0';
}

void credential_make(char secret[SECRET_TEXT_MAX], uint8_t proof[SESSION_PROOF_BYTES])
{
    uint8_t bytes[SECRET_BYTES];

    random_bytes(bytes, sizeof bytes);
    spell(bytes, secret);
    token_hash(secret, SECRET_TEXT_MAX - 1, proof);
}

void credential_prove(const uint8_t bytes[SECRET_BYTES], uint8_t proof[SESSION_PROOF_BYTES])
{
    char secret[SECRET_TEXT_MAX];

    spell(bytes, secret);
    token_hash(secret, SECRET_TEXT_MAX - 1, proof);
}

void session_id_write(char into[SESSION_ID_MAX], uint64_t id)
{
    snprintf(into, SESSION_ID_MAX, "0x%" PRIx64, id);
}

void credential_write(char into[CREDENTIAL_MAX], uint64_t id, const char *secret)
{
    snprintf(into, CREDENTIAL_MAX, "0x%" PRIx64 ".%s", id, secret);
}

bool session_id_parse(const char *text, size_t length, uint64_t *id)
{
    if (length < 3 || length >= SESSION_ID_MAX || memcmp(text, "0x", 2) != 0 || text[2] == '0')
        return false;
    *id = 0;
    for (size_t i = 2; i < length; i++) {
        const char *digit = memchr(digits, text[i], 16);
        if (digit == NULL)
            return false;
        *id = *id << 4 | (uint64_t)(digit - digits);
    }
    return true;
}

bool credential_parse(const char *text, struct credential *credential)
{
    size_t length = strcspn(text, ".");
    const char *secret = text + length + (text[length] == '.');
    bool whole = strlen(secret) == SECRET_TEXT_MAX - 1 &&
                 strspn(secret, digits) == SECRET_TEXT_MAX - 1 &&
                 session_id_parse(text, length, &credential->id);

    if (whole)
        token_hash(secret, SECRET_TEXT_MAX - 1, credential->proof);
    else
        credential->id = 0;
    return whole;
}
