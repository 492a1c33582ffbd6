// SPDX-License-Identifier: Apache-2.0
// Output, events, activity and memory accounting of one connection: see client.h.
#include "zookeeper/client.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "storage/command/acl.h"
#include "storage/view/sessions.h"

enum {
    // An event closes a client that has more unread bytes than this. The longest list fits.
    UNREAD_MAX = ZK_LISTING_MAX + (8 << 20),
    TOUCH_NS = 100000000, // between two reports to the session clock
    KEPT_BYTES = 1024,    // capacity that an empty output buffer may keep
};

// Discards sent bytes, or the buffer of a client that never reads everything would keep growing. To
// stay cheap, it never moves more bytes than were sent.
static void drop_sent(struct zk_client *client)
{
    size_t left = client->out.length - client->sent;

    if (client->sent < left)
        return;
    memmove(client->out.data, client->out.data + client->sent, left);
    client->out.length = left;
    client->sent = 0;
}

void zk_client_transmit(struct zk_client *client)
{
    size_t left = client->out.length - client->sent;

    if (left == 0)
        return;
    ssize_t length = transport_write(&client->transport, client->out.data + client->sent, left);
    if (length < 0 && !transport_must_wait(length))
        client->phase = ZK_LOST;
    client->sent += length > 0 ? (size_t)length : 0;
    if (client->sent < client->out.length) {
        drop_sent(client);
        return;
    }
    client->sent = 0;
    if (client->out.capacity > KEPT_BYTES)
        buffer_deinit(&client->out);
    else
        buffer_clear(&client->out);
}

uint64_t zk_client_reply_zxid(struct zk_client *client, uint64_t zxid)
{
    if (zxid > client->zxid)
        client->zxid = zxid;
    return client->zxid;
}

void zk_client_notify(struct zk_client *client, const struct zk_notification *news)
{
    const struct principal *principal = &client->identity.principal;

    if (client->phase != ZK_SERVED ||
        !zk_identity_reads(&client->identity, news->path, news->length) ||
        !acl_permits(news->acl, principal, news->path, news->length, PERMISSION_READ))
        return;
    struct zk_long_read *read = client->ports->long_read;
    struct buffer *into = read->client == client ? &read->events : &client->out;
    struct jute_reply reply =
        jute_reply_begin(into, ZK_XID_EVENT, zk_client_reply_zxid(client, news->zxid), ZK_OK);
    jute_put_int(into, news->event);
    jute_put_int(into, ZK_STATE_CONNECTED);
    jute_put_bytes(into, news->path, news->length);
    jute_reply_end(&reply);
    counter_add(&client->ports->service->sent, 1);
    if (zk_client_unread(client) + zk_long_read_bytes(read, client) <= UNREAD_MAX)
        return;
    zk_refusal_log(client, ZK_REFUSED_UNREAD, "it does not read its events");
    client->phase = ZK_LOST;
}

void zk_client_count_reply(struct zk_client *client, uint64_t heard_ns)
{
    struct zk_service *service = client->ports->service;

    counter_add(&service->sent, 1);
    client->replied_ns = clock_monotonic_ns();
    summary_observe(&service->latency_us, (client->replied_ns - heard_ns) / 1000);
}

bool zk_client_hear(struct zk_client *client, uint64_t now_ns)
{
    const struct backend *backend = &client->ports->service->backend;

    client->heard_ns = now_ns;
    if (client->phase != ZK_SERVED || now_ns - client->touched_ns < TOUCH_NS)
        return true;
    client->touched_ns = now_ns;
    return backend->touch(backend->context, client->session, client->proof);
}

bool zk_client_has_session(const struct zk_client *client, struct view *view)
{
    struct session_info info;

    return view_session(view, client->session, &info) == ERROR_OK &&
           info.generation + 1 == client->tenure;
}

bool zk_client_account(struct zk_client *client)
{
    struct budget *budget = &client->ports->service->frontend->budget;
    size_t holds = client->in.length + zk_client_unread(client) + client->waiting_bytes +
                   zk_long_read_bytes(client->ports->long_read, client);
    bool granted = true;

    if (holds > client->held)
        granted = budget_take(budget, holds - client->held, holds);
    else
        budget_give(budget, client->held - holds);
    if (granted)
        client->held = holds;
    else
        zk_refusal_log(client, ZK_REFUSED_MEMORY,
                       "the memory for requests and unread replies is full");
    return granted;
}

void zk_client_deinit(struct zk_client *client)
{
    ASSERT(client->under_way == 0 && fifo_empty(&client->waiting));
    zk_identity_deinit(&client->identity);
    budget_give(&client->ports->service->frontend->budget, client->held);
    buffer_deinit(&client->in);
    buffer_deinit(&client->out);
    buffer_deinit(&client->empty_directory);
}
