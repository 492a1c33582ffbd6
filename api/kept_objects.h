// SPDX-License-Identifier: Apache-2.0
// Keeps the last results of view=object, so that a node walks a subtree once for all its readers.
//
// Only a walk from which nothing was hidden is kept. A reader gets its result if nothing would be
// hidden from that reader either: its grants cover the whole subtree, and it passes every access
// list that the walk has met. The reader's own view must show that the subtree has not changed.
#pragma once

#include "api/request.h"

struct kept_objects;

struct kept_objects *kept_objects_new(void);
// Requires that the thread for long reads has stopped.
void kept_objects_free(struct kept_objects *all);

// What a walk has met. Zero it first, and free `lists`.
struct object_walk {
    uint64_t znodes;
    struct buffer lists; // the different access lists, each after its length
};
// Notes a znode that the reader had to be allowed to read.
void object_walk_note(struct object_walk *walk, struct acl list);

// The rest is for the `work` of a long read, on any thread. It uses request_keep.

// Returns a number that is equal for all requests for the same object, and not 0.
uint64_t kept_objects_topic(const struct request *request);
// Replies with a kept result, or returns false. The reply shares the body.
bool kept_objects_reply(struct request *request, struct view *view);
// Keeps the result of a walk, if that is worth it and there is room. The result is `refusal` if
// that is an error, and otherwise the reply, whose body is then shared.
void kept_objects_add(struct request *request, struct view *view, const struct object_walk *walk,
                      const struct problem *refusal);
