// SPDX-License-Identifier: Apache-2.0
// Who watches which path, on one worker. A change is looked up by its path and its parent, and by every ancestor while anybody
// watches a tree: what it costs does not depend on how many watch other paths.
#pragma once

#include <sys/queue.h>

#include "base/map.h"
#include "storage/state/history.h"

// What a watch waits for; a set.
enum zk_watch_kind {
    ZK_WATCH_DATA = 1,       // of a znode that was there
    ZK_WATCH_EXISTS = 2,     // of one that was not
    ZK_WATCH_CHILDREN = 4,   // of one that was there
    ZK_WATCH_ONCE = 7,       // any of those, which are gone when they have fired
    ZK_WATCH_PERSISTENT = 8, // of the znode and the names of its children
    ZK_WATCH_RECURSIVE = 16, // of the znode and all below it
    ZK_WATCH_ALL = 31,
};

// One connection's, all zero at first.
struct zk_watcher {
    uint64_t id; // unlike all others of this worker; not 0
    // The table's:
    LIST_HEAD(, zk_watch) watches;
    uint64_t told;          // the last event that it was told
    size_t bytes;           // that its watches take, about
    struct zk_payer *payer; // the user for whom they count; NULL: they are this connection's alone
};

struct zk_watches {
    struct map places;  // chains of struct zk_place, by the hash of a path
    struct map watches; // chains of struct zk_watch, by the hash of a path and a watcher
    struct map payers;  // id of a user -> struct zk_payer
    uint64_t seed;      // so that nobody can choose paths of one hash
    size_t count;
    size_t recursive;        // with that kind
    size_t recursive_length; // of the longest path of those since there were none
    uint64_t events;         // so far
    size_t bytes;            // that all of it takes, about
    size_t limit;            // of that
};

// What has happened.
struct zk_news {
    int event; // wire.h
    const char *path;
    size_t length;
    uint64_t zxid;
    struct acl acl; // that the znode had then: it is told to those alone who may read by it
};
// Tells a watcher, once for each change and path.
typedef void (*zk_watch_fired)(void *context, struct zk_watcher *watcher,
                               const struct zk_news *news);

void zk_watches_init(struct zk_watches *watches, size_t limit);
// Requires that all watchers have left.
void zk_watches_deinit(struct zk_watches *watches);
void zk_watches_add(struct zk_watches *watches, struct zk_watcher *watcher, const char *path,
                    size_t length, unsigned kinds);
// What this one watches counts for that user from now on, with all that his other connections watch; 0: for itself alone.
void zk_watches_charge(struct zk_watches *watches, struct zk_watcher *watcher, uint64_t user);
// Whether this one may watch more. A user may have as much as is left for all others, and each of his connections as much as is left
// of that for his other ones: so nobody can take all of it, from others or from himself.
bool zk_watches_have_room(const struct zk_watches *watches, const struct zk_watcher *watcher);
// Which kinds this one has there.
unsigned zk_watches_kinds(const struct zk_watches *watches, const struct zk_watcher *watcher,
                          const char *path, size_t length);
// Takes those kinds away.
void zk_watches_remove(struct zk_watches *watches, struct zk_watcher *watcher, const char *path,
                       size_t length, unsigned kinds);
// Forgets all that this one watches.
void zk_watches_leave(struct zk_watches *watches, struct zk_watcher *watcher);
// Fires what a change concerns.
void zk_watches_match(struct zk_watches *watches, const struct change *change, zk_watch_fired fired,
                      void *context);

// What has happened to a path since `zxid`, for one who was away, and for whom the view reads: an event (wire.h), or 0 for nothing
// that he may know. Errors: CORRUPT.
enum error zk_watch_missed(struct view *view, const char *path, size_t length, unsigned kind,
                           uint64_t zxid, int *event);
// Judges all that this one watches by that, where the history does not reach back. Errors: MISSING, for one who was to be told
// of every single change; CORRUPT. Requires that the view reads for him.
enum error zk_watches_review(struct zk_watches *watches, struct zk_watcher *watcher,
                             struct view *view, uint64_t zxid, zk_watch_fired fired, void *context);
