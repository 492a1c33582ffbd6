// SPDX-License-Identifier: Apache-2.0
// Goes through the transactions newest first, so a run is met at its top. Each deleted znode
// remembers its run. An earlier change below that top finds the run at its own znode or the parent.
#include "api/resources/history/history_batch.h"

#include <stdlib.h>

#include "base/memory.h"
#include "base/needle.h"
#include "storage/command/path.h"

_Static_assert(sizeof(struct batch) <= FOLD_DELETION_BYTES, "the fold reserves this memory");

struct finder {
    struct batches *batches;
    const struct fold *fold;
    size_t begin, end; // the changes of the current transaction
};

static struct batch *batch_at(const struct batches *batches, uint32_t number)
{
    return number > 0 ? (struct batch *)(void *)batches->storage.data + number - 1 : NULL;
}

static uint32_t count_of(const struct batches *batches)
{
    return (uint32_t)(batches->storage.length / sizeof(struct batch));
}

const struct batch *batches_of(const struct batches *batches, size_t index)
{
    const struct batch *batch = batch_at(batches, batches->marks[index].batch);

    return batch != NULL && batch->listed ? batch : NULL;
}

// ---- Grouping -----------------------------------------------------------------------------------

static struct fold_znode *parent_of(const struct fold *fold, const char *path, size_t length)
{
    return length > 1 ? fold_find(fold, path, path_parent_length(path, length)) : NULL;
}

// Returns the number of the growing run that deletes the znode or its parent later, or 0.
static uint32_t run_around(const struct finder *finder, const char *path, size_t length)
{
    const struct fold_znode *znodes[] = {fold_find(finder->fold, path, length),
                                         parent_of(finder->fold, path, length)};

    for (size_t i = 0; i < 2; i++) {
        if (znodes[i] != NULL && znodes[i]->run != 0 &&
            batch_at(finder->batches, znodes[i]->run)->growing)
            return znodes[i]->run;
    }
    return 0;
}

static struct batch describe(const struct finder *finder)
{
    const struct fold *fold = finder->fold;
    struct batch batch = {0};

    for (size_t i = finder->begin; i < finder->end; i++) {
        const struct fold_change *change = &fold->changes[i];
        struct fold_znode *znode = change->znode;
        if (!finder->batches->marks[i].chosen)
            continue;
        const struct history_change plain = fold_plain(fold, change);
        deed_add(&batch.deed, &plain);
        if (batch.head == NULL || znode->path_length < batch.head->znode->path_length)
            batch.head = change;
        if (change->kind != CHANGE_DELETED)
            continue;
        const struct fold_znode *parent = parent_of(fold, znode->path, znode->path_length);
        batch.deletes_subtree |= parent != NULL && parent->deleted_in == finder->end;
        znode->deleted_in = (uint32_t)finder->end;
    }
    return batch;
}

static void stop_runs(const struct finder *finder)
{
    for (size_t i = finder->begin; i < finder->end; i++) {
        const struct fold_znode *znode = finder->fold->changes[i].znode;
        uint32_t run = finder->batches->marks[i].chosen
                           ? run_around(finder, znode->path, znode->path_length)
                           : 0;
        if (run != 0)
            batch_at(finder->batches, run)->growing = false;
    }
}

// Returns the number of the batch or run that the transaction belongs to, or 0.
static uint32_t place(const struct finder *finder)
{
    struct batch own = describe(finder);

    if (own.head == NULL)
        return 0;
    uint32_t number = run_around(finder, own.deed.path, own.deed.path_length);
    struct batch *run = batch_at(finder->batches, number);
    if (run != NULL && deed_extend(&run->deed, &own.deed)) {
        run->deletes_subtree = true;
        return number;
    }
    stop_runs(finder);
    own.growing = deed_ends_run(&own.deed);
    own.deletes_subtree |= own.growing && own.deed.deleted > 1;
    if (!own.growing && !own.deletes_subtree && deed_size(&own.deed) < BATCH_CHANGES)
        return 0;
    buffer_append(&finder->batches->storage, &own, sizeof own);
    return count_of(finder->batches);
}

// A deleted container is not chosen, but it leads its children to the run.
static void group(const struct finder *finder)
{
    const uint32_t number = place(finder);

    for (size_t i = finder->begin; i < finder->end; i++) {
        const struct fold_change *change = &finder->fold->changes[i];
        struct batch_mark *mark = &finder->batches->marks[i];
        struct fold_znode *znode = change->znode;
        if (mark->chosen)
            mark->batch = number;
        if (change->kind == CHANGE_DELETED)
            znode->run =
                mark->chosen ? number : run_around(finder, znode->path, znode->path_length);
    }
}

static uint64_t find_unsure(const struct batches *batches, const struct fold *fold)
{
    for (uint32_t number = 1; fold->unread != 0 && number <= count_of(batches); number++) {
        const struct batch *run = batch_at(batches, number);
        if (run->growing && deed_is_close(&run->deed, fold->changes[fold->count - 1].time_ms))
            return run->deed.last;
    }
    return 0;
}

// ---- Choosing -----------------------------------------------------------------------------------

// Without ?time the period has no end, because the leader's clock may be ahead of this node's.
static bool is_in_period(const struct query *query, const struct fold_change *change,
                         uint64_t start_ms)
{
    return change->time_ms >= start_ms &&
           (!query_has(query, QUERY_TIME) ||
            change->time_ms <= (uint64_t)query->value[QUERY_TIME]) &&
           (!query_has(query, QUERY_AT) || change->zxid <= (uint64_t)query->value[QUERY_AT]);
}

static bool has_text(const struct needle *needle, const char *text, size_t length)
{
    struct needle_match match;

    return needle == NULL || needle_find(needle, text, length, &match);
}

// `needle` is NULL without ?contains.
static void choose(struct batches *batches, const struct fold *fold, const struct needle *needle)
{
    for (size_t i = 0; i < fold->count; i++) {
        const struct history_change change = fold_plain(fold, &fold->changes[i]);
        struct batch_mark *mark = &batches->marks[i];
        struct batch *batch = batch_at(batches, mark->batch);
        if (!mark->chosen)
            continue;
        bool by_user = has_text(needle, change.user, change.user_length);
        mark->chosen = by_user || has_text(needle, change.path, change.path_length);
        if (batch == NULL || batch->listed || !mark->chosen)
            continue;
        const struct deed *deed = &batch->deed;
        batch->listed = batch->deletes_subtree ||
                        (deed_size(deed) >= BATCH_CHANGES &&
                         (by_user || has_text(needle, deed->path, deed->path_length)));
    }
}

void batches_find(struct batches *batches, const struct fold *fold, uint64_t start_ms)
{
    const struct query *query = &fold->request->query;
    struct finder finder = {.batches = batches, .fold = fold};
    struct needle needle;

    *batches = (struct batches){.marks = memory_zalloc((fold->count + 1) * sizeof *batches->marks)};
    for (size_t i = 0; i < fold->count; i++)
        batches->marks[i].chosen = is_in_period(query, &fold->changes[i], start_ms) &&
                                   fold_matters(fold, &fold->changes[i]);
    for (; finder.begin < fold->count; finder.begin = finder.end) {
        finder.end = fold_transaction_end(fold, finder.begin);
        group(&finder);
    }
    batches->unsure = find_unsure(batches, fold);
    if (query_has(query, QUERY_CONTAINS))
        needle_init(&needle, query->contains.data, query->contains.length - 1);
    choose(batches, fold, query_has(query, QUERY_CONTAINS) ? &needle : NULL);
}

void batches_deinit(struct batches *batches)
{
    free(batches->marks);
    buffer_deinit(&batches->storage);
}
