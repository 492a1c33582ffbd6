// SPDX-License-Identifier: Apache-2.0
// In tree order, '/' sorts before every other byte, and a path before those that it is a prefix of.
// So the only watched path that can cover a path is the greatest one that does not sort after it.
#include "api/watching/filter.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/command/path.h"

static int compare(const void *a, const void *b)
{
    const struct filter_path *first = a;
    const struct filter_path *second = b;

    return path_order(first->path, first->length, second->path, second->length);
}

static bool covers(const struct filter_path *above, const char *path, size_t length, bool recursive)
{
    return (recursive || length == above->length) &&
           path_is_within(path, length, above->path, above->length);
}

void filter_init(struct filter *filter, const char *names, size_t count, bool recursive)
{
    struct filter_path *kept = memory_alloc(count * sizeof *kept);
    size_t kept_count = 0;

    for (size_t i = 0; i < count; i++) {
        kept[i] = (struct filter_path){.path = names, .length = strlen(names)};
        names += kept[i].length + 1;
    }
    qsort(kept, count, sizeof *kept, compare);
    for (size_t i = 0; i < count; i++) {
        bool covered = kept_count > 0 &&
                       covers(&kept[kept_count - 1], kept[i].path, kept[i].length, recursive);
        if (!covered)
            kept[kept_count++] = kept[i];
    }
    *filter = (struct filter){.paths = kept, .count = kept_count, .recursive = recursive};
}

void filter_deinit(struct filter *filter)
{
    free(filter->paths);
}

long filter_find(const struct filter *filter, const char *path, size_t length)
{
    size_t low = 0;
    size_t high = filter->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct filter_path *at = &filter->paths[middle];
        if (path_order(at->path, at->length, path, length) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    if (low > 0 && covers(&filter->paths[low - 1], path, length, filter->recursive))
        return (long)low - 1;
    return FILTER_NONE;
}
