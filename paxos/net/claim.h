// SPDX-License-Identifier: Apache-2.0
// Checks that the certificate of an inbound connection backs what its hello claims.
//
// - A node that asks to join needs a certificate for the address that it states.
// - Any other node needs one for an address of its number: the one that is dialled, or the listed
//   one.
// - A node that has moved may have a certificate only for its new address. That suffices unless the
//   peer with its number still answers at the former one. With an authority that may sign for other
//   machines too, the new address also needs an invitation.
#pragma once

#include "paxos/net/table.h"

// Returns whether the claim holds, as it always does without TLS. If not, `sentence` says what to
// correct. `is_unknown`: the hello cannot be accepted as that of a peer, and only goes to the
// `unknown_peer` port.
bool claim_holds(const struct inbound *inbound, const struct hello *hello, bool is_unknown,
                 char sentence[SENTENCE_MAX]);
