// SPDX-License-Identifier: Apache-2.0
// Builds one state from the surviving data directories of a lost cluster. It uses the node whose
// log contains every possibly acknowledged write that any of the logs contains.
#pragma once

#include "storage/state/state.h"

struct survivors {
    const char *const
        *directories; // 1..PAXOS_NODES_MAX, of one cluster; no node may be running in them
    size_t count;
    const char *lost;   // all other members, including spares: "2,3" or "none"; NULL: not given
    bool up_to_damage;  // accept a damaged journal up to the damage
    const char *copies; // path prefix for the temporary copies, which must not exist yet
};

// Loads the whole log of the chosen node into `state`, and sets `*chosen` to its directory. If an
// identity file is missing or damaged, the journal identifies the node, and `lost` is required.
// Errors, with a message: those of survivor_open and survivor_recover, and USAGE for directories of
// two clusters, two directories of one node, or a member that is neither present nor listed as lost
// (it may have writes that these lack).
enum error survivors_load(const struct survivors *survivors, struct state *state,
                          const char **chosen, struct failure *failure);
// Removes the copies that an interrupted restore left.
void survivors_remove_copies(const char *copies);
