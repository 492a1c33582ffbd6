// SPDX-License-Identifier: Apache-2.0
// An upper bound for performance: a cluster that does only what zk_load requires. Each node has one
// thread and one epoll instance, and sends fixed replies. It has no tree, no sessions and no
// elections.
//
// A round takes all waiting writes. It costs one message to each follower, one write and flush on
// each node, and one acknowledgement from each follower. The first acknowledgement decides the
// round. A follower gets a separate message about the decision only if the round has one of its
// writes, or changes the watched znode.
//
// Usage: limit JOURNAL NODE SOCKET...
//
// Node 0 leads and inherits a socket to each follower. A follower inherits one to the leader.
// Prints "port=N".
#include <endian.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bytes.h"
#include "bench/figures.h"

enum {
    NODES_MAX = 3, // with more, one acknowledgement would not make a quorum
    DESCRIPTORS_MAX = 32768,
    WAITING_MAX = 1 << 16,
    BLOCK_BYTES = 4096,
    CHUNK_BYTES = 1 << 20,
    JOURNAL_BYTES = 16 << 20,
    // Constants of ZooKeeper's protocol.
    GET = 4,
    SET = 5,
    EVENT_XID = -1,
    GREETING_BYTES = 37,
    HEADER_BYTES = 16,
    STAT_BYTES = 68,
    VALUE_BYTES = 4 + 100,
    EVENT_BYTES = 14,
    WATCHED_BYTES = 2, // length of the watched path "/w"
};

// Writes that are replicated together.
struct group {
    uint32_t writes[NODES_MAX]; // counted by the node that received them
    uint32_t bytes;
    uint32_t fires; // one of the writes changes the watched znode
};

// A message between nodes. It is followed by `fresh.bytes` bytes of payload.
struct message {
    uint32_t round;
    struct group fresh;   // from the leader: writes to flush; from a follower: forwarded writes
    struct group decided; // set only by the leader
};

struct connection {
    struct buffer in, out;
    unsigned writes; // number of unanswered writes
    bool is_peer, greeted, watches, has_left;
};

struct waiting {
    int fd;
    uint32_t xid, bytes; // `bytes` is the size of the reply
};

struct server {
    unsigned node, peer_count;
    int peers[NODES_MAX - 1], epoll, journal, highest_fd;
    off_t position; // in the journal
    uint32_t round;
    bool in_round;
    struct group next, proposed;
    struct waiting waiting[WAITING_MAX]; // a ring buffer
    unsigned answered, asked;
    struct connection connections[DESCRIPTORS_MAX];
};

static const uint8_t zeros[CHUNK_BYTES];
static _Alignas(BLOCK_BYTES) uint8_t ones[CHUNK_BYTES]; // a virtual disk may skip blocks of zeros

// ---- Clients -----------------------------------------------------------------------------------

static void reply(struct server *server, int fd, uint32_t xid, uint32_t bytes)
{
    const uint32_t head[] = {htobe32(bytes), xid};

    buffer_append(&server->connections[fd].out, head, sizeof head);
    buffer_append(&server->connections[fd].out, zeros, bytes - sizeof xid);
}

// Ignores errors, because the client may have disconnected.
static void transmit(struct server *server, int fd)
{
    struct buffer *out = &server->connections[fd].out;

    if (out->length > 0)
        send(fd, out->data, out->length, MSG_NOSIGNAL);
    buffer_clear(out);
}

// Keeps the descriptor open until its writes are answered, so that its number is not reused.
static void close_if_done(struct server *server, int fd)
{
    struct connection *client = &server->connections[fd];

    if (!client->has_left || client->writes > 0)
        return;
    buffer_deinit(&client->in);
    buffer_deinit(&client->out);
    *client = (struct connection){0};
    close(fd);
}

static void answer(struct server *server, const struct group *decided)
{
    for (int fd = 0; decided->fires && fd <= server->highest_fd; fd++) {
        if (server->connections[fd].watches)
            reply(server, fd, (uint32_t)EVENT_XID, HEADER_BYTES + EVENT_BYTES);
        server->connections[fd].watches = false;
        transmit(server, fd);
    }
    for (uint32_t i = 0; i < decided->writes[server->node]; i++) {
        const struct waiting *first = &server->waiting[server->answered++ % WAITING_MAX];
        reply(server, first->fd, first->xid, first->bytes);
        transmit(server, first->fd);
        server->connections[first->fd].writes--;
        close_if_done(server, first->fd);
    }
}

static void queue_write(struct server *server, struct waiting write, size_t bytes)
{
    server->waiting[server->asked++ % WAITING_MAX] = write;
    server->connections[write.fd].writes++;
    server->next.writes[server->node]++;
    server->next.bytes += (uint32_t)bytes;
}

// Returns the length of the request, or 0 if it is incomplete. Opening a session counts as a write.
static size_t take_request(struct server *server, int fd, const uint8_t *data, size_t length)
{
    struct connection *client = &server->connections[fd];
    uint32_t head[4] = {0}; // length, xid, operation, length of the path

    memcpy(head, data, length < sizeof head ? length : sizeof head);
    size_t bytes = 4 + (size_t)be32toh(head[0]);
    if (length < bytes)
        return 0;
    if (!client->greeted) {
        client->greeted = true;
        queue_write(server, (struct waiting){fd, 0, GREETING_BYTES}, bytes);
    } else if (be32toh(head[2]) == SET) {
        server->next.fires |= be32toh(head[3]) == WATCHED_BYTES;
        queue_write(server, (struct waiting){fd, head[1], HEADER_BYTES + STAT_BYTES}, bytes);
    } else if (be32toh(head[2]) == GET) {
        client->watches |= data[bytes - 1] != 0;
        reply(server, fd, head[1], HEADER_BYTES + VALUE_BYTES + STAT_BYTES);
    } else { // a request to close the session
        queue_write(server, (struct waiting){fd, head[1], HEADER_BYTES}, bytes);
    }
    return bytes;
}

// ---- Rounds ------------------------------------------------------------------------------------

// The file is filled in advance, so a flush writes only data blocks and no metadata.
static void flush(struct server *server, size_t bytes)
{
    size_t blocks = (bytes / BLOCK_BYTES + 1) * BLOCK_BYTES;

    if (server->position + (off_t)blocks > JOURNAL_BYTES)
        server->position = 0;
    if (blocks > sizeof ones ||
        pwrite(server->journal, ones, blocks, server->position) != (ssize_t)blocks ||
        fdatasync(server->journal) != 0)
        die("flush");
    server->position += (off_t)blocks;
}

static void tell(struct server *server, int fd, const struct message *message)
{
    if (message->fresh.bytes > sizeof zeros)
        die("too much in one round");
    buffer_append(&server->connections[fd].out, message, sizeof *message);
    buffer_append(&server->connections[fd].out, zeros, message->fresh.bytes);
    transmit(server, fd);
}

// Begins the next round. Its message also carries the decision of the previous round.
static void begin_round(struct server *server, const struct group *decided)
{
    server->proposed = server->next;
    server->next = (struct group){0};
    server->in_round = server->proposed.bytes > 0;
    struct message message = {++server->round, server->proposed, *decided};

    for (unsigned i = 0; i < server->peer_count; i++) {
        if (server->in_round || decided->writes[i + 1] > 0 || decided->fires)
            tell(server, server->peers[i], &message);
    }
    if (server->in_round)
        flush(server, server->proposed.bytes);
}

static void lead(struct server *server, const struct message *message)
{
    for (unsigned i = 0; i < NODES_MAX; i++)
        server->next.writes[i] += message->fresh.writes[i];
    server->next.bytes += message->fresh.bytes;
    server->next.fires |= message->fresh.fires;
    if (!server->in_round || message->round != server->round)
        return;
    struct group decided = server->proposed;
    begin_round(server, &decided);
    answer(server, &decided);
}

static void follow(struct server *server, const struct message *message)
{
    if (message->fresh.bytes > 0) {
        flush(server, message->fresh.bytes);
        tell(server, server->peers[0], &(struct message){.round = message->round});
    }
    answer(server, &message->decided);
}

// Returns the length of the message, or 0 if it is incomplete.
static size_t take_message(struct server *server, const uint8_t *data, size_t length)
{
    struct message message;

    if (length < sizeof message)
        return 0;
    memcpy(&message, data, sizeof message);
    if (length < sizeof message + message.fresh.bytes)
        return 0;
    (server->node == 0 ? lead : follow)(server, &message);
    return sizeof message + message.fresh.bytes;
}

static void end_turn(struct server *server)
{
    if (server->next.bytes == 0 || server->in_round)
        return;
    if (server->node == 0) {
        begin_round(server, &(struct group){0});
        return;
    }
    tell(server, server->peers[0], &(struct message){.fresh = server->next});
    server->next = (struct group){0};
}

// ---- Sockets -----------------------------------------------------------------------------------

static void add(struct server *server, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};
    int on = 1;

    if (fd < 0 || fd >= DESCRIPTORS_MAX || epoll_ctl(server->epoll, EPOLL_CTL_ADD, fd, &event) != 0)
        die("connection");
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    server->highest_fd = fd > server->highest_fd ? fd : server->highest_fd;
}

static void part(struct server *server, int fd)
{
    if (server->connections[fd].is_peer)
        exit(0);
    epoll_ctl(server->epoll, EPOLL_CTL_DEL, fd, NULL);
    server->connections[fd].has_left = true;
    close_if_done(server, fd);
}

static void receive(struct server *server, int fd)
{
    static uint8_t data[CHUNK_BYTES];
    struct connection *connection = &server->connections[fd];
    struct buffer *in = &connection->in;
    ssize_t got = recv(fd, data, sizeof data, 0);
    size_t at = 0, taken = 1;

    if (got <= 0) {
        part(server, fd);
        return;
    }
    buffer_append(in, data, (size_t)got);
    for (; at < in->length && taken > 0; at += taken)
        taken = connection->is_peer ? take_message(server, in->data + at, in->length - at)
                                    : take_request(server, fd, in->data + at, in->length - at);
    in->length -= at;
    memmove(in->data, in->data + at, in->length);
    transmit(server, fd);
}

static int open_port(struct server *server)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    if (bind(fd, (struct sockaddr *)&address, length) != 0 || listen(fd, SOMAXCONN) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &length) != 0)
        die("listen");
    add(server, fd);
    printf("port=%u\n", ntohs(address.sin_port));
    fflush(stdout);
    return fd;
}

static void open_journal(struct server *server, const char *name)
{
    server->journal = open(name, O_RDWR | O_CREAT | O_DIRECT, 0600);
    if (server->journal < 0)
        die(name);
    memset(ones, 1, sizeof ones);
    for (int i = 0; i < JOURNAL_BYTES / CHUNK_BYTES; i++)
        flush(server, CHUNK_BYTES - 1);
}

int main(int argc, char **argv)
{
    static struct server server;
    struct epoll_event events[256];

    if (argc < 4 || argc > 2 + NODES_MAX)
        return 64;
    server.node = (unsigned)strtoul(argv[2], NULL, 10) % NODES_MAX;
    server.epoll = epoll_create1(0);
    for (int i = 3; i < argc; i++) {
        int fd = server.peers[server.peer_count++] = (int)strtol(argv[i], NULL, 10);
        add(&server, fd);
        server.connections[fd].is_peer = true;
    }
    open_journal(&server, argv[1]);
    int port = open_port(&server);
    for (;;) {
        int count = epoll_wait(server.epoll, events, 256, -1);
        for (int i = 0; i < count; i++) {
            if (events[i].data.fd == port)
                add(&server, accept(port, NULL, NULL));
            else
                receive(&server, events[i].data.fd);
        }
        end_turn(&server);
    }
}
