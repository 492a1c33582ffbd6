// SPDX-License-Identifier: Apache-2.0
// GET /v1/history/{path}?summary: the changes of a period in one reply. Znodes and parents that
// change often get only a few items, so that they cannot crowd out the others. Each change in the
// period that fold_matters accepts is listed, or counted in `earlier`, `others` or `left_out`.
#include <stdlib.h>

#include "api/long_read.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/handlers.h"
#include "api/resources/history/history.h"
#include "api/resources/history/history_fold.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/memory.h"
#include "storage/command/path.h"

enum {
    ZNODE_ITEMS_MAX = 3,
    TOP_ITEMS_MAX = 20, // for the requested znode itself
    CHILDREN_MAX = 10,
    COUNTS_BYTES = 40, // reserved for the counts and the end of each item
    ENDING_BYTES = 32, // reserved for the text after the last item
};

// Counts what is listed for one znode, or for the children of one parent.
struct tally {
    uint32_t listed;   // for a znode: changes; for a parent: children
    uint32_t unlisted; // changes that are only counted
    uint32_t oldest;   // index of the item that reports `unlisted`
};

struct item {
    size_t end; // offset in selection.text
    const struct tally *znode, *parent;
};

struct selection {
    struct request *request;
    struct fold fold;
    uint64_t start_ms; // of the period
    uint32_t limit;
    uint32_t count;
    uint32_t left_out;
    bool values_left_out; // because the reply has no room for more
    struct map znodes;    // tallies, by the hash of the path
    struct map parents;
    struct buffer items;
    struct buffer text; // the items, as JSON objects without their closing braces
};

// ---- Items --------------------------------------------------------------------------------------

static void write_value(struct json_writer *json, const char *name, const struct znode *value)
{
    json_key(json, name);
    json_open(json, '{');
    reply_write_data(json, value, ENCODING_AUTO);
    json_close(json, '}');
}

static void write_item(struct selection *selection, const struct fold_change *change)
{
    struct json_writer json = {.into = &selection->text, .comma = selection->count > 0};
    struct history_change item = {.zxid = change->zxid,
                                  .time_ms = change->time_ms,
                                  .kind = change->kind,
                                  .path = change->znode->path,
                                  .path_length = change->znode->path_length,
                                  .version = change->version};
    struct znode value;

    item.user = fold_user(&selection->fold, change, &item.user_length);
    history_open_item(&json, &item);
    if (!selection->values_left_out && fold_before(&selection->fold, change, &value))
        write_value(&json, "before", &value);
    if (!selection->values_left_out && fold_after(&selection->fold, change, &value))
        write_value(&json, "after", &value);
}

// Writes the item if it fits into the reply. Otherwise writes nothing and returns false.
static bool try_item(struct selection *selection, const struct fold_change *change)
{
    const struct request *request = selection->request;
    size_t start = selection->text.length;
    size_t rest = request->reply.body.length + (selection->count + 1) * COUNTS_BYTES + ENDING_BYTES;

    write_item(selection, change);
    if (selection->text.length + rest <= request->service->limits.page_bytes)
        return true;
    selection->text.length = start;
    return false;
}

// When space runs out, it first omits the values, and then ends the list.
static bool fit_item(struct selection *selection, const struct fold_change *change)
{
    if (selection->count == selection->limit)
        return false;
    if (try_item(selection, change))
        return true;
    selection->values_left_out = true;
    if (try_item(selection, change))
        return true;
    selection->limit = selection->count;
    return false;
}

// ---- Choosing the items -------------------------------------------------------------------------

// The seed is random, so two paths get the same key in fewer than 1 in 10^8 requests. A collision
// would only merge their counts.
static uint64_t key_of(const struct selection *selection, const char *path, size_t length)
{
    return hash64(path, length, selection->fold.seed) | 1;
}

static struct tally *new_tally(struct map *tallies, uint64_t key)
{
    struct tally *tally = memory_zalloc(sizeof *tally);

    map_put(tallies, key, tally);
    return tally;
}

static void take(struct selection *selection, const struct fold_change *change)
{
    const char *path = change->znode->path;
    size_t length = change->znode->path_length;
    bool is_top = length == selection->request->path_length;
    uint64_t key = key_of(selection, path, length);
    uint64_t parent_key = key_of(selection, path, is_top ? 0 : path_parent_length(path, length));
    struct tally *znode = map_get(&selection->znodes, key);
    struct tally *parent = map_get(&selection->parents, parent_key);

    if (znode == NULL && parent != NULL && parent->listed == CHILDREN_MAX) {
        parent->unlisted++;
        return;
    }
    bool has_enough = znode != NULL && znode->listed == (is_top ? TOP_ITEMS_MAX : ZNODE_ITEMS_MAX);
    if (has_enough || !fit_item(selection, change)) {
        if (znode != NULL)
            znode->unlisted++;
        else
            selection->left_out++;
        return;
    }
    if (parent == NULL)
        parent = new_tally(&selection->parents, parent_key);
    if (znode == NULL) {
        znode = new_tally(&selection->znodes, key);
        parent->listed++;
    }
    znode->listed++;
    znode->oldest = parent->oldest = selection->count++;
    const struct item item = {.end = selection->text.length, .znode = znode, .parent = parent};
    buffer_append(&selection->items, &item, sizeof item);
}

// ---- The reply ----------------------------------------------------------------------------------

static void write_count(struct json_writer *json, const char *name, const struct tally *tally,
                        uint32_t item)
{
    if (tally->oldest == item && tally->unlisted > 0)
        json_member_number(json, name, tally->unlisted);
}

static void write_items(const struct selection *selection, struct buffer *body)
{
    const struct item *items = (const struct item *)(void *)selection->items.data;
    size_t start = 0;

    for (uint32_t i = 0; i < selection->count; start = items[i++].end) {
        struct json_writer json = {.into = body, .comma = true};
        buffer_append(body, selection->text.data + start, items[i].end - start);
        write_count(&json, "earlier", items[i].znode, i);
        write_count(&json, "others", items[i].parent, i);
        json_close(&json, '}');
    }
}

static void write_summary(struct selection *selection)
{
    struct request *request = selection->request;
    const struct query *query = &request->query;
    const struct fold *fold = &selection->fold;
    bool has_end = query_has(query, QUERY_TIME);
    uint64_t start_ms = selection->start_ms, end_ms = (uint64_t)query->value[QUERY_TIME];
    bool complete = fold->from_time_ms <= start_ms;
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    json_member_boolean(&json, "complete", complete);
    json_member_number(&json, "from_time", complete ? start_ms : fold->from_time_ms);
    json_key(&json, "changes");
    json_open(&json, '[');
    // Without ?time the period has no end, because the leader's clock may be ahead of this node's.
    for (size_t i = 0; i < fold->count; i++) {
        const struct fold_change *change = &fold->changes[i];
        if (change->time_ms >= start_ms && (!has_end || change->time_ms <= end_ms) &&
            fold_matters(fold, change))
            take(selection, change);
    }
    write_items(selection, &request->reply.body);
    json_close(&json, ']');
    json_member_number(&json, "left_out", selection->left_out);
    denied_write(&fold->denied, &json);
    json_close(&json, '}');
    json_end(&json);
}

static void free_tallies(struct map *tallies)
{
    uint64_t key;
    void *tally;

    for (size_t at = 0; map_next(tallies, &at, &key, &tally);)
        free(tally);
    map_deinit(tallies);
}

static uint64_t start_of_period(const struct query *query)
{
    uint64_t end_ms =
        query_has(query, QUERY_TIME) ? (uint64_t)query->value[QUERY_TIME] : clock_wall_ms();
    uint64_t period_ms = (uint64_t)query->value[QUERY_SINCE];

    return period_ms > 0 && period_ms < end_ms ? end_ms - period_ms : 0;
}

static void work(struct request *request, struct view *view)
{
    const struct list_page *list = request->kept;
    struct selection selection = {
        .request = request, .start_ms = start_of_period(&request->query), .limit = list->most};

    enum error error = fold_read(&selection.fold, request, view, selection.start_ms);
    if (error == ERROR_OK)
        write_summary(&selection);
    else
        reply_problem(request, &(struct problem){.error = error});
    fold_deinit(&selection.fold);
    free_tallies(&selection.znodes);
    free_tallies(&selection.parents);
    buffer_deinit(&selection.items);
    buffer_deinit(&selection.text);
}

static void answer(struct request *request, struct view *view)
{
    long_read(request, view, work, NULL);
}

// ---- The request --------------------------------------------------------------------------------

static enum error check_query(const struct query *query, struct problem *problem)
{
    if (query_has(query, QUERY_CURSOR) || query_has(query, QUERY_AT))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"summary\" excludes \"cursor\" and \"at\"; use \"time\" to see "
                           "older changes");
    if (query_has(query, QUERY_SINCE) && query->value[QUERY_SINCE] == 0)
        return problem_set(problem, ERROR_BAD_QUERY,
                           "with \"summary\", \"since\" must be a duration, such as 24h");
    return ERROR_OK;
}

void history_get(struct request *request)
{
    struct problem problem = {0};

    if (!request->query.value[QUERY_SUMMARY]) {
        history_page_get(request);
        return;
    }
    struct list_page *list = request_keep(request, sizeof *list, list_page_deinit);
    if (check_query(&request->query, &problem) != ERROR_OK ||
        history_parse(request, list, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        read_then(request, answer);
}
