// SPDX-License-Identifier: Apache-2.0
// The replicated state (znodes, sessions, idempotency keys, origins, members) in the tables of one
// LMDB environment, and the function that executes decided entries on it.
//
// The environment is volatile: every start empties it and rebuilds it from a checkpoint and the
// journal. So it is never synced, and this module does not provide durability. The only exception
// is state_save (adopt.h).
// Thread: one writer (state_begin .. state_commit on the same thread); any number of readers, each
// through a view (storage/view/view.h).
#pragma once

#include "base/failure.h"
#include "paxos/types.h"
#include "storage/command/command.h"
#include "storage/db/room.h"

struct state;

// Position of the state in the log, stored in the same transaction as the data.
struct state_position {
    paxos_slot applied;           // last executed slot
    struct hash128 hash;          // its chain hash
    struct ballot ballot;         // origin ballot of the entry at `applied`
    struct paxos_members members; // the voters that decide the next slot
    uint64_t zxid;                // of the last change; 0 in a new cluster
    // The zxid at which the cluster began: 0, or that of its restore (restart.h) or adoption
    // (adopt.h). Lower zxids come from another cluster.
    uint64_t bootstrapped;
    uint64_t log_time_us; // of the entry at `applied`
    uint64_t wall_ms;
    uint32_t format;       // the active format: format.h
    struct hash128 digest; // set digest of every row of every table but meta
    uint64_t node_count;   // znodes
    uint64_t key_count;    // idempotency keys kept
    uint64_t data_bytes;   // sum of keys' and values' sizes, an estimate of a checkpoint's size
    uint64_t next_id;      // internal id of the next znode; ids are never used twice
    uint64_t session_count;
    uint64_t user_count;
    uint64_t quota_count;
    uint64_t access_zxid;   // the last change of a user or token (access.h)
    uint64_t history_start; // zxid of the last change that is no longer in the history
    uint64_t history_zxids; // the number of zxids in the history
    uint64_t history_bytes; // the size of the history's rows
};

// Opens an empty environment in `directory`, with `map_bytes` of address space. Creates the
// directory if necessary, and removes an earlier state from it. Creates the root, /zookeeper, and
// its children quota and config. As in ZooKeeper, their zxids and times are zero, and config has
// version and aversion -1. Errors: LOCKED (another process uses the directory), IO, DISK_FULL, with
// a message in `failure`. Ownership: state_close.
enum error state_open(const char *directory, uint64_t map_bytes, struct state **state,
                      struct failure *failure);
// Closes the state and removes its files. Requires that no view is open. NULL is allowed.
void state_close(struct state *state);
// Sets the voters that decide the first slot. Requires that nothing was executed or loaded yet.
void state_bootstrap(struct state *state, const struct paxos_members *members);

// Makes state_room count against this size instead of the whole map. Execution can exceed it.
void state_limit(struct state *state, uint64_t bytes);
// state_room reports how much the environment can still grow, within its limit and its file
// system. It counts free pages only if less than `enough` is free without them. Errors: IO. Thread:
// any.
enum error state_room(struct state *state, uint64_t enough, struct state_room *room);
// Gives the space of free pages back to the file system. The writer waits meanwhile. Returns false,
// and does nothing, while a write transaction is open. Thread: any.
bool state_release_free_pages(struct state *state);
// Returns whether a SIGBUS at this address means that the file system has no space for a page of
// the environment. The write can then be repeated. Thread: the writer, in its signal handler.
bool state_lacks_space_at(const struct state *state, const void *address);
// Moves pages between the file and the process's own memory (storage/db/front.h). Call it before
// the state is filled, and regularly afterwards. It rules out state_save and state_resume. Thread:
// any, one at a time, that has no write transaction open.
void state_fit_memory(struct state *state, const struct state_memory *memory);
// Returns a new measurement, or NULL if the last one is recent enough.
typedef const struct state_memory *state_memory_source(void *context);
// Makes the writer call state_fit_memory before each transaction, for a state that is being
// loaded. A `source` of NULL ends this. Thread: the writer.
void state_follow_memory(struct state *state, state_memory_source *source, void *context);
// Gives back the memory of some free pages at or after `*position`, and advances that. Begin at 0,
// and repeat until it returns false. The writer waits for about a millisecond in each call. Thread:
// that of state_fit_memory.
bool state_release_memory(struct state *state, uint64_t *position);
// Removes the name of the state's file. The file is as long as the map, and tools that measure or
// copy a directory would count all of it. This rules out state_save.
void state_hide_file(struct state *state);

// Receives the result of each command of an entry, in order. The receiver borrows `result` and may
// take a reference. It is NULL if the command was skipped: it was already executed, an earlier one
// is missing, or its node has restarted or left.
typedef void (*state_result)(void *context, const struct origin *origin, struct blob *result);

// These open a write transaction, execute entries in slot order, and make them all visible
// together. Any error is fatal, and the process must exit: IO, DISK_FULL, or CORRUPT for an entry
// that does not decode or does not follow the previous one.
enum error state_begin(struct state *state);
enum error state_execute(struct state *state, const struct entry *entry, state_result result,
                         void *context);
enum error state_commit(struct state *state);
// Aborts the write transaction.
void state_abort(struct state *state);
// Returns whether the transaction must end before the next entry. A transaction takes memory for
// its entries, and a new page for each one that it changes, so this keeps both small.
bool state_wants_commit(const struct state *state);
// Lowers the memory for taking back a failed command, so that tests reach redo.h with small ones.
void state_limit_undo(struct state *state, size_t bytes);

// Resets the state to what state_open created, after a failed load.
enum error state_reset(struct state *state);

// These return the number and the ids of the sessions that were opened, bound or closed since
// state_begin. An id can appear more than once.
size_t state_changed_sessions(const struct state *state);
uint64_t state_changed_session(const struct state *state, size_t index);
// The same for the sessions that the last state_execute has tied to a new connection.
size_t state_bound_sessions(const struct state *state);
uint64_t state_bound_session(const struct state *state, size_t index);

// These return the ids of what the last state_execute may have changed, among the rows that a
// renewal reads: sessions, lock entries (by token), users, and tokens. An id can
// appear more than once, and is never 0.
size_t state_changed_ids(const struct state *state);
uint64_t state_changed_id(const struct state *state, size_t index);

// Returns whether the members (members.h) may have changed since state_begin. The zxid does not
// show this.
bool state_changed_members(const struct state *state);

// Returns whether the state has executed at least one slot and is exactly at this position. The
// position's digest covers all rows.
bool state_is_at(const struct state *state, const struct state_position *position);

// Returns the position inside the open write transaction.
const struct state_position *state_writing_position(const struct state *state);

// How far the commands of each node were executed, according to the rows of a checkpoint.
struct executed {
    size_t count;
    struct executed_by {
        uint16_t node;
        uint64_t boot;
        uint64_t next; // the sequence number of the next command to execute
    } by[2 * PAXOS_NODES_MAX];
};
// Adds a row of TABLE_ORIGIN to `executed`, and ignores other rows. Accepts arbitrary bytes.
void executed_note(struct executed *executed, uint8_t table, const uint8_t *key, size_t key_length,
                   const uint8_t *value, size_t value_length);
// ---- Loading a checkpoint into an empty state --------------------------------------------------

enum { STATE_TABLES = 13 }; // the last one holds the position, and is in no checkpoint

// state_load_begin empties all tables. Rows must arrive in the order of tables and keys, and a
// malformed row is CORRUPT. state_load_end makes the state visible, or returns CORRUPT if the
// digest or the counts differ from the position's. After any error, reset or close the state.
// Thread: the same for all three.
enum error state_load_begin(struct state *state);
enum error state_load_row(struct state *state, uint8_t table, const void *key, size_t key_length,
                          const void *value, size_t value_length);
enum error state_load_end(struct state *state, const struct state_position *position);
