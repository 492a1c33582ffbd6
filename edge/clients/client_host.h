// SPDX-License-Identifier: Apache-2.0
// Asks the kernel about the client's host. The host keeps acknowledging even if the client program
// reads nothing, and stops when the machine or the network fails. `fd` is the client's real socket.
#pragma once

#include <stdbool.h>
#include <stdint.h>

// Sets how long sent data may stay unacknowledged, or wait for a client that does not read, before
// the kernel closes the connection (TCP_USER_TIMEOUT).
void client_host_set_timeout(int fd, uint32_t milliseconds);
// Returns whether the host's receive window is open. If not, the client program is not reading.
bool client_host_has_room(int fd);
// Returns whether the host has acknowledged all sent data, or anything within `milliseconds`. While
// its window is closed, that period is at least 2 s, because only the kernel's probes get answers.
bool client_host_answers(int fd, uint32_t milliseconds);
// Returns whether the host has acknowledged all sent data.
bool client_host_has_taken_all(int fd);
// Returns how many bytes have arrived, read or not; 0 if the kernel does not answer.
uint64_t client_host_received(int fd);

struct client_traffic {
    bool closed; // the client has closed or reset the connection, or closed its sending half
    uint32_t received_ms; // time since data last arrived
    uint32_t sent_ms;     // time since data was last sent; if none was, since the connection opened
};

// Returns all zeros if the kernel does not answer.
struct client_traffic client_host_traffic(int fd);

// Tracks a client that may pause reading. Initialize it with zeros.
struct pausing_reader {
    uint64_t taken;    // bytes acknowledged at the last check
    uint64_t since_ns; // since when it has accepted nothing although data waits; 0: no data waits
    uint32_t probe_ms; // probe the host as often as for this shorter timeout; 0: for the given one
};

enum { PAUSING_READER_CHECKS = 15 }; // checks to make per timeout

// Extends the kernel's timeout for a paused reader, as long as its host answers. If the host is
// gone, the connection still ends after `timeout_ms`. If `spared` is false, a pause of that length
// ends it too.
void pausing_reader_check(struct pausing_reader *reader, int fd, uint64_t now_ns,
                          uint32_t timeout_ms, bool spared);
