// SPDX-License-Identifier: Apache-2.0
// Access lists as the API tells them: arrays of "scheme:id:permissions". NULL: there is none, so everybody may do everything.
#pragma once

#include "base/jute.h"
#include "cli/json.h"

// As ZooKeeper's protocol has them. What was read is ended with json_object_put.
struct json_object *acl_read(struct reader *reader);
void acl_write(struct json_object *acl, struct buffer *into);

// Whether both say the same, in the same order.
bool acl_same(struct json_object *a, struct json_object *b);
// Whether it lets fewer read than the one before, and nobody else.
bool acl_hides(struct json_object *acl, struct json_object *before);
// Whether Curlew has its schemes, and room for it. The form of the ids is not checked.
bool acl_fits(struct json_object *acl);
// Whether it is the list that `curlewd adopt --leave-out` puts in place of one that it cannot keep.
bool acl_is_substitute(struct json_object *acl);
// Whether it tells its digests, which only those are told who may set it.
bool acl_is_whole(struct json_object *acl);
