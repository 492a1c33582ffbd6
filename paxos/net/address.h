// SPDX-License-Identifier: Apache-2.0
// Sockets between nodes: their addresses and options, and how they are opened.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include "paxos/net/types.h"

enum { ADDRESS_TEXT_MAX = 64 }; // bytes of an address and port as text, with NUL

union ip_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

// Copies an IPv4 or IPv6 address. An IPv4 address in IPv6 form becomes a plain one.
union ip_address address_without_port(const struct sockaddr *address);
union ip_address address_with_port(const union ip_address *address, uint16_t port);
// Compares two results of address_without_port.
bool address_is_same(const union ip_address *a, const union ip_address *b);
// Returns the address of a connection's other end without the port, or zero if it has disconnected.
union ip_address address_source(int fd);

// Formats an address: "10.0.0.1:2190", "[::1]:2190".
void address_text(const struct sockaddr *address, char text[ADDRESS_TEXT_MAX]);
// Formats the address of a connection's other end, or "unknown" if it has disconnected.
void address_of_peer(int fd, char text[ADDRESS_TEXT_MAX]);
// Returns whether a socket is connected to itself. TCP does that if no process listens on the
// dialled port, and the kernel picks the same port as the source.
bool address_is_own(int fd);

// Returns a timeout for a connected socket: `near_ms`, plus a few of the round trips that the
// kernel has measured. Heartbeats cannot tell the distance (paxos/timing.c) before a connection
// works.
uint64_t address_timeout_ms(int fd, uint64_t near_ms);
// Sets the options of every connection: no delay, keepalive, and a timeout for sent bytes that stay
// unacknowledged for address_timeout_ms of `silence_ms`.
void address_tune(int fd, uint64_t silence_ms);
// Gives the socket priority over other traffic in this host's send queue.
void address_tune_heartbeat(int fd);
// Limits the unsent bytes that the kernel takes from a bulk connection.
void address_tune_bulk(int fd);

// Returns a non-blocking socket that has begun to connect, or -1 with errno.
int address_connect(const union ip_address *address, uint16_t port);
// Returns a non-blocking socket that listens on `*port`, or -1 with errno. A port of 0 is replaced
// by the assigned one. With `v6_only`, an IPv6 socket leaves IPv4 to another socket.
int address_listen(const union ip_address *address, bool v6_only, uint16_t *port);
