// SPDX-License-Identifier: Apache-2.0
// One connection: its session and its buffers. Its socket belongs to the worker (worker.h).
#pragma once

#include <sys/queue.h>

#include "base/fifo.h"
#include "edge/deadlines.h"
#include "zookeeper/identity.h"
#include "zookeeper/long_read.h"
#include "zookeeper/service.h"
#include "zookeeper/watches.h"
#include "zookeeper/write.h"

enum zk_phase {
    ZK_GREETS, // it has said nothing yet, or not enough
    ZK_JOINS,  // its session is being opened, or taken over
    ZK_CLAIMS, // was taken over: by whom, the state tells
    ZK_SERVED, //
    ZK_PARTS,  // nothing more is heard of it; it is closed when it has taken what was said
    ZK_PARTED, // and that was all
    ZK_LOST,   // to be closed at once
};

enum { ZK_LATE_NS = 20000000 }; // of a turn, after which what is left has to wait for the next

struct zk_client;

// A request whose reply is not known yet, or must wait for those before it.
struct zk_pending {
    struct fifo_link link;    // in its client's queue
    struct fifo_link arrival; // on its way back to the worker
    struct zk_client *client;
    int32_t xid;
    uint64_t heard_ns; // when the request had arrived
    struct submission submission;
    struct zk_written written;
    size_t bytes; // that it holds
    bool done;
    bool last;           // its connection ends with the reply
    enum zk_error error; // of one that was never submitted
    enum error outcome;  // of one that was
    struct blob *blob;
    struct result result; // borrows from the blob
};

// What a client needs of its worker. Thread: the worker's own.
struct zk_ports {
    void *context;
    struct zk_service *service;
    struct zk_watches *watches;
    struct zk_long_read *long_read;
    const struct turn *turn;
    uint64_t piece_ns; // of a request that takes several turns
    // Sends a submission on its way, behind those before it.
    void (*submit)(void *context, struct submission *submission);
    // Hands a completed submission back to the worker, which calls zk_queue_settle. Thread: any.
    void (*completed)(void *context, struct zk_pending *pending);
    // Likewise for the barrier of a client, and zk_conversation_pass.
    void (*passed)(void *context, struct zk_client *client);
    // It is in a session from now on.
    void (*joined)(void *context, struct zk_client *client);
};

struct zk_client {
    // The worker's:
    int fd; // -1: closed, and waits for what is under way
    struct client_address address;
    struct fifo_link due, touched, arrival;
    bool is_due, is_touched, is_doubted;
    LIST_ENTRY(zk_client) link; // among those with a socket
    uint32_t polled;            // for which events
    struct deadline deadline;
    uint64_t heard_ns;
    // Its own:
    const struct zk_ports *ports;
    enum zk_phase phase;
    struct buffer in; // what it has said
    size_t taken;     // bytes of it that were handled
    struct buffer out;
    size_t sent;         // bytes of it that were taken by the socket
    struct fifo waiting; // struct zk_pending
    size_t waiting_count;
    size_t waiting_bytes;
    size_t under_way;  // submissions and barriers that have not come back
    size_t held;       // bytes that stand in the account (edge/budget.h)
    uint64_t asked_ns; // when the request that comes next had arrived; 0: there is none
    bool asks;         // a barrier is under way for the request that comes next
    bool asked;        // and it has passed
    bool paced;       // the request that comes next was counted among those that the user may make,
    bool is_too_fast; // and was one too many
    bool reads_long;  // the request that comes next takes longer than a turn may
    size_t renewed;   // paths that it names were handled in earlier turns
    struct read_wait read;
    enum error read_outcome;
    bool is_deaf;        // it has asked for something behind which nothing else is handled
    uint64_t greeted_ns; // when it asked for its session
    bool has_read_only;
    uint64_t last_zxid; // that it said it has seen
    uint64_t zxid;      // that it was told last
    struct zk_identity identity;
    bool is_guest;    // counted as such
    bool is_new;      // its session was opened by this connection, which has not closed it
    uint64_t session; // 0: none yet
    uint64_t tenure;
    uint32_t timeout_ms;
    struct session_binding binding;
    uint8_t password[ZK_PASSWORD_BYTES];
    uint8_t proof[SESSION_PROOF_BYTES];
    uint64_t touched_ns; // when the session clock was told last
    struct zk_watcher watcher;
    struct buffer empty_directory; // below /zookeeper/quota: quotas.h
};

enum zk_progress {
    ZK_WAITS,   // for its socket, or for what is under way
    ZK_LOOKS,   // the next request needs a view
    ZK_GOES_ON, // there is more, and others come first
};

// Bytes of output that the socket has not taken yet.
static inline size_t zk_client_unread(const struct zk_client *client)
{
    return client->out.length - client->sent;
}

// The zxid for the next reply or event: this one, or a higher one that the client has seen.
uint64_t zk_client_tell_zxid(struct zk_client *client, uint64_t zxid);
// Says that something has happened to a path that is watched.
void zk_client_tell(struct zk_client *client, const struct zk_news *news);
// Counts the reply to a request that had arrived at this time.
void zk_client_count_reply(const struct zk_client *client, uint64_t heard_ns);
// Something was heard of it: its session lives on. False: there is doubt whether it still did.
bool zk_client_hear(struct zk_client *client, uint64_t now_ns);
// Whether its session is still in the hands of this connection.
bool zk_client_has_session(const struct zk_client *client, struct view *view);
// Brings the account up to date with what it holds. False: there is no room for that.
bool zk_client_account(struct zk_client *client);
// Requires that nothing is under way.
void zk_client_deinit(struct zk_client *client);
