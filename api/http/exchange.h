// SPDX-License-Identifier: Apache-2.0
// The steps of a request and its reply that are the same for HTTP/1.1 and HTTP/2, with their
// limits. Thread: the request's worker.
#pragma once

#include "api/http/worker.h"
#include "api/request.h"

enum {
    BODY_LEAST_RATE = 4096, // bytes per second; a body that arrives this fast never times out
    // How long the reader of a backup may pause: as long as the file is kept open for the download.
    // All other clients get --idle-timeout.
    PAUSE_MAX_S = 3600,
};

// Counts the request as in flight, when its head is complete.
void exchange_begin(struct request *request);
// Records a header. The texts must be NUL-terminated, and valid until the request ends.
void exchange_add_header(struct request *request, const char *name, size_t name_length,
                         const char *value, size_t value_length);
// Takes a part of the body. Returns false if that has made the reply a problem.
bool exchange_take_body(struct request *request, const void *data, size_t length);
// Returns the time from which --request-timeout counts, after `bytes` more of body.
uint64_t exchange_credit(uint64_t since_ns, size_t bytes);
// Returns the detail of the problem for REQUEST_TIMEOUT, or for a refusal by admission_enter.
const char *exchange_detail(enum error error);

// For the carrier's `park`: counts the request as parked, or returns false if the api is stopping.
bool exchange_park(struct request *request);
void exchange_leave_park(struct request *request);
// Yields to other requests if the worker's current iteration has taken too long, or has no time for
// another large body, unless the request is urgent (dispatch_is_urgent). Returns true if the
// request is parked; it then continues in a later iteration.
bool exchange_yield(struct request *request, struct worker *worker);

// Call this before the reply is sent. It may replace the reply by a problem. `unread` is as for
// request_hold_reply.
void exchange_prepare_reply(struct request *request, uint64_t unread);
// Returns whether the reply is the last of its connection. With HTTP/2, the other streams continue.
bool exchange_ends_connection(const struct request *request);
// Charges the request's stream to the budget, with `copied` bytes that were read but not sent.
void exchange_hold_stream(struct request *request, size_t copied);
// Reads from the reply's download, at `position` of its range. Returns the number of bytes, or -1
// if the download has failed or was revoked.
ssize_t exchange_read_download(struct request *request, uint64_t position, void *into, size_t room);
// Logs and resets the request. `begun` says whether exchange_begin was called.
void exchange_end(struct request *request, bool begun);
