// SPDX-License-Identifier: Apache-2.0
// Two tables: from a path to its watches, and from a path and a watcher to that watcher's one watch
// on it. The second keeps a repeated request cheap, even if thousands watch the same path.
#include "zookeeper/watches.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/fifo.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/numbers.h"
#include "base/random.h"
#include "edge/hub/path_hash.h"
#include "storage/command/path.h"
#include "storage/view/view.h"
#include "zookeeper/wire.h"

// A path that has at least one watch.
struct zk_watched_path {
    struct map_link link;
    LIST_HEAD(, zk_watch) watches;
    uint64_t hash;
    size_t length;
    char path[];
};

struct zk_watch {
    struct map_link link;
    LIST_ENTRY(zk_watch) of_path;
    LIST_ENTRY(zk_watch) of_watcher;
    struct zk_watched_path *watched;
    struct zk_watcher *watcher;
    unsigned kinds;
};

// A user's account on this worker, shared by all its connections.
struct zk_payer {
    uint64_t user;
    size_t watchers;
    size_t bytes; // of all its watchers
};

enum { ENTRY_BYTES = 32 }; // overhead of each path and watch, in its table and in the allocator

void zk_watches_init(struct zk_watches *watches, size_t limit)
{
    *watches = (struct zk_watches){.seed = random_u64(), .limit = limit};
}

void zk_watches_deinit(struct zk_watches *watches)
{
    ASSERT(watches->count == 0);
    map_deinit(&watches->payers);
    map_deinit(&watches->watched_paths);
    map_deinit(&watches->watches);
}

static size_t path_bytes(const struct zk_watched_path *watched)
{
    return sizeof *watched + ENTRY_BYTES + watched->length;
}

// Returns the bytes charged to the watcher, as if no other client watched the path.
static size_t own_bytes(const struct zk_watch *watch)
{
    return sizeof *watch + ENTRY_BYTES + path_bytes(watch->watched);
}

// ---- Memory accounting -------------------------------------------------------------------------

static void stop_charging(struct zk_watches *watches, struct zk_watcher *watcher)
{
    struct zk_payer *payer = watcher->payer;

    if (payer == NULL)
        return;
    watcher->payer = NULL;
    payer->bytes -= watcher->bytes;
    if (--payer->watchers > 0)
        return;
    map_remove(&watches->payers, payer->user);
    free(payer);
}

void zk_watches_charge(struct zk_watches *watches, struct zk_watcher *watcher, uint64_t user)
{
    if (user == (watcher->payer != NULL ? watcher->payer->user : 0))
        return;
    stop_charging(watches, watcher);
    if (user == 0)
        return;
    struct zk_payer *payer = map_get(&watches->payers, user);
    if (payer == NULL) {
        payer = memory_zalloc(sizeof *payer);
        payer->user = user;
        map_put(&watches->payers, user, payer);
    }
    payer->watchers++;
    payer->bytes += watcher->bytes;
    watcher->payer = payer;
}

// A path that several connections of a user watch is charged to each of them but stored once, so
// the user's bytes can exceed the table's.
bool zk_watches_have_room(const struct zk_watches *watches, const struct zk_watcher *watcher)
{
    size_t left = watches->limit - smaller(watches->bytes, watches->limit);

    if (watcher->payer != NULL)
        left -= smaller(smaller(watcher->payer->bytes, watches->bytes), left);
    return watcher->bytes < left;
}

// ---- Watched paths -----------------------------------------------------------------------------

static struct zk_watched_path *find_hash(const struct zk_watches *watches, const char *path,
                                         size_t length, uint64_t hash)
{
    for (struct map_link *at = map_chain(&watches->watched_paths, hash); at != NULL;
         at = at->next) {
        struct zk_watched_path *watched = CONTAINER_OF(at, struct zk_watched_path, link);
        if (watched->length == length && memcmp(watched->path, path, length) == 0)
            return watched;
    }
    return NULL;
}

static struct zk_watched_path *find_path(const struct zk_watches *watches, const char *path,
                                         size_t length)
{
    return find_hash(watches, path, length, path_hash(path, length, watches->seed));
}

static struct zk_watched_path *add_path(struct zk_watches *watches, const char *path, size_t length)
{
    struct zk_watched_path *watched = memory_zalloc(sizeof *watched + length);

    watched->hash = path_hash(path, length, watches->seed);
    watched->length = length;
    memcpy(watched->path, path, length);
    map_link(&watches->watched_paths, watched->hash, &watched->link);
    watches->bytes += path_bytes(watched);
    return watched;
}

static void remove_path(struct zk_watches *watches, struct zk_watched_path *watched)
{
    map_unlink(&watches->watched_paths, watched->hash, &watched->link);
    watches->bytes -= path_bytes(watched);
    free(watched);
}

// ---- Watches -----------------------------------------------------------------------------------

static uint64_t hash_watch(const struct zk_watches *watches, const struct zk_watched_path *watched,
                           const struct zk_watcher *watcher)
{
    uint64_t both[2] = {watched->hash, watcher->id};

    return hash64(both, sizeof both, watches->seed);
}

static struct zk_watch *find_watch(const struct zk_watches *watches,
                                   const struct zk_watched_path *watched,
                                   const struct zk_watcher *watcher)
{
    uint64_t hash = hash_watch(watches, watched, watcher);

    for (struct map_link *at = map_chain(&watches->watches, hash); at != NULL; at = at->next) {
        struct zk_watch *watch = CONTAINER_OF(at, struct zk_watch, link);
        if (watch->watched == watched && watch->watcher == watcher)
            return watch;
    }
    return NULL;
}

void zk_watches_add(struct zk_watches *watches, struct zk_watcher *watcher, const char *path,
                    size_t length, unsigned kinds)
{
    struct zk_watched_path *watched = find_path(watches, path, length);

    if (watched == NULL)
        watched = add_path(watches, path, length);
    struct zk_watch *watch = find_watch(watches, watched, watcher);
    if (watch == NULL) {
        watch = memory_zalloc(sizeof *watch);
        watch->watched = watched;
        watch->watcher = watcher;
        map_link(&watches->watches, hash_watch(watches, watched, watcher), &watch->link);
        LIST_INSERT_HEAD(&watched->watches, watch, of_path);
        LIST_INSERT_HEAD(&watcher->watches, watch, of_watcher);
        watches->count++;
        watches->bytes += sizeof *watch + ENTRY_BYTES;
        watcher->bytes += own_bytes(watch);
        if (watcher->payer != NULL)
            watcher->payer->bytes += own_bytes(watch);
    }
    watches->recursive += (kinds & ~watch->kinds & ZK_WATCH_RECURSIVE) != 0;
    if ((kinds & ZK_WATCH_RECURSIVE) != 0 && length > watches->recursive_length)
        watches->recursive_length = length;
    watch->kinds |= kinds;
}

// Also frees the path if this was its last watch.
static void remove_watch(struct zk_watches *watches, struct zk_watch *watch)
{
    struct zk_watched_path *watched = watch->watched;
    struct zk_watcher *watcher = watch->watcher;

    map_unlink(&watches->watches, hash_watch(watches, watched, watcher), &watch->link);
    LIST_REMOVE(watch, of_path);
    LIST_REMOVE(watch, of_watcher);
    watcher->bytes -= own_bytes(watch);
    if (watcher->payer != NULL)
        watcher->payer->bytes -= own_bytes(watch);
    free(watch);
    watches->count--;
    watches->bytes -= sizeof *watch + ENTRY_BYTES;
    if (LIST_EMPTY(&watched->watches))
        remove_path(watches, watched);
}

// Also frees the watch if it has no kind left.
static void drop_kinds(struct zk_watches *watches, struct zk_watch *watch, unsigned kinds)
{
    watches->recursive -= (watch->kinds & kinds & ZK_WATCH_RECURSIVE) != 0;
    if (watches->recursive == 0)
        watches->recursive_length = 0;
    watch->kinds &= ~kinds;
    if (watch->kinds == 0)
        remove_watch(watches, watch);
}

static struct zk_watch *find(const struct zk_watches *watches, const struct zk_watcher *watcher,
                             const char *path, size_t length)
{
    const struct zk_watched_path *watched = find_path(watches, path, length);

    return watched != NULL ? find_watch(watches, watched, watcher) : NULL;
}

unsigned zk_watches_kinds(const struct zk_watches *watches, const struct zk_watcher *watcher,
                          const char *path, size_t length)
{
    const struct zk_watch *watch = find(watches, watcher, path, length);

    return watch != NULL ? watch->kinds : 0;
}

void zk_watches_remove(struct zk_watches *watches, struct zk_watcher *watcher, const char *path,
                       size_t length, unsigned kinds)
{
    struct zk_watch *watch = find(watches, watcher, path, length);

    if (watch != NULL)
        drop_kinds(watches, watch, kinds);
}

void zk_watches_leave(struct zk_watches *watches, struct zk_watcher *watcher)
{
    while (!LIST_EMPTY(&watcher->watches))
        drop_kinds(watches, LIST_FIRST(&watcher->watches), ZK_WATCH_ALL);
    stop_charging(watches, watcher);
}

// ---- Changes -----------------------------------------------------------------------------------

// An event being delivered, and its callback.
struct delivery {
    struct zk_watches *watches;
    struct zk_notification news;
    unsigned kinds; // kinds of watches that it fires
    zk_watch_fired fired;
    void *context;
};

// Fires the watches of `kinds` on one path; `watched` is NULL if the path has none. A watcher gets
// each event only once.
static void deliver_at(const struct delivery *delivery, struct zk_watched_path *watched,
                       unsigned kinds)
{
    struct zk_watch *watch = watched != NULL ? LIST_FIRST(&watched->watches) : NULL;

    while (watch != NULL) {
        struct zk_watch *next = LIST_NEXT(watch, of_path);
        struct zk_watcher *watcher = watch->watcher;
        bool meant = (watch->kinds & kinds) != 0;
        if (meant && watcher->last_event != delivery->watches->events)
            delivery->fired(delivery->context, watcher, &delivery->news);
        if (meant) {
            watcher->last_event = delivery->watches->events;
            drop_kinds(delivery->watches, watch, kinds & ZK_WATCH_ONCE);
        }
        watch = next;
    }
}

static void deliver(const struct delivery *delivery)
{
    struct zk_watches *watches = delivery->watches;
    const struct zk_notification *news = &delivery->news;
    struct path_prefix above = {.hash = watches->seed};

    watches->events++;
    deliver_at(delivery, find_path(watches, news->path, news->length), delivery->kinds);
    if ((delivery->kinds & ZK_WATCH_RECURSIVE) == 0)
        return;
    while (path_prefix_next(&above, news->path, news->length) && above.length < news->length &&
           above.length <= watches->recursive_length)
        deliver_at(delivery, find_hash(watches, news->path, above.length, above.hash),
                   ZK_WATCH_RECURSIVE);
}

void zk_watches_match(struct zk_watches *watches, const struct change *change, zk_watch_fired fired,
                      void *context)
{
    struct delivery delivery = {.watches = watches,
                                .news = {.event = ZK_NODE_DATA_CHANGED,
                                         .path = change->path,
                                         .length = change->path_length,
                                         .zxid = change->zxid,
                                         .acl = change->acl},
                                .kinds = ZK_WATCH_DATA | ZK_WATCH_EXISTS | ZK_WATCH_PERSISTENT |
                                         ZK_WATCH_RECURSIVE,
                                .fired = fired,
                                .context = context};

    if (change->kind == CHANGE_CREATED)
        delivery.news.event = ZK_NODE_CREATED;
    if (change->kind == CHANGE_DELETED) {
        delivery.news.event = ZK_NODE_DELETED;
        delivery.kinds |= ZK_WATCH_CHILDREN;
    }
    deliver(&delivery);
    if (change->kind == CHANGE_CHANGED)
        return;
    delivery.news.length = path_parent_length(change->path, change->path_length);
    delivery.news.acl = change->parent_acl;
    delivery.kinds = ZK_WATCH_CHILDREN | ZK_WATCH_PERSISTENT;
    delivery.news.event = ZK_NODE_CHILDREN_CHANGED;
    deliver(&delivery);
}

// ---- Missed changes ----------------------------------------------------------------------------

enum error zk_watch_missed(struct view *view, const char *path, size_t length, unsigned kind,
                           uint64_t zxid, int *event)
{
    struct znode node;
    enum error error = view_get(view, path, length, false, &node);

    *event = 0;
    if (error == ERROR_NO_AUTH)
        return ERROR_OK;
    if (error != ERROR_OK && error != ERROR_NO_NODE)
        return error;
    if (kind == ZK_WATCH_EXISTS)
        *event = error == ERROR_OK ? ZK_NODE_CREATED : 0;
    else if (error == ERROR_NO_NODE)
        *event = ZK_NODE_DELETED;
    else if (kind == ZK_WATCH_DATA && node.stat.mzxid > zxid)
        *event = ZK_NODE_DATA_CHANGED;
    else if (kind == ZK_WATCH_CHILDREN && node.stat.pzxid > zxid)
        *event = ZK_NODE_CHILDREN_CHANGED;
    return ERROR_OK;
}

// Checks each kind separately, but sends one event if they agree.
static enum error review(struct zk_watches *watches, struct zk_watch *watch, struct view *view,
                         uint64_t zxid, zk_watch_fired fired, void *context)
{
    const struct zk_watched_path *watched = watch->watched;
    struct zk_notification news = {
        .path = watched->path, .length = watched->length, .zxid = view_position(view)->zxid};
    unsigned spent = 0;
    int last_event = 0;

    if ((watch->kinds & ~(unsigned)ZK_WATCH_ONCE) != 0)
        return ERROR_MISSING;

    for (unsigned kind = ZK_WATCH_DATA; kind <= ZK_WATCH_CHILDREN; kind <<= 1) {
        if ((watch->kinds & kind) == 0)
            continue;
        enum error error =
            zk_watch_missed(view, watched->path, watched->length, kind, zxid, &news.event);
        if (error != ERROR_OK)
            return error;
        if (news.event == 0)
            continue;
        spent |= kind;
        if (news.event != last_event)
            fired(context, watch->watcher, &news);
        last_event = news.event;
    }
    drop_kinds(watches, watch, spent);
    return ERROR_OK;
}

enum error zk_watches_review(struct zk_watches *watches, struct zk_watcher *watcher,
                             struct view *view, uint64_t zxid, zk_watch_fired fired, void *context)
{
    struct zk_watch *watch = LIST_FIRST(&watcher->watches);

    while (watch != NULL) {
        struct zk_watch *next = LIST_NEXT(watch, of_watcher);
        enum error error = review(watches, watch, view, zxid, fired, context);
        if (error != ERROR_OK)
            return error;
        watch = next;
    }
    return ERROR_OK;
}
