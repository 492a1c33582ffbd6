// SPDX-License-Identifier: Apache-2.0
// A tether ties a session to the connection of a stream. It wakes the stream for each heartbeat,
// renews the session, notices when another stream has taken over, and reports that the client has
// left. The streams of sessions, locks and groups are built on it.
#pragma once

#include <stdatomic.h>

#include "api/request.h"
#include "api/watching/event.h"

struct tether {
    // Set these before tether_open. All other fields start as zero.
    struct request *request; // the stream's request; it outlives the stream
    uint64_t session;
    struct session_binding binding; // the binding that names this stream
    uint32_t grace_ms;
    atomic_uint timeout_ms; // the session's timeout; tether_check updates it
    unsigned heartbeats;    // minimum number of heartbeats per timeout
    bool text;              // the reply is plain text instead of events
    uint64_t zxid;          // initially that of the binding; tether_check updates it
    // Called at each heartbeat while the client's host answers. Thread: the notifier.
    void (*renew)(struct tether *tether);

    // Results of tether_check:
    const char *ended;              // why the stream must end; NULL: it continues
    struct session_binding current; // the session's current binding
    uint8_t proof[SESSION_PROOF_BYTES];
    atomic_bool proof_known; // can also be set before tether_open

    bool passive; // set by tether_open: only the client's own requests renew the session

    // Results of tether_resume:
    struct event_writer writer;
    bool started;       // `wait` is registered with the hub
    bool heartbeat_due; // a heartbeat has woken the stream

    struct stream *stream;
    struct hub_key key;
    struct hub_wait wait;
    struct lasting_client lasting;
    atomic_uint reasons; // why the hub woke the stream
};

// Returns whether the request may take the session over (edge/clients/rebind.h). If not, the reply
// is a problem. Call it after reading the generation for the command's `tenure`.
bool tether_may_bind(struct request *request, uint64_t session);
// Returns the grace period for a stream whose request has just taken a session over.
uint32_t tether_grace_ms(struct request *request, uint32_t asked_ms);
// Turns the reply into a stream. The source's functions get the tether as their context.
void tether_open(struct tether *tether, const struct stream_source *source);
// Call this first in the source's `fill`. Returns false if the node is stopping, and the stream
// must end.
bool tether_resume(struct tether *tether, struct buffer *into);
// Reads the session, and sets `ended` to "expired" or "replaced" if this stream has lost it.
// Errors: those of access_renew and of views.
enum error tether_check(struct tether *tether, struct view *view, struct problem *problem);
// Renews the session without waiting for a confirmation, if its proof is known and the stream is
// not passive. Thread: any.
void tether_touch(struct tether *tether);
// Call this from the source's `gone`. If the client has left, `departs` is set and the node has not
// sent it away, the session ends after the grace period. Otherwise it is left to its timeout.
void tether_gone(struct tether *tether, bool left, bool departs);
// Call this from the source's `close`. Afterwards `renew` is not called again.
void tether_close(struct tether *tether);
