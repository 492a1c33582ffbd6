// SPDX-License-Identifier: Apache-2.0
// The first check looks for the old values in the history. Later checks compare a digest.
#include "api/watching/entry_values.h"

#include <stdlib.h>
#include <string.h>

#include "api/access/access.h"
#include "base/hash.h"
#include "storage/state/lock_entries.h"
#include "storage/view/changes.h"
#include "storage/view/lists.h"

enum {
    CHILDREN_MAX = 200000,   // no reply lists a lock or group that has more
    VALUE_MAX = 4096,        // a longer value differs whenever it is set
    SEARCHED_BYTES = 2 << 20 // of the history
};

// An entry that was set after `since`.
struct suspect {
    uint64_t path_hash; // first, for by_hash
    uint64_t value_hash;
    bool same; // as the newest value that the history has up to `since`
};

struct scan {
    const struct request *request;
    struct view *view;
    uint64_t since;
    uint64_t digest;
    uint32_t children;
    struct buffer path;     // scratch
    struct buffer suspects; // array of struct suspect
    bool flipped;           // a list has hidden or revealed a child after `since`
    enum error error;
};

static int by_hash(const void *a, const void *b)
{
    const uint64_t *left = a, *right = b;

    return (*left > *right) - (*left < *right);
}

static bool is_entry(const struct znode *child)
{
    struct lock_entry_name name;

    return child->kind == ZNODE_EPHEMERAL ||
           lock_entry_name_read(child->name, child->name_length, &name);
}

static bool add_child(void *context, const struct znode *child)
{
    struct scan *scan = context;
    struct suspect entry = {.value_hash = child->stat.mzxid};
    struct znode node;

    if (++scan->children > CHILDREN_MAX)
        return false;
    if (!is_entry(child) || !access_reads_child(scan->request, request_path(scan->request),
                                                scan->request->path_length, child, &scan->path))
        return true;
    if (child->stat.data_length <= VALUE_MAX) {
        scan->error =
            view_get(scan->view, (const char *)scan->path.data, scan->path.length, true, &node);
        if (scan->error != ERROR_OK)
            return false;
        entry.value_hash = hash64(node.data, node.stat.data_length, 0);
    }
    scan->digest = hash64(&entry.value_hash, sizeof entry.value_hash, scan->digest);
    if (child->stat.mzxid > scan->since) {
        entry.path_hash = hash64(scan->path.data, scan->path.length, 0);
        buffer_append(&scan->suspects, &entry, sizeof entry);
    }
    return true;
}

static bool compare_old_value(void *context, const struct change *change)
{
    struct scan *scan = context;
    uint64_t hash = hash64(change->path, change->path_length, 0);

    if (change->zxid > scan->since)
        return false;
    struct suspect *entry = bsearch(&hash, scan->suspects.data,
                                    scan->suspects.length / sizeof *entry, sizeof *entry, by_hash);
    if (entry != NULL)
        entry->same = !change->hidden && !change->data_left_out &&
                      hash64(change->data, change->data_length, 0) == entry->value_hash;
    return true;
}

static enum error search_history(struct scan *scan, bool *differs)
{
    struct suspect *suspects = (struct suspect *)(void *)scan->suspects.data;
    size_t count = scan->suspects.length / sizeof *suspects;
    uint64_t after = view_history_start(scan->view);

    *differs = count > 0;
    if (count == 0 || after >= scan->since)
        return ERROR_OK;
    qsort(suspects, count, sizeof *suspects, by_hash);
    enum error error = view_changes_back(scan->view, scan->since, SEARCHED_BYTES, &after);
    if (error == ERROR_OK)
        error = view_changes(scan->view, after, compare_old_value, scan);
    while (count > 0 && suspects[count - 1].same)
        count--;
    *differs = count > 0;
    return error;
}

static bool find_flip(void *context, const struct list_change *change)
{
    struct scan *scan = context;
    size_t length = scan->request->path_length;

    scan->flipped = change->flips && change->path_length > length &&
                    path_parent_length(change->path, change->path_length) == length &&
                    memcmp(change->path, request_path(scan->request), length) == 0;
    return !scan->flipped;
}

enum error entry_values_differ(struct entry_values *values, const struct request *request,
                               struct view *view, uint64_t since, bool *differs)
{
    struct scan scan = {.request = request, .view = view, .since = since};
    struct znode parent;
    bool more;

    enum error error = view_children(view, request_path(request), request->path_length, NULL, 0,
                                     false, add_child, &scan, &parent, &more);
    if (error == ERROR_OK)
        error = scan.error;
    *differs = scan.digest != values->digest;
    if (error == ERROR_OK && !values->known)
        error = search_history(&scan, differs);
    if (error == ERROR_OK && !values->known && !*differs)
        error = view_list_changes(view, since, find_flip, &scan);
    *differs |= scan.flipped;
    *values = (struct entry_values){.known = true, .digest = scan.digest};
    buffer_deinit(&scan.path);
    buffer_deinit(&scan.suspects);
    return error;
}
