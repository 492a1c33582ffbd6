// SPDX-License-Identifier: Apache-2.0
// The parts of a node, for the files that put them together. Events flow in a ring: api -> core
// loop -> journal thread -> core loop -> apply thread -> api. Each file calls only those after it:
//
//   node.c          starts and stops the parts
//   node_ports.c    callbacks of the parts that the simulator or unit tests also run
//   node_apply.c    the apply thread
//   node_loop.c     the thread of the core loop; with node_network.c, node_peers.c, node_upgrade.c
//   node_backend.c  what clients ask of the node; with node_metrics.c
#pragma once

#include <stdatomic.h>

#include "base/clock.h"
#include "edge/door.h"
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
#include "server/members/network.h"
#include "server/members/node_status.h"
#include "server/members/peer_list.h"
#include "server/members/registrar.h"
#include "server/members/succession.h"
#include "server/sessions/departures.h"
#include "server/sessions/reaper.h"
#include "server/sessions/session_keeper.h"
#include "server/members/start_status.h"
#include "server/replication/pace.h"
#include "server/replication/waiters.h"
#include "zookeeper/zookeeper.h"

// The thread of the core loop. While it runs, other threads use only `thread` and `started`.
struct core_thread {
    uv_loop_t uv;
    uv_poll_t wake;
    uv_timer_t timer;
    uv_check_t after_poll; // the turn
    pthread_t thread;
    bool started;
    bool closing;
    bool due;                      // a turn: another thread woke the loop, or frames came in
    bool ticked;                   // the clock of the sessions has to follow
    uint64_t tick_ns;              // when the last tick was
    bool sessions_due;             // in the next turn
    struct ballot sessions_ballot; // of the working leader that they know; zero: none
    uint16_t noted_leader;
    struct freshness freshness;
};

// The other members. Thread: the core loop's.
struct roster {
    struct core_loop_peer peers[PAXOS_NODES_MAX];
    size_t count;
    struct pace pace;
    struct busy_word busy;       // what this node's reports say
    struct ballot handed_ballot; // in which leadership was offered last,
    uint64_t handed_ns;          // and when
};

struct node {
    const struct options *options;
    struct peer_list list;
    struct host_port self; // where other nodes reach this one; port 0: nowhere
    struct identity identity;
    uint64_t opening_ns; // what it took to note this start in the directory: some flushes
    uint64_t started_ns;
    uint64_t silence_ms; // after which a peer or a quorum counts as lost
    struct disk *disk;
    struct journal *journal;
    struct live *live;
    struct installer installer;
    struct replica *replica; // owned by the loop
    struct network *network; // owned by the loop; NULL: the node is alone
    struct peers *peers;     // the connections of the network
    struct core_loop *loop;
    struct journal_writer *writer;
    struct applier *applier;
    struct keeper *keeper;
    struct courier *courier; // NULL: the node is alone
    struct registrar *registrar;
    struct succession *succession; // NULL: the node is alone
    struct heard_time heard;
    struct session_keeper *session_keeper;
    struct departures *departures;
    struct reaper *reaper;
    atomic_uint_fast64_t streams; // of sessions, named so far
    struct lobby *lobby;
    struct entrance entrance;
    struct certificates *certificates;
    struct zookeeper *zookeeper; // NULL: not started yet
    struct api *api;             // as above
    struct door *door;           // as above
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
    // Written in every turn, so they are kept away from the fields that other threads read.
    struct core_thread core;
    struct roster roster;
};

// A node that others cannot reach has neither network nor courier. No node can join it, so it stays
// the only voter, and its state is the newest. A reachable node can get a second voter at any time,
// so it checks for every read that it still leads, even while it is the only one.
static inline bool node_is_alone(const struct node *node)
{
    return node->network == NULL;
}

static inline struct replica_time node_now(void)
{
    return (struct replica_time){.monotonic_ns = clock_monotonic_ns(), .wall_ms = clock_wall_ms()};
}

// ---- node_ports.c. Every context in this header is the node --------------------------------------

struct replica_ports node_replica_ports(struct node *node);
struct session_keeper_ports node_session_ports(struct node *node);
struct departures_ports node_departures_ports(struct node *node);
struct transfer_ports node_transfer_ports(struct node *node);
struct registrar_ports node_registrar_ports(struct node *node);
struct succession_ports node_succession_ports(struct node *node);
void node_on_room(void *context, bool full, uint64_t disk_free_bytes);

// ---- node_apply.c --------------------------------------------------------------------------------

// Tells the parts about the recovered state and starts the thread. A failed transaction ends the
// process (exit status 71).
void node_apply_start(struct node *node);
// The replica's ports `apply` and `install`: they queue the work.
void node_apply_entry(void *context, const struct entry *entry);
void node_apply_checkpoint(void *context, paxos_slot slot);
// Executes what is queued and ends the thread, if there is one.
void node_apply_stop(struct node *node);

// ---- node_loop.c ---------------------------------------------------------------------------------

// Takes ownership of the replica, and later of the network.
void node_loop_init(struct node *node);
void node_loop_start(struct node *node);
// Ends the thread, if there is one; see core_loop_stop.
void node_loop_stop(struct node *node);
void node_loop_free(struct node *node);

// ---- node_network.c, node_peers.c, node_upgrade.c. Thread: the core loop's -----------------------

// Opens the connections. From then on only the network changes the identity: it notes the peers
// that it has met. Errors: those of peers_open. Ownership: network_free after network_close.
enum error network_open(struct node *node, const struct network_settings *settings,
                        struct failure *failure);
// A member that is connected and says that it is elsewhere than its row; false: there is none. `address` holds the text.
bool network_find_moved(const struct network *network, struct joiner *moved,
                        char address[HOST_PORT_MAX]);
// Notes the registrar's members in the identity, then lets them in and dials them.
void network_follow(struct network *network);
// The handles are gone when the loop has run.
void network_close(struct network *network, uint64_t linger_ms);
void network_free(struct network *network);

// Makes the other members of the identity the roster.
void node_peers_follow(struct node *node);
// Drops the frame if the receiver is not in the roster.
void node_peers_send(struct node *node, uint16_t to, enum peer_channel channel, const void *data,
                     size_t length);
void node_peers_publish(struct node *node);
void node_peers_hear(struct node *node, uint16_t from, const struct report *report);
// The longest turn that may keep a peer from hearing its clients (server/sessions/heard_time.h).
uint64_t node_peers_turn_ns(const struct node *node, uint64_t now_ns);
// Sends reports, hands leadership over if a client wishes it, and sets the pace of proposals.
void node_peers_tick(struct node *node);

// Tells the network the active format, and switches it if this node leads and a switch is due.
void node_look_at_upgrade(struct node *node);

// ---- node_backend.c. Thread: any -----------------------------------------------------------------

struct backend node_backend(struct node *node);
void node_submit(void *context, struct submission *submission);
struct node_facts node_facts(struct node *node);
// Requires that the core loop exists.
void node_status(struct node *node, struct node_status *status);
