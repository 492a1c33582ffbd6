// SPDX-License-Identifier: Apache-2.0
// The cluster's shared secret: only nodes that know it can connect. Each end proves its knowledge
// with an HMAC of its own hello and the other end's nonce. So the secret is never sent, and a proof
// cannot be replayed on another connection or in the other direction.
//
//   dialler  --hello, with its nonce--> listener
//            <------its nonce---------            (FRAME_CHALLENGE in frame.h)
//            -------proof------------>            only now is the dialler's hello trusted
//            <------hello, proof------
//
// Later traffic is neither encrypted nor signed; use TLS for that.
#pragma once

#include "base/credentials/loader.h"
#include "paxos/net/hello.h"

enum {
    SECRET_FILE_MAX = 4096, // bytes
    SECRET_LINES_MAX = 8,
    SECRET_BYTES_MIN = 16, // minimum length of a line
    PROOF_BYTES = 32,
};

struct secret;

// Parses a secret file's text. Each line is an accepted secret, and this node proves the first one,
// so the secret can be changed while the cluster runs. Trailing whitespace, empty lines and
// comments are ignored. Returns NULL on success, or an error message that reveals nothing of the
// text.
const char *secret_parse(const char *text, size_t length, struct secret **secret);
// Reads and parses a regular file, which must not be world-readable or world-writable. If `path` is
// NULL, `*secret` is NULL. It is read only once, because only a restart ends the connections that
// proved an earlier secret. `loader` is as for loader_add. Errors: IO, with a message.
enum error secret_read(const char *path, struct loader *loader, struct secret **secret,
                       struct failure *failure);
void secret_free(struct secret *secret);

// Which end makes a proof. A proof of one end is not valid for the other.
enum prover { PROVER_DIALLER = 1, PROVER_LISTENER };

// Computes a proof. `own` is the prover's hello, and `nonce` is the other end's.
void secret_prove(const struct secret *secret, enum prover prover, const struct introduction *own,
                  const uint8_t nonce[NONCE_BYTES], uint8_t proof[PROOF_BYTES]);
// Verifies a proof. `theirs` is the prover's hello, and `nonce` is this end's.
bool secret_is_proved(const struct secret *secret, enum prover prover,
                      const struct introduction *theirs, const uint8_t nonce[NONCE_BYTES],
                      const uint8_t proof[PROOF_BYTES]);
