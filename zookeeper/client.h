// SPDX-License-Identifier: Apache-2.0
// The state of one connection: its session and its buffers. The worker (worker.h) owns its socket.
#pragma once

#include <sys/queue.h>

#include "base/fifo.h"
#include "edge/clients/transport.h"
#include "edge/hub/deadlines.h"
#include "zookeeper/identity.h"
#include "zookeeper/long_read.h"
#include "zookeeper/service.h"
#include "zookeeper/watches.h"
#include "zookeeper/write.h"

enum zk_phase {
    ZK_CONNECTING,  // waiting for a complete first frame
    ZK_JOINING,     // its session is being opened or taken over
    ZK_CLAIMING,    // the takeover has a result; a view must show which connection has the session
    ZK_SERVED,      // it has a session, and its requests are handled
    ZK_CLOSING,     // input is discarded; the remaining output is being sent
    ZK_HALF_CLOSED, // all output is sent, and the sending half is closed
    ZK_LOST,        // to be closed immediately
};

enum { ZK_LATE_NS = 20000000 }; // busy time after which remaining work waits for the next iteration

struct zk_client;

// A request whose reply is not known yet, or must wait for those before it.
struct zk_pending {
    struct fifo_link link;    // in its client's queue
    struct fifo_link arrival; // in the worker's queue of results
    struct zk_client *client;
    int32_t xid;
    uint64_t heard_ns; // when the request arrived
    struct submission submission;
    struct zk_written written;
    size_t bytes; // memory that it holds
    bool done;
    bool last;           // the connection closes after this reply
    enum zk_error error; // for a request that was never submitted
    enum error outcome;  // for a submitted request
    struct blob *blob;
    struct result result; // points into `blob`
};

// The interface through which a client uses its worker. Thread: the worker.
struct zk_ports {
    void *context;
    struct zk_service *service;
    struct zk_watches *watches;
    struct zk_long_read *long_read;
    const struct busy_timer *timer;
    uint64_t piece_ns; // time per turn for a request that takes several
    // Queues a submission for the backend, after the earlier ones.
    void (*submit)(void *context, struct submission *submission);
    // Hands a completed submission back to the worker, which calls zk_queue_settle. Thread: any.
    void (*completed)(void *context, struct zk_pending *pending);
    // Hands a client whose read barrier or login step has completed back to the worker, which calls
    // zk_conversation_pass. Thread: any.
    void (*passed)(void *context, struct zk_client *client);
    // Reports that the client now has its session.
    void (*joined)(void *context, struct zk_client *client);
};

// The state of the SASL exchange: logins.h.
struct zk_login {
    struct sasl_login *exchange; // NULL: none is under way
    bool waits;                  // for the thread that checks tickets
    bool has_result;             // that thread has finished, and the client has no reply yet
    uint64_t asked_ns;           // when the wait began
    uint64_t expected_until_ns;  // see zk_login_is_expected; 0 once it is over or was skipped
};

struct zk_client {
    // Used by the worker:
    struct transport transport; // once closed, the client waits for `under_way` to reach 0
    struct fifo_link due, touched, arrival;
    bool is_due, is_touched, needs_check;
    LIST_ENTRY(zk_client) link; // in the list of clients with an open socket
    uint32_t polled;            // the events that epoll waits for
    struct deadline deadline;
    struct lasting_client lasting;
    uint64_t heard_ns, replied_ns;
    // The protocol's state:
    const struct zk_ports *ports;
    enum zk_phase phase;
    struct buffer in;    // received bytes
    size_t taken;        // bytes of `in` that were handled
    size_t discarded;    // bytes of the next request that were dropped, because it is too large
    enum zk_split split; // what those bytes have shown
    struct buffer out;
    size_t sent;         // bytes of `out` that the socket has accepted
    struct fifo waiting; // struct zk_pending
    size_t waiting_count;
    size_t waiting_bytes;
    size_t submitted_bytes; // of the commands in flight
    size_t under_way;       // submissions, barriers and login steps in flight
    atomic_bool abandoned;  // for its submissions
    size_t held;            // bytes counted in the budget (edge/clients/budget.h)
    uint64_t asked_ns;      // when the next request arrived; 0: there is none
    bool asks;              // a barrier is in flight for the next request
    bool asked;             // that barrier has passed
    bool paced;             // the next request was checked against the user's rate limit
    bool is_too_fast;       // and it exceeded the limit
    bool reads_long;        // the next request is a long read (long_read.h)
    size_t renewed;         // paths of the current SET_WATCHES that earlier iterations handled
    struct read_wait read;
    enum error read_outcome;
    bool ignores_input;  // it has sent its last request; later ones are not handled
    bool is_leaving;     // the node stops, so only a login is finished
    uint64_t connect_ns; // when its connect request arrived
    bool has_read_only;
    uint64_t last_zxid; // from its connect request
    uint64_t zxid;      // the highest zxid sent to it
    struct zk_identity identity;
    struct zk_login login;
    bool is_anonymous; // it has neither authenticated as a user nor used the rights of one
    bool is_counted;   // in the limit on anonymous clients
    uint64_t anonymous_until_ns; // it must have rights by then
    bool is_new;      // if the client is anonymous, its session ends with this connection
    bool has_bound;   // its takeover of the session has succeeded
    uint64_t session; // 0: none yet
    uint64_t tenure;
    uint32_t timeout_ms;
    struct session_binding binding;
    uint8_t password[ZK_PASSWORD_BYTES];
    uint8_t proof[SESSION_PROOF_BYTES];
    uint64_t touched_ns; // when its activity was last reported to the session clock
    struct zk_watcher watcher;
    struct buffer empty_directory; // below /zookeeper/quota: quotas.h
};

enum zk_progress {
    ZK_WAITS,      // it waits for its socket, a submission or a barrier
    ZK_NEEDS_VIEW, // the next request needs a view
    ZK_CONTINUES,  // there is more to do, after other clients have been served
};

// Bytes of output that the socket has not taken yet.
static inline size_t zk_client_unread(const struct zk_client *client)
{
    return client->out.length - client->sent;
}

// Sends as much of the output as the socket takes. Sets ZK_LOST if that fails.
void zk_client_transmit(struct zk_client *client);
// Returns the zxid for the next reply or event: `zxid`, or a higher one that the client has already
// seen.
uint64_t zk_client_reply_zxid(struct zk_client *client, uint64_t zxid);
// Appends a watch event to the client's output, if the client may read the path.
void zk_client_notify(struct zk_client *client, const struct zk_notification *news);
// Counts a reply and its latency. `heard_ns` is when the request arrived.
void zk_client_count_reply(struct zk_client *client, uint64_t heard_ns);
// Records activity of the client, which keeps its session alive. Returns false if the session may
// have ended.
bool zk_client_hear(struct zk_client *client, uint64_t now_ns);
// Returns whether the session exists and still belongs to this connection.
bool zk_client_has_session(const struct zk_client *client, struct view *view);
// Updates the budget with the memory that the client holds. Returns false if the budget is
// exceeded.
bool zk_client_account(struct zk_client *client);
// Requires that no submission or barrier is in flight.
void zk_client_deinit(struct zk_client *client);
