// SPDX-License-Identifier: Apache-2.0
// Certificates that are generated while a test runs.
#pragma once

#include "paxos/net/peers.h"
#include "tests/lib/scratch.h"

enum { FILE_PATH_MAX = 128 };

struct certificates {
    char directory[SCRATCH_PATH_MAX];
    char paths[4][3][FILE_PATH_MAX]; // by node: certificate, key, authority
};

// Creates a temporary directory for the files.
void certificates_init(struct certificates *certificates);
// Removes the directory and its files.
void certificates_deinit(struct certificates *certificates);
// Writes the files of nodes 1..3: certificates for `host`, signed by a new authority.
void certificates_make(struct certificates *certificates, const char *host);
// Replaces the certificate of `node` with one from an authority that the other nodes do not trust.
void certificates_make_stray(struct certificates *certificates, uint16_t node, const char *host);
struct tls_settings certificates_of(const struct certificates *certificates, uint16_t node);
