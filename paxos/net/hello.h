// SPDX-License-Identifier: Apache-2.0
// The introduction of a node: its encoding, and what is wrong with one that was sent to the wrong
// node. Pure.
#pragma once

#include "base/bytes.h"
#include "paxos/net/types.h"

enum {
    SENTENCE_MAX = 256, // bytes of a sentence for the operator, with its NUL
    NONCE_BYTES = 16,
};

struct introduction {
    struct hello hello;
    uint64_t serial;            // of this attempt, among all that this run of the node has made
    uint8_t nonce[NONCE_BYTES]; // random, made for this connection; zero: the node has no secret
    bool proven; // by who has received it: the other node knows the secret, or neither has one
};

void hello_encode(struct buffer *into, const struct introduction *introduction);
// False: these bytes are no introduction. Of one in a protocol that this program does not know, only
// hello.protocol is filled in.
bool hello_decode(const void *data, size_t length, struct introduction *introduction);

// Whether the other node is listened to at all: it speaks this protocol, has proved the secret if there is one, and
// each of the two knows the other's active format. `secret`: this node has one. If not, says what to correct.
bool hello_counts(const struct hello *own, bool secret, const struct introduction *theirs,
                  char sentence[SENTENCE_MAX]);
// Whether they mean this very node, and know it by another number.
bool hello_renames(const struct hello *own, const struct hello *theirs);
// Whether they mean another disk than this one, which is blank.
bool hello_misses(const struct hello *own, const struct hello *theirs);
// Whether `theirs` belongs to a conversation between `own` and the node `expected`, one of the others (0: who
// speaks is none of them); if not, says what to correct.
bool hello_suits(const struct hello *own, const struct hello *theirs, uint16_t expected,
                 char sentence[SENTENCE_MAX]);
