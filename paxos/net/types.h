// SPDX-License-Identifier: Apache-2.0
// The part of peers.h that the files behind it need: channels, introductions, addresses and ports.
#pragma once

#include "base/host_port.h"
#include "paxos/types.h"

// The channels between two nodes.
enum peer_channel {
    PEER_HEARTBEAT, // signs of life, and the questions of reads
    PEER_CONTROL,
    PEER_BULK,
    PEER_CHANNELS,
};

enum {
    PEER_PROTOCOL = 5, // stays: nodes with another one refuse each other, during an upgrade, too
    PEER_FRAME_MAX = PAXOS_VALUE_MAX * 6,      // bytes of one frame; the core sends half of that
    PEER_HEARTBEAT_QUEUE_MAX = 1 << 20,        // bytes waiting for one peer; more is dropped
    PEER_CONTROL_QUEUE_MAX = 64 << 20,         // as above
    PEER_BULK_QUEUE_MAX = 8 * PAXOS_VALUE_MAX, // as above
    STRANGERS_MAX = 64, // connections not accepted yet; of more the oldest goes
};

#define LOG_END_UNKNOWN UINT64_MAX // nodes of 0.2.0 do not tell it

// How a node introduces itself.
struct hello {
    uint32_t protocol;   // highest version it speaks
    uint8_t cluster[16]; // zero: its data directory is blank
    uint16_t node;       // the sender
    uint16_t to;         // the node that it expects
    uint8_t known[16];   // incarnation that it knows of that node; zero: none
    uint8_t incarnation[16];
    uint64_t boot;          // boot_count of this run
    uint64_t run;           // random, made at each start: tells two runs with one boot_count apart
    struct node_runs runs;  // that number of this and earlier runs
    uint32_t format;        // the active one of its state; 0.2.0 accepts only its own
    struct hash128 members; // hash of the list of members that it was started with
    struct host_port address; // where others reach it; port 0: it does not say
    // Headers carry the rest, which the proof of the secret does not cover.
    uint64_t log_end;       // last slot of its log when this run began
    uint32_t newest_format; // that its program knows; `format` if it does not say
};

bool hello_is_blank(const struct hello *hello);

struct peer_address {
    uint16_t node;
    const char *host;        // name or address; resolved again at each attempt to connect
    uint16_t port;           // 0: it is sought nowhere
    uint8_t incarnation[16]; // zero: not known
};

// A peer that has introduced itself; asked once for each connection of either direction. The owner
// answers with peers_accept or peers_refuse, at once or later, with the same token.
struct peers_ports {
    void *context;
    void (*hello)(void *context, uint64_t token, const struct hello *hello);
    // Likewise, for one that this node cannot speak with as it is, and can only be refused: it is none of the others,
    // or it knows this one by another number; or one of the two is blank, and the other knows another disk of its
    // number. A question without an answer ends when the other node gives up. May be
    // NULL: they are refused.
    void (*stranger)(void *context, uint64_t token, const struct hello *hello);
    // A whole frame of an accepted connection; borrowed.
    void (*receive)(void *context, uint16_t from, enum peer_channel channel, const void *data,
                    size_t length);
    // Something can be sent on this channel from now on; what was sent before was dropped.
    void (*up)(void *context, uint16_t node, enum peer_channel channel);
    // The process at the other end has reset or closed a control connection of ours or of its own: it
    // is most likely gone. Called once when a process takes several with it. Not called for connections
    // that were refused, replaced, timed out, or that the other end opens again because its
    // introduction has changed.
    void (*down)(void *context, uint16_t node);
};
