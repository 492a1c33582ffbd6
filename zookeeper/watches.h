// SPDX-License-Identifier: Apache-2.0
// The watches of one worker's clients. A change is looked up by its path, by its parent and, if any
// tree is watched, by its ancestors. So its cost does not depend on the number of watches on other
// paths.
#pragma once

#include <sys/queue.h>

#include "base/map.h"
#include "storage/state/history.h"
#include "storage/view/view.h"

// The kinds of watches, as bits.
enum zk_watch_kind {
    ZK_WATCH_DATA = 1,       // on a znode that existed
    ZK_WATCH_EXISTS = 2,     // on a znode that did not exist
    ZK_WATCH_CHILDREN = 4,   // on the children of a znode that existed
    ZK_WATCH_ONCE = 7,       // those three, which are removed when they fire
    ZK_WATCH_PERSISTENT = 8, // on the znode and the names of its children
    ZK_WATCH_RECURSIVE = 16, // on the znode and all its descendants
    ZK_WATCH_ALL = 31,
};

// The watches of one connection. Initialize it with zeros and set `id`.
struct zk_watcher {
    uint64_t id; // unique within this worker; not 0
    // Maintained by the table:
    LIST_HEAD(, zk_watch) watches;
    uint64_t last_event;    // number of the last event that it received
    size_t bytes;           // approximate memory of its watches
    struct zk_payer *payer; // the user that they are charged to; NULL: only this connection
};

struct zk_watches {
    struct map watched_paths; // chains of struct zk_watched_path, by the hash of a path
    struct map watches;       // chains of struct zk_watch, by the hash of a path and a watcher
    struct map payers;        // id of a user -> struct zk_payer
    uint64_t seed;            // so that clients cannot choose paths with the same hash
    size_t count;
    size_t recursive;        // number of recursive watches
    size_t recursive_length; // longest path of a recursive watch since there were none
    uint64_t events;         // number of events so far
    size_t bytes;            // approximate memory of the whole table
    size_t limit;            // for `bytes`
};

// A watch event.
struct zk_notification {
    int event; // enum zk_event
    const char *path;
    size_t length;
    uint64_t zxid;
    struct acl acl; // the znode's list at that time; only clients that it lets read get the event
};
// Notifies a watcher, once for each change and path.
typedef void (*zk_watch_fired)(void *context, struct zk_watcher *watcher,
                               const struct zk_notification *news);

void zk_watches_init(struct zk_watches *watches, size_t limit);
// Requires that zk_watches_leave was called for all watchers.
void zk_watches_deinit(struct zk_watches *watches);
void zk_watches_add(struct zk_watches *watches, struct zk_watcher *watcher, const char *path,
                    size_t length, unsigned kinds);
// Charges this watcher's watches to `user`, together with those of that user's other connections.
// 0: to no user.
void zk_watches_charge(struct zk_watches *watches, struct zk_watcher *watcher, uint64_t user);
// Returns whether this watcher may add watches. A user may hold as much memory as remains free.
// Each of its connections may hold as much as remains of that share. So neither a user nor a
// connection can take all of it.
bool zk_watches_have_room(const struct zk_watches *watches, const struct zk_watcher *watcher);
// Returns the kinds of watches that the watcher has on this path.
unsigned zk_watches_kinds(const struct zk_watches *watches, const struct zk_watcher *watcher,
                          const char *path, size_t length);
// Removes the watcher's watches of these kinds from the path.
void zk_watches_remove(struct zk_watches *watches, struct zk_watcher *watcher, const char *path,
                       size_t length, unsigned kinds);
// Removes all watches of this watcher.
void zk_watches_leave(struct zk_watches *watches, struct zk_watcher *watcher);
// Fires the watches that the change matches.
void zk_watches_match(struct zk_watches *watches, const struct change *change, zk_watch_fired fired,
                      void *context);

// Finds the event that a watch of `kind` has missed since `zxid`. Sets *event to an enum zk_event,
// or to 0 if nothing happened or the view's user may not read the znode. Errors: CORRUPT.
enum error zk_watch_missed(struct view *view, const char *path, size_t length, unsigned kind,
                           uint64_t zxid, int *event);
// Checks all of a watcher's watches with zk_watch_missed, for when the history does not reach back
// to `zxid`. Requires that the view reads for the watcher's user. Errors: MISSING if it has a
// persistent watch, which needs every single change; CORRUPT.
enum error zk_watches_review(struct zk_watches *watches, struct zk_watcher *watcher,
                             struct view *view, uint64_t zxid, zk_watch_fired fired, void *context);
