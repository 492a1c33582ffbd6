// SPDX-License-Identifier: Apache-2.0
// A proof is an HMAC-SHA256, keyed with the secret, of: enum prover u8, the other end's nonce, the
// prover's encoded hello.
#include "paxos/net/secret.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"

struct line {
    const char *text;
    size_t length;
};

struct secret {
    char text[SECRET_FILE_MAX]; // the content of the file
    size_t count;
    struct line lines[SECRET_LINES_MAX];
};

// ---- The file ----------------------------------------------------------------------------------

// These functions return an error message, or NULL on success.
static const char *add_line(struct secret *secret, const char *text, size_t length)
{
    while (length > 0 && memchr(" \t\r", text[length - 1], 3) != NULL)
        length--;
    if (length == 0)
        return NULL;
    for (size_t i = 0; i < length; i++) {
        if ((unsigned char)text[i] < ' ')
            return "it is not text: use a line of letters and digits";
    }
    if (length < SECRET_BYTES_MIN)
        return "a secret in it is shorter than 16 characters";
    if (secret->count == SECRET_LINES_MAX)
        return "it has more than 8 secrets";
    secret->lines[secret->count++] = (struct line){text, length};
    return NULL;
}

static const char *add_lines(struct secret *secret, size_t length)
{
    const char *at = secret->text, *problem = NULL;

    while (length > 0 && problem == NULL) {
        const char *newline = memchr(at, '\n', length);
        size_t line = newline != NULL ? (size_t)(newline - at) : length;
        problem = add_line(secret, at, line);
        line += newline != NULL;
        at += line;
        length -= line;
    }
    return problem == NULL && secret->count == 0 ? "it is empty" : problem;
}

const char *secret_parse(const char *text, size_t length, struct secret **secret)
{
    *secret = NULL;
    if (length > SECRET_FILE_MAX)
        return "it is longer than 4096 bytes";
    struct secret *made = memory_zalloc(sizeof *made);
    memcpy(made->text, text, length);
    const char *problem = add_lines(made, length);
    if (problem == NULL)
        *secret = made;
    else
        secret_free(made);
    return problem;
}

static enum error take_file(void *context, const struct small_file files[LOADER_PATHS],
                            struct failure *failure)
{
    const char *problem = small_file_secret_problem(&files[0]);

    if (problem == NULL)
        problem = secret_parse(files[0].bytes, files[0].length, context);
    if (problem == NULL)
        return ERROR_OK;
    return failure_set(failure, ERROR_IO, "the peer secret in %s cannot be used: %s", files[0].path,
                       problem);
}

enum error secret_read(const char *path, struct loader *loader, struct secret **secret,
                       struct failure *failure)
{
    const struct loader_use use = {.paths = {path}, .take = take_file, .context = secret};

    *secret = NULL;
    return path != NULL ? loader_add(loader, &use, failure) : ERROR_OK;
}

void secret_free(struct secret *secret)
{
    if (secret == NULL)
        return;
    gnutls_memset(secret, 0, sizeof *secret);
    free(secret);
}

// ---- Proofs ------------------------------------------------------------------------------------

static void seal(const struct line *key, const struct buffer *statement, uint8_t proof[PROOF_BYTES])
{
    int wrong = gnutls_hmac_fast(GNUTLS_MAC_SHA256, key->text, key->length, statement->data,
                                 statement->length, proof);
    ASSERT(wrong == 0);
}

static void state(struct buffer *statement, enum prover prover, const uint8_t nonce[NONCE_BYTES],
                  const struct introduction *introduction)
{
    buffer_u8(statement, (uint8_t)prover);
    buffer_append(statement, nonce, NONCE_BYTES);
    hello_encode(statement, introduction);
}

void secret_prove(const struct secret *secret, enum prover prover, const struct introduction *own,
                  const uint8_t nonce[NONCE_BYTES], uint8_t proof[PROOF_BYTES])
{
    struct buffer statement = {0};

    state(&statement, prover, nonce, own);
    seal(&secret->lines[0], &statement, proof);
    buffer_deinit(&statement);
}

bool secret_is_proved(const struct secret *secret, enum prover prover,
                      const struct introduction *theirs, const uint8_t nonce[NONCE_BYTES],
                      const uint8_t proof[PROOF_BYTES])
{
    struct buffer statement = {0};
    uint8_t right[PROOF_BYTES];
    bool proved = false;

    state(&statement, prover, nonce, theirs);
    for (size_t i = 0; i < secret->count; i++) {
        seal(&secret->lines[i], &statement, right);
        proved |= gnutls_memcmp(right, proof, sizeof right) == 0;
    }
    buffer_deinit(&statement);
    return proved;
}
