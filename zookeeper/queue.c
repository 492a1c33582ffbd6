// SPDX-License-Identifier: Apache-2.0
// A request with an unknown outcome closes the connection, which is how ZooKeeper's clients learn
// that the outcome is unknown.
#include "zookeeper/queue.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "storage/command/path.h"
#include "zookeeper/auditing.h"
#include "zookeeper/handshake.h"

// Once a connection's queue has reached one of these limits, its further requests wait.
enum { QUEUE_MAX = 1000, QUEUE_BYTES_MAX = 4 << 20 };

struct zk_pending *zk_queue_new(struct zk_client *client, int32_t xid, int32_t type)
{
    struct zk_pending *pending = memory_zalloc(sizeof *pending);

    pending->client = client;
    pending->xid = xid;
    pending->heard_ns = client->asked_ns;
    pending->written.type = type;
    return pending;
}

static void free_pending(struct zk_pending *pending)
{
    zk_written_deinit(&pending->written);
    blob_unref(pending->submission.command);
    blob_unref(pending->blob);
    free(pending);
}

bool zk_queue_is_full(const struct zk_client *client)
{
    return client->waiting_count >= QUEUE_MAX || client->waiting_bytes >= QUEUE_BYTES_MAX;
}

static void push(struct zk_client *client, struct zk_pending *pending, size_t bytes)
{
    pending->bytes =
        sizeof *pending + pending->written.ops.length + pending->written.reply.length + bytes;
    fifo_push(&client->waiting, &pending->link);
    client->waiting_count++;
    client->waiting_bytes += pending->bytes;
}

// ---- Failed changes ----------------------------------------------------------------------------

static bool find_failed_op(const struct zk_pending *pending, struct op *op)
{
    const struct blob *encoded = pending->submission.command;
    struct command command;

    if (pending->written.of_quota || pending->result.op_count == 0 ||
        command_decode(encoded->data, encoded->length, &command) != ERROR_OK ||
        pending->result.failed_op >= command.op_count)
        return false;
    for (uint32_t i = 0; i <= pending->result.failed_op; i++)
        command_next_op(&command, op);
    return true;
}

// EXISTS claims that the ancestors of a grant exist (read.c). After NO_NODE, a client that makes
// parents would find nothing to make, and repeat its create for ever.
static enum zk_error explain_no_node(const struct zk_client *client,
                                     const struct zk_pending *pending)
{
    struct op op;

    if (pending->written.type == ZK_MULTI || !find_failed_op(pending, &op) ||
        op.type != OP_CREATE || op.path[0] != '/')
        return ZK_OK;
    size_t parent = path_parent_length(op.path, op.path_length);
    if (zk_identity_reads(&client->identity, op.path, parent))
        return ZK_OK;
    zk_refusal_log(client, ZK_REFUSED_PARENT, "the user %s may not create the missing parent %.*s",
                   client->identity.principal.name, (int)parent, op.path);
    return ZK_NO_AUTH;
}

static void log_too_many(const struct zk_client *client, const struct zk_pending *pending)
{
    struct op op;

    if (!find_failed_op(pending, &op))
        return;
    bool multi = pending->written.type == ZK_MULTI, owned = op.kind == ZNODE_EPHEMERAL;
    if (!multi && !owned && op.type == OP_CREATE) // no sequence number is left; no option helps
        return;
    zk_refusal_log(client, ZK_REFUSED_NODES,
                   "its %s would have more than %u znodes (large values count as several) at %.*s",
                   multi ? "transaction or session" : "session",
                   client->ports->service->settings.work_max, (int)op.path_length, op.path);
}

// Logs a failure that only the operator can resolve. Returns the error that replaces the result in
// the reply, or OK.
static enum zk_error explain(const struct zk_client *client, const struct zk_pending *pending)
{
    enum error error = (enum error)pending->result.error;
    struct op op;

    if (error == ERROR_NO_NODE)
        return explain_no_node(client, pending);
    if (error == ERROR_TOO_MANY_NODES)
        log_too_many(client, pending);
    if ((error == ERROR_NO_AUTH || error == ERROR_UNAUTHENTICATED) &&
        pending->result.failed_op != pending->written.failed_op && find_failed_op(pending, &op) &&
        principal_permits(&client->identity.principal, &op) != ERROR_OK)
        zk_refusal_log_path(client, op.type == OP_CHECK ? "read" : "write", op.path,
                            op.path_length);
    return ZK_OK;
}

// ---- Replies -----------------------------------------------------------------------------------

static void write_reply(struct zk_client *client, struct zk_pending *pending)
{
    enum zk_error error = pending->error;

    if (pending->result.zxid > client->zxid)
        client->zxid = pending->result.zxid;
    struct jute_reply reply = jute_reply_begin(&client->out, pending->xid, client->zxid, ZK_OK);
    if (pending->outcome == ERROR_DISK_FULL)
        error = zk_error_of(ERROR_DISK_FULL);
    if (error == ZK_OK && pending->written.type > 0)
        error = explain(client, pending);
    if (error == ZK_OK && pending->written.type > 0)
        error = zk_write_reply(&pending->written, &pending->result, &client->out);
    if (error != ZK_OK)
        jute_reply_fail(&reply, error);
    jute_reply_end(&reply);
    zk_client_count_reply(client, pending->heard_ns);
}

// Returns whether the request has no result, or the session no longer belongs to this connection. A
// refusal for a full disk counts as a result.
static bool is_lost(const struct zk_pending *pending)
{
    bool refused =
        pending->result.op_count == 0 && (pending->result.error == ERROR_SESSION_EXPIRED ||
                                          pending->result.error == ERROR_SESSION_DENIED);

    return (pending->outcome != ERROR_OK && pending->outcome != ERROR_DISK_FULL) ||
           (refused && pending->written.type != ZK_CLOSE_SESSION);
}

static bool has_opened(const struct zk_client *client, const struct zk_pending *pending)
{
    return pending->written.type == ZK_CREATE_SESSION && client->session == 0 &&
           pending->outcome == ERROR_OK && pending->result.error == ERROR_OK;
}

static void finish(struct zk_client *client, struct zk_pending *pending)
{
    zk_audit_change(client, pending);
    if (client->phase == ZK_JOINING) {
        zk_join_settle(client, pending);
    } else if (client->phase == ZK_SERVED && is_lost(pending)) {
        client->phase = ZK_LOST;
    } else if (client->phase == ZK_SERVED) {
        write_reply(client, pending);
        if (pending->last)
            client->phase = ZK_CLOSING;
    } else if (has_opened(client, pending)) {
        // The client disconnected before it got the password, so the session is useless.
        client->session = pending->result.zxid;
        client->tenure = 1;
        zk_queue_close_session(client, 0);
    }
}

static void finish_done(struct zk_client *client)
{
    while (!fifo_empty(&client->waiting)) {
        struct zk_pending *first = CONTAINER_OF(client->waiting.head, struct zk_pending, link);
        if (!first->done)
            return;
        fifo_pop(&client->waiting);
        client->waiting_count--;
        client->waiting_bytes -= first->bytes;
        finish(client, first);
        free_pending(first);
    }
}

void zk_queue_add_done(struct zk_client *client, struct zk_pending *pending)
{
    pending->done = true;
    push(client, pending, 0);
    finish_done(client);
}

// ---- Submissions -------------------------------------------------------------------------------

static void complete(struct submission *submission, enum error error, struct blob *blob)
{
    struct zk_pending *pending = CONTAINER_OF(submission, struct zk_pending, submission);
    const struct zk_ports *ports = pending->client->ports;

    pending->outcome = error;
    pending->blob = blob;
    if (error == ERROR_OK)
        pending->outcome = result_decode(blob->data, blob->length, &pending->result);
    ports->completed(ports->context, pending);
}

// The submission has no deadline, because later ones must not overtake one that has to wait.
void zk_queue_submit(struct zk_client *client, struct zk_pending *pending,
                     const struct buffer *command)
{
    const struct zk_ports *ports = client->ports;
    const struct requester *requester = &client->identity.principal.requester;

    client->submitted_bytes += command->length;
    pending->submission =
        (struct submission){.command = blob_copy(command->data, command->length),
                            .deadline_ns = UINT64_MAX,
                            .bulk = client->submitted_bytes > SUBMISSION_SMALL_BYTES,
                            .client = submission_client(requester),
                            .connection = (uintptr_t)client,
                            .complete = complete};
    if (pending->written.type != ZK_CLOSE_SESSION)
        pending->submission.abandoned = &client->abandoned;
    push(client, pending, command->length);
    client->under_way++;
    atomic_fetch_add(&ports->service->waiting, 1);
    ports->submit(ports->context, &pending->submission);
}

void zk_queue_close_session(struct zk_client *client, int32_t xid)
{
    struct zk_pending *pending = zk_queue_new(client, xid, ZK_CLOSE_SESSION);
    const struct zk_writer writer = {.principal = &client->identity.principal,
                                     .session = client->session,
                                     .tenure = client->tenure,
                                     .proof = client->proof};
    const struct op op = {.type = OP_SESSION_CLOSE, .session.id = client->session};
    struct buffer command = {0};

    zk_write_op(&writer, &op, &command);
    pending->last = client->ignores_input = true;
    client->is_new = false; // do not close the session a second time
    zk_queue_submit(client, pending, &command);
    buffer_deinit(&command);
}

// The client cannot learn the outcomes any more, and repeats the requests that it still wants.
void zk_queue_abandon(struct zk_client *client)
{
    const struct fifo_link *first = client->waiting.head;
    uint64_t limit_ns = clock_monotonic_ns() - SUBMISSION_ABANDONED_MS * UINT64_C(1000000);

    if (first != NULL &&
        CONTAINER_OF(client->waiting.head, struct zk_pending, link)->heard_ns < limit_ns)
        atomic_store(&client->abandoned, true);
}

void zk_queue_settle(struct zk_client *client, struct zk_pending *pending)
{
    client->under_way--;
    client->submitted_bytes -= pending->submission.command->length;
    atomic_fetch_sub(&client->ports->service->waiting, 1);
    pending->done = true;
    finish_done(client);
}
