// SPDX-License-Identifier: Apache-2.0
// The rows of access lists. Znodes with equal lists share one row, which is removed with the last
// of them. Private to storage/.
//
// TABLE_ACL: id (4 bytes, big-endian) -> u64 number of znodes, list; hash of a list (16 bytes) ->
// u32 id.
#pragma once

#include "storage/command/acl.h"
#include "storage/state/tree.h"

// Reads the list with this id. The result points into the tables. ACL_ALL gives an empty list
// without a lookup. Errors: CORRUPT.
enum error acl_read(struct transaction *transaction, uint32_t id, struct acl *acl);
// Checks that the requester has at least one of these permissions for the znode with this list and
// path (acl_permits). Errors: NO_AUTH; UNAUTHENTICATED for an anonymous client of a closed node;
// CORRUPT.
enum error acl_check(struct transaction *transaction, uint32_t id,
                     const struct principal *principal, const char *path, size_t length,
                     uint32_t permissions);
// Adds a reference to the list, stores the list if it is new, and sets *id. `acl` may point into
// the tables.
enum error acl_hold(struct tree *tree, struct acl acl, uint32_t *id);
// Drops a reference to the list, and removes the list with the last one.
enum error acl_release(struct tree *tree, uint32_t id);
// Creates the list ACL_READ (world:anyone may read), which is not reference-counted.
enum error acl_make_initial(struct tree *tree);
// Sets *any to whether a list other than ACL_READ is stored.
enum error acl_any(struct transaction *transaction, bool *any);

// Validates a row from a checkpoint, and adds the list's reference count to *znodes.
bool acl_row_plausible(struct bytes key, struct bytes value, uint64_t *znodes);
