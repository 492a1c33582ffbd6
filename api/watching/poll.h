// SPDX-License-Identifier: Apache-2.0
// Long polls: a GET with ?wait is answered once the znode differs from its state at ?since, or when
// the wait is over.
#pragma once

#include "api/read.h"

// The changes that end a poll.
enum poll_subject {
    POLL_NODE,     // creation, value, deletion
    POLL_CHILDREN, // the list of children (pzxid), creation, deletion
    POLL_ENTRIES,  // as POLL_CHILDREN, and the values of the entries of a lock or group
    POLL_TREE,     // every change at or below the znode, and of what the user may see there
};

// Returns whether the request is a long poll.
static inline bool poll_wanted(const struct request *request)
{
    return query_has(&request->query, QUERY_WAIT);
}

// Refuses a long poll whose ?since is an event id of another cluster. Errors: FUTURE_POSITION.
enum error poll_check_cluster(const struct request *request, struct problem *problem);

// Starts a long poll. `answer` sets the reply, as for a GET without ?wait.
void poll_start(struct request *request, enum poll_subject subject, read_answer answer);

// Serves a GET as a long poll if it has ?wait, otherwise as an ordinary read.
static inline void poll_get(struct request *request, enum poll_subject subject, read_answer answer)
{
    if (poll_wanted(request))
        poll_start(request, subject, answer);
    else
        read_then(request, answer);
}
