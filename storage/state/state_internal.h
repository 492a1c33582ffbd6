// SPDX-License-Identifier: Apache-2.0
// Definitions shared by opening, execution and views. Private to storage/.
#pragma once

#include <pthread.h>

#include "storage/state/access.h"
#include "storage/state/redo.h"
#include "storage/state/tree.h"

// The row of the meta table.
#define META_POSITION ((struct bytes){.data = "position", .length = 8})

struct state {
    struct tables *tables;
    state_memory_source *memory_source; // see state_follow_memory
    void *memory_context;
    struct transaction writer;
    struct state_position position;  // inside the open write transaction, else the visible one
    struct state_position committed; // the position that state_abort restores
    struct tree tree;
    struct redo redo;
    struct buffer results;      // scratch: the op results of a command
    struct buffer sessions;     // u64 ids of the sessions changed since state_begin
    struct buffer bound;        // u64 ids of the sessions that the last entry tied to a connection
    bool members_changed;       // since state_begin
    struct principal principal; // the requester of the current command
    // The generation in which `principal` was looked up; UINT64_MAX: look it up again.
    uint64_t auth_zxid;
    struct buffer row;                      // scratch: a row of a table other than TABLE_NODE
    pthread_mutex_t lock;                   // guards the next two
    struct view *idle;                      // closed views, ready for reuse
    void (*free_idle)(struct state *state); // NULL until the first view is closed
    uint64_t loaded_bytes;                  // since the last commit while loading
    uint64_t loaded_id;                     // greatest id among the loaded rows
    bool loaded_stems;                      // there are long names, which format 18 does not have
    bool loaded_set_lists;                  // a znode or a change shows that a list was set
    struct history_load loaded_history;
    uint64_t loaded_ephemerals; // ephemeral znodes
    uint64_t loaded_counted;    // the sum of the sessions' counts; must equal `loaded_ephemerals`
    uint64_t loaded_listed;     // znodes with an access list of their own
    uint64_t loaded_list_users; // the sum of the lists' counts; must equal `loaded_listed`
    uint64_t loaded_entries;    // lock entries without a session
    uint64_t loaded_owned;      // rows of TABLE_EPHEMERAL; must equal ephemerals plus those entries
};

// Passes on each result of an entry once, even if the entry is executed again.
struct delivery {
    state_result receive; // may be NULL
    void *context;
    size_t reached; // results of this attempt
    size_t done;    // results that were passed on
};

// Like state_execute. Returns MUST_REDO if a command has failed and only redo.h can take it back.
#define MUST_REDO ERROR_OVERLOADED
enum error execute_entry(struct state *state, const struct entry *entry, struct delivery *delivery);
