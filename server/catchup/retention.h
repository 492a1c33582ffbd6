// SPDX-License-Identifier: Apache-2.0
// Tracks which checkpoints must be kept: two that this node can start from, and received ones that
// the core is installing or may be asked to install.
#pragma once

#include "storage/durable/checkpoint.h"

enum { RETAINED_MAX = 6 };

struct retention {
    struct checkpoint_info newest; // slot 0: none
    paxos_slot older;              // the one before `newest`; the journal is needed from here
    paxos_slot received;           // the last one received from another node
    paxos_slot asked;              // the core is being asked to install this one
    paxos_slot accepted;           // the core has accepted this one; kept until it is installed
    paxos_slot before; // the previous `accepted`; needed until the journal names the later one
};

// Records a checkpoint that this node has written. It must be later than `newest`.
void retention_written(struct retention *retention, const struct checkpoint_info *info);
// Records a completely received checkpoint. See maintenance_keep.
void retention_received(struct retention *retention, paxos_slot slot);
// See maintenance_begin_install and maintenance_end_install.
bool retention_ask(struct retention *retention, paxos_slot slot);
void retention_answer(struct retention *retention, bool accepted);
// Records that a received checkpoint has replaced the state.
void retention_installed(struct retention *retention, const struct checkpoint_info *info);
// Lists the slots of the checkpoints to keep. Unused elements are 0.
void retention_slots(struct retention *retention, paxos_slot slots[RETAINED_MAX]);
