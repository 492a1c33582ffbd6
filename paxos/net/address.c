// SPDX-License-Identifier: Apache-2.0
// Sockets between nodes: see the header.
#include "paxos/net/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/pkt_sched.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    ROUND_TRIPS = 6, // for a handshake with TLS and a secret, or to send a lost packet twice more
    EXTRA_MAX_MS = 6000,        // the other end chooses the round trip
    KEEPALIVE_SECONDS = 5,      // idle time before the first keepalive probe
    NOT_SENT_BYTES = 128 << 10, // unsent bytes that the kernel holds for a bulk connection
};

union ip_address address_without_port(const struct sockaddr *address)
{
    union ip_address given, plain;

    memset(&plain, 0, sizeof plain);
    memcpy(&given, address, address->sa_family == AF_INET6 ? sizeof given.v6 : sizeof given.v4);
    plain.any.sa_family = AF_INET;
    if (address->sa_family != AF_INET6) {
        plain.v4.sin_addr = given.v4.sin_addr;
    } else if (IN6_IS_ADDR_V4MAPPED(&given.v6.sin6_addr)) {
        memcpy(&plain.v4.sin_addr, &given.v6.sin6_addr.s6_addr[12], sizeof plain.v4.sin_addr);
    } else {
        plain.v6.sin6_family = AF_INET6;
        plain.v6.sin6_addr = given.v6.sin6_addr;
        plain.v6.sin6_scope_id = given.v6.sin6_scope_id;
    }
    return plain;
}

union ip_address address_with_port(const union ip_address *address, uint16_t port)
{
    union ip_address whole = *address;

    if (whole.any.sa_family == AF_INET6)
        whole.v6.sin6_port = htons(port);
    else
        whole.v4.sin_port = htons(port);
    return whole;
}

bool address_is_same(const union ip_address *a, const union ip_address *b)
{
    if (a->any.sa_family != b->any.sa_family)
        return false;
    if (a->any.sa_family != AF_INET6)
        return a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr;
    return IN6_ARE_ADDR_EQUAL(&a->v6.sin6_addr, &b->v6.sin6_addr) &&
           a->v6.sin6_scope_id == b->v6.sin6_scope_id;
}

union ip_address address_source(int fd)
{
    union ip_address address = {0};
    socklen_t length = sizeof address;

    return getpeername(fd, &address.any, &length) == 0 ? address_without_port(&address.any)
                                                       : address;
}

static socklen_t length_of(const struct sockaddr *address)
{
    return address->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                          : sizeof(struct sockaddr_in);
}

void address_text(const struct sockaddr *address, char text[ADDRESS_TEXT_MAX])
{
    bool v6 = address->sa_family == AF_INET6;
    char host[INET6_ADDRSTRLEN], port[8];

    if (getnameinfo(address, length_of(address), host, sizeof host, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0)
        snprintf(text, ADDRESS_TEXT_MAX, "unknown");
    else
        snprintf(text, ADDRESS_TEXT_MAX, v6 ? "[%s]:%s" : "%s:%s", host, port);
}

void address_of_peer(int fd, char text[ADDRESS_TEXT_MAX])
{
    union ip_address address = {0};
    socklen_t length = sizeof address;

    if (getpeername(fd, &address.any, &length) != 0)
        snprintf(text, ADDRESS_TEXT_MAX, "unknown");
    else
        address_text(&address.any, text);
}

bool address_is_own(int fd)
{
    char ours[ADDRESS_TEXT_MAX], theirs[ADDRESS_TEXT_MAX];
    union ip_address address = {0};
    socklen_t length = sizeof address;

    if (getsockname(fd, &address.any, &length) != 0)
        return false;
    address_text(&address.any, ours);
    address_of_peer(fd, theirs);
    return strcmp(ours, theirs) == 0;
}

static void set(int fd, int level, int option, int value)
{
    setsockopt(fd, level, option, &value, sizeof value);
}

uint64_t address_timeout_ms(int fd, uint64_t near_ms)
{
    struct tcp_info info = {0};
    socklen_t length = sizeof info;

    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length);
    uint64_t extra_ms = ROUND_TRIPS * (uint64_t)info.tcpi_rtt / 1000;
    return near_ms + (extra_ms < EXTRA_MAX_MS ? extra_ms : EXTRA_MAX_MS);
}

void address_tune(int fd, uint64_t silence_ms)
{
    set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    set(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, (int)address_timeout_ms(fd, silence_ms));
    set(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    set(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_SECONDS);
    set(fd, IPPROTO_TCP, TCP_KEEPINTVL, 1);
}

void address_tune_heartbeat(int fd)
{
    set(fd, SOL_SOCKET, SO_PRIORITY, TC_PRIO_INTERACTIVE);
}

void address_tune_bulk(int fd)
{
    set(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, NOT_SENT_BYTES);
}

// Closes the socket, and returns -1 with errno unchanged.
static int discard(int fd)
{
    int saved = errno;

    close(fd);
    errno = saved;
    return -1;
}

int address_connect(const union ip_address *address, uint16_t port)
{
    union ip_address target = address_with_port(address, port);
    int fd = socket(target.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd >= 0 && connect(fd, &target.any, length_of(&target.any)) != 0 && errno != EINPROGRESS)
        return discard(fd);
    return fd;
}

int address_listen(const union ip_address *address, bool v6_only, uint16_t *port)
{
    union ip_address bound = address_with_port(address, *port);
    socklen_t length = length_of(&bound.any);
    int fd = socket(bound.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return -1;
    set(fd, SOL_SOCKET, SO_REUSEADDR, 1);
    if (v6_only)
        set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
    if (bind(fd, &bound.any, length) != 0 || listen(fd, SOMAXCONN) != 0 ||
        getsockname(fd, &bound.any, &length) != 0)
        return discard(fd);
    *port = ntohs(bound.any.sa_family == AF_INET ? bound.v4.sin_port : bound.v6.sin6_port);
    return fd;
}
