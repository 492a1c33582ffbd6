// SPDX-License-Identifier: Apache-2.0
// A handshaker is a thread that does TLS handshakes, and then passes each connection to its
// protocol. A handshake takes half a millisecond or more. On threads of their own, handshakes can
// use all processors, and no request waits in a queue behind them. They still compete with requests
// for processor time.
#pragma once

#include "edge/door/door.h"
#include "edge/door/door_log.h"

struct handshaker;

// Starts the thread. All arguments are borrowed.
struct handshaker *handshaker_start(const struct door_settings *settings, struct frontend *frontend,
                                    struct door_log *log);
// Takes over a counted connection whose first bytes begin a handshake. Thread: any.
void handshaker_add(struct handshaker *handshaker, struct transport transport);
// Lets the thread end once its connections have reached their protocol, or at `until_ns`. No
// connection may be added afterwards.
void handshaker_hurry(struct handshaker *handshaker, uint64_t until_ns);
// Waits for the thread, and frees the handshaker. Requires handshaker_hurry.
void handshaker_stop(struct handshaker *handshaker);
