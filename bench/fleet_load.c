// SPDX-License-Identifier: Apache-2.0
// A fleet of clients of one server. Each holds a membership with a timeout of 10 s, and watches
// /w/hot. The program prints "joined" when all do, and exits with status 0 when its standard input,
// a pipe, ends. It exits with status 1 as soon as a member or a watch is lost.
//
// Usage: fleet_load http1|grpc HOST:PORT FIRST COUNT
//
// The clients have the numbers from FIRST on, which is at least 1.
//
//   http1  a client of Curlew has two connections: POST /v1/groups/fleet, and the watch
//   grpc   a client of etcd has one connection. It has a lease, which it renews every third of the
//          timeout, and the key /fleet/NUMBER on that lease
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "bench/channel.h"
#include "bench/figures.h"
#include "bench/grpc.h"

enum { TIMEOUT_S = 10, JOINING_MAX = 32, SILENCE_S = 60 };

static const char HOT_KEY[] = "/w/hot", ADDRESS[] = "10.0.0.7:8080";

// A request whose reply does not end.
struct stream {
    struct exchange exchange; // first, so that callbacks can find the stream
    bool confirmed;
};

struct client {
    struct stream member; // first, so that callbacks can find the client
    struct stream watch;
    size_t number;
};

static struct {
    struct channel_options options;
    struct sockaddr_in server;
    bool grpc;
    int epoll;
    struct client *clients;
    size_t count;
    size_t started;
    size_t confirmed; // streams: two for each client
    uint64_t confirmed_ns;
    size_t renewals; // the clients take turns, so that their renewals are spread evenly
    uint64_t renewal_ns;
    struct bytes message;
} fleet;

static void confirm(struct exchange *exchange)
{
    struct stream *stream = (struct stream *)exchange;

    if (stream->confirmed)
        return;
    stream->confirmed = true;
    fleet.confirmed_ns = now_ns();
    if (++fleet.confirmed == 2 * fleet.count) {
        puts("joined");
        fflush(stdout);
    }
}

static _Noreturn void reject(const struct exchange *exchange, const char *what)
{
    fail("%s: status %ld, grpc-status %ld, body %.300s", what, exchange->status,
         exchange->grpc_status, exchange->reply.length > 0 ? exchange->reply.data : "");
}

static void on_member_end(struct exchange *exchange)
{
    reject(exchange, "a member is lost");
}

static void on_watch_end(struct exchange *exchange)
{
    reject(exchange, "a watch has ended");
}

static struct channel *open_channel(void)
{
    return channel_open(&fleet.server, &fleet.options, fleet.epoll);
}

// ---- Curlew ------------------------------------------------------------------------------------

// Confirms the stream when `mark` arrives. The rest are heartbeats.
static void await_text(struct exchange *exchange, const char *mark)
{
    if (exchange->status / 100 != 2)
        return;
    if (strstr(exchange->reply.data, mark) != NULL)
        confirm(exchange);
    if (((struct stream *)exchange)->confirmed)
        bytes_remove(&exchange->reply, exchange->reply.length);
}

// The reply begins with the line of the fencing token.
static void on_member_text(struct exchange *exchange)
{
    if (((struct stream *)exchange)->confirmed || strtoull(exchange->reply.data, NULL, 10) > 0)
        await_text(exchange, "\n");
}

static void on_watch_text(struct exchange *exchange)
{
    await_text(exchange, "event: bookmark\n");
}

static void join_curlew(struct client *client)
{
    struct exchange *member = &client->member.exchange, *watch = &client->watch.exchange;
    char path[64];

    *member = (struct exchange){
        .channel = open_channel(), .on_data = on_member_text, .on_end = on_member_end};
    bytes_add(&member->request, ADDRESS, strlen(ADDRESS));
    snprintf(path, sizeof path, "/v1/groups/fleet?timeout=%ds", TIMEOUT_S);
    channel_request(member, "POST", path);
    channel_flush(member->channel);
    *watch = (struct exchange){
        .channel = open_channel(), .on_data = on_watch_text, .on_end = on_watch_end};
    snprintf(path, sizeof path, "/v1/watch%s?data", HOT_KEY);
    channel_request(watch, "GET", path);
    channel_flush(watch->channel);
}

// ---- etcd --------------------------------------------------------------------------------------

// Takes the whole messages of a stream. Each must have the field `number`, which etcd leaves out if
// its value is 0.
static void require_field(struct exchange *exchange, uint64_t number)
{
    struct bytes *reply = &exchange->reply;

    for (size_t whole; (whole = message_length(reply->data, reply->length)) > 0;) {
        bool found = false;
        for (const char *at = reply->data + GRPC_PREFIX, *end = reply->data + whole; at < end;)
            found |= take_field(&at, end).number == number;
        if (!found)
            exchange->on_end(exchange);
        confirm(exchange);
        bytes_remove(reply, whole);
    }
}

static void on_renewal(struct exchange *exchange)
{
    require_field(exchange, RENEWED_TTL);
}

static void on_watch_message(struct exchange *exchange)
{
    require_field(exchange, WATCH_CREATED);
}

// Sends fleet.message.
static void call(struct exchange *exchange, const char *path, void (*on_end)(struct exchange *))
{
    bytes_remove(&exchange->request, exchange->request.length);
    add_message(&exchange->request, &fleet.message);
    exchange->on_end = on_end;
    channel_request(exchange, "POST", path);
}

static void require_success(const struct exchange *exchange)
{
    if (exchange->status != 200 || exchange->grpc_status != 0)
        reject(exchange, "a call failed");
}

static void on_key(struct exchange *exchange)
{
    require_success(exchange);
    add_number(&fleet.message, RENEW_ID, ((struct client *)exchange)->number);
    exchange->endless = true;
    exchange->on_data = on_renewal;
    call(exchange, "/etcdserverpb.Lease/LeaseKeepAlive", on_member_end);
}

static void on_lease(struct exchange *exchange)
{
    size_t number = ((struct client *)exchange)->number;
    char key[32];

    require_success(exchange);
    add_field(&fleet.message, KEY, key, (size_t)snprintf(key, sizeof key, "/fleet/%zu", number));
    add_field(&fleet.message, PUT_VALUE, ADDRESS, strlen(ADDRESS));
    add_number(&fleet.message, PUT_LEASE, number);
    call(exchange, "/etcdserverpb.KV/Put", on_key);
}

static void join_etcd(struct client *client)
{
    static struct bytes create;
    struct exchange *member = &client->member.exchange, *watch = &client->watch.exchange;

    member->channel = open_channel();
    add_number(&fleet.message, GRANT_TTL, TIMEOUT_S);
    add_number(&fleet.message, GRANT_ID, client->number);
    call(member, "/etcdserverpb.Lease/LeaseGrant", on_lease);
    if (create.length == 0)
        add_field(&create, KEY, HOT_KEY, strlen(HOT_KEY));
    add_field(&fleet.message, WATCH_CREATE, create.data, create.length);
    *watch =
        (struct exchange){.channel = member->channel, .endless = true, .on_data = on_watch_message};
    call(watch, "/etcdserverpb.Watch/Watch", on_watch_end);
    channel_flush(member->channel);
}

// Returns the milliseconds until the next renewal is due.
static int renew_leases(void)
{
    uint64_t now = now_ns();

    for (; fleet.renewal_ns <= now;
         fleet.renewal_ns += TIMEOUT_S * 1000000000ull / 3 / fleet.count) {
        struct stream *member = &fleet.clients[fleet.renewals++ % fleet.count].member;
        if (member->confirmed) {
            channel_repeat_body(&member->exchange);
            channel_flush(member->exchange.channel);
        }
    }
    return (int)((fleet.renewal_ns - now) / 1000000) + 1;
}

// ---- The run -----------------------------------------------------------------------------------

static void run(void)
{
    struct epoll_event events[256];

    for (;;) {
        while (fleet.started < fleet.count && fleet.started < fleet.confirmed / 2 + JOINING_MAX)
            (fleet.grpc ? join_etcd : join_curlew)(&fleet.clients[fleet.started++]);
        int count = epoll_wait(fleet.epoll, events, 256, fleet.grpc ? renew_leases() : 1000);
        for (int i = 0; i < count; i++) {
            if (events[i].data.ptr == NULL)
                return;
            channel_receive(events[i].data.ptr);
        }
        if (fleet.confirmed < 2 * fleet.count &&
            now_ns() - fleet.confirmed_ns > SILENCE_S * 1000000000ull)
            fail("no client has joined for %d s", SILENCE_S);
    }
}

static _Noreturn void usage(void)
{
    fputs("Usage: fleet_load http1|grpc HOST:PORT FIRST COUNT\n", stderr);
    exit(64);
}

int main(int argc, char **argv)
{
    if (argc != 5 || servers_parse(argv[2], &fleet.server, 1) == 0)
        usage();
    size_t first = strtoul(argv[3], NULL, 10);
    fleet.count = strtoul(argv[4], NULL, 10);
    fleet.grpc = strcmp(argv[1], "grpc") == 0;
    if (first == 0 || fleet.count == 0 || (!fleet.grpc && strcmp(argv[1], "http1") != 0))
        usage();
    if (fleet.grpc)
        fleet.options = (struct channel_options){
            .http2 = true, .headers = {{"content-type", "application/grpc"}, {"te", "trailers"}}};
    fleet.clients = calloc(fleet.count, sizeof *fleet.clients);
    for (size_t i = 0; i < fleet.count; i++)
        fleet.clients[i].number = first + i;
    fleet.epoll = epoll_create1(0);
    if (epoll_ctl(fleet.epoll, EPOLL_CTL_ADD, STDIN_FILENO, &(struct epoll_event){EPOLLIN, {0}}) !=
        0)
        die("standard input must be a pipe");
    fleet.confirmed_ns = fleet.renewal_ns = now_ns();
    run();
    return 0;
}
