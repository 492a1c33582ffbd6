// SPDX-License-Identifier: Apache-2.0
// The memory that a node holds. Its database takes a share of what is available, and a quiet node
// gives back what it does not use. Thread: one for each struct footprint.
#pragma once

#include "server/host/kills.h"
#include "storage/view/live.h"

// A node is quiet if its journal has grown by less than QUIET_BYTES in the last QUIET_S. A busy
// node keeps its free pages, because its next checkpoint needs them.
enum { QUIET_S = 60, QUIET_BYTES = 64 << 20 };

// All but `kills` begin as zero.
struct footprint {
    struct kills *kills;        // borrowed; may be NULL
    struct state_memory memory; // as of `read_ns`
    uint64_t read_ns;
    uint64_t alive_ns;               // of the last kills_note_alive
    uint64_t journal_bytes[QUIET_S]; // a ring: as of each of the last seconds
    uint64_t second;                 // the newest of them
    uint64_t release_second;         // when the next release is due
    uint64_t released_bytes;         // `own_bytes` after the last one
    bool is_releasing;
    uint64_t position; // in the database, while `is_releasing`
};

// Makes a state follow the available memory while it is loaded, until state_follow_memory ends it.
void footprint_follow_load(struct footprint *footprint, struct state *state);
// Does the same for the state of a running node. Call it at least five times a second.
void footprint_fit(struct footprint *footprint, struct live *live, bool stays_in_file);
// Gives back a part of the unused memory if the node is quiet. `journal_bytes` counts the bytes
// written since the start. Call it regularly, and often while `is_releasing` is set.
void footprint_give_back(struct footprint *footprint, struct live *live, uint64_t journal_bytes,
                         uint64_t now_ns);
