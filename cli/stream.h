// SPDX-License-Identifier: Apache-2.0
// Follows /v1/watch: event by event, and through the end of any node, without losing one.
#pragma once

#include "cli/call.h"
#include "cli/json.h"

struct stream {
    const char *target; // with a query
    // Returns whether to go on. A `reset` says that all begins anew, as it does in the API.
    bool (*event)(void *context, struct json_object *event);
    void *context;
    bool lasting; // it waits out outages, as cli/outage.h decides
};

// STATUS_DONE: `event` has ended it.
enum status stream_follow(struct call *call, const struct stream *stream);
