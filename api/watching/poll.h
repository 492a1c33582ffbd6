// SPDX-License-Identifier: Apache-2.0
// Long polls: a GET with ?wait answers once the znode differs from what was true at ?since.
#pragma once

#include "api/read.h"

// What a poll looks at.
enum poll_subject {
    POLL_NODE,     // creation, value, deletion
    POLL_CHILDREN, // the list of children (pzxid), creation, deletion
};

// Whether the request is one.
static inline bool poll_wanted(const struct request *request)
{
    return query_has(&request->query, QUERY_WAIT);
}

// `answer` makes the reply of the plain GET.
void poll_start(struct request *request, enum poll_subject subject, read_answer answer);

// Serves a GET that may be one.
static inline void poll_get(struct request *request, enum poll_subject subject, read_answer answer)
{
    if (poll_wanted(request))
        poll_start(request, subject, answer);
    else
        read_then(request, answer);
}
