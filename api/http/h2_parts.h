// SPDX-License-Identifier: Apache-2.0
// What the files of HTTP/2 share. Each file uses only those that this header lists before it.
#pragma once

#include <nghttp2/nghttp2.h>
#include <sys/queue.h>

#include "api/http/h2.h"
#include "api/watching/shared_reading.h"
#include "edge/clients/client_host.h"

enum {
    H2_STREAMS_MAX = 1000, // per connection, including cancelled ones whose work has not ended
    H2_TICK_MS = 100,      // between checks of the deadlines
    H2_DATE_MAX = 32,
    H2_FIRST_WINDOW = BUDGET_SMALL_BYTES, // of a stream; a larger body needs its turn first
    H2_BODY_WINDOW = 1 << 20,
};

enum h2_phase {
    H2_HEAD,     // the head is arriving
    H2_UNFRAMED, // the head has no Content-Length, so the next frame shows if there is a body
    H2_BODY,     // the head was dispatched, and the body is arriving
    H2_WAITING,  // the body awaits its turn, and its window stays as it is
    H2_BUSY,     // the handler has the request
    H2_REPLYING,
};

// A stream of HTTP/2, with its request. It lasts until both the stream and the work have ended.
struct h2_stream {
    struct request request;
    struct h2_connection *connection;
    LIST_ENTRY(h2_stream) link; // in its connection's `streams` or `spares`
    struct worker_task resume;  // while `queued`, its link is in the connection's `ready`
    struct buffer head;         // names and values, each as a string of bytes.h with its NUL
    struct buffer pending;      // read from the reply's stream, and not yet given to nghttp2
    // All further members are zeroed for each request:
    int32_t id;
    enum h2_phase phase;
    const char *method; // points into `head`
    enum error refusal; // of the admission; OK: the stream counts as a connection
    bool queued;
    bool parked;
    bool complete;           // the request's END_STREAM has arrived
    bool closed;             // nothing more is received or sent
    bool left;               // the client has closed it, not the node or the network
    bool ending;             // the reply's stream has ended with `pending`
    bool last_wake;          // counted in `ending_count`
    bool moved;              // the reply has made progress since the last check
    uint32_t ack_timeout_ms; // 0: the request has set none
    size_t dropped;          // bytes of headers that were not stored
    uint64_t since_ns;       // from when the request's deadline, or the reply's pause, counts
    uint64_t arrived_ns;     // when the head arrived, or earlier
    uint64_t earliest_ns;    // when the client's previous data arrived
    uint64_t length;         // of a body that is not a stream
    uint64_t sent;
    size_t withheld; // bytes received in H2_WAITING, for which the client has no new window yet
    size_t unread;   // its part of the connection's `unread`
};

enum h2_state {
    H2_OPEN,
    H2_WARNED,    // the client was told to use another connection for new requests
    H2_LEAVING,   // and then that no further request is accepted
    H2_LINGERING, // the session has ended; closing now could lose the end of the output
    H2_CLOSED,    // waits only for the work of its streams
};

struct h2_connection {
    struct h2 *h2;
    LIST_ENTRY(h2_connection) link;
    struct transport transport; // open until the end, because other threads ask about the host
    struct worker_socket socket;
    nghttp2_session *session; // NULL from H2_LINGERING on
    enum h2_state state;
    uint64_t state_ns; // when that state began
    bool failed;       // a side has reported a protocol error
    bool silent;       // the client's host has stopped acknowledging
    bool ends;         // the session is about to end, so no more DATA is produced

    LIST_HEAD(, h2_stream) streams;
    size_t stream_count;
    size_t admitted_count;
    struct h2_stream *extra;       // the short request that is served beyond the limit; NULL: none
    size_t ending_count;           // closed streams that only wait for their last wake-up
    LIST_HEAD(, h2_stream) spares; // these keep the user of their last request
    struct fifo ready;             // complete requests of the current read

    uint64_t arrived_ns;  // when the current or last read arrived, or earlier
    uint64_t earliest_ns; // the same for the read before
    uint64_t idle_ns;     // when the last stream ended
    struct buffer unsent; // frames that the socket has not taken
    uint64_t held;        // bytes charged to the budget for frames
    uint64_t unread;      // bytes of the bodies in memory that are being sent
    bool had_download;

    bool touched; // it is in the worker's `touched`
    struct fifo_link touched_link;
    bool needs_check;    // its streams or its output may have a deadline
    uint32_t timeout_ms; // for acknowledgements: the longest of its streams
    uint64_t host_ns;    // when the client's host was last checked
    struct pausing_reader reader;
};

struct h2 {
    struct service *service;
    struct worker *worker;
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *options;
    LIST_HEAD(, h2_connection) connections;
    struct fifo touched; // connections to serve at the end of the iteration
    size_t spare_count;
    uint64_t tick_ns;    // of the next check
    uint64_t second_ns;  // of the next check that includes the costly ones
    uint64_t awake_ns;   // when this thread was last seen running, if it has connections
    uint64_t paused_ns;  // when its last long pause began
    uint64_t resumed_ns; // and ended
    uint64_t date_s;
    char date[H2_DATE_MAX];
    struct shared_reading shared_reading;
    struct buffer scratch; // the values of one reply's headers, or the frames of one write
    uint8_t input[TRANSPORT_READ_LEAST + TLS_RECORD_MAX];
};

// ---- h2_stream.c: the life of a stream ------------------------------------------------------

// Makes the worker write to the connection, or free it, at the end of this iteration.
void h2_touch(struct h2_connection *connection);
// Tells the client to open no further stream, unless it was told. The open streams continue.
void h2_send_away(struct h2_connection *connection);
// Returns NULL if the client may not have another stream, not even for a refusal.
struct h2_stream *h2_stream_open(struct h2_connection *connection, int32_t id);
// Tells the request that its stream has closed, unless it knows. Frees the stream if no work is
// left, so the caller must not use it any more.
void h2_stream_close(struct h2_stream *stream, bool left);
// Resets the stream with an error code of HTTP/2, and closes it.
void h2_stream_cut(struct h2_stream *stream, uint32_t code);
// Frees the spare streams, except the first `kept`.
void h2_trim_spares(struct h2_connection *connection, size_t kept);

// ---- h2_reply.c: heads and bodies of replies ------------------------------------------------

// Sends the request's reply. May free the stream, as may h2_pump.
void h2_reply(struct h2_stream *stream);
// Reads from the reply's stream until that sleeps or ends, or enough is pending.
void h2_pump(struct h2_stream *stream);

// ---- h2_request.c: frames from the client ---------------------------------------------------

void h2_set_callbacks(nghttp2_session_callbacks *callbacks);
// Passes bytes to the session, and runs the requests that they complete. Returns false if the
// session cannot continue.
bool h2_take_input(struct h2_connection *connection, const uint8_t *data, size_t length);
// Refuses a request whose body is late. May free the stream.
void h2_refuse_late(struct h2_stream *stream);

// ---- h2_deadlines.c: clients that are slow, silent or idle ----------------------------------

// Enforces the deadlines of an open session. `thorough` adds the costly checks. Returns false if
// the connection must be closed.
bool h2_check(struct h2_connection *connection, uint64_t now_ns, bool thorough);
