// SPDX-License-Identifier: Apache-2.0
// A load generator for TLS, or for plain HTTP as a comparison. Each client is a thread that
// connects, sends a given number of requests and reconnects, with a full handshake each time.
// Prints one JSON line with the numbers of requests and connections and the elapsed time.
//
// Usage: callers tls|plain HOST:PORT CLIENTS PATH REQUESTS_OF_A_CONNECTION SECONDS [CONNECTIONS]
// CONNECTIONS ends the run after that many connections in total.
#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { CLIENTS_MAX = 1024, REQUEST_MAX = 1024, REPLY_MAX = 65536 };

static struct {
    bool tls;
    struct sockaddr_in server;
    char request[REQUEST_MAX];
    unsigned long requests_each;
    unsigned long connections_most;
    uint64_t until_ns;
    gnutls_certificate_credentials_t trust;
    gnutls_priority_t priority;
    atomic_ulong begun; // connection attempts
    atomic_ulong connections;
    atomic_ulong requests;
    atomic_ulong errors;
} all;

struct wire {
    int fd;
    gnutls_session_t tls; // NULL without TLS
};

static void die(const char *what)
{
    fprintf(stderr, "callers: %s: %s\n", what, strerror(errno));
    exit(1);
}

static uint64_t now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static ssize_t send_all(const struct wire *wire, const char *bytes, size_t length)
{
    return wire->tls != NULL ? gnutls_record_send(wire->tls, bytes, length)
                             : send(wire->fd, bytes, length, MSG_NOSIGNAL);
}

static ssize_t receive(const struct wire *wire, char *into, size_t room)
{
    ssize_t got;

    if (wire->tls == NULL)
        return recv(wire->fd, into, room, 0);
    do {
        got = gnutls_record_recv(wire->tls, into, room); // retry after a session ticket
    } while (got == GNUTLS_E_AGAIN || got == GNUTLS_E_INTERRUPTED);
    return got;
}

// Sends the request and reads the whole reply, using its Content-Length. Returns true for 2xx.
static bool ask(const struct wire *wire)
{
    char reply[REPLY_MAX];
    size_t length = 0, whole = SIZE_MAX;

    if (send_all(wire, all.request, strlen(all.request)) < 0)
        return false;
    while (length < whole) {
        ssize_t got = receive(wire, reply + length, sizeof reply - 1 - length);
        if (got <= 0)
            return false;
        length += (size_t)got;
        reply[length] = '\0';
        const char *end = strstr(reply, "\r\n\r\n");
        const char *size = strcasestr(reply, "Content-Length: ");
        if (whole == SIZE_MAX && end != NULL && size != NULL)
            whole = (size_t)(end + 4 - reply) + strtoul(size + 16, NULL, 10);
    }
    return strncmp(reply, "HTTP/1.1 2", 10) == 0;
}

static bool open_wire(struct wire *wire)
{
    const int on = 1;

    wire->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    wire->tls = NULL;
    if (wire->fd < 0)
        die("socket");
    setsockopt(wire->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (connect(wire->fd, (const struct sockaddr *)&all.server, sizeof all.server) != 0)
        return false;
    if (!all.tls)
        return true;
    gnutls_init(&wire->tls, GNUTLS_CLIENT);
    gnutls_priority_set(wire->tls, all.priority);
    gnutls_credentials_set(wire->tls, GNUTLS_CRD_CERTIFICATE, all.trust);
    gnutls_transport_set_int(wire->tls, wire->fd);
    int code;
    do {
        code = gnutls_handshake(wire->tls);
    } while (code < 0 && gnutls_error_is_fatal(code) == 0);
    return code == 0;
}

static void close_wire(struct wire *wire)
{
    if (wire->tls != NULL) {
        gnutls_bye(wire->tls, GNUTLS_SHUT_WR);
        gnutls_deinit(wire->tls);
    }
    close(wire->fd);
}

static void *call(void *unused)
{
    while (now_ns() < all.until_ns && atomic_fetch_add(&all.begun, 1) < all.connections_most) {
        struct wire wire;
        unsigned long asked = 0;
        bool good = open_wire(&wire);
        atomic_fetch_add(&all.connections, good);
        while (good && asked < all.requests_each && now_ns() < all.until_ns) {
            good = ask(&wire);
            asked += good;
        }
        atomic_fetch_add(&all.requests, asked);
        atomic_fetch_add(&all.errors, !good);
        close_wire(&wire);
    }
    return unused;
}

static void parse_server(char *text)
{
    char *colon = strchr(text, ':');

    all.server.sin_family = AF_INET;
    if (colon == NULL)
        exit(64);
    *colon = '\0';
    all.server.sin_port = htons((uint16_t)strtoul(colon + 1, NULL, 10));
    if (inet_pton(AF_INET, text, &all.server.sin_addr) != 1)
        exit(64);
}

int main(int argc, char **argv)
{
    pthread_t threads[CLIENTS_MAX];

    if (argc < 7)
        return 64;
    all.tls = strcmp(argv[1], "tls") == 0;
    parse_server(argv[2]);
    unsigned long clients = strtoul(argv[3], NULL, 10);
    snprintf(all.request, sizeof all.request, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n",
             argv[4]);
    all.requests_each = strtoul(argv[5], NULL, 10);
    uint64_t began_ns = now_ns();
    all.until_ns = began_ns + (uint64_t)(strtod(argv[6], NULL) * 1e9);
    all.connections_most = argc > 7 ? strtoul(argv[7], NULL, 10) : SIZE_MAX;
    if (clients == 0 || clients > CLIENTS_MAX)
        return 64;
    gnutls_certificate_allocate_credentials(&all.trust);
    gnutls_priority_init(&all.priority, NULL, NULL);
    for (unsigned long i = 0; i < clients; i++) {
        if (pthread_create(&threads[i], NULL, call, NULL) != 0)
            die("pthread_create");
    }
    for (unsigned long i = 0; i < clients; i++)
        pthread_join(threads[i], NULL);
    printf("{\"requests\":%lu,\"connections\":%lu,\"errors\":%lu,\"seconds\":%.3f}\n",
           atomic_load(&all.requests), atomic_load(&all.connections), atomic_load(&all.errors),
           (double)(now_ns() - began_ns) / 1e9);
    return 0;
}
