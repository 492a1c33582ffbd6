// SPDX-License-Identifier: Apache-2.0
// Detects that the client of a stream or a suspended connection has disconnected. The HTTP library
// cannot, because it removes suspended sockets from its epoll set.
//
// A client that closes only its sending half also counts as disconnected, because only a write
// could show the difference. A network timeout (TCP_USER_TIMEOUT) ends a connection too, but proves
// nothing about the client.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>

struct hangups;

// One per connection. Initialize it with zeros and set `fd`.
struct hangup {
    int fd;
    bool known; // `fd` is in the epoll set
    bool seen;  // the connection has ended
    bool left;  // the client ended it, not the network or the node
    // Set before the node itself shuts the socket down, because that looks like a client's FIN.
    atomic_bool cut;
    // Called when the connection ends, if armed. `left` is true if the client closed or reset the
    // connection, or its process died. It may take its owner's locks, but must not call this
    // module. Thread: the door, or the caller of hangups_arm or hangups_settle.
    void (*notify)(void *context, bool left);
    void *context;
};

struct hangups *hangups_new(void);
// Requires that hangups_forget was called for every hangup.
void hangups_free(struct hangups *hangups);
// For the door: call hangups_poll while this descriptor is readable. Each call reports a bounded
// number of hangups.
int hangups_fd(const struct hangups *hangups);
void hangups_poll(struct hangups *hangups);

// Arranges for `notify` to be called once when the connection ends, even if it already has. If that
// end was seen before, the call is immediate. Costs one system call in the life of a connection.
// Thread: any.
void hangups_arm(struct hangups *hangups, struct hangup *hangup,
                 void (*notify)(void *context, bool left), void *context);
// After this returns, `notify` is not running and will not be called. Thread: any.
void hangups_disarm(struct hangups *hangups, struct hangup *hangup);
// Like hangups_disarm, but first reports pending hangups on this thread. The connection's owner may
// notice its end through a failed write before the door does.
void hangups_settle(struct hangups *hangups, struct hangup *hangup);
// Call this before closing the socket.
void hangups_forget(struct hangups *hangups, struct hangup *hangup);
