// SPDX-License-Identifier: Apache-2.0
// See the header. The socket is blocking, because the program has nothing else to do.
#include "cli/copy/ensemble.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#define SCHEME "zookeeper://"

enum {
    PORT = 2181,
    CONNECT_S = 5,
    SILENCE_S = 30, // reply timeout; electing a new leader takes less
    SESSION_MS = 30000,
    REPLY_MAX = 256 << 20, // bytes; enough to list a few million children
    OP_AUTH = 100,
    OP_CLOSE = -11,
    XID_EVENT = -1,
    XID_AUTH = -4,
    PASSWORD_BYTES = 16,
};

// ---- URLs ---------------------------------------------------------------------------------------

bool ensemble_is_url(const char *text)
{
    return strncmp(text, SCHEME, strlen(SCHEME)) == 0;
}

const char *ensemble_path(const char *url)
{
    const char *hosts = url + strlen(SCHEME);

    return hosts + strcspn(hosts, "/");
}

// ---- Bytes --------------------------------------------------------------------------------------

static enum status fail_connection(struct ensemble *ensemble, const char *why)
{
    close(ensemble->socket);
    ensemble->socket = -1;
    return complain(STATUS_UNAVAILABLE, "the connection to %s failed: %s", ensemble->name, why);
}

static const char *reason(ssize_t moved)
{
    if (moved >= 0)
        return "the server closed it";
    return errno == EAGAIN || errno == EWOULDBLOCK ? "timed out" : strerror(errno);
}

static enum status send_all(struct ensemble *ensemble)
{
    for (size_t sent = 0; sent < ensemble->out.length && ensemble->socket >= 0;) {
        ssize_t moved = send(ensemble->socket, ensemble->out.data + sent,
                             ensemble->out.length - sent, MSG_NOSIGNAL);
        if (moved < 0)
            return fail_connection(ensemble, reason(moved));
        sent += (size_t)moved;
    }
    buffer_clear(&ensemble->out);
    return ensemble->socket >= 0 ? STATUS_DONE : STATUS_UNAVAILABLE;
}

static enum status receive(struct ensemble *ensemble, size_t length, struct reader *into)
{
    buffer_clear(&ensemble->in);
    reader_init(into, buffer_reserve(&ensemble->in, length), length);
    for (size_t had = 0; had < length;) {
        ssize_t moved = recv(ensemble->socket, ensemble->in.data + had, length - had, 0);
        if (moved <= 0)
            return fail_connection(ensemble, reason(moved));
        had += (size_t)moved;
    }
    return STATUS_DONE;
}

static enum status receive_frame(struct ensemble *ensemble, struct reader *frame)
{
    enum status status = receive(ensemble, 4, frame);
    int32_t length = status == STATUS_DONE ? jute_int(frame) : 0;

    if (length < 0 || length > REPLY_MAX)
        return fail_connection(ensemble, "it does not speak ZooKeeper's protocol");
    return status == STATUS_DONE ? receive(ensemble, (size_t)length, frame) : status;
}

// ---- Requests -----------------------------------------------------------------------------------

static void begin(struct ensemble *ensemble, int32_t xid, int32_t type)
{
    ensemble->start = ensemble->out.length;
    jute_put_int(&ensemble->out, 0);
    jute_put_int(&ensemble->out, xid);
    jute_put_int(&ensemble->out, type);
}

void ensemble_begin(struct ensemble *ensemble, int32_t type)
{
    ensemble->xid = ensemble->xid == INT32_MAX ? 1 : ensemble->xid + 1;
    begin(ensemble, ensemble->xid, type);
}

void ensemble_end(struct ensemble *ensemble)
{
    jute_set_int(&ensemble->out, ensemble->start,
                 (int32_t)(ensemble->out.length - ensemble->start - 4));
}

enum status ensemble_reply(struct ensemble *ensemble, int32_t *error, struct reader *body)
{
    enum status status = send_all(ensemble);
    int32_t xid = XID_EVENT;

    while (status == STATUS_DONE && xid == XID_EVENT) {
        status = receive_frame(ensemble, body);
        if (status != STATUS_DONE)
            return status;
        xid = jute_int(body);
        jute_long(body);
        *error = jute_int(body);
        if (body->failed)
            return fail_connection(ensemble, "it sent a malformed reply");
    }
    return status;
}

// ---- Sessions -----------------------------------------------------------------------------------

static enum status handshake(struct ensemble *ensemble)
{
    static const uint8_t password[PASSWORD_BYTES];
    struct reader reply;

    jute_put_int(&ensemble->out, 4 + 8 + 4 + 8 + 4 + PASSWORD_BYTES + 1);
    jute_put_int(&ensemble->out, 0); // protocol version
    jute_put_long(&ensemble->out, 0);
    jute_put_int(&ensemble->out, SESSION_MS);
    jute_put_long(&ensemble->out, 0);
    jute_put_bytes(&ensemble->out, password, sizeof password);
    jute_put_bool(&ensemble->out, false);
    enum status status = send_all(ensemble);
    if (status == STATUS_DONE)
        status = receive_frame(ensemble, &reply);
    if (status != STATUS_DONE)
        return status;
    jute_int(&reply);
    return jute_int(&reply) > 0 ? STATUS_DONE : fail_connection(ensemble, "it refused the session");
}

static enum status authenticate(struct ensemble *ensemble)
{
    const char *at = getenv("CURLEW_ZOOKEEPER_AUTH");
    enum status status = STATUS_DONE;
    int32_t error = ENSEMBLE_OK;

    while (at != NULL && *(at += strspn(at, "\r\n")) != '\0' && status == STATUS_DONE &&
           error == ENSEMBLE_OK) {
        size_t length = strcspn(at, "\n");
        length -= at[length - 1] == '\r';
        begin(ensemble, XID_AUTH, OP_AUTH);
        jute_put_int(&ensemble->out, 0);
        jute_put_bytes(&ensemble->out, "digest", 6);
        jute_put_bytes(&ensemble->out, at, length);
        ensemble_end(ensemble);
        status = ensemble_reply(ensemble, &error, &(struct reader){0});
        at += length;
    }
    if (status != STATUS_DONE || error == ENSEMBLE_OK)
        return status;
    fail_connection(ensemble, "it refused the credentials in $CURLEW_ZOOKEEPER_AUTH");
    return STATUS_DENIED;
}

static int connect_to(const struct addrinfo *address)
{
    int socket_ = socket(address->ai_family, address->ai_socktype | SOCK_CLOEXEC, 0);
    struct timeval wait = {.tv_sec = CONNECT_S};

    if (socket_ < 0)
        return -1;
    setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait);
    if (connect(socket_, address->ai_addr, address->ai_addrlen) != 0) {
        close(socket_);
        return -1;
    }
    // Pipelined requests must not wait for the TCP acknowledgement of earlier ones.
    setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    wait.tv_sec = SILENCE_S;
    setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait);
    setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
    return socket_;
}

static void try_server(struct ensemble *ensemble, const struct host_port *server)
{
    const struct addrinfo wanted = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *addresses = NULL;
    char port[8];

    host_port_text(server->host, server->port, ensemble->name);
    snprintf(port, sizeof port, "%u", (unsigned)server->port);
    int found = getaddrinfo(server->host, port, &wanted, &addresses);
    for (const struct addrinfo *at = addresses; at != NULL && ensemble->socket < 0;
         at = at->ai_next)
        ensemble->socket = connect_to(at);
    if (ensemble->socket < 0)
        notify("%s: %s", ensemble->name, found != 0 ? gai_strerror(found) : strerror(errno));
    if (addresses != NULL)
        freeaddrinfo(addresses);
}

// Tries the servers in order until one accepts a session. Stops if one refuses the credentials,
// because all would refuse them.
enum status ensemble_open(struct ensemble *ensemble, const char *url)
{
    const char *at = url + strlen(SCHEME), *end = ensemble_path(url);
    enum status status = STATUS_UNAVAILABLE;

    *ensemble = (struct ensemble){.socket = -1};
    while (status == STATUS_UNAVAILABLE && at < end) {
        size_t length = strcspn(at, ",/");
        struct host_port server;
        if (!host_port_parse(at, length, PORT, &server))
            return complain(STATUS_USAGE, "\"%.*s\" is not a valid HOST:PORT", (int)length, at);
        try_server(ensemble, &server);
        if (ensemble->socket >= 0)
            status = handshake(ensemble);
        if (status == STATUS_DONE)
            status = authenticate(ensemble);
        at += length + (at[length] == ',');
    }
    if (end == url + strlen(SCHEME))
        return complain(STATUS_USAGE, "%s names no server; use " SCHEME "HOST:PORT/PATH", url);
    return status;
}

void ensemble_close(struct ensemble *ensemble)
{
    if (ensemble->socket >= 0) {
        buffer_clear(&ensemble->out);
        ensemble_begin(ensemble, OP_CLOSE);
        ensemble_end(ensemble);
        ensemble_reply(ensemble, &(int32_t){0}, &(struct reader){0});
    }
    if (ensemble->socket >= 0)
        close(ensemble->socket);
    buffer_deinit(&ensemble->in);
    buffer_deinit(&ensemble->out);
}
