// SPDX-License-Identifier: Apache-2.0
// What a connection (tls.c) needs from its context (tls_context.c).
#pragma once

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/credentials/tls.h"

struct credentials {
    atomic_uint references;
    gnutls_certificate_credentials_t gnutls;
    gnutls_x509_trust_list_t old; // see tls_files_old_authorities; NULL: clients have no authority
    uint64_t trust; // identifies the authorities if open connections must follow them; or 0
    uint64_t end_s; // when this side's own certificate expires
    struct tls_expiry expiry;
};

struct tls_context {
    struct tls_settings settings;
    bool mutual;            // both sides are nodes
    gnutls_datum_t tickets; // key for session tickets; data is NULL if they are disabled
    gnutls_priority_t priorities, tls12_priorities;
    pthread_mutex_t lock; // protects the pointer `credentials`
    struct credentials *credentials;
    atomic_uint_fast64_t trust; // that of `credentials`, for readers without the lock
    // With a cluster key, for the loader's thread:
    struct small_file kept[LOADER_PATHS]; // the last files that were usable
    uint64_t signed_s;                    // when the certificate was made
};

// Returns the newest credentials. The caller releases them.
struct credentials *tls_context_acquire(struct tls_context *context);
// NULL is allowed.
void tls_credentials_release(struct credentials *credentials);
