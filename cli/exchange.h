// SPDX-License-Identifier: Apache-2.0
// One request to one node and its reply. The only place that knows libcurl: proxies, certificates and addresses are its
// business.
#pragma once

#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "cli/settings.h"

enum { REQUEST_HEADERS_MAX = 5, ETAG_MAX = 64, ZXID_MAX = 24, TROUBLE_MAX = 512 };
#define SILENCE_FOREVER UINT_MAX

struct request {
    const char *method;
    const char *target; // percent-encoded, with its query
    const void *body;   // NULL: none
    size_t length;
    const char *key; // Idempotency-Key of a change that goes on; NULL: a new one
    const char *headers[REQUEST_HEADERS_MAX]; // such as "If-Match: *"; NULL behind the last one
    // Takes the bytes of a good reply as they come, where they are not kept; false ends the transfer.
    bool (*sink)(void *context, const void *data, size_t length);
    void *context;
    bool secret;         // the body is shown to nobody
    unsigned silence_ms; // for which the reply may be silent; 0: what is usual
    bool prompt;         // it begins at once: the silence is that of what follows
};

struct reply {
    const char *node;   // the URL that was asked
    long status;        // 0: there was no answer
    struct buffer body; // as far as no sink took it; a NUL follows
    char etag[ETAG_MAX];
    char zxid[ZXID_MAX];       // of the state that was read or written; "" where nobody says
    unsigned retry_after_s;    // the header Retry-After; 0: none
    bool arrived;              // the node may have got the request
    bool delivered;            // a sink took some of the reply
    bool whole;                // the reply was complete
    bool misconfigured;        // there was no answer because of the URL or a certificate
    char trouble[TROUBLE_MAX]; // why there was no answer, or none that was whole
};

// What one attempt may take.
struct attempt {
    const char *node;        // its URL
    const char *key;         // Idempotency-Key; NULL: none
    const char *token;       // of the user; "": none
    unsigned connect_ms;     // until it is connected
    unsigned silence_ms;     // until the next byte
    const atomic_bool *stop; // ends it within a second when it becomes true; NULL: nothing does
    unsigned hold_s;         // for which a node without a leader may keep the request
};

struct exchange;

// The settings are borrowed for the life of the exchange.
struct exchange *exchange_new(const struct settings *settings);
void exchange_free(struct exchange *exchange);
// Fills in a reply that is zeroed or was used before.
void exchange_run(struct exchange *exchange, const struct request *request,
                  const struct attempt *attempt, struct reply *reply);
// The descriptor of the connection that was opened last; -1 if none is open. It is closed when another program is run.
int exchange_socket(const struct exchange *exchange);
// The variable that names a proxy for a node, unless no_proxy excepts it. NULL: none does.
const char *exchange_proxy(const char *url);
void reply_deinit(struct reply *reply);
