// SPDX-License-Identifier: Apache-2.0
// DIGEST-MD5 (RFC 2831) with GNU SASL. The opaque types of mechanisms.h are the library's own.
#include "config.h"
#include "zookeeper/sasl/mechanisms.h"

#ifdef HAVE_GSASL

#include <gnutls/crypto.h>
#include <gsasl.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"

#define REALM "zk-sasl-md5" // clients of ZooKeeper expect it

enum {
    RESPONSE_MAX = 4096, // bytes, by the RFC
    FIELD_NAME_MAX = 16,
    SECRET_BYTES = 16,
};

// The RFC hashes a text in Latin-1 if that has all its characters.
static void hash_text(gnutls_hash_hd_t hash, const char *text)
{
    const uint8_t *begin = (const uint8_t *)text, *end = begin + strlen(text), *at = begin;
    uint32_t character = 0;

    while (at < end && utf8_next(&at, end, &character) && character <= 0xff)
        continue;
    if (at < end || character > 0xff) {
        gnutls_hash(hash, begin, (size_t)(end - begin));
        return;
    }
    for (at = begin; at < end && utf8_next(&at, end, &character);)
        gnutls_hash(hash, &(uint8_t){(uint8_t)character}, 1);
}

// The library could hash the password itself, but would leave the name in UTF-8.
static int set_secret(Gsasl_session *session, const char *name, const char *password)
{
    uint8_t secret[SECRET_BYTES];
    char text[2 * SECRET_BYTES + 1];
    gnutls_hash_hd_t hash;

    if (gnutls_hash_init(&hash, GNUTLS_DIG_MD5) != 0)
        return GSASL_CRYPTO_ERROR;
    hash_text(hash, name);
    hash_text(hash, ":" REALM ":");
    hash_text(hash, password);
    gnutls_hash_deinit(hash, secret);
    for (size_t i = 0; i < SECRET_BYTES; i++)
        snprintf(text + 2 * i, 3, "%02x", secret[i]);
    int status = gsasl_property_set(session, GSASL_DIGEST_MD5_HASHED_PASSWORD, text);
    explicit_bzero(secret, sizeof secret);
    explicit_bzero(text, sizeof text);
    return status;
}

static int find_password(Gsasl *library, Gsasl_session *session, Gsasl_property wanted)
{
    const char *name = gsasl_property_fast(session, GSASL_AUTHID);

    if (wanted != GSASL_DIGEST_MD5_HASHED_PASSWORD || name == NULL)
        return GSASL_NO_CALLBACK;
    char *password = passwords_find(gsasl_callback_hook_get(library), name);
    int status = password != NULL ? set_secret(session, name, password) : GSASL_NO_CALLBACK;
    passwords_forget(password);
    return status;
}

enum error digest_open(struct passwords *passwords, struct digest **digest, struct failure *failure)
{
    Gsasl *library;

    int status = gsasl_init(&library);
    if (status != GSASL_OK)
        return failure_set(failure, ERROR_IO, "GNU SASL does not start: %s",
                           gsasl_strerror(status));
    *digest = (struct digest *)library;
    gsasl_callback_set(library, find_password);
    gsasl_callback_hook_set(library, passwords);
    return gsasl_server_support_p(library, "DIGEST-MD5")
               ? ERROR_OK
               : failure_set(failure, ERROR_USAGE,
                             "--sasl-passwords needs a GNU SASL that was built with DIGEST-MD5");
}

static int begin(struct digest *digest, struct digest_exchange **exchange)
{
    Gsasl_session *session;

    int status = gsasl_server_start((Gsasl *)digest, "DIGEST-MD5", &session);
    if (status != GSASL_OK)
        return status;
    *exchange = (struct digest_exchange *)session;
    return gsasl_property_set(session, GSASL_REALM, REALM);
}

// The name is the one whose password was checked. The client's authorization name is ignored.
static void conclude(Gsasl_session *session, int status, struct login_result *result)
{
    const char *name = gsasl_property_fast(session, GSASL_AUTHID);

    if (status == GSASL_NEEDS_MORE) {
        result->outcome = LOGIN_CONTINUES;
    } else if (status == GSASL_OK && name != NULL) {
        result->outcome = LOGIN_PROVEN;
        snprintf(result->name, sizeof result->name, "%s", name);
    } else if (status == GSASL_NO_PASSWORD && name != NULL) {
        login_fail(result, LOGIN_UNKNOWN_NAME, "the name %.200s has no password", name);
    } else if (status == GSASL_AUTHENTICATION_ERROR && name != NULL) {
        login_fail(result, LOGIN_WRONG_PASSWORD, "the password of %.200s is wrong", name);
    } else {
        login_fail(result, LOGIN_MALFORMED, "DIGEST-MD5: %s", gsasl_strerror(status));
    }
}

// Without patches, GNU SASL 2.2 follows a null pointer if a field has no value. It also compares a
// long name beyond the end of its own. So this splits the fields exactly as the library does.
static bool is_safe_response(const char *at, size_t length)
{
    if (length == 0 || length > RESPONSE_MAX || memchr(at, '\0', length) != NULL)
        return false;
    for (const char *end = at + length; at < end; at += at < end) {
        const char *field = at;
        for (bool quoted = false; at < end && (quoted || *at != ','); at++)
            quoted ^= *at == '"';
        const char *equals = memchr(field, '=', (size_t)(at - field));
        if (equals == NULL || equals - field > FIELD_NAME_MAX)
            return false;
    }
    return true;
}

void digest_step(struct digest *digest, struct digest_exchange **exchange, const void *token,
                 size_t length, struct login_result *result)
{
    struct buffer response = {0};
    char *answer = NULL;
    size_t answer_length = 0;

    if (*exchange != NULL && !is_safe_response(token, length)) {
        login_fail(result, LOGIN_MALFORMED, "its response of DIGEST-MD5 is malformed");
        return;
    }
    int status = *exchange == NULL ? begin(digest, exchange) : GSASL_OK;
    if (status != GSASL_OK) {
        login_fail(result, LOGIN_UNAVAILABLE, "DIGEST-MD5: %s", gsasl_strerror(status));
        return;
    }
    Gsasl_session *session = (Gsasl_session *)*exchange;
    // ZooKeeper reads every name as UTF-8, and kazoo relies on that. It also keeps any client from
    // crashing the node: the library follows a null pointer if there is neither charset nor realm.
    if (length > 0)
        buffer_printf(&response, "charset=utf-8,%.*s", (int)length, (const char *)token);
    status =
        gsasl_step(session, (const char *)response.data, response.length, &answer, &answer_length);
    buffer_deinit(&response);
    if (status == GSASL_OK || status == GSASL_NEEDS_MORE) {
        buffer_append(&result->answer, answer, answer_length);
        gsasl_free(answer);
    }
    conclude(session, status, result);
}

void digest_end(struct digest_exchange *exchange)
{
    if (exchange != NULL)
        gsasl_finish((Gsasl_session *)exchange);
}

void digest_close(struct digest *digest)
{
    if (digest != NULL)
        gsasl_done((Gsasl *)digest);
}

#else

#include "base/assert.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

enum error digest_open(struct passwords *passwords, struct digest **digest, struct failure *failure)
{
    return failure_set(failure, ERROR_USAGE,
                       "--sasl-passwords needs a curlewd that was built with GNU SASL (libgsasl)");
}

void digest_step(struct digest *digest, struct digest_exchange **exchange, const void *token,
                 size_t length, struct login_result *result)
{
    UNREACHABLE();
}

void digest_end(struct digest_exchange *exchange)
{
}

void digest_close(struct digest *digest)
{
}

#endif
