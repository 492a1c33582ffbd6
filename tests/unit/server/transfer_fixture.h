// SPDX-License-Identifier: Apache-2.0
// A few nodes for tests of server/catchup/transfer.c. Their disks, journals and network are in
// memory.
#pragma once

#include "tests/unit/storage/fixture.h"

#include "server/catchup/transfer.h"
#include "server/catchup/transfer_frame.h"
#include "tests/lib/disk_fake.h"

enum {
    GIVER,
    OTHER_GIVER,
    TAKER,
    NODES,
    STEPS_MAX = 4000,
};

#define SILENCE_NS UINT64_C(100000000)

// The ballot in which the givers lead.
extern const struct ballot leading;

struct frame {
    uint16_t from, to;
    size_t length;
    uint8_t *data;
};

struct node {
    struct net *net;
    struct disk *disk;
    struct identity identity;
    struct journal *journal;
    struct transfer *transfer;
    uint64_t reserve_bytes;
    uint64_t database_space; // database space, in bytes
    paxos_slot executed;
    paxos_slot newest;  // slot of the newest checkpoint
    paxos_slot renewed; // last slot passed to the `renew` port; 0: none
    paxos_slot last;    // last slot of the journal
    struct hash128 last_hash;
    struct ballot promised;
    paxos_slot installed; // last slot passed to the `install` port
    unsigned installs;
    struct ballot installed_ballot;
};

struct net {
    struct fixture *state;
    struct node nodes[NODES];
    uint64_t now_ns;
    uint64_t random;
    struct frame frames[4096];
    size_t count;
    size_t sent_of_kind[8]; // frames sent, by kind
    size_t sent_again;      // frames that the sender marked as repeats
};

int net_setup(void **context);
int net_teardown(void **context);
// Returns a random number below `bound`, from `net->random`.
uint64_t net_draw(struct net *net, uint64_t bound);
// Simulates a restart of the node's process.
void net_restart(struct node *node);

// Passes a frame to its recipient.
void net_receive(struct net *net, const struct frame *frame);
// Removes the frame at `index` from the network and delivers it.
void net_deliver(struct net *net, size_t index);
// Loses, duplicates, damages or delivers a random frame in flight.
void net_deliver_badly(struct net *net);
// Delivers all frames in order, until none is in flight.
void net_run_to_end(struct net *net);
void net_drop_frames(struct net *net);
// Advances time by a quarter of SILENCE_NS, and ticks every node.
void net_tick(struct net *net);
// Reports to `giver`, as its core would, that TAKER needs everything from slot 1 on.
void net_lagging(struct net *net, size_t giver);
