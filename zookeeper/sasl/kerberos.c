// SPDX-License-Identifier: Apache-2.0
// Kerberos (RFC 4752) with MIT's GSSAPI. The client sends a ticket, may ask the node to prove its
// own key, and then chooses among the security layers that the node offers.
#include "config.h"
#include "zookeeper/sasl/mechanisms.h"

#ifdef HAVE_GSSAPI

#include <errno.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/command/acl.h"

enum { NO_LAYER = 1 }; // ZooKeeper's clients never wrap their requests

struct kerberos_exchange {
    gss_ctx_id_t context;
    bool has_offered;
};

// The minor status says more, unless the mechanism has set none.
static void fail(struct login_result *result, enum login_outcome outcome, OM_uint32 major,
                 OM_uint32 minor)
{
    for (int detailed = 1; detailed >= 0; detailed--) {
        gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
        OM_uint32 ignored, more = 0;
        gss_display_status(&ignored, detailed ? minor : major,
                           detailed ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, GSS_C_NO_OID, &more, &text);
        login_fail(result, outcome, "%.*s", (int)text.length,
                   text.length > 0 ? (const char *)text.value : "");
        gss_release_buffer(&ignored, &text);
        if (minor != 0 && result->reason[0] != '\0' && strcmp(result->reason, strerror(0)) != 0)
            return;
    }
}

// Java's client answers no fresh challenge. So without the replay cache, a recording of its tokens
// would log in again.
static bool acquire(const struct kerberos *kerberos, gss_cred_id_t *keys,
                    struct login_result *result)
{
    gss_key_value_element_desc files[] = {{"keytab", kerberos->keytab},
                                          {"rcache", kerberos->replays}};
    gss_OID_set_desc only_kerberos = {1, gss_mech_krb5};
    OM_uint32 minor;

    OM_uint32 major =
        gss_acquire_cred_from(&minor, GSS_C_NO_NAME, GSS_C_INDEFINITE, &only_kerberos, GSS_C_ACCEPT,
                              &(gss_key_value_set_desc){2, files}, keys, NULL, NULL);
    if (major != GSS_S_COMPLETE)
        fail(result, LOGIN_UNAVAILABLE, major, minor);
    return major == GSS_S_COMPLETE;
}

enum error kerberos_check(const struct kerberos *kerberos, const char *path,
                          struct failure *failure)
{
    struct login_result result = {0};
    gss_cred_id_t keys;
    OM_uint32 ignored;

    if (!acquire(kerberos, &keys, &result))
        return failure_set(failure, ERROR_IO,
                           "the keytab %s cannot be used: %s; klist -k must show its keys", path,
                           result.reason);
    gss_release_cred(&ignored, &keys);
    return ERROR_OK;
}

// ---- Names -------------------------------------------------------------------------------------

// Ownership: the caller frees the result. It is empty if the name has no text.
static char *text_of(gss_name_t name)
{
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 ignored;

    gss_display_name(&ignored, name, &text, NULL);
    char *copy =
        memory_format("%.*s", (int)text.length, text.length > 0 ? (const char *)text.value : "");
    gss_release_buffer(&ignored, &text);
    return copy;
}

// The node's own realm is that of the service in the ticket. A name of any other realm stays whole,
// or that realm could supply every short name.
static void shorten(const struct kerberos *kerberos, char *name, const char *service)
{
    char *realm = strchr(name, '@'), *host = strchr(name, '/');
    const char *own = strrchr(service, '@');

    if (realm == NULL || own == NULL || strcmp(realm, own) != 0)
        return;
    if (kerberos->removes_realm)
        *realm = '\0';
    if (kerberos->removes_host && host != NULL && host < realm)
        memmove(host, realm, strlen(realm) + 1);
}

static bool take_name(const struct kerberos *kerberos, gss_ctx_id_t context,
                      struct login_result *result)
{
    gss_name_t client = GSS_C_NO_NAME, service = GSS_C_NO_NAME;
    OM_uint32 ignored, flags = 0;

    gss_inquire_context(&ignored, context, &client, &service, NULL, NULL, &flags, NULL, NULL);
    char *name = text_of(client), *service_name = text_of(service);
    bool usable = (flags & GSS_C_ANON_FLAG) == 0 && acl_is_id(SCHEME_SASL, name, strlen(name)) &&
                  strchr("/@", name[0]) == NULL;
    if (usable) {
        shorten(kerberos, name, service_name);
        snprintf(result->name, sizeof result->name, "%s", name);
    } else {
        login_fail(result, LOGIN_BAD_TICKET,
                   "the principal %.200s is anonymous, or cannot be in an access list", name);
    }
    free(name);
    free(service_name);
    gss_release_name(&ignored, &client);
    gss_release_name(&ignored, &service);
    return usable;
}

// ---- Steps -------------------------------------------------------------------------------------

static void offer(struct kerberos_exchange *exchange, struct login_result *result)
{
    gss_buffer_desc layers = {4, (char[]){NO_LAYER, 0, 0, 0}}, out = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor, major = gss_wrap(&minor, exchange->context, 0, 0, &layers, NULL, &out);

    exchange->has_offered = true;
    result->outcome = LOGIN_CONTINUES;
    if (major == GSS_S_COMPLETE)
        buffer_append(&result->answer, out.value, out.length);
    else
        fail(result, LOGIN_BAD_TICKET, major, minor);
    gss_release_buffer(&minor, &out);
}

// The library passes on the errno of a failed call on the replay cache.
static bool is_own_fault(OM_uint32 minor)
{
    return minor == ENOSPC || minor == EDQUOT || minor == EIO || minor == EROFS ||
           minor == EACCES || minor == EISDIR || minor == ENOENT || minor == EMFILE ||
           minor == ENFILE || minor == ENOLCK || minor == ESTALE;
}

void kerberos_accept(const struct kerberos *kerberos, struct kerberos_exchange **exchange,
                     const void *ticket, size_t length, struct login_result *result)
{
    gss_buffer_desc in = {length, (void *)ticket}, out = GSS_C_EMPTY_BUFFER;
    gss_cred_id_t keys;
    OM_uint32 minor;

    if (!acquire(kerberos, &keys, result))
        return;
    struct kerberos_exchange *made = *exchange = memory_zalloc(sizeof *made);
    OM_uint32 major = gss_accept_sec_context(&minor, &made->context, keys, &in, NULL, NULL, NULL,
                                             &out, NULL, NULL, NULL);
    result->outcome = LOGIN_CONTINUES;
    if (major == GSS_S_CONTINUE_NEEDED)
        login_fail(result, LOGIN_MALFORMED, "its token is not a Kerberos ticket");
    else if (major != GSS_S_COMPLETE)
        fail(result, is_own_fault(minor) ? LOGIN_UNAVAILABLE : LOGIN_BAD_TICKET, major, minor);
    else if (take_name(kerberos, made->context, result) && out.length == 0)
        offer(made, result);
    else // the client has asked the node to prove its key
        buffer_append(&result->answer, out.value, out.length);
    gss_release_buffer(&minor, &out);
    gss_release_cred(&minor, &keys);
}

// The authorization name after the client's choice is ignored. The last answer must be a null
// buffer: after an empty one, Java's client never sends a request.
void kerberos_step(struct kerberos_exchange *exchange, const void *token, size_t length,
                   struct login_result *result)
{
    gss_buffer_desc in = {length, (void *)token}, choice = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor;

    if (!exchange->has_offered) {
        offer(exchange, result);
        return;
    }
    OM_uint32 major = gss_unwrap(&minor, exchange->context, &in, &choice, NULL, NULL);
    if (major != GSS_S_COMPLETE)
        fail(result, LOGIN_MALFORMED, major, minor);
    else if (choice.length < 4 || *(const char *)choice.value != NO_LAYER)
        login_fail(result, LOGIN_MALFORMED, "the client wants a SASL security layer");
    else
        result->outcome = LOGIN_PROVEN;
    gss_release_buffer(&minor, &choice);
}

void kerberos_end(struct kerberos_exchange *exchange)
{
    OM_uint32 ignored;

    if (exchange != NULL && exchange->context != GSS_C_NO_CONTEXT)
        gss_delete_sec_context(&ignored, &exchange->context, GSS_C_NO_BUFFER);
    free(exchange);
}

#else

#include "base/assert.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

enum error kerberos_check(const struct kerberos *kerberos, const char *path,
                          struct failure *failure)
{
    return failure_set(failure, ERROR_USAGE,
                       "--sasl-keytab needs a curlewd that was built with MIT's GSSAPI (libkrb5)");
}

void kerberos_accept(const struct kerberos *kerberos, struct kerberos_exchange **exchange,
                     const void *ticket, size_t length, struct login_result *result)
{
    UNREACHABLE();
}

void kerberos_step(struct kerberos_exchange *exchange, const void *token, size_t length,
                   struct login_result *result)
{
    UNREACHABLE();
}

void kerberos_end(struct kerberos_exchange *exchange)
{
}

#endif
