// SPDX-License-Identifier: Apache-2.0
// The peers of a running node: who is let in, and where their frames go. Lives in the core loop.
#pragma once

#include "paxos/net/peers.h"
#include "server/members/peer_list.h"
#include "server/members/registrar.h"
#include "server/members/report.h"
#include "storage/durable/disk.h"

struct network;

struct network_settings {
    const struct peer_list *list; // borrowed
    struct host_port self;        // where the others reach this node
    struct peer_tls tls;
    const char *secret; // as in peers_settings
    uint64_t silence_ms;
    paxos_slot log_end; // last slot of the log at the start
};

// What peers_open wants of an identity, or before there is a cluster of the list; they are borrowed with it.
struct network_addresses {
    struct peer_address self;
    struct peer_address others[PAXOS_NODES_MAX];
};
struct peers_settings network_peers(const struct network_settings *settings,
                                    const struct identity *identity,
                                    struct network_addresses *addresses);

struct network_ports {
    void *context;
    // A frame of the consensus channel or a LEARN: for replica_receive.
    void (*consensus)(void *context, uint16_t from, const void *data, size_t length);
    // A frame of server/catchup/transfer.c.
    void (*transfer)(void *context, uint16_t from, const void *data, size_t length);
    void (*report)(void *context, uint16_t from, const struct report *report);
    // A frame of server/sessions/touch_frame.h.
    void (*touch)(void *context, uint16_t from, const void *data, size_t length);
    void (*up)(void *context, uint16_t node);
    void (*down)(void *context, uint16_t node);
    // The members of the identity are others than before.
    void (*members)(void *context);
    // A blank node may be let in and asks for it; maybe again and again.
    void (*join)(void *context, const struct joiner *joiner);
};

// Opens the peers on the loop. The identity, which belongs to a cluster, is changed by the network alone
// from now on: it notes whom it met. Errors: those of peers_open. Ownership: network_free after
// network_close.
enum error network_open(uv_loop_t *loop, const struct network_settings *settings, struct disk *disk,
                        struct identity *identity, const struct network_ports *ports,
                        struct network **network, struct failure *failure);
// A member that is connected and says that it is elsewhere than its row; false: there is none. `address` holds the text.
bool network_find_moved(const struct network *network, struct joiner *moved,
                        char address[HOST_PORT_MAX]);
// Who belongs to the cluster, by the state: they are noted in the identity, then let in and dialled.
void network_follow(struct network *network, const struct members *members);
// The active format, for nodes that connect from now on.
void network_note_format(struct network *network, uint32_t format);
// The handles are gone when the loop has run.
void network_close(struct network *network, uint64_t linger_ms);
void network_free(struct network *network);
void network_send(struct network *network, uint16_t to, enum peer_channel channel, const void *data,
                  size_t length);
size_t network_queued(const struct network *network, uint16_t node, enum peer_channel channel);
void network_flush(struct network *network);
void network_state(const struct network *network, uint16_t node, struct peer_state *state);
