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

// Splits a part of a reply into lines, and passes each one that is JSON to stream->event. `line`
// keeps an incomplete one. Returns whether to continue, which is also false after too long a line.
bool stream_split(const struct stream *stream, struct buffer *line, const void *data,
                  size_t length);
// Returns STATUS_DONE if `event` has ended the stream, or else the status of the failure.
enum status stream_follow(struct call *call, const struct stream *stream);
