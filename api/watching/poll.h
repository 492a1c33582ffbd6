// SPDX-License-Identifier: Apache-2.0
// Long polls: a GET with ?wait answers once the znode differs from what was true at ?since.
#pragma once

#include "api/request.h"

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

// Serves a GET that may be one. `answer` makes the reply of the plain GET; without ?wait this is
// read_then.
void poll_get(struct request *request, enum poll_subject subject, read_answer answer);
