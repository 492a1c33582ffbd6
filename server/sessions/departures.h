// SPDX-License-Identifier: Apache-2.0
// A departure is a client that has closed the stream that its session is tied to. After the grace
// period, the node that had the stream proposes to end the session. The command has no effect once
// another stream has bound the session, so proposing it late or twice is harmless.
//
// Departures are not durable: if the node stops first, the session ends by its timeout.
#pragma once

#include "edge/submission.h"
#include "server/sessions/heard_time.h"
#include "storage/command/command.h"

struct departures;

struct departures_ports {
    void *context;
    void (*submit)(void *context, struct submission *submission); // thread: the core loop's
    // Makes the loop call departures_run soon. Thread: any.
    void (*wake)(void *context);
};

enum {
    DEPARTURES_PROPOSED_MAX = 256,   // proposals in flight, so that other commands are not delayed
    DEPARTURES_WAITING_MAX = 100000, // further sessions with a grace period end by their timeouts
    DEPARTURES_TRY_FOR_MS = 60000, // after retrying for this long, leave the session to its timeout
    DEPARTURES_TRY_AGAIN_MS = 200, // delay after a failed proposal
    DEPARTURES_ANSWER_WITHIN_MS = 2000,
};

// `heard` is the clock for grace periods. It is borrowed.
struct departures *departures_new(const struct departures_ports *ports,
                                  const struct heard_time *heard);
// Requires that no proposal is in flight. NULL is allowed.
void departures_free(struct departures *departures);
// Reports that the client has closed this stream of the session. The grace period is measured by
// server/sessions/heard_time.h, so a client that returns in time keeps its session even if nodes
// are busy. Thread: any.
void departures_add(struct departures *departures, uint64_t session,
                    const struct session_binding *binding, uint32_t grace_ms);
// Stops all further proposals. Thread: any.
void departures_drain(struct departures *departures);
// Proposes the ends that are due. Call it after `wake`, and a few times a second. Thread: that of
// heard_time_advance.
void departures_run(struct departures *departures, uint64_t now_ns);
