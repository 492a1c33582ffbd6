// SPDX-License-Identifier: Apache-2.0
// What the parts of the state share: opening, execution and views. Private to storage/.
#pragma once

#include <pthread.h>

#include "storage/state/access.h"
#include "storage/state/tree.h"

// The row of the meta table.
#define META_POSITION ((struct bytes){.data = "position", .length = 8})

struct state {
    struct tables *tables;
    struct transaction writer;
    struct state_position position;  // inside the open write transaction, else the visible one
    struct state_position committed; // what state_abort goes back to
    struct tree tree;
    struct buffer results;  // scratch: the op results of a command
    struct buffer sessions; // u64 each: those that were changed since state_begin
    bool members_changed;   // likewise
    struct principal asker; // of the command under way
    uint64_t asker_zxid;   // the generation that he was looked up in; UINT64_MAX: look him up again
    struct buffer row;     // scratch: a row of another table than node
    pthread_mutex_t lock;  // guards idle
    struct view *idle;     // views that are ready to be used again
    uint64_t loaded_bytes; // since the last commit while loading
    uint64_t loaded_id;    // greatest id among the loaded rows
    bool loaded_stems;     // there are long names, which format 18 does not have
    struct history_load loaded_history;
    uint64_t loaded_ephemerals; // nodes,
    uint64_t loaded_counted;    // and what the sessions say: the same
    uint64_t loaded_listed;     // nodes with an access list of their own,
    uint64_t loaded_list_users; // and what the lists say: the same
    uint64_t loaded_places;     // nodes that are places without a session: with the ephemerals they
    uint64_t loaded_owned;      // are as many as the rows of what is owned
};

// Ends the views that wait to be used again.
void view_free_idle(struct state *state);
