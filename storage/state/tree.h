// SPDX-License-Identifier: Apache-2.0
// Znodes as rows: finding them by path, and updating a znode and its parent for a create, set or
// delete. The caller checks the preconditions. Private to storage/.
//
// A znode's row is keyed by its parent's id and its name (names.h). Small data is stored in the
// row. Larger data is stored in chunks under a blob id of its own, and is never changed. A replaced
// or deleted blob is removed only after the command has succeeded, so a rollback need not restore
// it.
#pragma once

#include "storage/state/changes.h"
#include "storage/state/names.h"
#include "storage/state/state.h"
#include "storage/db/tables.h"

enum {
    NODE_RECORD_BYTES = 90, // of a record without inline data and time to live
    NODE_ROW_MAX = 2000,    // key and value; for more, LMDB would use an overflow page
    BLOB_CHUNK_BYTES = 1980,
    NODE_ROOT_ID = 1,
};

enum node_flag {
    NODE_NULL_DATA = 1,
    NODE_LOCK_ENTRY = 2, // created by OP_ENTER: its czxid is a token (lock_entries.h)
};

enum acl_id {
    ACL_ALL = 1,  // world:anyone with all permissions
    ACL_READ = 2, // world:anyone with read permission
};

struct node {
    uint64_t id; // greater than the parent's
    uint64_t czxid;
    uint64_t mzxid;
    uint64_t pzxid;
    uint64_t ctime;
    uint64_t mtime;
    int32_t version;
    int32_t creates; // children ever created, which is the number of the next sequential one
    int32_t aversion;
    uint32_t num_children;
    uint64_t owner;  // EPHEMERAL: session; else 0
    uint64_t due_us; // CONTAINER, TTL: the log time at which it expires if childless; else 0
    uint64_t ttl_ms; // CONTAINER, TTL: the time to live from which `due_us` is computed; else 0
    uint64_t blob;   // id of the chunks, 0 when the data is inline
    uint32_t acl;
    uint8_t kind;  // enum znode_kind
    uint8_t flags; // enum node_flag
    uint32_t data_length;
};

// A znode and the key of its row.
struct spot {
    uint8_t key[NODE_KEY_MAX];
    size_t key_length;
    uint64_t parent; // the parent's id; the key of a long name begins with a stem's id instead
    struct node node;
    const uint8_t *inline_data; // NULL when the data is in chunks; see struct transaction
};

struct principal;

// The values that all changes of one command share.
struct stamp {
    uint64_t zxid;
    uint64_t time_ms; // wall clock, for display
    uint64_t log_time_us;
    uint64_t actor;       // the requester's session; 0: none
    uint32_t work_max;    // of the command
    struct ballot ballot; // in which the command was proposed
    const struct principal *principal;
};

// Since format 20: what the current command adds to one kept history.
struct past_share {
    uint64_t bytes;    // of the changes that were stored
    uint32_t changes;  // their number
    bool too_large;    // further changes are not stored, and the command will leave a gap
    struct buffer top; // the common ancestor of all its changes; empty if there are none
};
// A subtree whose replaced values are recorded (past.h).
struct past_line {
    uint64_t id;      // the zxid that started a chosen history; a constant for the default one
    uint64_t from;    // the history is complete after this zxid
    uint64_t bytes;   // the size of its changes
    uint32_t changes; // the number of its changes
    uint32_t index;   // of the last change, within its zxid
    uint64_t zxid;    // of the last change in this transaction
    struct buffer path;
    struct buffer gaps; // see gaps.h
    struct past_share share;
};
struct past_lines {
    bool known; // the records were read in this transaction
    size_t count;
    struct past_line line[PASTS_MAX];
    struct past_line all; // the default history; its id is 0 while there is none
    uint64_t following; // while parents are created: the bytes in the paths of those still to come
    struct buffer row;  // scratch
    struct buffer data; // scratch
};

// The quotas that the current command has touched, if they are checked only at its end
// (quota_rows.h).
struct quota_tallies {
    bool deferred;
    uint32_t op;        // index of the operation that is being executed
    struct buffer list; // quota.c has the type of the elements
};

// Scratch for former_lists.h.
struct former_work {
    struct hash128 swept; // the sweep continues at this hash
    struct buffer row;
    struct buffer entry;
};

// The tree during a write transaction.
struct tree {
    struct transaction *transaction;
    struct state_position *position; // these functions update next_id and node_count
    struct buffer row;               // scratch
    struct buffer path;              // scratch for operations, such as the final path of a create
    struct buffer doomed;            // blobs to remove when the command has succeeded: id, length
    struct changes changes;          // for the history
    struct past_lines past;
    struct quota_tallies quotas;
    struct former_work former;
    uint64_t work; // node_work of what the command has changed so far
};

// What a create or set writes.
struct content {
    const uint8_t *data;
    size_t length;
    bool null;
    struct acl acl;  // create
    uint8_t kind;    // create: enum znode_kind
    uint64_t owner;  // create: of an EPHEMERAL
    uint64_t ttl_ms; // create: of a CONTAINER or TTL node
    int32_t creates; // raise the znode's child counter to at least this
    bool lock_entry; // create: set NODE_LOCK_ENTRY
};

// Decodes a znode's row. Does not set the spot's key and parent. Errors: CORRUPT.
enum error node_decode(struct bytes key, struct bytes value, struct spot *spot);
void node_encode(struct buffer *into, const struct node *node);
struct stat_fields node_stat(const struct node *node);

// Follows the path as far as it exists, and returns ERROR_OK if all of it does. Otherwise returns
// NO_NODE, with the deepest existing ancestor in *spot and the length of its path in *reached.
// *reached is 0 if the path does not start with '/'. Illegal paths count as missing. Other errors:
// as table_get, and CORRUPT.
enum error tree_walk(struct transaction *transaction, const char *path, size_t length,
                     struct spot *spot, size_t *reached);
enum error tree_find(struct transaction *transaction, const char *path, size_t length,
                     struct spot *spot);
enum error tree_child(struct transaction *transaction, uint64_t parent, const char *name,
                      size_t name_length, struct spot *spot);
// Finds the first child in byte order, and appends a slash and its name to `path`. Errors: NO_NODE
// (there is no child).
enum error tree_first_child(struct transaction *transaction, uint64_t parent, struct spot *spot,
                            struct buffer *path);
// Finds the parent of the znode at `path` by the grandparent's id, without a walk from the root.
enum error tree_parent(struct transaction *transaction, uint64_t grandparent, const char *path,
                       size_t length, struct spot *parent);
// Reads a znode's data. *data points into the row, or into `scratch` if the data is in chunks.
// Errors: CORRUPT.
enum error tree_data(struct transaction *transaction, const struct spot *spot,
                     struct buffer *scratch, const uint8_t **data);

// The next three change only the znode's own rows, not the history, the quotas or the parent.
// tree_assign_key assigns a new child its key.
enum error tree_assign_key(struct tree *tree, const struct spot *parent, const char *path,
                           size_t length, struct spot *child);
// Writes the znode with new content. tree_settle removes its old blob.
enum error tree_put_content(struct tree *tree, struct spot *spot, const struct content *content);
// Writes the znode's fields and keeps its data.
enum error tree_put_fields(struct tree *tree, struct spot *spot);

// tree_insert, tree_set and tree_remove record their change in the history under `path`, and update
// TABLE_DUE. The caller updates the rows of sessions.
//
// tree_insert adds a child and counts it in the parent. Requires that the child does not exist and
// that the path is legal. Updates *parent and fills in *child.
enum error tree_insert(struct tree *tree, struct spot *parent, const char *path, size_t length,
                       const struct content *content, const struct stamp *stamp,
                       struct spot *child);
// Creates the missing znodes in the first `end` bytes of the path, persistent and empty. On entry,
// *parent is the deepest existing ancestor, and `reached` the length of its path. On return,
// *parent is the znode at `end`.
enum error tree_make_ancestors(struct tree *tree, struct spot *parent, const char *path,
                               size_t reached, size_t end, const struct stamp *stamp);
enum error tree_set(struct tree *tree, struct spot *spot, const char *path, size_t length,
                    const struct content *content, const struct stamp *stamp);
// Sets the znode's access list. No history records this, only the log of former_lists.h.
enum error tree_set_acl(struct tree *tree, struct spot *spot, const struct op *op,
                        const struct stamp *stamp);
// Removes a znode without children. Updates *parent.
enum error tree_remove(struct tree *tree, struct spot *parent, const struct spot *spot,
                       const char *path, size_t length, const struct stamp *stamp);
// These end a command. After a success, tree_settle removes the blobs that are no longer used.
// After a rollback, tree_forget keeps those blobs and discards the collected changes.
enum error tree_settle(struct tree *tree);
void tree_forget(struct tree *tree);
// Creates the initial znodes and access list in empty tables.
enum error tree_make_initial(struct tree *tree);
// Creates /zookeeper and its children. The caller counts it in the root.
enum error tree_make_reserved(struct tree *tree);
void tree_deinit(struct tree *tree);
