// SPDX-License-Identifier: Apache-2.0
// Limits the number of connections, in total and per address.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/errors.h"

struct admission;

// If `per_address_max` is 0, an address is refused once it has as many connections as remain free,
// so that no address can take them all.
struct admission *admission_new(uint32_t total_max, uint32_t per_address_max);
// Limits the descriptors too, before the first connection. A connection has one, and may take a
// pair. A new connection is refused unless it could have all three.
void admission_limit_descriptors(struct admission *admission, uint64_t most);
void admission_free(struct admission *admission);
// Counts a new connection, unless it is refused. IPv4-mapped IPv6 addresses count as IPv4. Errors:
// OVERLOADED, TOO_MANY_REQUESTS. Thread: any.
enum error admission_enter(struct admission *admission, const struct sockaddr *address);
// Counts an existing connection that cannot be refused.
void admission_keep(struct admission *admission, const struct sockaddr *address);
// Counts the socket pair of a connection. Returns false if no descriptors are free. Thread: any.
bool admission_take_pair(struct admission *admission);
void admission_give_pair(struct admission *admission);
// Stops counting a connection.
void admission_leave(struct admission *admission, const struct sockaddr *address);
