// SPDX-License-Identifier: Apache-2.0
// A load generator for ZooKeeper's protocol, against ZooKeeper or Curlew: N connections, each with
// its own session and one or more requests in flight. Prints the same line as load.c.
//
// Usage: zk_load HOST:PORT[,HOST:PORT]... CONNECTIONS SECONDS set|get|watch|open [BYTES]
//
//   set, get  writes or reads /w/kNNNNN, which must exist. NNNNN is a random number below
//             KEYS (environment, default 10000)
//   watch     all connections watch /w and one changes it; the latency is to the last event
//   open      only opens the sessions
//
// DEPTH (environment, default 1) is the number of requests in flight per connection. With BURSTS=1,
// a connection waits for all its replies before it sends the next requests.
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/figures.h"

enum {
    SERVERS_MAX = 7,
    CONNECTIONS_MAX = 20000,
    DEPTH_MAX = 1000,
    DATA_MAX = 65536,
    READ_MAX = 65536,
    UNANSWERED_MAX = 32, // pending handshakes; overflowing a server's backlog would cost a second
    TIMEOUT_MS = 40000,
    HEADER_BYTES = 20, // reply header, including the length field
    EVENT_XID = -1,
    DIGITS = 5,
};

enum operation { GET = 4, SET = 5, CLOSE = -11 };

struct connection {
    int fd;
    uint64_t *sent_ns; // ring buffer of the send times of requests in flight, oldest first
    size_t first;
    size_t under_way;
    char header[HEADER_BYTES]; // header of the incoming frame
    size_t length;             // header bytes received so far
    size_t skip;               // body bytes still to skip
};

struct load {
    struct sockaddr_in servers[SERVERS_MAX];
    size_t server_count;
    struct connection connections[CONNECTIONS_MAX];
    unsigned count;
    size_t depth;
    bool bursts;
    unsigned keys;
    unsigned seed;
    int epoll;
    char request[DATA_MAX + 64];
    size_t request_length;
    char *digits; // points to the key's digits in `request`
    size_t events;
    struct figures figures;
};

// ---- Frames ------------------------------------------------------------------------------------

static char *put_int(char *at, int32_t value)
{
    uint32_t wire = htobe32((uint32_t)value);

    memcpy(at, &wire, 4);
    return at + 4;
}

static char *put_bytes(char *at, const void *data, size_t length)
{
    memcpy(put_int(at, (int32_t)length), data, length);
    return at + 4 + length;
}

static int32_t get_int(const char *at)
{
    uint32_t wire;

    memcpy(&wire, at, 4);
    return (int32_t)be32toh(wire);
}

static size_t end_request(char *start, const char *end)
{
    put_int(start, (int32_t)(end - start - 4));
    return (size_t)(end - start);
}

// `watches` applies to GET, `bytes` to SET.
static size_t write_request(char *start, enum operation operation, const char *path, bool watches,
                            size_t bytes)
{
    static const char data[DATA_MAX];
    char *at = put_int(put_int(start + 4, 1), operation);

    if (operation == CLOSE)
        return end_request(start, at);
    at = put_bytes(at, path, strlen(path));
    if (operation == GET)
        *at++ = watches;
    else
        at = put_int(put_bytes(at, data, bytes), -1);
    return end_request(start, at);
}

// ---- Connections -------------------------------------------------------------------------------

static void send_all(const struct connection *connection, const char *data, size_t length)
{
    if (send(connection->fd, data, length, MSG_NOSIGNAL) != (ssize_t)length)
        die("send");
}

static void greet(const struct connection *connection)
{
    char hello[49] = {0}; // no session, and a password of 16 zero bytes

    put_int(hello, sizeof hello - 4);
    put_int(hello + 16, TIMEOUT_MS);
    put_int(hello + 28, 16);
    send_all(connection, hello, sizeof hello);
}

static void await_greeting(struct load *load, struct connection *connection)
{
    char reply[41];

    if (recv(connection->fd, reply, sizeof reply, MSG_WAITALL) != sizeof reply)
        die("greeting");
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = connection};
    epoll_ctl(load->epoll, EPOLL_CTL_ADD, connection->fd, &event);
}

static void open_all(struct load *load)
{
    uint64_t started_ns = now_ns();

    for (unsigned i = 0; i < load->count + UNANSWERED_MAX; i++) {
        if (i >= UNANSWERED_MAX)
            await_greeting(load, &load->connections[i - UNANSWERED_MAX]);
        if (i >= load->count)
            continue;
        load->connections[i].fd = connect_to(&load->servers[i % load->server_count]);
        load->connections[i].sent_ns = malloc(load->depth * sizeof(uint64_t));
        greet(&load->connections[i]);
    }
    load->figures.open_ms = (double)(now_ns() - started_ns) / 1e6;
}

// Closes the sessions, so that they do not affect the next load.
static void close_all(struct load *load)
{
    char request[64];
    size_t length = write_request(request, CLOSE, NULL, false, 0);

    for (unsigned i = 0; i < load->count; i++) {
        send_all(&load->connections[i], request, length);
        shutdown(load->connections[i].fd, SHUT_WR);
    }
    for (unsigned i = 0; i < load->count; i++) {
        while (recv(load->connections[i].fd, load->request, sizeof load->request, 0) > 0)
            ;
        close(load->connections[i].fd);
    }
}

// ---- Requests and replies ----------------------------------------------------------------------

static void draw_key(struct load *load)
{
    unsigned key = (unsigned)rand_r(&load->seed) % load->keys;

    for (size_t i = DIGITS; i-- > 0; key /= 10)
        load->digits[i] = (char)('0' + key % 10);
}

static void send_request(struct load *load, struct connection *connection)
{
    if (load->digits != NULL)
        draw_key(load);
    connection->sent_ns[(connection->first + connection->under_way++) % load->depth] = now_ns();
    send_all(connection, load->request, load->request_length);
}

static void take_reply(struct load *load, struct connection *connection)
{
    if (get_int(connection->header + 4) == EVENT_XID) {
        load->events++;
        return;
    }
    load->figures.errors += get_int(connection->header + 16) != 0;
    figures_add(&load->figures, connection->sent_ns[connection->first]);
    connection->first = (connection->first + 1) % load->depth;
    connection->under_way--;
}

// Parses frames, which may be split anywhere between reads.
static void receive(struct load *load, struct connection *connection)
{
    static char data[READ_MAX];
    ssize_t got = recv(connection->fd, data, sizeof data, 0);

    if (got <= 0)
        die("recv");
    for (size_t at = 0, left = (size_t)got; left > 0;) {
        bool in_header = connection->length < HEADER_BYTES;
        size_t wanted = in_header ? HEADER_BYTES - connection->length : connection->skip;
        size_t part = wanted < left ? wanted : left;
        if (in_header)
            memcpy(connection->header + connection->length, data + at, part);
        else
            connection->skip -= part;
        if (in_header && (connection->length += part) == HEADER_BYTES)
            connection->skip = (size_t)get_int(connection->header) + 4 - HEADER_BYTES;
        at += part;
        left -= part;
        if (connection->length == HEADER_BYTES && connection->skip == 0) {
            connection->length = 0;
            take_reply(load, connection);
        }
    }
}

// ---- Loads -------------------------------------------------------------------------------------

static void turn(struct load *load, bool goes_on)
{
    struct epoll_event events[256];
    int count = epoll_wait(load->epoll, events, 256, 100);

    for (int i = 0; i < count; i++) {
        struct connection *connection = events[i].data.ptr;
        receive(load, connection);
        if (load->bursts && connection->under_way > 0)
            continue;
        while (goes_on && connection->under_way < load->depth)
            send_request(load, connection);
    }
}

static void exchange(struct load *load, uint64_t until_ns)
{
    for (unsigned i = 0; i < load->count; i++) {
        while (load->connections[i].under_way < load->depth)
            send_request(load, &load->connections[i]);
    }
    while (now_ns() < until_ns)
        turn(load, true);
}

static void await_replies(struct load *load, size_t count)
{
    while (load->figures.count < count)
        turn(load, false);
}

// Runs the watch load. Only the changes are sampled, not the reads that set the watches.
static void tell_all(struct load *load, uint64_t until_ns)
{
    char change[64];
    size_t length = write_request(change, SET, "/w", false, 1), changes = 0;

    while (now_ns() < until_ns) {
        for (unsigned i = 0; i < load->count; i++)
            send_request(load, &load->connections[i]);
        await_replies(load, changes + load->count);
        load->figures.count = changes;
        load->events = 0;
        uint64_t sent_ns = now_ns();
        load->connections[0].sent_ns[load->connections[0].first] = sent_ns;
        load->connections[0].under_way++;
        send_all(&load->connections[0], change, length);
        while (load->events < load->count)
            turn(load, false);
        await_replies(load, changes + 1);
        load->figures.count = changes;
        figures_add(&load->figures, sent_ns);
        changes++;
    }
}

int main(int argc, char **argv)
{
    static struct load load;

    if (argc < 5)
        return 64;
    load.server_count = servers_parse(argv[1], load.servers, SERVERS_MAX);
    load.count = (unsigned)strtoul(argv[2], NULL, 10);
    load.depth = number_from("DEPTH", 1);
    load.bursts = number_from("BURSTS", 0) != 0;
    load.keys = (unsigned)number_from("KEYS", 10000);
    size_t bytes = argc > 5 ? strtoul(argv[5], NULL, 10) : 0;
    if (load.server_count == 0 || load.count == 0 || load.count > CONNECTIONS_MAX ||
        load.depth == 0 || load.depth > DEPTH_MAX || load.keys == 0 || bytes > DATA_MAX)
        return 64;
    bool watches = strcmp(argv[4], "watch") == 0;
    load.request_length = write_request(load.request, strcmp(argv[4], "set") == 0 ? SET : GET,
                                        watches ? "/w" : "/w/k00000", watches, bytes);
    load.digits = watches ? NULL : load.request + 16 + strlen("/w/k");
    load.epoll = epoll_create1(0);
    figures_init(&load.figures);
    open_all(&load);
    uint64_t started_ns = now_ns();
    uint64_t until_ns = started_ns + (uint64_t)(strtod(argv[3], NULL) * 1e9);
    if (watches)
        tell_all(&load, until_ns);
    else if (strcmp(argv[4], "open") != 0)
        exchange(&load, until_ns);
    figures_print(&load.figures, started_ns);
    close_all(&load);
    return 0;
}
