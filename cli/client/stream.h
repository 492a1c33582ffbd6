// SPDX-License-Identifier: Apache-2.0
// Follows /v1/watch event by event. If a node fails, it resumes on another one after the last event
// id.
#pragma once

#include "cli/client/call.h"
#include "cli/text/json.h"

struct stream {
    const char *target; // with a query
    // Called for each event; it returns whether to continue. A `reset` event means that the stream
    // starts over, as in the API.
    bool (*event)(void *context, struct json_object *event);
    void *context;
    bool lasting; // retry during outages, as cli/client/outage.h decides
};

// Returns STATUS_DONE if `event` has ended the stream, or else the status of the failure.
enum status stream_follow(struct call *call, const struct stream *stream);
