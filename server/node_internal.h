// SPDX-License-Identifier: Apache-2.0
// The parts of a node, for the files that put them together: node.c starts and stops them,
// node_ports.c says what they tell each other, node_backend.c what the api asks of them,
// node_upgrade.c how they switch the format.
#pragma once

#include <stdatomic.h>

#include "server/replication/applier.h"
#include "server/replication/core_loop.h"
#include "server/catchup/courier.h"
#include "server/catchup/installer.h"
#include "server/replication/journal_writer.h"
#include "server/catchup/keeper.h"
#include "server/certificates.h"
#include "server/entrance.h"
#include "server/node.h"
#include "server/node_metrics.h"
#include "server/members/digests.h"
#include "server/members/node_status.h"
#include "server/members/peer_list.h"
#include "server/members/registrar.h"
#include "server/members/succession.h"
#include "server/sessions/sessions.h"
#include "server/members/start_status.h"
#include "server/replication/waiters.h"
#include "zookeeper/zookeeper.h"

struct node {
    const struct options *options;
    struct peer_list list;
    struct host_port self; // where other nodes reach this one; port 0: nowhere
    struct identity identity;
    uint64_t opening_ns; // what it took to note this start in the directory: some flushes
    uint64_t started_ns;
    struct disk *disk;
    struct journal *journal;
    struct live *live;
    struct installer installer;
    struct checkpoint_info installed; // by the apply thread
    struct replica *replica;          // owned by the loop
    struct network *network;          // owned by the loop; NULL: the node is alone
    struct core_loop *loop;
    struct journal_writer *writer;
    struct applier *applier;
    struct keeper *keeper;
    struct courier *courier; // NULL: the node is alone
    struct registrar *registrar;
    struct succession *succession; // NULL: the node is alone
    struct sessions *sessions;
    struct lobby *lobby;
    struct entrance entrance;
    struct certificates *certificates;
    struct zookeeper *zookeeper; // NULL: not started yet
    struct api *api;             // likewise
    atomic_bool serving; // the start is over; until then `start` is what is told of the node
    struct start_status start;
    struct waiters waiters;
    struct digests digests;
    bool switch_announced; // in the log; by the core loop
    struct node_metrics metrics;
    atomic_uint_fast64_t zxid;
    atomic_bool draining;
    atomic_bool left; // the cluster, by its rows
    atomic_bool disk_full;
    atomic_uint_fast64_t disk_free_bytes; // UINT64_MAX: not looked yet
    char client[NODE_URL_MAX];            // where clients reach it; empty: unknown
};

// A node that others cannot reach has neither network nor courier. Nobody can join it, so it is the only voter for as
// long as it runs, and what it has executed is the newest that there is. One that can be reached may get a second
// voter at any time: it asks for every read whether it still leads, also while it is the only one.
static inline bool node_is_alone(const struct node *node)
{
    return node->network == NULL;
}

// What the parts call; the contexts are the node. Valid for as long as it is.
struct replica_ports node_replica_ports(struct node *node);
struct core_loop_ports node_loop_ports(struct node *node);
struct applier_events node_applier_events(struct node *node);
struct transfer_ports node_transfer_ports(struct node *node);
struct network_ports node_network_ports(struct node *node);
struct registrar_ports node_registrar_ports(struct node *node);
struct succession_ports node_succession_ports(struct node *node);
// The registrar may know others than before.
void node_follow_members(struct node *node);
// The journal writer's and the keeper's; context: the node.
void node_on_persisted(void *context, uint64_t persist_sequence, uint64_t took_ns);
void node_on_room(void *context, bool full, uint64_t disk_free_bytes);

struct node_facts node_facts(struct node *node);
// Requires that the core loop exists.
void node_status(struct node *node, struct node_status *status);

// Readers see a state with this format. Thread: apply.
void node_note_format(struct node *node, uint32_t format);
// The core loop's port `compare`; context: the node.
void node_on_digest(void *context, uint16_t peer, struct slot_digest theirs,
                    struct comparison *comparison);
// Tells the network the active format, and switches it if this node leads and a switch is due. Thread: the core loop's.
void node_look_at_upgrade(struct node *node);

// What the api asks of the node.
struct backend node_backend(struct node *node);
