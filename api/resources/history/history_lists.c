// SPDX-License-Identifier: Apache-2.0
// Access lists in an undo. No history records their changes, so an undo does not take them back. It
// only makes sure that a znode that it restores is no more open than it was.
#include "api/resources/history/history_lists.h"

#include <string.h>

#include "api/access/visible.h"
#include "storage/command/acl.h"
#include "storage/command/path.h"
#include "storage/view/lists.h"

bool lists_equal(struct acl a, struct acl b)
{
    return a.length == b.length && (a.length == 0 || memcmp(a.data, b.data, a.length) == 0);
}

// ---- The list of a restored znode ---------------------------------------------------------------

// Returns the permissions that a list gives to the identity of `client`, by name or as anyone.
static uint32_t given_to(struct acl list, const struct acl_entry *client)
{
    uint32_t given = list.length == 0 ? PERMISSIONS_ALL : 0;
    struct acl_entry entry;

    while (acl_next(&list, &entry)) {
        if (entry.scheme == SCHEME_WORLD ||
            (entry.scheme == client->scheme && entry.id_length == client->id_length &&
             memcmp(entry.id, client->id, entry.id_length) == 0))
            given |= entry.permissions & PERMISSIONS_ALL;
    }
    return given;
}

uint32_t lists_gained(struct acl earlier, struct acl later)
{
    struct acl_entry entry = {.scheme = SCHEME_WORLD};
    uint32_t gained = later.length == 0 ? ~given_to(earlier, &entry) : 0;

    while (acl_next(&later, &entry))
        gained |= entry.permissions & ~given_to(earlier, &entry);
    return gained & PERMISSIONS_ALL;
}

static struct acl no_more_open(struct acl earlier, struct acl later)
{
    return lists_gained(earlier, later) != 0 ? earlier : later;
}

struct acl lists_choose(const struct trail *trail, const struct trail_step *step,
                        const struct znode *then, const struct znode *now)
{
    const struct trail_lists lists = trail_lists(trail, step);
    struct acl list = lists.then != 0 ? trail_list(trail, lists.then) : then->acl;

    if (lists.at_deletion != 0)
        list = no_more_open(list, trail_list(trail, lists.at_deletion));
    return now != NULL ? no_more_open(list, now->acl) : list;
}

// ---- Changes of lists ---------------------------------------------------------------------------

struct marking {
    struct trail *trail;
    enum error error;
};

static bool mark(void *context, const struct list_change *change)
{
    struct marking *marking = context;
    struct trail *trail = marking->trail;
    const struct query *query = &trail->request->query;
    struct trail_step *step = trail_find(trail, change->path, change->path_length);

    if (step == NULL || lists_equal(change->before, change->after))
        return true;
    if (query_has(query, QUERY_SEEN) && change->zxid > (uint64_t)query->value[QUERY_SEEN])
        step->list_is_newer = true;
    if (step->kind == CHANGE_CREATED || trail_lists(trail, step).then != 0 ||
        change->zxid > step->zxid)
        return true;
    step->hidden |= !acl_permits(change->before, &trail->request->auth.principal, change->path,
                                 change->path_length, PERMISSION_READ);
    marking->error = trail_keep_list_then(trail, step, change->before);
    return marking->error == ERROR_OK;
}

// Returns whether the znode's list was set after its last change. This needs no log of lists.
static bool was_set_later(const struct trail *trail, const struct trail_step *step)
{
    struct znode now;

    return !step->hidden &&
           view_get(trail->view, trail_path(trail, step), step->path_length, false, &now) ==
               ERROR_OK &&
           now.stat.mzxid == step->latest && now.stat.aversion != trail_lists(trail, step).aversion;
}

enum error lists_mark(struct trail *trail)
{
    const struct query *query = &trail->request->query;
    struct marking marking = {.trail = trail};

    enum error error = view_list_changes(trail->view, trail->at, mark, &marking);
    if (query_has(query, QUERY_SEEN) &&
        view_lists_from(trail->view) > (uint64_t)query->value[QUERY_SEEN]) {
        for (size_t i = 0; i < trail->count; i++)
            trail->steps[i].list_is_newer |= was_set_later(trail, &trail->steps[i]);
    }
    return error != ERROR_OK ? error : marking.error;
}

// ---- ?last --------------------------------------------------------------------------------------

struct search {
    const struct trail *trail;
    const char *path; // of the newest change that counts; NULL: none
    size_t length;
};

// As in a history, leases, containers and ephemerals below the top do not count. Nor does a list
// that was set together with the value, as an undo does.
static bool find_newest(void *context, const struct list_change *change)
{
    struct search *search = context;
    const struct request *request = search->trail->request;
    struct znode now;

    if (!path_is_within(change->path, change->path_length, request_path(request),
                        request->path_length) ||
        lists_equal(change->before, change->after))
        return true;
    enum error error =
        view_get(search->trail->view, change->path, change->path_length, false, &now);
    if ((error != ERROR_OK && error != ERROR_NO_AUTH) || now.stat.mzxid == change->zxid ||
        (now.kind != ZNODE_PERSISTENT && change->path_length != request->path_length))
        return true;
    search->path = change->path;
    search->length = change->path_length;
    return true;
}

static void find_by_aversion(struct search *search)
{
    const struct trail *trail = search->trail;

    for (size_t i = 0; i < trail->count && search->path == NULL; i++) {
        const struct trail_step *step = &trail->steps[i];
        if (step->zxid == trail->at + 1 && !trail_expires(trail, step) &&
            was_set_later(trail, step)) {
            search->path = trail_path(trail, step);
            search->length = step->path_length;
        }
    }
}

enum error lists_check_last(const struct trail *trail, uint64_t after, struct problem *problem)
{
    const struct request *request = trail->request;
    const struct principal *user = &request->auth.principal;
    uint64_t start = visible_past_start(user, trail->view);
    struct search search = {.trail = trail};

    enum error error =
        view_list_changes(trail->view, after > start ? after : start, find_newest, &search);
    if (view_lists_from(trail->view) > after)
        find_by_aversion(&search);
    if (error != ERROR_OK || search.path == NULL)
        return error;
    bool shown = visible_name(user, trail->view, request->path_length, search.path, search.length);
    size_t length = shown ? search.length : request->path_length;
    return problem_set(problem, ERROR_HISTORY_GONE,
                       "the last change set the access list of %s%.*s, and lists are not undone; "
                       "set it with PUT /v1/acl/PATH, or undo earlier changes with \"at\" (curlew "
                       "undo --to)",
                       shown ? "" : "a znode below ", (int)(length < 250 ? length : 250),
                       shown ? search.path : request_path(request));
}
