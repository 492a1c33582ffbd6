// SPDX-License-Identifier: Apache-2.0
// Each set of files is loaded into a TLS context that has no connections, so a certificate counts
// as renewed only if its files are usable.
#include "server/certificates.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exposition.h"
#include "base/log.h"
#include "base/memory.h"

enum { REFRESH_INTERVAL_NS = 1000000000 };

struct watched {
    struct tls_settings files;   // `certificate` is NULL if the node has none
    struct tls_context *context; // NULL until the files have been usable once
    struct expiry_reminder reminder;
};

struct certificates {
    uint64_t next_refresh_ns;
    struct watched watched[CERTIFICATE_USES];
    pthread_mutex_t lock; // protects `expiries`
    struct tls_expiry expiries[CERTIFICATE_USES];
};

static const char *given(const char *file)
{
    return file[0] != '\0' ? file : NULL;
}

struct certificates *certificates_open(const struct options *options, bool has_peers)
{
    struct certificates *certificates = memory_zalloc(sizeof *certificates);

    pthread_mutex_init(&certificates->lock, NULL);
    certificates->watched[CERTIFICATE_FOR_PEERS].files =
        (struct tls_settings){.certificate = has_peers ? given(options->peer_certificate) : NULL,
                              .key = options->peer_key,
                              .authority = options->peer_authority};
    certificates->watched[CERTIFICATE_FOR_CLIENTS].files =
        (struct tls_settings){.certificate = given(options->tls_certificate),
                              .key = options->tls_key,
                              .authority = given(options->tls_authority),
                              .voluntary = true,
                              .apart = given(options->peer_authority),
                              .quiet = true}; // the door thread logs the same changes
    certificates_refresh(certificates);
    return certificates;
}

static struct tls_expiry read_expiry(struct watched *watched)
{
    struct failure ignored;

    if (watched->context != NULL)
        tls_context_refresh(watched->context);
    else if (watched->files.certificate == NULL ||
             tls_context_open(&watched->files, &watched->context, &ignored) != ERROR_OK)
        return (struct tls_expiry){0};
    return tls_context_expiry(watched->context);
}

static void remind(struct watched *watched, enum certificate_use use, struct tls_expiry expiry)
{
    char warning[EXPIRY_WARNING_MAX], quoted[LOG_QUOTED_MAX];
    uint64_t now_s = clock_wall_ms() / 1000;
    enum expiry_state state = expiry_state(use, expiry, now_s);
    bool past = state == EXPIRY_PAST;

    if (expiry_remind(&watched->reminder, state, expiry.end_s, now_s) &&
        expiry_warning(0, use, expiry, now_s, warning))
        log_write(past ? LOG_ERROR : LOG_WARNING,
                  past ? "a certificate has expired" : "a certificate expires soon", "reason=%s",
                  log_quote(quoted, warning));
}

void certificates_refresh(struct certificates *certificates)
{
    uint64_t now_ns = clock_monotonic_ns();

    if (now_ns < certificates->next_refresh_ns)
        return;
    certificates->next_refresh_ns = now_ns + REFRESH_INTERVAL_NS;
    for (enum certificate_use use = 0; use < CERTIFICATE_USES; use++) {
        struct tls_expiry expiry = read_expiry(&certificates->watched[use]);

        pthread_mutex_lock(&certificates->lock);
        certificates->expiries[use] = expiry;
        pthread_mutex_unlock(&certificates->lock);
        remind(&certificates->watched[use], use, expiry);
    }
}

void certificates_expiries(struct certificates *certificates,
                           struct tls_expiry expiries[CERTIFICATE_USES])
{
    pthread_mutex_lock(&certificates->lock);
    memcpy(expiries, certificates->expiries, sizeof certificates->expiries);
    pthread_mutex_unlock(&certificates->lock);
}

void certificates_metrics(struct certificates *certificates, struct buffer *text)
{
    struct tls_expiry expiries[CERTIFICATE_USES];

    certificates_expiries(certificates, expiries);
    exposition_gauge(text, "curlew_peer_tls_chain_end_seconds",
                     "Earliest expiry of this node's certificate for other nodes, its "
                     "intermediates and its authority, in seconds since 1970; 0 if there is none.",
                     expiries[CERTIFICATE_FOR_PEERS].end_s);
    exposition_gauge(text, "curlew_tls_chain_end_seconds",
                     "Earliest expiry of the certificate that clients see, its intermediates and "
                     "the client authority, in seconds since 1970; 0 if there is none.",
                     expiries[CERTIFICATE_FOR_CLIENTS].end_s);
}

void certificates_close(struct certificates *certificates)
{
    if (certificates == NULL)
        return;
    for (size_t use = 0; use < CERTIFICATE_USES; use++)
        tls_context_free(certificates->watched[use].context);
    pthread_mutex_destroy(&certificates->lock);
    free(certificates);
}
