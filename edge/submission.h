// SPDX-License-Identifier: Apache-2.0
// The two things that a protocol waits for: a command that is being replicated, and a read that may
// not proceed yet. The protocol fills in the structure and passes it to the backend (backend.h),
// which completes it exactly once.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/blob.h"
#include "base/errors.h"
#include "base/fifo.h"
#include "edge/status.h"

// A client's command is bulk if it has more bytes than this, together with the earlier commands of
// its connection that are not answered.
enum { SUBMISSION_SMALL_BYTES = 2 << 10 };
// Bulk is dropped if its client has left and it has waited so long. Otherwise it could overwrite
// what that client has written since. A client may also close right after sending.
enum { SUBMISSION_ABANDONED_MS = 250 };

// A ticket is refused at most this long after its deadline. The node then has no time for its body.
enum { SUBMISSION_OVERDUE_MS = 1500 };

// A submission without a command is a *ticket*. It waits in the queue of bulk for a request whose
// body is still unread, and completes with OK and no result when its turn has come. The command
// then repeats `announced`, and need not queue again.
struct submission {
    struct fifo_link link; // used by the backend while it holds the submission
    struct blob *command;  // encoded (storage/command/command.h); the submission owns a reference
    uint64_t announced;    // the bytes of its ticket; 0: there is none
    uint64_t deadline_ns;  // clock_monotonic_ns by which it must be answered
    bool bulk;             // it waits until the cluster has room, and other commands overtake it
    bool heavy;            // bulk that can take long to execute although it is short
    uint64_t client;       // for bulk: clients share the cluster equally; see submission_client
    // Set by any thread if the client has disconnected, so that waiting bulk is dropped. All
    // submissions of a `connection` must share it. May be NULL.
    const atomic_bool *abandoned;
    // Not 0: the submissions with this number are executed in their order. None is refused for
    // overload or has a deadline, so the submitter must limit how many there are.
    uint64_t connection;
    // Times of its stages, by clock_monotonic_ns; 0: not reached, or not known on this node.
    uint64_t received_ns;  // the request was complete
    uint64_t proposed_ns;  // set by the backend: proposed, or sent to the leader
    uint64_t committed_ns; // set by the backend: decided, and queued for the apply thread
    // Called once, from any thread, possibly before `submit` returns. If `error` is OK, the callee
    // gets one reference to the encoded `result`. Otherwise `result` is NULL, and `error` is
    // NO_LEADER, OUTCOME_UNKNOWN, DISK_FULL, OVERLOADED, DRAINING, ...
    void (*complete)(struct submission *submission, enum error error, struct blob *result);
};

static inline bool submission_is_ticket(const struct submission *submission)
{
    return submission->command == NULL;
}

static inline bool submission_is_overdue(const struct submission *ticket, uint64_t now_ns)
{
    return now_ns > ticket->deadline_ns + SUBMISSION_OVERDUE_MS * UINT64_C(1000000);
}

// Returns the bytes of the command that are in memory.
static inline uint64_t submission_held_bytes(const struct submission *submission)
{
    return submission_is_ticket(submission) ? 0 : submission->command->length;
}

// Returns the bytes of the command, or those that a ticket announces.
static inline uint64_t submission_bytes(const struct submission *submission)
{
    return submission_is_ticket(submission) ? submission->announced : submission->command->length;
}

enum { READ_IDS_MAX = 4 };

struct read_wait {
    struct fifo_link link; // used by the backend while it holds the wait
    bool barrier;          // linearizable: all writes acknowledged so far must be visible
    uint64_t min_zxid;     // wait until this zxid is visible; 0: none. Not with a barrier
    uint64_t renew; // The leader must hear of this session before the barrier begins; 0: none.
    // If the first is not 0, the barrier holds only for the sessions, lock entries, users and
    // tokens with these ids. 0: unused.
    uint64_t ids[READ_IDS_MAX];
    uint16_t leader; // Hand leadership to this node and wait until it leads; 0: any leader will do.
    struct format_request
        wish;             // ask the leader to switch to this format, and wait until it is active
    uint64_t deadline_ns; // clock_monotonic_ns by which it must be completed
    uint64_t number;  // set by the backend: the first request to the leader that covers the barrier
    paxos_slot slot;  // set by the backend: the read may proceed once this slot is executed
    unsigned answers; // set by the backend: how often voters have said whether `slot` can be lower
    // Set by the backend for `ids`: their rows are the same up to this zxid, even if the database
    // has not reached it.
    uint64_t zxid;
    // Called once, from any thread. `error` is OK, NO_LEADER (`barrier`), BEHIND (this node
    // did not get there in time) or DRAINING.
    void (*complete)(struct read_wait *wait, enum error error);
};

// Encodes a command with one operation and no user, for the node's own maintenance. The caller owns
// the reference.
struct blob *submission_encode(const struct op *op);
// The same for a requester that needs no user.
struct blob *submission_encode_as(enum requester_kind requester, const struct op *op);
// Returns whether the command needs room, so that a full cluster refuses it. A ticket needs none.
bool submission_stores_data(const struct submission *submission);
// Returns the number of the client: the same for one user, or for one address if there is no user.
uint64_t submission_client(const struct requester *requester);
// Returns a barrier that holds only for one session or lock entry, and for the user and the session
// (`actor`; 0: none) of the request. If `id` is 0, it holds for everything.
struct read_wait read_wait_about(uint64_t id, const struct requester *user, uint64_t actor);
// The same, but it first renews the session `id`.
struct read_wait read_wait_renewal(uint64_t id, const struct requester *user, uint64_t actor);
// Completes all waits in the queue, which is empty afterwards.
void read_waits_complete(struct fifo *waits, enum error error);
