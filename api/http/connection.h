// SPDX-License-Identifier: Apache-2.0
// Open connections, each with its one request, and the clock that slow senders run against. A total
// deadline is ours to keep: the HTTP library's timeout starts again with every byte.
#pragma once

#include <pthread.h>
#include <sys/queue.h>

#include "edge/client_host.h"
#include "edge/hangup.h"
#include "edge/protocol.h"
#include "api/http/kept_replies.h"
#include "api/request.h"
#include "api/http/worker.h"

enum connection_phase {
    PHASE_IDLE,    // between requests
    PHASE_READING, // the request line is here, the rest is arriving
    PHASE_BUSY,    // the request is complete: what takes long now is not the sender's fault
    PHASE_EXPIRED, // given up; the socket is shut down
};

// Whether the client may not have taken everything yet. Only then the connection is looked at.
enum connection_told {
    TOLD_NOTHING, // since the last look at the reader
    TOLD_LATELY,
    TOLD_MORE, // a reply is under way
};

struct connection {
    struct request request;
    LIST_ENTRY(connection) link;
    struct connections *owner;
    void *handle;           // of the HTTP library
    const char *target_end; // of the request, as the library sees it
    struct worker *worker;
    struct worker_resume resume; // while it is resumed
    struct kept_replies *kept;   // of the worker
    struct kept_reply *used;     // one of those, while it is sent; NULL usually
    int fd;
    int wire; // the client's own socket: fd itself, or a descriptor of its own for what lies behind TLS
    struct hangup hangup; // of the wire
    struct client_address address;
    char *subject;                 // of the address; owned
    atomic_int phase;              // enum connection_phase
    atomic_uint_fast64_t since_ns; // when the phase began
    atomic_bool has_patience;      // of its own, which a request has set
    atomic_int told;               // enum connection_told
    struct pausing_reader reader;  // door's thread only, as is:
    bool was_told;                 // before the last look at the reader
    struct heads *arriving;        // http_heads.h; NULL usually
    uint64_t discarded;            // body bytes thrown away
    bool head_seen;                // the head was dispatched, and the request counts as in flight
    bool parked;                   // suspended; worker thread only
};

struct connections {
    pthread_mutex_t lock; // of the list; held while a socket is used from outside its worker
    LIST_HEAD(, connection) list;
    struct service *service;
    atomic_size_t parked;
    atomic_bool closed; // nothing may park any more
};

// Also sets the functions of the service.
void connections_init(struct connections *connections, struct service *service);
void connections_deinit(struct connections *connections);
// Makes a connection and lists it.
struct connection *connections_open(struct connections *connections, int fd,
                                    const struct client_address *address);
// Takes it off the list and frees it. Must precede the close of its socket.
void connections_close(struct connections *connections, struct connection *connection);

// The worker has a parked request back: its handler is called again, or its client has gone.
void connection_leave_park(struct connection *connection);
// Lets other requests go first if the worker's turn has been long. True: the request is parked, and
// continues in the next turn.
bool connection_give_way(struct connection *connection);

// Moves from one phase to another; false when the connection has expired meanwhile.
bool connection_enter(struct connection *connection, enum connection_phase from,
                      enum connection_phase to);

// Whether a request may be on its way: bytes lie in a socket, or a connection is between two requests, or in the
// head of one, since later than `since_ns`. Thread: any.
bool connections_expect(struct connections *connections, uint64_t since_ns);

// Some of a body has come: as long as it does at BODY_LEAST_RATE, the time for a request stands still.
enum { BODY_LEAST_RATE = 4096 }; // bytes in a second
void connection_progress(struct connection *connection, size_t bytes);
// Answers with a problem from outside the HTTP library and shuts the connection down, if it is in that phase.
// Thread: the worker's, or with the lock of the list.
void connection_refuse(struct connection *connection, enum connection_phase phase, enum error error,
                       const char *detail);

// Whether nothing reaches the client any more. Behind TLS no write tells: what is sent is taken all the same (tunnel.h).
bool connection_is_lost(const struct connection *connection);
// Ends a reply that cannot be completed: what its content reader must call before it returns the error. The library
// closes such a connection only when something happens to its socket. Thread: the worker's.
void connection_break_off(struct connection *connection);

// How long the reader of a backup may pause: as long as the file is lent. All others have --idle-timeout.
enum { PAUSE_MAX_S = 3600 };

// Shuts connections down that have been reading since before `reading_before_ns` (after a 408), or
// idle since before `idle_before_ns`: the library closes those that send nothing earlier, so such a
// one trickles, or has not taken the end of a backup yet. Thread: any.
void connections_expire(struct connections *connections, uint64_t reading_before_ns,
                        uint64_t idle_before_ns);
// See client_host.h. A request that has set a patience sees to that itself. Thread: one.
void connections_look_at_readers(struct connections *connections, uint64_t now_ns, bool spared);
