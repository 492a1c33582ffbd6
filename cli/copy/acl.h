// SPDX-License-Identifier: Apache-2.0
// Access lists in the API's form: JSON arrays of "scheme:id:permissions". NULL stands for no list,
// which allows all clients everything.
#pragma once

#include "base/jute.h"
#include "cli/text/json.h"

// Read and write a list in ZooKeeper's wire format. Release the result of acl_read with
// json_object_put.
struct json_object *acl_read(struct reader *reader);
void acl_write(struct json_object *acl, struct buffer *into);

// Returns whether both lists have the same entries in the same order.
bool acl_same(struct json_object *a, struct json_object *b);
// Returns whether the list allows all clients everything.
bool acl_is_open(struct json_object *acl);

// The next three compare ids as text. A masked digest matches each digest with its user name.
// Returns whether `acl` gives an identity a permission that `before` does not. Appends the entries
// that do so to `gains`, with their digests masked; `gains` may be NULL.
bool acl_widens(struct json_object *acl, struct json_object *before, struct buffer *gains);
// Returns whether `acl` allows every reader that the list `readers` allows.
bool acl_lets_all_read(struct json_object *acl, struct json_object *readers);
// Returns whether the readers that `acl` allows are a strict subset of those that `before` allows.
bool acl_hides(struct json_object *acl, struct json_object *before);

// Returns whether Curlew supports the list's schemes and size. Does not check the form of the ids.
bool acl_fits(struct json_object *acl);
// Returns whether this is the list that `curlewd adopt --leave-out` substitutes for one that it
// cannot keep.
bool acl_is_substitute(struct json_object *acl);
// Returns false if a digest is masked. Servers show digests only to clients that may set the list.
bool acl_is_whole(struct json_object *acl);
