// SPDX-License-Identifier: Apache-2.0
// Passes on what the maintenance thread has found out about the room: to the driver, to the other
// nodes, and to clients that are refused.
//
// A check can be late, for example while its thread waits for a flush. So the entries since then
// are deducted from the room that it has found, and bulk waits when nothing is left.
#include <stdio.h>

#include "server/members/fullness.h"
#include "server/node/node_parts.h"

// A byte of a command goes into the journal, the tree and two histories, and those three also go
// into a checkpoint.
enum { STORED_PER_BYTE = 8 };

void node_room_init(struct node_room *room)
{
    pthread_mutex_init(&room->lock, NULL);
    atomic_init(&room->disk_free_bytes, UINT64_MAX);
    atomic_init(&room->fits_until, UINT64_MAX);
}

void node_room_deinit(struct node_room *room)
{
    pthread_mutex_destroy(&room->lock);
}

// What was executed before the previous check has ended is certainly part of this one.
void node_on_room(void *context, const struct room *checked)
{
    struct node_room *room = &((struct node *)context)->room;

    pthread_mutex_lock(&room->lock);
    room->checked = *checked;
    pthread_mutex_unlock(&room->lock);
    atomic_store(&room->full, checked->full);
    atomic_store(&room->map_full, checked->map_full);
    atomic_store(&room->disk_free_bytes, checked->disk_free_bytes);
    atomic_store(&room->fits_until, room->measured + checked->spare_bytes / STORED_PER_BYTE + 1);
    room->measured = atomic_load(&room->executed);
}

void node_drop_old(void *context, uint64_t kept_bytes)
{
    struct node *node = context;

    reaper_drop_old(node->reaper, kept_bytes);
}

uint64_t node_room_spare_bytes(const struct node *node)
{
    uint64_t fits_until = atomic_load(&node->room.fits_until);

    return fits_until > node->room.decided ? fits_until - node->room.decided : 0;
}

void node_room_update(struct node *node)
{
    struct own_room own = {.node = node->identity.node,
                           .full = atomic_load(&node->room.full),
                           .spare_bytes = node_room_spare_bytes(node)};
    struct fullness fullness =
        fullness_judge(&own, &replica_status(node->replica)->members, node->roster.peers,
                       node->roster.count, node->core.tick_ns);

    if (fullness.full_node != 0)
        atomic_store(&node->room.full_node, fullness.full_node);
    replica_set_room(node->replica, fullness.room);
}

void node_room_explain(void *context, char *text, size_t size)
{
    struct node *node = context;
    unsigned full_node = atomic_load(&node->room.full_node);
    char usage[DATABASE_USAGE_TEXT_MAX];

    pthread_mutex_lock(&node->room.lock);
    struct room checked = node->room.checked;
    pthread_mutex_unlock(&node->room.lock);
    database_usage_describe(&checked.usage, usage);
    if (checked.full)
        snprintf(text, size, "%s of node %u is nearly full: %s. The %s", checked.place,
                 (unsigned)node->identity.node, checked.action, usage);
    else
        snprintf(text, size,
                 "node %u is nearly full: delete znodes, or do what its log says. The %s",
                 full_node, usage);
}
