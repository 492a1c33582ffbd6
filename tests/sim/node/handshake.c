// SPDX-License-Identifier: Apache-2.0
// Nodes check each other's identity before they accept messages, as in server/node/node_network.c.
// After a disk is replaced with an empty or older one, every peer that has met the node must refuse
// it.
#include <inttypes.h>
#include <string.h>

#include "tests/sim/faults.h"
#include "tests/sim/node/handshake.h"
#include "tests/sim/checks/oracle.h"

// Returns whether the receiver has the incarnation that node `by` expects. Otherwise that node
// sends it nothing.
static bool has_expected_incarnation(const struct node *receiver, uint16_t by)
{
    const struct identity *identity = &receiver->world->nodes[by - 1].identity;
    const struct cluster_member *known = identity_member(identity, receiver->id);

    return known == NULL || memcmp(known->incarnation, receiver->identity.incarnation,
                                   sizeof known->incarnation) == 0;
}

bool handshake_accepts(struct node *receiver, const struct node_met *peer, bool disk_replaced)
{
    struct world *world = receiver->world;
    struct failure failure = {0};

    if (receiver->disk_replaced && !has_expected_incarnation(receiver, peer->node)) {
        world_count(world, COUNT_REFUSED_PEERS);
        return false;
    }
    enum error error = identity_meet(receiver->disk, &receiver->identity, peer, &failure);

    if (error == ERROR_OK && disk_replaced && !receiver->disk_replaced)
        world_fail(world, SIM_CORRECTNESS, "introductions",
                   "node %u accepts node %u, whose disk was replaced", receiver->id, peer->node);
    if (error == ERROR_FOREIGN && !disk_replaced && !receiver->disk_replaced)
        world_fail(world, SIM_CORRECTNESS, "introductions", "node %u refuses node %u: %s",
                   receiver->id, peer->node, failure.text);
    if (error == ERROR_FOREIGN)
        world_count(world, COUNT_REFUSED_PEERS);
    else if (error != ERROR_OK)
        node_fatal(receiver, error);
    return error == ERROR_OK;
}

struct node_met handshake_of(const struct node *node)
{
    struct node_met peer = {
        .node = node->id, .boot = node->identity.boot_count, .runs = node->identity.runs};

    memcpy(peer.incarnation, node->identity.incarnation, sizeof peer.incarnation);
    return peer;
}

// ---- Replaced disks ----------------------------------------------------------------------------

void handshake_copy_disk(struct node *node)
{
    if (node->older_disk != NULL || node->world->swarm.disk_replacements == 0 ||
        !choose_chance(choices_of(node->world), 300000))
        return;
    node->older_disk = disk_fake_clone(node->disk);
}

// Only a peer that has met a later run of the node can detect an older copy. A peer that is down
// does not count, because it may have died while it recorded that run.
static bool all_have_met(const struct node *node)
{
    const struct world *world = node->world;

    for (size_t i = 0; i < world->swarm.nodes; i++) {
        const struct node *other = &world->nodes[i];
        const struct cluster_member *known = identity_member(&other->identity, node->id);
        if (other != node &&
            (!other->up || known == NULL || known->boot != node->identity.boot_count))
            return false;
    }
    return true;
}

// Keeps the old disk's contents in `lost`. The oracles still count them, because a quorum tolerates
// this loss.
static void replace_disk(struct node *node, struct disk *disk)
{
    disk_fake_free(node->disk);
    node->disk = disk;
    node->disk_replaced = node->damaged = true;
    shadow_copy(&node->lost, &node->shadow);
    shadow_deinit(&node->shadow);
    shadow_deinit(&node->torn);
    node->has_torn = false;
    node->sent_promise = (struct ballot){0};
}

static bool keep_all(void *context, const char *name, uint64_t sector)
{
    (void)context;
    (void)name;
    (void)sector;
    return true;
}

void handshake_replace_disk(struct node *node)
{
    struct failure failure = {0};
    struct disk *older = node->older_disk;

    node->older_disk = NULL;
    if (older == NULL || !all_have_met(node)) {
        disk_fake_free(older);
        replace_disk(node, disk_fake_new());
        world_count(node->world, COUNT_EMPTIED);
        return;
    }
    disk_fake_crash(older, keep_all,
                    NULL); // a restored copy is completely durable
    replace_disk(node, older);
    shadow_read(&node->shadow, node->disk, &node->identity, node->world->swarm.segment_bytes, 0,
                &failure);
    world_count(node->world, COUNT_ROLLED_BACK);
}
