// SPDX-License-Identifier: Apache-2.0
// The hello with which a node identifies itself: its encoding, and the checks of a received one.
// Pure.
#pragma once

#include "base/bytes.h"
#include "paxos/net/types.h"

#define HELLO_NO_SECRET "was started without --peer-secret" // in a refusal of any release

enum {
    SENTENCE_MAX = 256, // size of a message for the operator, with its NUL
    NONCE_BYTES = 16,
};

struct introduction {
    struct hello hello;
    uint64_t serial;            // numbers the hellos of this run of the node
    uint8_t nonce[NONCE_BYTES]; // random for each connection; zero: the node has no secret
    bool proven; // set by the receiver: the sender knows the secret, or neither has one
};

void hello_encode(struct buffer *into, const struct introduction *introduction);
// Returns false if the bytes are not a valid hello. For an unknown protocol, only hello.protocol is
// filled in.
bool hello_decode(const void *data, size_t length, struct introduction *introduction);

// Returns whether the nodes are compatible: the other one speaks this protocol, has proved the
// secret if there is one, and each knows the other's active format. If not, `sentence` says what to
// correct. `secret`: this node has one.
bool hello_is_compatible(const struct hello *own, bool secret, const struct introduction *theirs,
                         char sentence[SENTENCE_MAX]);
// Returns whether the sender expects this node's incarnation, but under another node number.
bool hello_expects_other_number(const struct hello *own, const struct hello *theirs);
// Returns whether `own` has an empty directory, and `theirs` expects a different incarnation.
bool hello_expects_other_disk(const struct hello *own, const struct hello *theirs);
// Returns whether `theirs` is addressed to `own` and comes from the peer `expected` (0: the sender
// is not a peer). If not, `sentence` says what to correct.
bool hello_check_nodes(const struct hello *own, const struct hello *theirs, uint16_t expected,
                       char sentence[SENTENCE_MAX]);
