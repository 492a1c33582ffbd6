// SPDX-License-Identifier: Apache-2.0
// Resolves a listen address and binds its sockets.
#include "edge/door/listener.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host_port.h"
#include "base/log.h"
#include "edge/clients/client_address.h"

enum { FREE_PORT_ATTEMPTS = 16 }; // a port that is free on one address may be taken on the next

struct binding {
    struct listener *listener;
    char digits[LISTENER_SOCKETS_MAX][INET6_ADDRSTRLEN]; // the address of each socket
    char tried[INET6_ADDRSTRLEN];                        // the last address tried; empty: none
};

void listener_release(struct listener *listener)
{
    while (listener->count > 0)
        close(listener->fds[--listener->count]);
}

// Adds a socket with the listener's port, and sets that port if it is 0. Returns 0 or an errno.
static int add_socket(struct listener *listener, struct client_address *address, socklen_t length)
{
    bool v6 = address->any.sa_family == AF_INET6;
    in_port_t *port = v6 ? &address->v6.sin6_port : &address->v4.sin_port;
    int on = 1, off = 0;
    int fd = socket(address->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (v6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    *port = htons(listener->port);
    if (bind(fd, &address->any, length) != 0 || listen(fd, SOMAXCONN) != 0 ||
        getsockname(fd, &address->any, &length) != 0) {
        int saved = errno;
        close(fd);
        return saved;
    }
    listener->fds[listener->count++] = fd;
    listener->port = ntohs(*port);
    return 0;
}

static bool is_wildcard(const char *digits)
{
    return strcmp(digits, "0.0.0.0") == 0 || strcmp(digits, "::") == 0;
}

// Two sockets cannot share an address, and resolvers repeat addresses.
static bool overlaps(const struct binding *binding, const char *digits)
{
    for (size_t i = 0; i < binding->listener->count; i++) {
        if (strcmp(binding->digits[i], digits) == 0 || is_wildcard(binding->digits[i]) ||
            is_wildcard(digits))
            return true;
    }
    return false;
}

// The machine lacks the address or its family. EINVAL: a link-local address without an interface.
static bool is_absent(int number)
{
    return number == EADDRNOTAVAIL || number == EAFNOSUPPORT || number == EINVAL;
}

// Binds the addresses that this machine has. If it has none of them, or one fails for another
// reason, returns an errno and leaves no socket open. Otherwise returns 0.
static int bind_all(struct binding *binding, const struct addrinfo *info, uint16_t port)
{
    struct listener *listener = binding->listener;
    // A node on "localhost" needs no tokens, so it must never bind a network address, whatever the
    // resolver returns.
    bool only_loopback = host_is_loopback(listener->host);
    int number = EADDRNOTAVAIL;

    listener->port = port;
    for (; info != NULL && listener->count < LISTENER_SOCKETS_MAX; info = info->ai_next) {
        struct client_address address = {0};
        char *digits = binding->digits[listener->count];
        memcpy(&address.v6, info->ai_addr, info->ai_addrlen);
        client_address_write(&address, digits);
        if ((only_loopback && !host_is_loopback(digits)) || overlaps(binding, digits))
            continue;
        number = add_socket(listener, &address, info->ai_addrlen);
        memcpy(binding->tried, digits, sizeof binding->tried);
        if (number != 0 && !is_absent(number)) {
            listener_release(listener);
            break;
        }
    }
    return listener->count > 0 ? 0 : number;
}

// This is a separate log line, because scripts parse the end of the "listening" line.
static void log_addresses(const struct binding *binding)
{
    const struct listener *listener = binding->listener;
    char list[LISTENER_SOCKETS_MAX * (INET6_ADDRSTRLEN + sizeof " []:65535")] = "";
    char name[LOG_QUOTED_MAX];
    size_t length = 0;

    for (size_t i = 0; i < listener->count; i++) {
        const char *digits = binding->digits[i];
        length += (size_t)snprintf(list + length, sizeof list - length,
                                   strchr(digits, ':') != NULL ? "%s[%s]:%u" : "%s%s:%u",
                                   i > 0 ? " " : "", digits, listener->port);
    }
    log_write(LOG_INFO, "addresses for clients", "name=%s bound=\"%s\"",
              log_quote(name, listener->host), list);
}

static enum error bind_host(const char *listen, const char *host, uint16_t port,
                            struct listener *listener, struct failure *failure)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *info = NULL;
    struct binding binding = {.listener = listener};

    int wrong = getaddrinfo(host, NULL, &hints, &info);
    if (wrong != 0)
        return failure_set(failure, ERROR_USAGE, "cannot listen on %s: %s", listen,
                           gai_strerror(wrong));
    int number = bind_all(&binding, info, port);
    for (int i = 1; number == EADDRINUSE && port == 0 && i < FREE_PORT_ATTEMPTS; i++)
        number = bind_all(&binding, info, port);
    freeaddrinfo(info);
    bool is_name = strcmp(host, binding.tried) != 0;
    if (number == 0 && is_name)
        log_addresses(&binding);
    if (number == 0)
        return ERROR_OK;
    if (binding.tried[0] == '\0')
        return failure_set(failure, ERROR_USAGE,
                           "cannot listen on %s: the name has no loopback address; correct "
                           "/etc/hosts, or give an IP address",
                           listen);
    return failure_set(failure, ERROR_IO, "cannot listen on %s%s%s: %s", listen,
                       is_name ? " at " : "", is_name ? binding.tried : "",
                       failure_of_listening(number));
}

enum error listener_bind(const char *listen, struct listener *listener, struct failure *failure)
{
    struct listen_address address;

    if (!listen_address_parse(listen, &address))
        return failure_set(failure, ERROR_USAGE,
                           "cannot listen on \"%s\": give ADDRESS:PORT or [IPv6]:PORT, such as "
                           "127.0.0.1:2181, or *:PORT for all addresses",
                           listen);
    uint16_t port = (uint16_t)strtoul(address.port, NULL, 10);
    *listener = (struct listener){0};
    snprintf(listener->host, sizeof listener->host, "%s", address.host);
    if (address.host[0] != '\0')
        return bind_host(listen, address.host, port, listener, failure);
    if (bind_host(listen, "::", port, listener, failure) == ERROR_OK)
        return ERROR_OK;
    return bind_host(listen, "0.0.0.0", port, listener, failure); // the machine may lack IPv6
}
