// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/copy/hidden.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/memory.h"
#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"

enum status copy_load_named(struct call *call, const char *top, const struct copy *other,
                            struct copy *copy)
{
    enum status status = STATUS_DONE;

    for (size_t i = 0; i < other->count && status == STATUS_DONE; i++) {
        const char *path = other->items[i].path;
        if (copy_is_denied(copy_parent(copy, path)) && copy_find(copy, path) == NULL)
            status = copy_load_below(call, top, path, copy);
    }
    return status;
}

// ---- Files below a denied znode -----------------------------------------------------------------

struct refreshing {
    struct call *call;
    const char *top;
    struct copy *copy;
    size_t old; // files whose znodes may not be read
};

static void warn_of_old(struct refreshing *refreshing, const char *file)
{
    if (refreshing->old++ < COPY_SHOWN_MAX)
        notify("%s may have an old value, because you may not read its znode; the file stays",
               brief(file).text);
}

static enum status refresh(void *context, const struct entry *entry)
{
    struct refreshing *refreshing = context;

    if (strcmp(entry->name, FILE_VALUE) == 0)
        warn_of_old(refreshing, entry->file);
    if (name_is_own(entry->name) || name_is_left_out(entry->name) ||
        !copy_is_safe_path(entry->path))
        return STATUS_DONE;
    enum status status =
        copy_load_below(refreshing->call, refreshing->top, entry->path, refreshing->copy);
    struct item *item = copy_find(refreshing->copy, entry->path);
    if (copy_is_denied(item))
        item->implied = true;
    return status;
}

// New items follow their parent, so the loop reaches them too.
enum status copy_refresh_hidden(struct call *call, const char *top, const char *directory,
                                struct copy *copy)
{
    struct refreshing refreshing = {.call = call, .top = top, .copy = copy};
    enum status status = STATUS_DONE;
    struct stat found;

    for (size_t i = 0; i < copy->count && status == STATUS_DONE; i++) {
        const char *path = copy->items[i].path;
        if (!copy_is_denied(&copy->items[i]))
            continue;
        char *name = name_encode(path), *file = memory_format("%s%s", directory, name);
        bool exists = lstat(file, &found) == 0;
        if (exists && S_ISDIR(found.st_mode))
            status = name_each(file, path, true, refresh, &refreshing);
        else if (exists)
            warn_of_old(&refreshing, file);
        free(file);
        free(name);
    }
    if (refreshing.old > COPY_SHOWN_MAX)
        notify("%zu more files may have old values", refreshing.old - COPY_SHOWN_MAX);
    return status;
}
