// SPDX-License-Identifier: Apache-2.0
// The least that a server of events must do: one thread sends the same bytes to every socket. It
// takes the first read of a connection for a request, and keeps no events. Each read from standard
// input becomes the data of one event, and the end of that input ends the program.
//
// Usage: bare_loop [CERTIFICATE KEY]
#include <arpa/inet.h>
#include <gnutls/gnutls.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "bench/figures.h"

enum { DESCRIPTORS_MAX = 32768, TEXT_MAX = 4096, KEEP_ALIVE_S = 5 };

#define BOOKMARK "event: bookmark\nid: 0\ndata: {}\n\n"

static const char head[] =
    "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n"
    "Cache-Control: no-store\r\nConnection: close\r\n\r\n" BOOKMARK;

struct viewer {
    gnutls_session_t tls; // NULL without TLS
    enum { CLOSED, HANDSHAKE, REQUEST, STREAM } phase;
};

struct loop {
    int epoll;
    gnutls_certificate_credentials_t credentials; // NULL without TLS
    int highest;                                  // of the viewers' descriptors
    struct viewer viewers[DESCRIPTORS_MAX];       // by descriptor
};

static void follow(const struct loop *loop, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

    if (epoll_ctl(loop->epoll, EPOLL_CTL_ADD, fd, &event) != 0)
        die("epoll_ctl");
}

static void drop(struct loop *loop, int fd)
{
    if (loop->viewers[fd].tls != NULL)
        gnutls_deinit(loop->viewers[fd].tls);
    loop->viewers[fd] = (struct viewer){.phase = CLOSED};
    close(fd);
}

// Drops a viewer whose socket is full.
static void send_text(struct loop *loop, int fd, const char *text, size_t length)
{
    gnutls_session_t tls = loop->viewers[fd].tls;
    ssize_t sent =
        tls != NULL ? gnutls_record_send(tls, text, length) : send(fd, text, length, MSG_NOSIGNAL);

    if (sent != (ssize_t)length)
        drop(loop, fd);
}

static void send_to_all(struct loop *loop, const char *text)
{
    size_t length = strlen(text);

    for (int fd = 0; fd <= loop->highest; fd++) {
        if (loop->viewers[fd].phase == STREAM)
            send_text(loop, fd, text, length);
    }
}

static void publish(struct loop *loop)
{
    char data[TEXT_MAX], event[TEXT_MAX + 64];
    ssize_t got = read(STDIN_FILENO, data, sizeof data);

    if (got <= 0)
        exit(0);
    snprintf(event, sizeof event, "event: changed\nid: 0\ndata: %.*s\n\n", (int)got, data);
    send_to_all(loop, event);
}

static void admit(struct loop *loop, int listener)
{
    int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);

    if (fd < 0 || fd >= DESCRIPTORS_MAX)
        die("accept");
    struct viewer *viewer = &loop->viewers[fd];
    viewer->phase = loop->credentials != NULL ? HANDSHAKE : REQUEST;
    if (loop->credentials != NULL) {
        gnutls_init(&viewer->tls, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL);
        gnutls_set_default_priority(viewer->tls);
        gnutls_credentials_set(viewer->tls, GNUTLS_CRD_CERTIFICATE, loop->credentials);
        gnutls_transport_set_int(viewer->tls, fd);
    }
    loop->highest = fd > loop->highest ? fd : loop->highest;
    follow(loop, fd);
}

static void serve(struct loop *loop, int fd)
{
    struct viewer *viewer = &loop->viewers[fd];
    char request[TEXT_MAX];
    ssize_t got;

    if (viewer->phase == HANDSHAKE)
        got = gnutls_handshake(viewer->tls);
    else if (viewer->tls != NULL)
        got = gnutls_record_recv(viewer->tls, request, sizeof request);
    else
        got = recv(fd, request, sizeof request, 0);
    if (viewer->phase == HANDSHAKE && got == 0) {
        viewer->phase = REQUEST;
    } else if (viewer->phase == REQUEST && got > 0) {
        viewer->phase = STREAM;
        send_text(loop, fd, head, sizeof head - 1);
    } else if (got != GNUTLS_E_AGAIN) {
        drop(loop, fd);
    }
}

// Prints the port. Connections inherit TCP_NODELAY.
static int listen_on_loopback(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);

    if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
        bind(fd, (struct sockaddr *)&address, length) != 0 || listen(fd, SOMAXCONN) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &length) != 0)
        die("listen");
    printf("%u\n", ntohs(address.sin_port));
    fflush(stdout);
    return fd;
}

int main(int argc, char **argv)
{
    static struct loop loop;
    const struct itimerspec period = {{KEEP_ALIVE_S, 0}, {KEEP_ALIVE_S, 0}};
    struct epoll_event events[1024];
    uint64_t ticks;

    if (argc != 1 && argc != 3)
        return 64;
    if (argc == 3 && (gnutls_certificate_allocate_credentials(&loop.credentials) != 0 ||
                      gnutls_certificate_set_x509_key_file(loop.credentials, argv[1], argv[2],
                                                           GNUTLS_X509_FMT_PEM) != 0))
        die(argv[1]);
    loop.epoll = epoll_create1(0);
    int timer = timerfd_create(CLOCK_MONOTONIC, 0), listener = listen_on_loopback();
    timerfd_settime(timer, 0, &period, NULL);
    follow(&loop, STDIN_FILENO);
    follow(&loop, timer);
    follow(&loop, listener);
    for (;;) {
        int count = epoll_wait(loop.epoll, events, 1024, -1);
        for (int i = 0; i < count; i++) {
            int fd = events[i].data.fd;
            if (fd == STDIN_FILENO)
                publish(&loop);
            else if (fd == listener)
                admit(&loop, listener);
            else if (fd == timer && read(timer, &ticks, sizeof ticks) > 0)
                send_to_all(&loop, BOOKMARK);
            else if (loop.viewers[fd].phase != CLOSED)
                serve(&loop, fd);
        }
    }
}
