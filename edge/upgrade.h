// SPDX-License-Identifier: Apache-2.0
// The rules for switching the cluster to a later format (storage/state/format.h). Pure. The leader decides with them, and
// every node uses them to explain where an upgrade stands.
//
// 1. A switch needs every member, spares too: it responds, knows the format, and has the same state as this node.
// 2. An operator can ask for a switch at any time, and can leave out members that do not respond.
// 3. Otherwise the cluster switches to a frozen format when each member has run for its --way-back. A cluster in which
//    nothing was written switches immediately. One member with --way-back 0s prevents both.
#pragma once

#include "edge/status.h"

enum { UPGRADE_DETAIL_MAX = 320 };

// Rules 1 and 2. If the switch is not possible, `why` names a member and the reason.
bool upgrade_is_possible(const struct node_status *status, const struct format_wish *wish,
                         char why[UPGRADE_DETAIL_MAX]);

enum upgrade_state {
    UPGRADE_FINISHED,  // this program knows no later format
    UPGRADE_WAITING,   // for a member
    UPGRADE_HELD,      // until an operator asks
    UPGRADE_SCHEDULED, // the cluster switches in `switch_in_ms`
};

struct upgrade {
    enum upgrade_state state;
    uint32_t next; // format; 0: FINISHED
    uint64_t switch_in_ms;
    char detail[UPGRADE_DETAIL_MAX]; // for people
};

// Rule 3. `frozen` is format_frozen() of this program.
void upgrade_describe(const struct node_status *status, uint32_t frozen, struct upgrade *upgrade);

// Says whether a member's state differs from this node's, and which one is probably wrong. Returns false if none does.
bool upgrade_find_difference(const struct node_status *status, char text[UPGRADE_DETAIL_MAX]);
