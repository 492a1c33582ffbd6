// SPDX-License-Identifier: Apache-2.0
// GET /v1/history/{path}?summary: the changes of a period for people. A batch (history_batch.h) is
// one item. Znodes and parents that change often get only a few items, so that they cannot crowd
// out the others. Each chosen change is listed, in a batch, or counted in `earlier`, `others` or
// `left_out`.
//
// A transaction is listed whole or not at all. So a count is about changes before its item's zxid,
// and ?at reaches them.
#include <stdlib.h>

#include "api/long_read.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/handlers.h"
#include "api/resources/history/history.h"
#include "api/resources/history/history_batch.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/memory.h"
#include "storage/command/path.h"

enum {
    ZNODE_ITEMS_MAX = 3,
    TOP_ITEMS_MAX = 20, // for the requested znode itself
    CHILDREN_MAX = 10,
    COUNTS_BYTES = 40, // reserved for the counts and the end of each item
    ENDING_BYTES = 64, // reserved for the text after the last item
};

// Counts what is listed for one znode, or for the children of one parent.
struct tally {
    uint32_t listed;   // for a znode: changes; for a parent: children
    uint32_t unlisted; // changes that are only counted
    uint32_t carrier;  // index of the item that reports `unlisted`; it is newer than all of them
};

struct item {
    size_t end;                         // offset in selection.text
    const struct tally *znode, *parent; // NULL for a batch
};

struct selection {
    struct request *request;
    const struct fold *fold;
    const struct batches *batches;
    uint32_t limit;
    uint64_t next_at; // the changes up to this zxid are only counted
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

static void write_batch(struct json_writer *json, const struct deed *deed)
{
    json_key(json, "batch");
    json_open(json, '{');
    json_member_text(json, "path", deed->path, deed->path_length);
    json_member_number(json, "first", deed->first);
    json_member_number(json, "last", deed->last);
    json_member_number(json, "created", deed->created);
    json_member_number(json, "changed", deed->changed);
    json_member_number(json, "deleted", deed->deleted);
    json_close(json, '}');
}

// Returns whether the reply has room for the item.
static bool write_item(struct selection *selection, size_t index)
{
    const struct request *request = selection->request;
    const struct fold_change *change = &selection->fold->changes[index];
    const struct history_change item = fold_plain(selection->fold, change);
    const struct batch *batch = batches_of(selection->batches, index);
    struct json_writer json = {.into = &selection->text, .comma = selection->count > 0};
    size_t rest = request->reply.body.length + (selection->count + 1) * COUNTS_BYTES + ENDING_BYTES;
    struct znode value;

    history_open_item(&json, &item);
    if (!selection->values_left_out && fold_before(selection->fold, change, &value))
        write_value(&json, "before", &value);
    if (!selection->values_left_out && fold_after(selection->fold, change, &value))
        write_value(&json, "after", &value);
    if (batch != NULL)
        write_batch(&json, &batch->deed);
    return selection->text.length + rest <= request->service->limits.page_bytes;
}

// Like write_item, but omits the values when space runs out.
static bool fit_item(struct selection *selection, size_t index)
{
    size_t start = selection->text.length;

    if (write_item(selection, index))
        return true;
    selection->text.length = start;
    selection->values_left_out = true;
    return write_item(selection, index);
}

// ---- Tallies ------------------------------------------------------------------------------------

struct place {
    uint64_t key, parent_key;
    struct tally *znode, *parent; // NULL: nothing is listed
    bool is_top;
};

// The seed is random, so two paths get the same key in fewer than 1 in 10^8 requests. A collision
// would only merge their counts.
static struct place place_of(const struct selection *selection, size_t index)
{
    const struct fold_znode *znode = selection->fold->changes[index].znode;
    struct place place = {.is_top = znode->path_length == selection->request->path_length};
    size_t parent_length = place.is_top ? 0 : path_parent_length(znode->path, znode->path_length);

    place.key = hash64(znode->path, znode->path_length, selection->fold->seed) | 1;
    place.parent_key = hash64(znode->path, parent_length, selection->fold->seed) | 1;
    place.znode = map_get(&selection->znodes, place.key);
    place.parent = map_get(&selection->parents, place.parent_key);
    return place;
}

static bool is_crowded(struct place place)
{
    if (place.znode != NULL)
        return place.znode->listed >= (place.is_top ? TOP_ITEMS_MAX : ZNODE_ITEMS_MAX);
    return place.parent != NULL && place.parent->listed >= CHILDREN_MAX;
}

static struct tally *new_tally(struct map *tallies, uint64_t key)
{
    struct tally *tally = memory_zalloc(sizeof *tally);

    map_put(tallies, key, tally);
    return tally;
}

static void count_listed(struct selection *selection, struct place place, struct item *item)
{
    if (place.parent == NULL)
        place.parent = new_tally(&selection->parents, place.parent_key);
    if (place.znode == NULL) {
        place.znode = new_tally(&selection->znodes, place.key);
        place.parent->listed++;
    }
    place.znode->listed++;
    if (place.znode->unlisted == 0)
        place.znode->carrier = selection->count;
    if (place.parent->unlisted == 0)
        place.parent->carrier = selection->count;
    item->znode = place.znode;
    item->parent = place.parent;
}

static void count_unlisted(struct selection *selection, struct place place)
{
    if (place.znode != NULL)
        place.znode->unlisted++;
    else if (is_crowded(place))
        place.parent->unlisted++;
    else
        selection->left_out++;
}

static void free_tallies(struct map *tallies)
{
    uint64_t key;
    void *tally;

    for (size_t at = 0; map_next(tallies, &at, &key, &tally);)
        free(tally);
    map_deinit(tallies);
}

// ---- Choosing the items -------------------------------------------------------------------------

static bool is_item(const struct selection *selection, size_t index)
{
    const struct batch *batch = batches_of(selection->batches, index);

    return batch != NULL ? batch->head == &selection->fold->changes[index]
                         : selection->batches->marks[index].chosen;
}

static bool is_worth_listing(const struct selection *selection, size_t begin, size_t end)
{
    for (size_t i = begin; i < end; i++) {
        if (is_item(selection, i) &&
            (batches_of(selection->batches, i) != NULL || !is_crowded(place_of(selection, i))))
            return true;
    }
    return false;
}

static void count_transaction(struct selection *selection, size_t begin, size_t end)
{
    for (size_t i = begin; i < end; i++) {
        const struct batch *batch = batches_of(selection->batches, i);
        if (is_item(selection, i) && batch != NULL)
            selection->left_out += deed_size(&batch->deed);
        else if (is_item(selection, i))
            count_unlisted(selection, place_of(selection, i));
    }
}

// Returns whether the reply has room for it. The first few items of a page are accepted at any
// size, so that each page makes progress. Only ?contains gives a transaction more than these.
static bool list_transaction(struct selection *selection, size_t begin, size_t end)
{
    const bool is_first = selection->count == 0;
    bool fits = true;

    for (size_t i = begin; i < end; i++) {
        if (!is_item(selection, i))
            continue;
        if (!fits && selection->count >= BATCH_CHANGES) {
            selection->left_out++;
            continue;
        }
        fits = fit_item(selection, i) && fits;
        struct item item = {.end = selection->text.length};
        if (batches_of(selection->batches, i) == NULL)
            count_listed(selection, place_of(selection, i), &item);
        buffer_append(&selection->items, &item, sizeof item);
        selection->count++;
    }
    return fits || is_first;
}

// Chooses the items after selection->next_at, and returns 0. If they are too many, it returns the
// `next_at` to start again with. That is the last one outside all runs. If the first items overlap
// with a run, they may exceed the limit; only the size of the reply ends a page inside a run.
static uint64_t select_items(struct selection *selection)
{
    const struct fold *fold = selection->fold;
    uint64_t run_first = UINT64_MAX, page_end = 0;

    for (size_t begin = 0, end; begin < fold->count; begin = end) {
        const uint64_t zxid = fold->changes[begin].zxid;
        end = fold_transaction_end(fold, begin);
        if (zxid <= selection->next_at || !is_worth_listing(selection, begin, end)) {
            count_transaction(selection, begin, end);
            continue;
        }
        if (selection->count > 0 && zxid < run_first)
            page_end = zxid;
        bool fits = list_transaction(selection, begin, end);
        bool is_enough = selection->count > selection->limit || zxid <= selection->batches->unsure;
        if (!fits || (is_enough && page_end != 0))
            return page_end != 0 ? page_end : zxid;
        for (size_t i = begin; i < end; i++) {
            const struct batch *batch = batches_of(selection->batches, i);
            if (batch != NULL && batch->deed.first < run_first)
                run_first = batch->deed.first;
        }
    }
    return 0;
}

static void selection_deinit(struct selection *selection)
{
    free_tallies(&selection->znodes);
    free_tallies(&selection->parents);
    buffer_deinit(&selection->items);
    buffer_deinit(&selection->text);
}

// ---- The reply ----------------------------------------------------------------------------------

static void write_count(struct json_writer *json, const char *name, const struct tally *tally,
                        uint32_t item)
{
    if (tally != NULL && tally->carrier == item && tally->unlisted > 0)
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

static void write_summary(struct request *request, const struct fold *fold,
                          const struct batches *batches, uint64_t start_ms)
{
    const struct list_page *list = request->kept;
    const struct selection empty = {
        .request = request, .fold = fold, .batches = batches, .limit = list->most};
    struct selection selection = empty;
    bool complete = fold->from_time_ms <= start_ms;
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    json_member_boolean(&json, "complete", complete);
    json_member_number(&json, "from_time", complete ? start_ms : fold->from_time_ms);
    json_key(&json, "changes");
    json_open(&json, '[');
    uint64_t next_at = select_items(&selection);
    if (next_at != 0) {
        selection_deinit(&selection);
        selection = empty;
        selection.next_at = next_at;
        select_items(&selection);
    }
    write_items(&selection, &request->reply.body);
    json_close(&json, ']');
    json_member_number(&json, "left_out", selection.left_out);
    if (next_at != 0 || fold->unread != 0)
        json_member_number(&json, "next_at", next_at != 0 ? next_at : fold->unread);
    denied_write(&fold->denied, &json);
    json_close(&json, '}');
    json_end(&json);
    selection_deinit(&selection);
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
    const uint64_t start_ms = start_of_period(&request->query);
    struct batches batches;
    struct fold fold;

    enum error error = fold_read(&fold, request, view, start_ms);
    if (error == ERROR_OK) {
        batches_find(&batches, &fold, start_ms);
        write_summary(request, &fold, &batches, start_ms);
        batches_deinit(&batches);
    } else {
        reply_problem(request, &(struct problem){.error = error});
    }
    fold_deinit(&fold);
}

static void answer(struct request *request, struct view *view)
{
    long_read(request, view, work, NULL);
}

// ---- The request --------------------------------------------------------------------------------

static enum error check_query(const struct query *query, struct problem *problem)
{
    if (query_has(query, QUERY_CURSOR))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"summary\" excludes \"cursor\"; give its \"next_at\" as \"at\"");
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
