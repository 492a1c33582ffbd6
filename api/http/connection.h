// SPDX-License-Identifier: Apache-2.0
// The open connections of HTTP/1.1, each with its one request, and the deadlines for slow senders.
// The total deadline of a request is enforced here, because the HTTP library's timeout restarts
// with every byte.
#pragma once

#include <pthread.h>
#include <sys/queue.h>

#include "edge/clients/client_host.h"
#include "edge/clients/hangup.h"
#include "edge/protocol.h"
#include "api/http/kept_replies.h"
#include "api/http/relay.h"
#include "api/request.h"
#include "api/http/worker.h"

enum connection_phase {
    PHASE_IDLE,    // between requests
    PHASE_READING, // the request line has arrived, the rest has not
    PHASE_BUSY,    // the request is complete or awaits its turn; the sender has no deadline
    PHASE_EXPIRED, // timed out or refused; the socket is shut down
};

// Whether the client may have unread data. Only such connections are checked for a paused reader.
enum connection_output {
    OUTPUT_NONE, // nothing was sent since the last check
    OUTPUT_RECENT,
    OUTPUT_SENDING, // a reply is being sent
};

// What the connections of one daemon of the library share.
struct library {
    struct worker *worker;
    struct kept_replies *kept;
    bool due;           // the library must run in this iteration
    unsigned idle_runs; // consecutive runs without an event or a callback
};

// What is known of a client before the library has its connection.
struct client {
    struct client_address address; // first, because the library takes this struct for an address
    int wire;                      // its TCP socket
    struct relay *relay;           // NULL without TLS; it owns `wire` and the address's subjects
    uint64_t parsed;               // bytes of its requests, as far as they are known (handover.c)
};

struct connection {
    struct request request;
    LIST_ENTRY(connection) link;
    struct connections *owner;
    void *handle; // the HTTP library's connection; NULL after the handover to `outlet`
    struct outlet *outlet;
    char *header_values;    // owned; set from the beginning of the handover
    const char *target_end; // end of the target in the library's buffer
    struct library *library;
    struct worker_task resume;
    struct kept_reply *used; // the cached response being sent; usually NULL
    int fd;                  // the library's socket: `client.wire` itself, or the end of a tunnel
    struct client client;
    struct hangup hangup;          // watches `client.wire`
    atomic_int phase;              // enum connection_phase
    atomic_uint_fast64_t since_ns; // when the phase began
    atomic_bool has_own_timeout;   // the request has set its own acknowledgement timeout
    atomic_int output;             // enum connection_output
    struct pausing_reader reader;  // door thread only
    bool had_output;               // data was sent before the last check; door thread only
    struct heads *arriving;        // set while the head arrives (http_heads.h)
    uint64_t discarded;            // body bytes thrown away
    bool head_seen;                // the head was dispatched, and the request counts as in flight
    bool has_backup_timeout;       // the library's timeout is PAUSE_MAX_S, until the next request
    bool has_chunks;               // the request's version of HTTP can end a reply without closing
    bool is_reusable;              // another request may follow the outlet's stream
    bool parked;                   // the request waits; worker thread only, like the next two
    bool suspended;                // in the library; that lasts from one wait to the next
    bool answering;                // between the request's first step and the queuing of its reply
};

struct connections {
    pthread_mutex_t lock; // guards `list`; held while another thread uses a worker's socket
    LIST_HEAD(, connection) list;
    struct service *service;
};

void connections_init(struct connections *connections, struct service *service);
void connections_deinit(struct connections *connections);
// Creates a connection and adds it to the list.
struct connection *connections_open(struct connections *connections, int fd,
                                    const struct client *client);
// Removes the connection from the list and frees it. Call this before its socket is closed.
void connections_close(struct connections *connections, struct connection *connection);

// Ends the parked state when the worker gets the request back: it was resumed, or its client
// disconnected.
void connection_leave_park(struct connection *connection);
// Runs the next step of a complete request. Afterwards it is parked, or it has a reply or hangs up.
// Later steps run as soon as the request is back, and the library gets it only with its reply.
void connection_advance(struct connection *connection);

// Connects the reply's stream: it can then resume the request, and learns when the client is gone.
void connection_begin_stream(struct connection *connection);
// Parks the request until its stream has more. Returns false if the api is stopping.
bool connection_await_stream(struct connection *connection);
// Call it before a request with a stream ends.
void connection_end_stream(struct connection *connection);
// For a content reader of the library, which must return the result. Leaves the reply incomplete,
// and closes the connection.
ssize_t connection_cut_reply(struct connection *connection, char *into);

// Changes the phase from `from` to `to`. Returns false if the connection is in another phase, for
// example because it has expired.
bool connection_enter(struct connection *connection, enum connection_phase from,
                      enum connection_phase to);

// Returns whether a request may be about to arrive: an idle connection has unread bytes, or a
// connection has become idle or begun a request after `since_ns`. Thread: any.
bool connections_expect(struct connections *connections, uint64_t since_ns);

// Extends the request's deadline for `bytes` of body.
void connection_progress(struct connection *connection, size_t bytes);
// If the connection is in `phase`, sends a problem directly to its socket and shuts it down.
// Thread: the worker's, or any that holds the list's lock.
void connection_refuse(struct connection *connection, enum connection_phase phase, enum error error,
                       const char *detail);

// Sends 408 to, and shuts down, connections that have been reading since before `reading_before_ns`
// or idle since before `idle_before_ns`. The library closes silent connections earlier. So such an
// idle connection is either trickling a request line, or still reading the end of a backup, for
// which it gets PAUSE_MAX_S more. Thread: any.
void connections_expire(struct connections *connections, uint64_t reading_before_ns,
                        uint64_t idle_before_ns);
// Calls pausing_reader_check (edge/clients/client_host.h), with `spared`, for the connections whose
// clients may have paused reading. Skips requests that have set their own timeout. Thread: always
// the same one.
void connections_check_readers(struct connections *connections, uint64_t now_ns, bool spared);
