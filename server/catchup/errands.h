// SPDX-License-Identifier: Apache-2.0
// The courier without its thread: what he is asked for, in which order he does it, and how long he rests behind it.
// So the simulator runs it as well.
//
// Sending is limited to about 64 MB/s plus twice the rate at which the journal grows. The peer
// then catches up, and clients hardly notice. For full links see server/replication/pace.h.
#pragma once

#include "base/fifo.h"
#include "server/catchup/transfer.h"

struct errands;

enum errand_kind {
    ERRAND_LAGGING, // as transfer_lagging
    ERRAND_RECEIVE, // as transfer_receive
    ERRAND_TICK     // as transfer_tick
};

struct errand {
    struct fifo_link link;
    enum errand_kind kind;
    uint16_t node;        // LAGGING, RECEIVE
    paxos_slot from;      // LAGGING
    struct ballot ballot; // LAGGING
    paxos_slot executed;  // LAGGING, RECEIVE
    size_t length;        // RECEIVE: of the frame
    uint8_t data[];
};

struct errands *errands_new(const struct transfer_settings *settings,
                            const struct transfer_ports *ports);
void errands_free(struct errands *errands);

// ---- What waits. Whoever has threads guards these two with a lock --------------------------------

// Copies the errand and the bytes of its frame. Returns false when it is dropped: when too many wait, and while the same
// waits already: LAGGING for the same peer, TICK, or an offer of a checkpoint, from whomever. Each answer makes a peer
// ask again, so every repeated question would start another circle; ticks go on while a disk is slow; and what was asked
// for would come too late behind what everybody offers. What is dropped is asked for again.
bool errands_add(struct errands *errands, const struct errand *errand, const void *data);
// The one that has waited for longest, for errands_run; NULL: none does.
struct errand *errands_next(struct errands *errands);

// ---- Doing it. One at a time ---------------------------------------------------------------------

// Frees the errand. *rest_ns gets the time for which nothing else should be done. Errors: those that this node cannot
// survive.
enum error errands_run(struct errands *errands, struct errand *errand, uint64_t now_ns,
                       uint64_t *rest_ns);
