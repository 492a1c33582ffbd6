// SPDX-License-Identifier: Apache-2.0
// What the access lists of a trail's znodes mean for an undo.
#pragma once

#include "api/resources/history/history_trail.h"

bool lists_equal(struct acl a, struct acl b);
// Returns the permissions that `later` gives to an identity, although `earlier` does not.
uint32_t lists_gained(struct acl earlier, struct acl later);
// Notes in each step its list at the moment, and `list_is_newer`. Errors: those of trail_read.
enum error lists_mark(struct trail *trail);
// Returns the list for a restored znode: that of the moment, or a later one that is no more open.
// `now` is NULL if the znode does not exist. The result borrows from one of the arguments.
struct acl lists_choose(const struct trail *trail, const struct trail_step *step,
                        const struct znode *then, const struct znode *now);
// Refuses ?last if a list in the subtree was set after the zxid `after`, because the user then
// means that change. Errors: HISTORY_GONE, OVERLOADED, CORRUPT.
enum error lists_check_last(const struct trail *trail, uint64_t after, struct problem *problem);
