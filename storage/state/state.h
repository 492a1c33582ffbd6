// SPDX-License-Identifier: Apache-2.0
// The replicated state (znodes, sessions, idempotency keys, origins, members) in the tables of one
// LMDB environment, and the function that executes decided entries on it.
//
// The environment is volatile: every start empties it and rebuilds it from a checkpoint and the
// journal. So it is never synced, and this module does not provide durability. The only exception
// is state_save (adopt.h).
// Thread: one writer (state_begin .. state_commit on the same thread); any number of readers, each
// through a view.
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
// Takes the page faults for this range of the file in advance, without changing its content. Both
// numbers are multiples of the page size. Returns false if the range is not within the map, or the
// system cannot do it. Thread: any.
bool state_prefault(struct state *state, uint64_t offset, size_t length);
// Frees the disk and memory between the used pages and this offset. Does nothing while a write
// transaction is open, as after a failed load.
void state_release_unused(struct state *state, uint64_t end);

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

// ---- Views: consistent reads -------------------------------------------------------------------

struct view; // one read transaction

// Never hold a view across a wait or a send. Thread: any, one thread per view.
enum error view_open(struct state *state, struct view **view);
void view_close(struct view *view);
const struct state_position *view_position(const struct view *view);

// Sets the requester for which the view reads. Later reads of a znode's stat or data, current or
// past, apply the access lists (acl.h) for it, so callers need no check of their own. view_nearest
// and view_rows ignore the lists. By default, a view reads for an unauthenticated client. The
// principal is borrowed until the view is closed or gets another reader.
struct principal;
void view_read_for(struct view *view, const struct principal *reader);
// Makes the view ignore access lists, for the node's own reads.
void view_read_all(struct view *view);

// Lets the owner of a view interrupt reads of znodes and of the histories. The view calls
// `may_continue` after about every hundred rows. Once `stopped` is set, these reads fail with
// OVERLOADED.
struct view_meter {
    bool (*may_continue)(struct view_meter *meter);
    uint64_t steps; // since the last call
    bool stopped;
};
// The meter is borrowed until the view is closed or gets another one. NULL removes it.
void view_set_meter(struct view *view, struct view_meter *meter);

// One znode from a listing or a get. The pointers are valid until the view is closed, but `data`
// and `name` only until the next call with the same view. In a visitor, `name` is valid only during
// that call.
struct znode {
    const char *name; // last component (children) or the full path (tree), not NUL-terminated
    size_t name_length;
    struct stat_fields stat;
    uint8_t kind;          // enum znode_kind
    uint64_t ttl_ms;       // of a TTL znode, else 0
    int32_t next_sequence; // number of the next sequential child
    bool null_data;        // the data is null, which differs from empty
    bool lock_entry;       // a lock entry or group member; its czxid is a token (lock_entries.h)
    bool denied;         // the reader may not read it: only `name`, `kind` and `lock_entry` are set
    struct acl acl;      // its access list
    bool administered;   // the reader may set `acl`, and so may see the digests in it
    const uint8_t *data; // stat.data_length bytes; NULL unless asked for
};

// Reads the pzxid of the znode at `path`, or of its deepest existing ancestor. Errors: NO_NODE (the
// path does not start with '/'), CORRUPT.
enum error view_nearest(struct view *view, const char *path, size_t length, uint64_t *pzxid);
// Reads a znode's access list and stat. The reader needs PERMISSION_READ or PERMISSION_ADMIN.
// Errors: as view_get.
enum error view_acl(struct view *view, const char *path, size_t length, struct znode *node);
// Computes the set of enum acl_permission (acl.h) that the znode's access list gives `principal`.
// `admin` on the path gives all permissions. Errors: NO_NODE, CORRUPT.
enum error view_permissions(struct view *view, const struct principal *principal, const char *path,
                            size_t length, uint32_t *permissions);
// Reads a znode. Errors: NO_NODE (even for an illegal path, as in ZooKeeper), NO_AUTH (by its
// access list), CORRUPT.
enum error view_get(struct view *view, const char *path, size_t length, bool with_data,
                    struct znode *node);

// Visits the children in byte order of their names until `visit` returns false. Starts after the
// name `after`, or at the first child if it is NULL. The cost depends on the page size, not on the
// number of children. `parent` receives the znode itself. Sets *more if `visit` returned false; the
// refused child belongs to the next page. A reader that may read the parent gets all names, but
// some children may be `denied`. Errors: as view_get.
typedef bool (*znode_visit)(void *context, const struct znode *node);
enum error view_children(struct view *view, const char *path, size_t length, const char *after,
                         size_t after_length, bool with_data, znode_visit visit, void *context,
                         struct znode *parent, bool *more);

// Visits the znode and its descendants down to `depth` levels (UINT32_MAX: all): parents first,
// children in byte order. Starts after the full path `after`, which need not exist. node->name is
// the full path. Access lists are not inherited, so the children of a `denied` znode are still
// visited. Errors: NO_NODE, CORRUPT.
enum error view_tree(struct view *view, const char *path, size_t length, const char *after,
                     size_t after_length, uint32_t depth, bool with_data, znode_visit visit,
                     void *context, bool *more);

// Reads the stored outcome of an idempotency key. Returns ERROR_OK with a result that is marked as
// replayed (one reference). Errors: MISSING (there is none, or it has expired), CORRUPT.
enum error view_key(struct view *view, const void *key, size_t length, struct hash128 *identity,
                    struct blob **result);

// Sets *next to the sequence number of the next command to execute for this start of this node, or
// to 0 if none was executed.
enum error view_origin(struct view *view, uint16_t node, uint64_t boot, uint64_t *next);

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
// Sets *forgotten if the view has executed commands that `later` lacks, although `later` is at the
// same slot or a higher one. Commands are never undone, so the two states then come from different
// logs. Errors: CORRUPT.
enum error view_is_forgotten(struct view *view, const struct executed *later, bool *forgotten);

// Counts the ephemeral znodes, including lock entries without a session.
enum error view_ephemerals(struct view *view, uint64_t *count);
// Computes an upper bound for the size of all names, stats and values. It differs between nodes.
enum error view_tree_bytes(struct view *view, uint64_t *bytes);

// view_rows visits every row of every table in key order, for checkpoints. `table` is
// 0..STATE_TABLES-1; the last table, which holds the position, is left out. Errors: CORRUPT, after
// the last row, if the digest of the rows differs from the position's.
enum { STATE_TABLES = 13 };
typedef enum error (*row_visit)(void *context, uint8_t table, const void *key, size_t key_length,
                                const void *value, size_t value_length);
enum error view_rows(struct view *view, row_visit visit, void *context);

// ---- Loading a checkpoint into an empty state --------------------------------------------------

// state_load_begin empties all tables. Rows must arrive in the order of tables and keys, and a
// malformed row is CORRUPT. state_load_end makes the state visible, or returns CORRUPT if the
// digest or the counts differ from the position's. After any error, reset or close the state.
// Thread: the same for all three.
enum error state_load_begin(struct state *state);
enum error state_load_row(struct state *state, uint8_t table, const void *key, size_t key_length,
                          const void *value, size_t value_length);
enum error state_load_end(struct state *state, const struct state_position *position);
