// SPDX-License-Identifier: Apache-2.0
// Holds a LEARN back until the log has room for all its entries. A node that catches up often
// receives entries faster than it executes them. The core would drop them, and the sender would
// have to send them again. To the core, a held message is only a late one.
#pragma once

#include "paxos/paxos.h"

// Zero it before use.
struct held_learn {
    struct paxos_message message; // its type is MESSAGE_NONE if none is held
};

// Returns whether the core must not get this message now. If so, the message may have been moved
// out of `*message`; the caller releases that as usual. While one LEARN is held, others are
// dropped, because they repeat it or cannot follow the log yet.
bool held_learn_keep(struct held_learn *held, const struct paxos *paxos,
                     struct paxos_message *message);
// Returns the held message if it need not wait any longer, or NULL. Call it after each APPLIED.
// Pass the message to the core, then call held_learn_drop.
const struct paxos_message *held_learn_due(const struct held_learn *held,
                                           const struct paxos *paxos);
void held_learn_drop(struct held_learn *held);
