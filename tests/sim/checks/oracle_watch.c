// SPDX-License-Identifier: Apache-2.0
// Compares the events that watchers received with the model's changes. Up to each event id, a
// watcher must have every change that it watches and may read: in order, once, and in whole
// transactions. A reset is allowed only if the history at that zxid was too short, or the watcher's
// grants were set again.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/state/history.h"
#include "storage/command/path.h"
#include "tests/sim/checks/model_access.h"
#include "tests/sim/checks/oracle_internal.h"
#include "tests/sim/clients/watcher.h"

struct checking {
    struct world *world;
    size_t watcher;
    struct received received;
    const struct access_model *access;
    const struct model_change *changes;
    size_t change_count;
    const uint64_t *starts; // start of the history, by zxid
    uint64_t last_zxid;
    size_t at;                  // index of the next expected change
    uint64_t position;          // the watcher has all changes up to this zxid
    struct requester requester; // the requester that received the current group
    uint64_t as_of;             // zxid of the state in which its permissions were checked
    uint64_t rights;            // zxid of the permissions that applied up to `position`
};

// One znode in a copy of the watched data.
struct seen {
    const char *path;
    uint64_t mzxid;
};

struct copy {
    struct seen *all;
    size_t count;
    size_t capacity;
};

#define FAILS(checking, oracle, format, ...)                                                       \
    world_fail((checking)->world, SIM_CORRECTNESS, oracle, "watcher %zu: " format,                 \
               (checking)->watcher, __VA_ARGS__)

// ---- The filter ---------------------------------------------------------------------------------

static bool covers(const struct received *received, const char *watched, const char *path,
                   size_t length)
{
    size_t prefix = strlen(watched);

    if (length == prefix && memcmp(watched, path, length) == 0)
        return true;
    return received->recursive && length > prefix && memcmp(watched, path, prefix) == 0 &&
           (prefix == 1 || path[prefix] == '/');
}

static bool is_watched(const struct received *received, const char *path, size_t length)
{
    const char *watched = received->paths;

    for (size_t i = 0; i < received->path_count; i++) {
        if (covers(received, watched, path, length))
            return true;
        watched += strlen(watched) + 1;
    }
    return false;
}

static bool is_visible(const struct checking *checking, const char *path, size_t length)
{
    return is_watched(&checking->received, path, length) &&
           access_model_may_read(checking->access, &checking->requester, checking->as_of, path,
                                 length);
}

static bool is_of_child(const struct checking *checking, const struct model_change *change)
{
    size_t length = strlen(change->path);

    return !checking->received.recursive && change->kind != CHANGE_CHANGED && length > 1 &&
           is_visible(checking, change->path, path_parent_length(change->path, length));
}

// ---- Changes ------------------------------------------------------------------------------------

static bool same_path(const struct received_event *event, const char *path, size_t length)
{
    return strlen(event->path) == length && memcmp(event->path, path, length) == 0;
}

static bool is_node_event(const struct received_event *event, const struct model_change *change)
{
    static const uint8_t kinds[] = {[CHANGE_CREATED] = RECEIVED_CREATED,
                                    [CHANGE_CHANGED] = RECEIVED_CHANGED,
                                    [CHANGE_DELETED] = RECEIVED_DELETED};

    return event->kind == kinds[change->kind] && event->zxid == change->zxid &&
           same_path(event, change->path, strlen(change->path)) &&
           (change->kind == CHANGE_DELETED || event->mzxid == change->zxid);
}

static bool is_children_event(const struct received_event *event, const struct model_change *change)
{
    return event->kind == RECEIVED_CHILDREN && event->zxid == change->zxid &&
           same_path(event, change->path, path_parent_length(change->path, strlen(change->path)));
}

// Checks that the events for `change` come next in [from, to). Returns the index after them.
static size_t expect_change(const struct checking *checking, const struct model_change *change,
                            size_t from, size_t to)
{
    const struct received *received = &checking->received;
    bool node = is_visible(checking, change->path, strlen(change->path));
    bool child = is_of_child(checking, change);
    size_t at = from;

    if (node && (at == to || !is_node_event(&received->events[at++], change)))
        FAILS(checking, "reliable", "missed the change of %s at zxid %" PRIu64, change->path,
              change->zxid);
    if (child && (at == to || !is_children_event(&received->events[at++], change)))
        FAILS(checking, "reliable",
              "missed the children event for the change of %s at zxid %" PRIu64, change->path,
              change->zxid);
    return at;
}

// Checks that the events [from, to) are exactly the changes after `position`, up to the last
// event's zxid. The permissions must be unchanged, because a watcher that gains some would miss
// existing znodes.
static void check_changes(struct checking *checking, size_t from, size_t to)
{
    const struct received_event *last = &checking->received.events[to - 1];
    size_t end = last->kind == RECEIVED_BOOKMARK ? to - 1 : to;

    if (access_model_has_changed(checking->access, &checking->requester, checking->rights,
                                 checking->as_of))
        FAILS(checking, "access",
              "continues at zxid %" PRIu64 " although its permissions changed after %" PRIu64,
              last->zxid, checking->rights);

    while (checking->at < checking->change_count &&
           checking->changes[checking->at].zxid <= last->zxid)
        from = expect_change(checking, &checking->changes[checking->at++], from, end);
    if (from != end)
        FAILS(checking, "unique",
              "received an event for %s at zxid %" PRIu64 " twice, or without a change",
              checking->received.events[from].path, checking->received.events[from].zxid);
}

// ---- Snapshots ----------------------------------------------------------------------------------

static struct seen *find(const struct copy *copy, const char *path)
{
    for (size_t i = 0; i < copy->count; i++) {
        if (strcmp(copy->all[i].path, path) == 0)
            return &copy->all[i];
    }
    return NULL;
}

static void put(struct copy *copy, const char *path, uint64_t mzxid)
{
    struct seen *seen = find(copy, path);

    if (seen == NULL) {
        if (copy->count == copy->capacity) {
            copy->capacity = copy->capacity * 2 + 64;
            copy->all = memory_realloc(copy->all, copy->capacity * sizeof *copy->all);
        }
        seen = &copy->all[copy->count++];
    }
    *seen = (struct seen){.path = path, .mzxid = mzxid};
}

static void take_out(struct copy *copy, const char *path)
{
    struct seen *seen = find(copy, path);

    if (seen != NULL)
        *seen = copy->all[--copy->count];
}

static void apply_event(struct copy *copy, const struct received_event *event)
{
    switch (event->kind) {
    case RECEIVED_CREATED:
    case RECEIVED_CHANGED:
    case RECEIVED_SNAPSHOT:
        put(copy, event->path, event->mzxid);
        break;
    case RECEIVED_DELETED:
        take_out(copy, event->path);
        break;
    case RECEIVED_RESET:
        copy->count = 0;
        break;
    default:
        break;
    }
}

static bool is_initial(const char *path)
{
    return strcmp(path, "/") == 0 || strncmp(path, "/zookeeper", 10) == 0;
}

// At the closing bookmark, the watcher's copy must equal the state at the bookmark's zxid.
static void compare_copies(const struct checking *checking, const struct copy *received,
                           const struct copy *real, uint64_t zxid)
{
    size_t count = 0;

    for (size_t i = 0; i < real->count; i++) {
        const struct seen *seen = find(received, real->all[i].path);
        if (seen == NULL || seen->mzxid != real->all[i].mzxid)
            FAILS(checking, "snapshot",
                  "%s was changed at zxid %" PRIu64 ", not at %" PRIu64
                  " as reported in the snapshot of %" PRIu64,
                  real->all[i].path, real->all[i].mzxid, seen != NULL ? seen->mzxid : 0, zxid);
    }
    for (size_t i = 0; i < received->count; i++)
        count += !is_initial(received->all[i].path);
    if (count != real->count)
        FAILS(checking, "snapshot",
              "the snapshot has %zu znodes at zxid %" PRIu64 ", but the state has %zu", count, zxid,
              real->count);
}

static void check_snapshot(struct checking *checking, size_t from, size_t to)
{
    const struct received *received = &checking->received;
    uint64_t zxid = received->events[to - 1].zxid;
    struct copy rebuilt = {0}, real = {0};

    if (received->events[to - 1].kind != RECEIVED_BOOKMARK)
        FAILS(checking, "snapshot", "the snapshot of %" PRIu64 " has no end", zxid);
    for (size_t i = from; i < to; i++)
        apply_event(&rebuilt, &received->events[i]);
    for (checking->at = 0;
         checking->at < checking->change_count && checking->changes[checking->at].zxid <= zxid;
         checking->at++) {
        const struct model_change *change = &checking->changes[checking->at];
        if (!is_visible(checking, change->path, strlen(change->path)))
            continue;
        if (change->kind == CHANGE_DELETED)
            take_out(&real, change->path);
        else
            put(&real, change->path, change->zxid);
    }
    compare_copies(checking, &rebuilt, &real, zxid);
    free(rebuilt.all);
    free(real.all);
}

// ---- Groups -------------------------------------------------------------------------------------

// Checks that a reset was justified. At a given zxid the history starts at the same point on every
// node, so it does not matter which node sent the reset.
static void check_reset(const struct checking *checking, const struct received_event *reset)
{
    bool other = access_model_grants_set(checking->access, &reset->requester, checking->position,
                                         reset->zxid);

    if (reset->zxid > checking->last_zxid || checking->starts[reset->zxid] == UINT64_MAX)
        FAILS(checking, "resumable", "a reset has zxid %" PRIu64 ", which no state had",
              reset->zxid);
    if (reset->of_access ? !other : checking->starts[reset->zxid] <= checking->position)
        FAILS(checking, "resumable",
              "was reset at zxid %" PRIu64 ", where the history reaches back to %" PRIu64
              " and it had %" PRIu64,
              reset->zxid, checking->starts[reset->zxid], checking->position);
}

// No event may name a znode that the user cannot read, whether it is a change or part of a
// snapshot.
static void check_secrets(const struct checking *checking, const struct received_event *event)
{
    if (event->path[0] != '\0' && !is_initial(event->path) &&
        !access_model_may_read(checking->access, &event->requester, event->as_of, event->path,
                               strlen(event->path)))
        FAILS(checking, "secret",
              "received an event for %s at zxid %" PRIu64 ", which user %" PRIu64
              " could not read at zxid %" PRIu64,
              event->path, event->zxid, event->requester.user, event->as_of);
}

// Checks a group: a series of events in which only the last has an id.
static void check_group(struct checking *checking, size_t from, size_t to)
{
    const struct received_event *events = checking->received.events;
    const struct received_event *last = &events[to - 1];
    bool snapshot = from == 0 && checking->received.snapshot;
    bool same_token = last->requester.token == checking->requester.token;

    checking->rights =
        same_token && checking->as_of > checking->position ? checking->as_of : checking->position;
    checking->requester = last->requester;
    checking->as_of = last->as_of;
    for (size_t i = from; i < to; i++) {
        check_secrets(checking, &events[i]);
        snapshot |= events[i].kind == RECEIVED_RESET;
        if (events[i].kind == RECEIVED_RESET)
            check_reset(checking, &events[i]);
        if (events[i].zxid < checking->position ||
            (i > from && events[i].zxid < events[i - 1].zxid))
            FAILS(checking, "ordered", "zxid %" PRIu64 " comes after %" PRIu64, events[i].zxid,
                  i > from ? events[i - 1].zxid : checking->position);
    }
    if (snapshot)
        check_snapshot(checking, from, to);
    else if (from == 0) // the start of the watch
        while (checking->at < checking->change_count &&
               checking->changes[checking->at].zxid <= last->zxid)
            checking->at++;
    else
        check_changes(checking, from, to);
    checking->position = last->zxid;
}

// Checks that the watcher has missed no change after its last event.
static void check_end(struct checking *checking)
{
    if (checking->received.count == 0)
        FAILS(checking, "reliable", "received %s", "nothing");
    for (; checking->at < checking->change_count; checking->at++)
        expect_change(checking, &checking->changes[checking->at], 0, 0);
}

void oracle_check_watchers(struct world *world, const struct model *model, const uint64_t *starts,
                           uint64_t last_zxid)
{
    struct checking checking = {.world = world, .starts = starts, .last_zxid = last_zxid};

    checking.access = model_access(model);
    checking.changes = model_changes(model, &checking.change_count);
    for (size_t i = 0; i < watchers_count(world); i++) {
        size_t from = 0;
        checking.watcher = i;
        checking.received = watchers_received(world, i);
        checking.at = 0;
        checking.position = checking.as_of = 0;
        for (size_t to = 1; to <= checking.received.count; to++) {
            if (!checking.received.events[to - 1].has_id)
                continue;
            check_group(&checking, from, to);
            from = to;
        }
        check_end(&checking);
    }
}
