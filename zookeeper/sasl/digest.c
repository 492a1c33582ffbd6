// SPDX-License-Identifier: Apache-2.0
// DIGEST-MD5 (RFC 2831) with GNU SASL. The opaque types of mechanisms.h are the library's own.
#include "config.h"
#include "zookeeper/sasl/mechanisms.h"

#ifdef HAVE_GSASL

#include <gsasl.h>
#include <stdio.h>
#include <string.h>

#define REALM "zk-sasl-md5" // clients of ZooKeeper expect it

enum {
    RESPONSE_MAX = 4096, // bytes, by the RFC
    FIELD_NAME_MAX = 16,
};

static int find_password(Gsasl *library, Gsasl_session *session, Gsasl_property wanted)
{
    const char *name = gsasl_property_fast(session, GSASL_AUTHID);

    if (wanted != GSASL_PASSWORD || name == NULL)
        return GSASL_NO_CALLBACK;
    char *password = passwords_find(gsasl_callback_hook_get(library), name);
    int status =
        password != NULL ? gsasl_property_set(session, wanted, password) : GSASL_NO_CALLBACK;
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

// Any client could otherwise crash the node. GNU SASL 2.2 follows a null pointer if a response has
// neither realm nor charset, and without patches also if a field has no value. It compares a long
// name beyond the end of its own. So this splits the fields exactly as the library does.
static bool is_safe_response(const char *at, size_t length)
{
    bool has_realm = false;

    if (length == 0 || length > RESPONSE_MAX || memchr(at, '\0', length) != NULL)
        return false;
    for (const char *end = at + length; at < end;) {
        const char *field = at;
        for (bool quoted = false; at < end && (quoted || *at != ','); at++)
            quoted ^= *at == '"';
        const char *equals = memchr(field, '=', (size_t)(at - field));
        if (equals == NULL || equals - field > FIELD_NAME_MAX)
            return false;
        has_realm |= equals - field == 5 && memcmp(field, "realm", 5) == 0;
        at += at < end;
        while (at < end && strchr(" \t\r\n", *at) != NULL)
            at++;
    }
    return has_realm;
}

void digest_step(struct digest *digest, struct digest_exchange **exchange, const void *token,
                 size_t length, struct login_result *result)
{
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
    status = gsasl_step(session, token, length, &answer, &answer_length);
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
