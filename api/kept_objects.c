// SPDX-License-Identifier: Apache-2.0
// A result is immutable and counts its references: one of the table, and one of each request that
// checks or sends it. It is charged to the budget once, until the last reference ends.
#include "api/kept_objects.h"

#include <stdlib.h>
#include <string.h>

#include "api/long_read.h"
#include "api/reply.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/random.h"
#include "storage/command/acl.h"
#include "storage/command/path.h"
#include "storage/view/changes.h"
#include "storage/view/lists.h"

enum {
    OBJECTS_MAX = 32,
    BUDGET_PARTS = 4, // the table takes at most one of them
    UNUSED_MS = 5000, // a result is dropped after this time, because it may hold erased secrets
    LISTS_BYTES_MAX = 4 << 10, // each reader checks them all
    // A smaller result is built again, and so displaces no large one.
    WORTH_ZNODES = 100,
    WORTH_BYTES = 16 << 10,
};

struct kept_object {
    atomic_uint references;
    struct budget *budget;
    uint64_t bytes; // charged to it
    uint64_t topic;
    bool persistent;
    struct buffer path, lists, body; // the body of a refusal is the path that it names
    struct problem refusal;
    char etag[ETAG_MAX];
    uint64_t znodes;
    uint64_t bootstrapped;
    uint64_t from;              // the zxid of the walk
    atomic_uint_fast64_t until; // the subtree has not changed up to this zxid
    atomic_bool outdated;       // it is not known to be right after `until`, and never will be
    uint64_t used_ns;           // guarded by the table's lock
};

struct kept_objects {
    uint64_t seed;
    pthread_mutex_t lock;                     // guards the rest
    struct kept_object *objects[OBJECTS_MAX]; // at most one for each topic
    size_t count;
    uint64_t bytes;
};

// ---- The table ----------------------------------------------------------------------------------

static void release(struct kept_object *object)
{
    if (object == NULL || atomic_fetch_sub(&object->references, 1) > 1)
        return;
    budget_give(object->budget, object->bytes);
    buffer_deinit(&object->path);
    buffer_deinit(&object->lists);
    buffer_deinit(&object->body);
    free(object);
}

// These three require the lock. Returns all->count if the topic has no result.
static size_t index_of(const struct kept_objects *all, uint64_t topic)
{
    size_t at = 0;

    while (at < all->count && all->objects[at]->topic != topic)
        at++;
    return at;
}

static size_t least_recent(const struct kept_objects *all)
{
    size_t least = 0;

    for (size_t at = 1; at < all->count; at++) {
        if (all->objects[at]->used_ns < all->objects[least]->used_ns)
            least = at;
    }
    return least;
}

static void drop_at(struct kept_objects *all, size_t at)
{
    struct kept_object *object = all->objects[at];

    all->objects[at] = all->objects[--all->count];
    all->bytes -= object->bytes;
    release(object);
}

// Returns whether results remain.
static bool drop_unused(void *context)
{
    struct kept_objects *all = context;

    pthread_mutex_lock(&all->lock);
    uint64_t now_ns = clock_monotonic_ns();
    for (size_t at = all->count; at-- > 0;) {
        if (now_ns - all->objects[at]->used_ns >= (uint64_t)UNUSED_MS * NS_PER_MS)
            drop_at(all, at);
    }
    bool any = all->count > 0;
    pthread_mutex_unlock(&all->lock);
    return any;
}

// Returns the topic's result with a new reference, or NULL.
static struct kept_object *find(struct kept_objects *all, uint64_t topic)
{
    pthread_mutex_lock(&all->lock);
    size_t at = index_of(all, topic);
    struct kept_object *object = at < all->count ? all->objects[at] : NULL;
    if (object != NULL)
        atomic_fetch_add(&object->references, 1);
    pthread_mutex_unlock(&all->lock);
    return object;
}

// Makes room for the result, unless a newer one is there. Requires the lock.
static bool make_room(struct kept_objects *all, const struct kept_object *object)
{
    uint64_t most = object->budget->limit / BUDGET_PARTS;
    size_t at = index_of(all, object->topic);

    if (object->bytes > most || (at < all->count && all->objects[at]->from > object->from))
        return false;
    if (at < all->count)
        drop_at(all, at);
    while (all->count == OBJECTS_MAX || all->bytes + object->bytes > most ||
           !budget_has_for_readers(object->budget, object->bytes)) {
        if (all->count == 0)
            return false;
        drop_at(all, least_recent(all));
    }
    return true;
}

// Takes over the object. Returns false if it has freed it, and otherwise leaves one reference.
static bool insert(struct kept_objects *all, struct kept_object *object)
{
    pthread_mutex_lock(&all->lock);
    bool has_room = make_room(all, object);
    budget_add(object->budget, object->bytes);
    if (has_room) {
        atomic_fetch_add(&object->references, 1);
        object->used_ns = clock_monotonic_ns();
        all->objects[all->count++] = object;
        all->bytes += object->bytes;
    }
    pthread_mutex_unlock(&all->lock);
    if (!has_room)
        release(object);
    return has_room;
}

struct kept_objects *kept_objects_new(void)
{
    struct kept_objects *all = memory_zalloc(sizeof *all);

    all->seed = random_u64();
    pthread_mutex_init(&all->lock, NULL);
    return all;
}

void kept_objects_free(struct kept_objects *all)
{
    while (all->count > 0)
        drop_at(all, 0);
    pthread_mutex_destroy(&all->lock);
    free(all);
}

// ---- Which readers may have a result ------------------------------------------------------------

// Takes the next list from the `lists` of a walk, or returns false at their end.
static bool next_list(const struct buffer *lists, size_t *at, struct acl *list)
{
    if (*at == lists->length)
        return false;
    list->length = bytes_get_u32(lists->data + *at);
    list->data = lists->data + *at + sizeof(uint32_t);
    *at += sizeof(uint32_t) + list->length;
    return true;
}

void object_walk_note(struct object_walk *walk, struct acl list)
{
    struct acl known;

    if (list.length == 0 || walk->lists.length > LISTS_BYTES_MAX)
        return;
    for (size_t at = 0; next_list(&walk->lists, &at, &known);) {
        if (known.length == list.length && memcmp(known.data, list.data, list.length) == 0)
            return;
    }
    buffer_u32(&walk->lists, (uint32_t)list.length);
    buffer_append(&walk->lists, list.data, list.length);
}

static bool is_for(const struct kept_object *object, const struct request *request)
{
    const struct principal *reader = &request->auth.principal;
    enum level level = principal_lowest(reader, request_path(request), request->path_length, NULL);
    struct acl list;

    for (size_t at = 0; level < LEVEL_ADMIN && next_list(&object->lists, &at, &list);) {
        if ((acl_given(list, reader) & PERMISSION_READ) == 0)
            return false;
    }
    return level >= LEVEL_READ &&
           object->persistent == (request->query.value[QUERY_PERSISTENT] != 0) &&
           object->path.length == request->path_length &&
           memcmp(object->path.data, request_path(request), request->path_length) == 0;
}

// ---- Whether a result is current ----------------------------------------------------------------

struct search {
    const struct kept_object *object;
    uint64_t rows; // at most as many as a new walk would read
    bool outdated;
};

// Returns whether the search continues.
static bool note_row(struct search *search, const char *path, size_t length, bool matters)
{
    const struct buffer *top = &search->object->path;

    search->outdated =
        ++search->rows > search->object->znodes + WORTH_ZNODES ||
        (matters && path_is_within(path, length, (const char *)top->data, top->length));
    return !search->outdated;
}

// The stat of a hidden change is empty, so such a change matters.
static bool note_change(void *context, const struct change *change)
{
    struct search *search = context;
    bool left_out = search->object->persistent && change->stat.owner != 0 &&
                    change->acl.length == 0; // a list may hide it from the next reader

    return note_row(search, change->path, change->path_length, !left_out);
}

static bool note_list(void *context, const struct list_change *change)
{
    return note_row(context, change->path, change->path_length, true);
}

// Returns whether a walk in this view would give the same result. An outdated one stays in the
// table, because the readers that have waited for it use the view of its walk.
static bool is_current(struct kept_object *object, struct view *view)
{
    const struct state_position *position = view_position(view);
    uint64_t until = atomic_load(&object->until);
    struct search search = {.object = object};

    if (position->zxid < object->from || position->bootstrapped != object->bootstrapped)
        return false;
    if (position->zxid <= until)
        return true;
    search.outdated = atomic_load(&object->outdated) || view_history_start(view) > until ||
                      view_lists_from(view) > until;
    if ((!search.outdated && view_list_changes(view, until, note_list, &search) != ERROR_OK) ||
        (!search.outdated && view_changes(view, until, note_change, &search) != ERROR_OK))
        return false;
    if (search.outdated)
        atomic_store(&object->outdated, true);
    else // if another reader was quicker, its zxid is right too
        atomic_compare_exchange_strong(&object->until, &until, position->zxid);
    return !search.outdated;
}

// ---- Requests -----------------------------------------------------------------------------------

uint64_t kept_objects_topic(const struct request *request)
{
    uint64_t seed = request->service->kept_objects->seed;

    seed += request->query.value[QUERY_PERSISTENT] != 0;
    return hash64(request_path(request), request->path_length, seed) | UINT64_C(1) << 63;
}

static void release_kept(void *kept)
{
    release(*(struct kept_object **)kept);
}

// Takes over a reference, which lasts until the reply is sent.
static void share_body(struct request *request, struct kept_object *object)
{
    struct kept_object **held = request->kept;

    if (held == NULL)
        held = request_keep(request, sizeof(struct kept_object *), release_kept);
    release(*held);
    *held = object;
    buffer_deinit(&request->reply.body);
    request->reply.fixed = object->body.data;
    request->reply.fixed_length = object->body.length;
}

bool kept_objects_reply(struct request *request, struct view *view)
{
    struct kept_objects *all = request->service->kept_objects;
    struct kept_object *object = find(all, kept_objects_topic(request));

    if (object == NULL || !is_for(object, request) || !is_current(object, view)) {
        release(object);
        return false;
    }
    pthread_mutex_lock(&all->lock);
    object->used_ns = clock_monotonic_ns();
    pthread_mutex_unlock(&all->lock);
    if (object->refusal.error != ERROR_OK) {
        struct problem refusal = object->refusal;
        reply_problem(request, &refusal);
        release(object);
        return true;
    }
    reply_json(request, 200);
    memcpy(request->reply.etag, object->etag, sizeof object->etag);
    share_body(request, object);
    reply_check_unchanged(request);
    return true;
}

static struct kept_object *object_new(const struct request *request, struct view *view,
                                      const struct object_walk *walk, const struct problem *refusal)
{
    const struct state_position *position = view_position(view);
    struct kept_object *object = memory_alloc(sizeof *object);

    *object = (struct kept_object){.references = 1,
                                   .budget = &request->service->frontend->budget,
                                   .topic = kept_objects_topic(request),
                                   .persistent = request->query.value[QUERY_PERSISTENT] != 0,
                                   .refusal = *refusal,
                                   .znodes = walk->znodes,
                                   .bootstrapped = position->bootstrapped,
                                   .from = position->zxid,
                                   .until = position->zxid};
    buffer_append(&object->path, request_path(request), request->path_length);
    buffer_append(&object->lists, walk->lists.data, walk->lists.length);
    if (refusal->error == ERROR_OK) {
        buffer_append(&object->body, request->reply.body.data, request->reply.body.length);
        memcpy(object->etag, request->reply.etag, sizeof object->etag);
    } else if (refusal->path != NULL) {
        buffer_append(&object->body, refusal->path, refusal->path_length);
        object->refusal.path = (const char *)object->body.data;
    }
    object->bytes =
        sizeof *object + object->path.length + object->lists.length + object->body.length;
    return object;
}

void kept_objects_add(struct request *request, struct view *view, const struct object_walk *walk,
                      const struct problem *refusal)
{
    struct service *service = request->service;

    if (walk->lists.length > LISTS_BYTES_MAX ||
        (walk->znodes < WORTH_ZNODES && request->reply.body.length < WORTH_BYTES))
        return;
    struct kept_object *object = object_new(request, view, walk, refusal);
    if (!insert(service->kept_objects, object))
        return;
    long_reads_repeat(service->long_reads, drop_unused, service->kept_objects);
    if (refusal->error == ERROR_OK)
        share_body(request, object);
    else
        release(object);
}
