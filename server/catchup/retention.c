// SPDX-License-Identifier: Apache-2.0
// Only the rules are here, so that the simulator can use them too. maintenance.c does the locking
// and removes the files.
#include "server/catchup/retention.h"

#include "base/assert.h"

void retention_written(struct retention *retention, const struct checkpoint_info *info)
{
    ASSERT(info->position.applied > retention->newest.position.applied);
    retention->older = retention->newest.position.applied;
    retention->newest = *info;
}

void retention_received(struct retention *retention, paxos_slot slot)
{
    retention->received = slot;
}

bool retention_ask(struct retention *retention, paxos_slot slot)
{
    bool there = retention->received == slot;

    ASSERT(retention->asked == 0); // the previous call has had its retention_answer
    retention->asked = there ? slot : 0;
    return there;
}

void retention_answer(struct retention *retention, bool accepted)
{
    ASSERT(retention->asked != 0);
    if (accepted) {
        retention->before = retention->accepted;
        retention->accepted = retention->asked;
    }
    retention->asked = 0;
}

// The journal has a gap before an installed checkpoint, so no older checkpoint is usable.
void retention_installed(struct retention *retention, const struct checkpoint_info *info)
{
    paxos_slot slot = info->position.applied;

    if (retention->accepted <= slot)
        retention->accepted = 0; // otherwise the core has accepted a later one
    retention->before = 0;
    if (slot > retention->newest.position.applied)
        retention->newest = *info;
    if (slot > retention->older)
        retention->older = slot; // this node may have written a later one since
}

void retention_slots(struct retention *retention, paxos_slot slots[RETAINED_MAX])
{
    ASSERT(retention->newest.position.applied > 0); // otherwise all checkpoints would be removed
    ASSERT(retention->older <= retention->newest.position.applied);
    if (retention->received < retention->older)
        retention->received = 0; // the node has executed past it
    slots[0] = retention->newest.position.applied;
    slots[1] = retention->older;
    slots[2] = retention->received;
    slots[3] = retention->asked;
    slots[4] = retention->accepted;
    slots[5] = retention->before;
}
