// SPDX-License-Identifier: Apache-2.0
// A request as handlers see it, without the HTTP library: what was asked, and the reply to build.
// One lives in every connection and is used for one request after the other.
#pragma once

#include "api/api.h"
#include "api/asker.h"
#include "edge/client_address.h"
#include "edge/credential.h"
#include "edge/token.h"
#include "api/etag.h"
#include "api/http/guard.h"
#include "api/http/headers.h"
#include "api/metrics.h"
#include "api/problem.h"
#include "api/query.h"
#include "api/route.h"
#include "api/http/stream.h"
#include "api/http/target.h"
#include "api/http/timing.h"
#include "base/log.h"

enum { REQUEST_ID_MAX = 32, CURLEW_STAT_MAX = 384, STATUS_NONE = 0 };

struct request;

// The steps of a handler after a wait (read.h).
typedef void (*request_step)(struct request *request);
typedef void (*read_answer)(struct request *request, struct view *view);

// What all requests of an api share. Immutable once the api runs, but for the atomics and what is set
// before `open`.
struct service {
    struct backend backend;
    struct lobby *lobby;              // borrowed
    struct tls_front *tls;            // NULL: clients speak in clear only
    const struct entry_policy *entry; // borrowed
    struct api_limits limits;
    enum console_mode console;
    struct guard_rules rules;
    atomic_bool open;        // what needs the state is served, and there are:
    struct live *live;       // what reads look at
    uint32_t cluster_tag;    // of ids of events
    atomic_uint node;        // this node's number, for X-Node; 0: it joins and has none yet
    char request_prefix[12]; // of X-Request-Id; random, so that restarts differ
    atomic_uint_fast64_t requests;
    atomic_int exports; // under way
    struct api_metrics metrics;
    struct log_pace slow; // of lines about slow requests
    atomic_bool warned_of_proxy;
    // The HTTP side. park returns false when the api stops and nothing may wait any more; after
    // true exactly one unpark follows, from any thread, and nothing of the request is touched after
    // it, except on the connection's own thread. unpark_later is for one of many that go on together.
    bool (*park)(struct request *request);
    void (*unpark)(struct request *request);
    void (*unpark_later)(struct request *request);
    // For streams: the connection is no longer parked. (Others are told by finish.)
    void (*leave_park)(struct request *request);
    // For streams: before something is read for one. True: others go first, and the connection is parked until
    // they have.
    bool (*give_way)(struct request *request);
    // How long what was sent may stay unacknowledged before the connection is given up.
    void (*set_patience)(struct request *request, uint32_t milliseconds);
    // Whether the client's host has acknowledged all that was sent, or something within the last milliseconds.
    // Of one that has no room: within the last 2 s at least, since only the kernel asks it.
    bool (*is_answered)(struct request *request, uint32_t milliseconds);
    // Whether the client's host takes more. Else its program reads nothing, and what is sent all the same ends the
    // connection when it has waited for long.
    bool (*has_room)(struct request *request);
};

struct reply {
    int status;               // STATUS_NONE: not made yet
    enum error error;         // of a problem
    const char *content_type; // NULL: no body
    struct buffer body;       // owned
    const void *fixed;        // body in static memory, instead of `body`; NULL usually
    size_t fixed_length;
    bool has_zxid; // zxid is set; else that of the node's status is sent
    uint64_t zxid;
    char etag[ETAG_MAX];               // empty: none
    char curlew_stat[CURLEW_STAT_MAX]; // empty: none
    struct buffer location;            // NUL-terminated when not empty; owned
    struct buffer set_cookie;          // likewise
    uint32_t allow;                    // methods for Allow; 0: no such header
    unsigned retry_after_s;            // 0: no such header
    bool raw;                          // bytes from a client: must not be taken for a page
    bool replayed;                     // Idempotency-Replayed
    struct stream *stream;             // instead of a body; owned; NULL usually
    struct loan *loan;                 // likewise: a part of this file; one reference
    uint64_t loan_offset;              // that begins here
    uint64_t loan_length;
    bool no_store;         // Cache-Control: no-store
    bool endless;          // HEAD of a stream: GET has no length
    const char *policy;    // Content-Security-Policy of a page; static text, NULL: it is none
    bool gzip;             // what the body is packed with
    bool hang_up;          // no reply: the connection is closed
    bool local;            // X-Staleness-Ms
    uint64_t staleness_ms; // ... its value; UINT64_MAX: unknown
};

struct request {
    struct service *service;             // borrowed
    const struct client_address *client; // who is connected; borrowed
    struct asker asker;                  // of the last request, until this one's head was seen
    uint32_t access_changes; // of the asker, when what the route needs was last found to be granted
    bool postponed;          // the head could not decide that, and the request is not admitted yet
    bool rights_asked;       // the barrier before a refusal has passed, or is awaited
    struct buffer
        cookie; // its token as Authorization would have it, NUL-terminated; empty: none. Owned
    char id[REQUEST_ID_MAX];
    enum method method;
    const struct route *route; // NULL until found
    struct buffer target;      // raw, NUL-terminated; owned
    struct target parts;       // of target
    struct buffer path;        // decoded variable of the route, NUL-terminated; owned
    size_t path_length;        // without the NUL
    bool trailing_slash;
    struct headers headers; // values belong to the HTTP library, valid while the request is
    struct query query;
    struct credential session; // of the header Curlew-Session
    bool session_known;        // the backend has heard of it, knew it, and the secret was right
    bool revises;              // it reads in order to write, and only the write checks the session
    bool for_event_source;     // what will pass closes the connection instead of being answered
    char secret[TOKEN_MADE_MAX];       // of a session that is opened, or a token that is made
    uint8_t own_key[TOKEN_HASH_BYTES]; // what the log knows a user's Idempotency-Key by
    struct buffer body;                // owned
    uint64_t held;                     // part of the lobby's budget
    uint64_t expected;                 // of it: for a reply that is not made yet
    bool has_body;                     // Content-Length or Transfer-Encoding was given
    struct reply reply;
    struct timing timing;
    // While parked:
    struct submission submission;
    struct read_wait read;
    request_step next;                    // after that wait, or:
    read_answer answer;                   // with a view
    bool (*may)(struct request *request); // of read_if; NULL usually
    struct live_view *view;               // while `answer` runs
    void *kept;                           // see request_keep; owned
    void (*deinit_kept)(void *kept);
    struct loan_wait borrowing;
    uint64_t partly_done; // how much the earlier commands of this request have changed
    uint64_t
        deadline_ns; // of all that it waits for, if it came before the node served or may have to try
                     // again; else 0
    struct early *early; // while it waited for that; owned
    struct poll *poll;   // of a long poll; owned
    enum error outcome;  // what complete() said
    struct blob *result;
    void (*finish)(struct request *request); // makes the reply, or parks again
    void (*gone)(struct request *request);   // the client has gone while parked; NULL: never mind
};

// Forgets the last request, keeps small buffers.
void request_reset(struct request *request);
// Frees what the request owns.
void request_deinit(struct request *request);
static inline const char *request_path(const struct request *request)
{
    return (const char *)request->path.data;
}
// Returns zeroed memory for what a handler passes on to its later steps, which find it in
// request->kept. It is freed when the request ends, after `deinit` (NULL: none). Once per request.
void *request_keep(struct request *request, size_t size, void (*deinit)(void *kept));
// Before another submission: forgets the last one and what came of it.
void request_forget_submission(struct request *request);
// Gives the request its id.
void request_number(struct request *request);
// By when a request that is about to wait for the node must be answered, as Prefer: wait says or the
// default does. Errors: BAD_HEADER.
enum error request_deadline(const struct request *request, uint64_t *deadline_ns,
                            struct problem *problem);
// Makes what the request holds of the budget so much.
void request_hold(struct request *request, uint64_t bytes);
// Takes memory for the reply of a write, which cannot be refused any more once it is done. Errors: OVERLOADED.
enum error request_expect_reply(struct request *request, uint64_t bytes, struct problem *problem);
// Counts a reply that is ready. Errors: OVERLOADED, for a large one of a read; its body is dropped, and the problem is to
// take its place.
enum error request_hold_reply(struct request *request, struct problem *problem);
// The longest body that the request may have. That of a multi has room for the largest value in base64.
uint32_t request_body_max(const struct request *request);
// Appends to the body within the limits. Errors: BODY_TOO_LARGE, OVERLOADED.
enum error request_append_body(struct request *request, const void *data, size_t length,
                               struct problem *problem);
// The active format, for checks before a request reaches the state. A node that is starting does not know it, and assumes the newest.
uint32_t request_format(const struct request *request);
