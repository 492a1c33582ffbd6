// SPDX-License-Identifier: Apache-2.0
// Views: consistent reads of the state. This header has znodes and whole states. The other headers
// of the folder have the other kinds of rows.
#pragma once

#include "storage/state/state.h"
#include "storage/state/znode.h"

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
// Returns whether the view has applied an access list other than the open one. If not, it has shown
// its reader what it shows to every reader.
bool view_has_met_list(const struct view *view);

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
// the full path. Nothing below a `denied` znode is visited. Errors: NO_NODE, CORRUPT.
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

// Sets *forgotten if the view has executed commands that `later` lacks, although `later` is at the
// same slot or a higher one. Commands are never undone, so the two states then come from different
// logs. Errors: CORRUPT.
enum error view_is_forgotten(struct view *view, const struct executed *later, bool *forgotten);

// Errors: CORRUPT.
struct members;
enum error view_members(struct view *view, struct members *members);

// Counts the ephemeral znodes, including lock entries without a session.
enum error view_ephemerals(struct view *view, uint64_t *count);
// Computes an upper bound for the size of all names, stats and values. It differs between nodes.
enum error view_tree_bytes(struct view *view, uint64_t *bytes);

// Visits every row of every table in key order, for checkpoints. `table` is 0..STATE_TABLES-2.
// Errors: CORRUPT, after the last row, if the digest of the rows differs from the position's.
typedef enum error (*row_visit)(void *context, uint8_t table, const void *key, size_t key_length,
                                const void *value, size_t value_length);
enum error view_rows(struct view *view, row_visit visit, void *context);
