// SPDX-License-Identifier: Apache-2.0
// Turns the files into credentials, and replaces those when the files change. With a cluster key,
// it also does so when the certificate that it has signed grows old.
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/credentials/cluster_key.h"
#include "base/credentials/tls_files.h"
#include "base/credentials/tls_parts.h"
#include "base/log.h"
#include "base/memory.h"

enum file { CERTIFICATE, KEY, AUTHORITY, APART };

static const char node_priorities[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3";
static const char client_priorities[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2";
// The same with this side's order, in which AEAD comes before CBC, because HTTP/2 needs it. It is
// for TLS 1.2 only: with 1.3, it would cost clients that have guessed another group a round trip.
static const char tls12_priorities[] =
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-AES-256-CBC:"
    "+AES-256-CBC:%SERVER_PRECEDENCE";

void tls_credentials_release(struct credentials *credentials)
{
    if (credentials == NULL || atomic_fetch_sub(&credentials->references, 1) > 1)
        return;
    gnutls_certificate_free_credentials(credentials->gnutls);
    gnutls_x509_trust_list_deinit(credentials->old, 1);
    free(credentials);
}

struct credentials *tls_context_acquire(struct tls_context *context)
{
    pthread_mutex_lock(&context->lock);
    struct credentials *credentials = context->credentials;
    atomic_fetch_add(&credentials->references, 1);
    pthread_mutex_unlock(&context->lock);
    return credentials;
}

static gnutls_datum_t text_of(const struct small_file *file)
{
    return (gnutls_datum_t){.data = (unsigned char *)file->bytes, .size = (unsigned)file->length};
}

static uint64_t end_of(gnutls_x509_crt_t certificate)
{
    time_t end = gnutls_x509_crt_get_expiration_time(certificate);

    return end > 0 ? (uint64_t)end : 0;
}

// Returns the latest expiry among the authorities that issued `issued`, or among all if it is NULL.
// Returns 0 if there is none.
static uint64_t end_of_authority(const struct credentials *credentials, gnutls_x509_crt_t issued)
{
    gnutls_x509_trust_list_iter_t iterator = NULL; // frees itself at the end of the list
    gnutls_x509_trust_list_t list;
    gnutls_x509_crt_t authority;
    uint64_t latest_s = 0;

    gnutls_certificate_get_trust_list(credentials->gnutls, &list);
    while (gnutls_x509_trust_list_iter_get_ca(list, &iterator, &authority) == 0) {
        if (end_of(authority) > latest_s &&
            (issued == NULL || gnutls_x509_crt_check_issuer(issued, authority)))
            latest_s = end_of(authority);
        gnutls_x509_crt_deinit(authority);
    }
    return latest_s;
}

static void keep_earlier(struct tls_expiry *expiry, uint64_t end_s, enum tls_part part)
{
    if (end_s != 0 && (expiry->end_s == 0 || end_s < expiry->end_s))
        *expiry = (struct tls_expiry){.end_s = end_s, .part = part};
}

// Between nodes, verification stops at the first certificate that an authority has issued.
static void find_expiry(struct credentials *credentials, bool mutual)
{
    gnutls_x509_crt_t *chain;
    unsigned count;
    uint64_t authority_s = 0;

    if (gnutls_certificate_get_x509_crt(credentials->gnutls, 0, &chain, &count) != 0)
        return;
    credentials->end_s = end_of(chain[0]);
    for (unsigned i = 0; i < count && authority_s == 0; i++) {
        keep_earlier(&credentials->expiry, end_of(chain[i]), i == 0 ? TLS_OWN : TLS_INTERMEDIATE);
        if (mutual)
            authority_s = end_of_authority(credentials, chain[i]);
    }
    if (authority_s == 0)
        authority_s = end_of_authority(credentials, NULL);
    keep_earlier(&credentials->expiry, authority_s, TLS_AUTHORITY);
    for (unsigned i = 0; i < count; i++)
        gnutls_x509_crt_deinit(chain[i]);
    gnutls_free(chain);
}

static enum error set_pair(struct credentials *credentials, const struct small_file *certificate,
                           const struct small_file *key, struct failure *failure)
{
    gnutls_datum_t chain = text_of(certificate);
    const gnutls_datum_t secret = text_of(key);
    struct buffer reordered = {0};

    // GnuTLS leaks the key if it then cannot read the certificate, and renewals would add that up.
    if (certificate->problem != NULL || key->problem != NULL || !tls_files_has_chain(certificate))
        return tls_files_check_pair(certificate, key, failure);
    tls_files_reorder(certificate, key, &reordered);
    if (reordered.length > 0)
        chain = (gnutls_datum_t){.data = reordered.data, .size = (unsigned)reordered.length};
    int wrong = gnutls_certificate_set_x509_key_mem(credentials->gnutls, &chain, &secret,
                                                    GNUTLS_X509_FMT_PEM);
    buffer_deinit(&reordered);
    if (wrong >= 0)
        return ERROR_OK;
    if (tls_files_check_pair(certificate, key, failure) != ERROR_OK)
        return ERROR_IO;
    return failure_set(failure, ERROR_IO, "the certificate %s with the key %s cannot be used: %s",
                       certificate->path, key->path, gnutls_strerror(wrong));
}

static enum error set_authority(struct credentials *credentials, const struct small_file *file,
                                struct failure *failure)
{
    const gnutls_datum_t text = text_of(file);

    if (file->problem != NULL)
        return tls_files_check_authority(file, failure);
    int trusted =
        gnutls_certificate_set_x509_trust_mem(credentials->gnutls, &text, GNUTLS_X509_FMT_PEM);
    if (trusted > 0)
        return ERROR_OK;
    if (tls_files_check_authority(file, failure) != ERROR_OK)
        return ERROR_IO;
    return failure_set(failure, ERROR_IO, "the authority's certificates in %s cannot be used: %s",
                       file->path, trusted < 0 ? gnutls_strerror(trusted) : "there are none");
}

static enum error sign_pair(struct credentials *credentials, const struct small_file *file,
                            const char *const *names, uint64_t now_s, struct failure *failure)
{
    struct cluster_key key;
    enum error error = cluster_key_open(file, &key, failure);

    if (error == ERROR_OK) {
        keep_earlier(&credentials->expiry, key.end_s, TLS_CLUSTER_KEY);
        error = cluster_key_sign(&key, names, now_s, credentials->gnutls, failure);
    }
    cluster_key_close(&key);
    return error;
}

static enum error fill(struct credentials *credentials, const struct tls_settings *settings,
                       const struct small_file *files, uint64_t now_s, struct failure *failure)
{
    enum error error =
        settings->names != NULL
            ? sign_pair(credentials, &files[CERTIFICATE], settings->names, now_s, failure)
            : set_pair(credentials, &files[CERTIFICATE], &files[KEY], failure);

    if (error != ERROR_OK || files[AUTHORITY].path == NULL)
        return error;
    error = set_authority(credentials, &files[AUTHORITY], failure);
    if (error != ERROR_OK || files[APART].path == NULL)
        return error;
    return tls_files_check_apart(&files[AUTHORITY], &files[APART], failure);
}

// `files` may be those that are kept already.
static void keep_files(struct tls_context *context, const struct small_file files[LOADER_PATHS])
{
    for (size_t i = 0; i < LOADER_PATHS; i++) {
        struct small_file copy = files[i];
        if (copy.bytes != NULL)
            copy.bytes = memory_copy(copy.bytes, copy.length + 1);
        small_file_deinit(&context->kept[i]);
        context->kept[i] = copy;
    }
}

static enum error take_files(void *argument, const struct small_file files[LOADER_PATHS],
                             struct failure *failure)
{
    struct tls_context *context = argument;
    struct credentials *credentials = memory_zalloc(sizeof *credentials);
    uint64_t now_s = clock_wall_ms() / 1000;

    atomic_init(&credentials->references, 1);
    ASSERT(gnutls_certificate_allocate_credentials(&credentials->gnutls) == 0);
    enum error error = fill(credentials, &context->settings, files, now_s, failure);
    if (error != ERROR_OK) {
        tls_credentials_release(credentials);
        return error;
    }
    find_expiry(credentials, context->mutual);
    if (!context->mutual && files[AUTHORITY].path != NULL) {
        // By default, GnuTLS takes any self-signed certificate without basicConstraints for an
        // authority. Between nodes that does no harm, because they trust each other.
        gnutls_certificate_set_verify_flags(credentials->gnutls,
                                            GNUTLS_VERIFY_DO_NOT_ALLOW_X509_V1_CA_CRT);
        credentials->old = tls_files_old_authorities(&files[AUTHORITY], context->settings.strict);
    }
    if (files[AUTHORITY].path != NULL && (!context->mutual || context->settings.names != NULL))
        credentials->trust = tls_files_fingerprint(&files[AUTHORITY]);
    if (context->settings.names != NULL)
        keep_files(context, files);
    context->signed_s = now_s;
    pthread_mutex_lock(&context->lock);
    struct credentials *earlier = context->credentials;
    context->credentials = credentials;
    atomic_store(&context->trust, credentials->trust);
    pthread_mutex_unlock(&context->lock);
    if (earlier != NULL)
        log_write(LOG_INFO, "a new certificate is in use", "file=%s", files[CERTIFICATE].path);
    tls_credentials_release(earlier);
    return ERROR_OK;
}

static struct tls_context *context_new(const struct tls_settings *settings)
{
    struct tls_context *made = memory_zalloc(sizeof *made);

    made->settings = *settings;
    made->mutual = settings->authority != NULL && !settings->for_clients;
    pthread_mutex_init(&made->lock, NULL);
    ASSERT(gnutls_priority_init(&made->priorities,
                                made->mutual ? node_priorities : client_priorities, NULL) == 0);
    ASSERT(gnutls_priority_init(&made->tls12_priorities, tls12_priorities, NULL) == 0);
    if (settings->authority == NULL)
        ASSERT(gnutls_session_ticket_key_generate(&made->tickets) == 0);
    return made;
}

static enum error conclude(enum error error, struct tls_context *made, struct tls_context **context)
{
    if (error == ERROR_OK)
        *context = made;
    else
        tls_context_free(made);
    return error;
}

enum error tls_context_open(const struct tls_settings *settings, struct loader *loader,
                            struct tls_context **context, struct failure *failure)
{
    struct tls_context *made = context_new(settings);
    const struct loader_use use = {
        .paths = {[CERTIFICATE] = settings->certificate,
                  [KEY] = settings->names == NULL ? settings->key : NULL,
                  [AUTHORITY] = settings->authority,
                  [APART] = settings->authority != NULL ? settings->apart : NULL},
        .take = take_files,
        .context = made,
        .refusal = "new TLS files cannot be used; the earlier ones stay"};

    return conclude(loader_add(loader, &use, failure), made, context);
}

enum error tls_context_from_key(const struct small_file *cluster_key, const char *protocol,
                                struct tls_context **context, struct failure *failure)
{
    static const char *const names[] = {"localhost", NULL};
    const struct small_file files[LOADER_PATHS] = {[CERTIFICATE] = *cluster_key,
                                                   [AUTHORITY] = *cluster_key};
    struct tls_context *made = context_new(&(struct tls_settings){
        .authority = cluster_key->path, .names = names, .protocol = protocol});

    return conclude(take_files(made, files, failure), made, context);
}

// The files were usable before, so a failure is the library's. The next call tries again.
void tls_context_renew(struct tls_context *context)
{
    if (context->settings.names != NULL &&
        cluster_key_is_due(context->signed_s, clock_wall_ms() / 1000))
        take_files(context, context->kept, &(struct failure){0});
}

uint64_t tls_context_end_s(struct tls_context *context)
{
    struct credentials *credentials = tls_context_acquire(context);
    uint64_t end_s = credentials->end_s;

    tls_credentials_release(credentials);
    return end_s;
}

struct tls_expiry tls_context_expiry(struct tls_context *context)
{
    struct credentials *credentials = tls_context_acquire(context);
    struct tls_expiry expiry = credentials->expiry;

    tls_credentials_release(credentials);
    return expiry;
}

void tls_context_free(struct tls_context *context)
{
    if (context == NULL)
        return;
    tls_credentials_release(context->credentials);
    for (size_t i = 0; i < LOADER_PATHS; i++)
        small_file_deinit(&context->kept[i]);
    if (context->tickets.data != NULL)
        gnutls_memset(context->tickets.data, 0, context->tickets.size);
    gnutls_free(context->tickets.data);
    gnutls_priority_deinit(context->priorities);
    gnutls_priority_deinit(context->tls12_priorities);
    pthread_mutex_destroy(&context->lock);
    free(context);
}
