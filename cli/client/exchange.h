// SPDX-License-Identifier: Apache-2.0
// Sends one request to one node and receives its reply. libcurl handles proxies and certificates.
// Names are looked up in the background (cli/client/route.h).
//
// With an authority, a node that was given without a scheme gets TLS first, unless it is on
// loopback. It gets plain HTTP only if it shows that it has no TLS, and only for one connection.
#pragma once

#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "cli/client/settings.h"

enum { REQUEST_HEADERS_MAX = 5, ETAG_MAX = 64, ZXID_MAX = 24, TROUBLE_MAX = 512 };
#define SILENCE_FOREVER UINT_MAX
#define ACCEPT_LINES    "Accept: application/x-ndjson" // must be the first of `headers`

struct request {
    const char *method;
    const char *target; // percent-encoded, with its query
    const void *body;   // NULL: none
    size_t length;
    const char *key;                          // Idempotency-Key to reuse; NULL: generate one
    const char *headers[REQUEST_HEADERS_MAX]; // such as "If-Match: *"; NULL-terminated
    // If set, receives the body of a 2xx reply of Curlew as it arrives, instead of reply.body. It
    // returns false to end the transfer.
    bool (*sink)(void *context, const void *data, size_t length);
    void *context;
    bool secret;         // --curl must not print the body
    unsigned silence_ms; // idle timeout for the reply; 0: that of the attempt
    bool prompt;         // the reply starts promptly: silence_ms applies only after that
    bool patient;        // each attempt gets all the time that is left
    // If set, the client calls it before each attempt, and sends nothing if it is stopped then.
    void (*before_attempt)(void *context);
    // The only address may be a proxy, which sends each attempt to any node, even one that hangs.
    // With one address, the attempts in the first `haste_ms` get only `short_ms` each.
    unsigned haste_ms, short_ms;
};

struct reply {
    const char *node;   // the node's URL
    long status;        // 0: no reply, a truncated one, or a foreign one that is no refusal
    long foreign;       // the status of a reply that is not from Curlew; 0: none
    struct buffer body; // empty if a sink took it; followed by a NUL
    char etag[ETAG_MAX];
    char zxid[ZXID_MAX];    // the header X-Zxid; "": none
    char not_kept[16];      // the header Curlew-Not-Kept; "": none
    char denied[8];         // the header Curlew-Denied; "": none
    unsigned retry_after_s; // the header Retry-After; 0: none
    bool arrived;           // the node may have received the request
    bool resent;        // libcurl sent it again, because a reused connection ended without a reply
    bool delivered;     // a sink took some of the reply
    bool whole;         // the reply was complete
    bool proxied;       // a proxy has added headers
    bool timed_out;     // a timeout of the attempt has ended it
    bool misconfigured; // the URL or a certificate caused the failure
    char trouble[TROUBLE_MAX]; // why the reply is missing or incomplete
};

// The parameters and timeouts of one attempt.
struct attempt {
    const char *node;        // the node's URL, from the settings
    const char *key;         // Idempotency-Key; NULL: none
    const char *token;       // the user's token; "": none
    unsigned connect_ms;     // connect timeout, including the TLS handshake
    unsigned tcp_ms;         // shorter timeout for TCP's part of that; 0: none
    unsigned silence_ms;     // idle timeout
    unsigned reused_ms;      // shorter idle timeout on a reused connection; 0: none
    unsigned most_ms;        // timeout for the whole transfer; 0: none
    const atomic_bool *stop; // cancels the attempt within a second; may be NULL
    unsigned hold_s;         // how long a node without a leader may hold the request
};

struct exchange;

// The settings are borrowed for the life of the exchange.
struct exchange *exchange_new(const struct settings *settings);
void exchange_free(struct exchange *exchange);
// Runs the request and fills in `reply`. It must be zeroed, or hold an earlier reply, which is
// freed.
void exchange_run(struct exchange *exchange, const struct request *request,
                  const struct attempt *attempt, struct reply *reply);
// Returns whether a request to this node would get TLS although its URL begins with http://. May
// connect to the node, and wait `most_ms` for it.
bool exchange_adds_tls(struct exchange *exchange, const char *node, unsigned most_ms);
// Returns whether the last attempt failed only because the first lookup of a name is still running.
// An attempt does not wait long for it, because other nodes may have an address.
bool exchange_awaits_name(const struct exchange *exchange);
// Looks up the names of all nodes side by side, and waits at most `most_ms` for the results.
void exchange_look_up(const struct exchange *exchange, unsigned most_ms);
// Breaks the connection, so that a transfer whose `stop` is set ends immediately. Thread: any.
void exchange_interrupt(struct exchange *exchange);
// Returns the name of the environment variable that sets a proxy for this URL, or NULL. Does not
// check no_proxy.
const char *exchange_proxy(const char *url);
void reply_deinit(struct reply *reply);
