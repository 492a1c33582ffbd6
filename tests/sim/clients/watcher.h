// SPDX-License-Identifier: Apache-2.0
// Clients that watch through the daemon's API code. Each follows a stream on some node. When the
// stream ends, or after a random time, it resumes on a random node with its last event id. In seeds
// with users, each connection may belong to a different user.
#pragma once

#include "tests/sim/checks/model.h"
#include "tests/sim/node/node.h"

// C(NAME, name): the kinds of events in a stream.
#define RECEIVED_KINDS(C)                                                                          \
    C(CREATED, created)                                                                            \
    C(CHANGED, changed)                                                                            \
    C(DELETED, deleted)                                                                            \
    C(CHILDREN, children)                                                                          \
    C(SNAPSHOT, snapshot)                                                                          \
    C(BOOKMARK, bookmark)                                                                          \
    C(RESET, reset)                                                                                \
    C(PROBLEM, problem)

enum received_kind {
#define RECEIVED_ENUM(NAME, name) RECEIVED_##NAME,
    RECEIVED_KINDS(RECEIVED_ENUM)
#undef RECEIVED_ENUM
        RECEIVED_COUNT
};

enum { WATCHED_PATH_BYTES = 1100 };

struct received_event {
    enum received_kind kind;
    uint64_t zxid;
    uint64_t mzxid;             // from the event's stat; 0 if it has none
    bool has_id;                // the stream is complete up to `zxid`
    bool of_access;             // for RESET: the reason is a change of permissions
    struct requester requester; // the requester that received it
    uint64_t as_of;             // zxid of the node's state when it wrote the event
    char path[WATCHED_PATH_BYTES];
};

// The events that a watcher received, up to the last one with an id.
struct received {
    const char *paths; // the watched paths, each followed by a NUL
    size_t path_count;
    bool recursive;
    bool snapshot; // the watch began with a snapshot
    const struct received_event *events;
    size_t count;
};

void watchers_make(struct world *world);
void watchers_free(struct world *world);
// Ends the streams of a node whose process ends.
void watchers_node_down(struct node *node);
// Call when the faults end. Watchers then move to healed nodes and stay there.
void watchers_heal(struct world *world);
// Returns whether every watcher is connected to a healed node and has nothing more to read.
bool watchers_settled(const struct world *world);
size_t watchers_count(const struct world *world);
struct received watchers_received(const struct world *world, size_t index);
void watchers_on_event(struct world *world, struct event *event);
