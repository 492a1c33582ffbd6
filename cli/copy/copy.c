// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/copy/copy.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "cli/client/pages.h"
#include "storage/command/path.h"

// ---- Paths --------------------------------------------------------------------------------------

int copy_compare(const char *a, const char *b)
{
    return path_order(a, strlen(a), b, strlen(b));
}

bool copy_is_below(const char *path, const char *top)
{
    return path_is_within(path, strlen(path), top, strlen(top));
}

bool copy_is_safe_path(const char *path)
{
    const char *at = path;

    while (*at == '/') {
        size_t length = strcspn(++at, "/");
        if (length == 0 || (length <= 2 && strspn(at, ".") >= length))
            return false;
        at += length;
    }
    return *at == '\0' && output_is_plain(path, strlen(path));
}

char *copy_top(const char *typed)
{
    int length = (int)strlen(typed);

    while (length > 0 && typed[length - 1] == '/')
        length--;
    return memory_format("%s%.*s", typed[0] != '/' && length > 0 ? "/" : "", length, typed);
}

const char *copy_path(struct buffer *into, const char *top, const char *path)
{
    buffer_clear(into);
    buffer_printf(into, "%s%s", top, top[0] == '\0' && path[0] == '\0' ? "/" : path);
    return (const char *)into->data;
}

// ---- Items --------------------------------------------------------------------------------------

void copy_keep_only(struct copy *copy, bool (*keeps)(const struct item *item))
{
    size_t kept = 0;

    for (size_t i = 0; i < copy->count; i++) {
        struct item *item = &copy->items[i];
        if (keeps != NULL && keeps(item)) {
            copy->items[kept++] = *item;
            continue;
        }
        free(item->path);
        free(item->file);
        buffer_deinit(&item->value);
        json_object_put(item->acl);
    }
    copy->count = kept;
}

void copy_deinit(struct copy *copy)
{
    copy_keep_only(copy, NULL);
    copy_drop_lists(copy);
    free(copy->items);
    free(copy->lack);
    free(copy->above);
    json_object_put(copy->index);
    *copy = (struct copy){0};
}

// Returns the item whose path is the first `length` bytes of `path`. If there is none, returns NULL
// and sets *at to the index at which to insert it.
static struct item *search(const struct copy *copy, const char *path, size_t length, size_t *at)
{
    *at = 0;
    for (size_t high = copy->count; *at < high;) {
        size_t middle = (*at + high) / 2;
        struct item *item = &copy->items[middle];
        int order = path_order(item->path, strlen(item->path), path, length);
        if (order == 0)
            return item;
        if (order < 0)
            *at = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

struct item *copy_find(const struct copy *copy, const char *path)
{
    return search(copy, path, strlen(path), &(size_t){0});
}

struct item *copy_parent(const struct copy *copy, const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? search(copy, path, (size_t)(slash - path), &(size_t){0}) : NULL;
}

static struct item *insert(struct copy *copy, size_t at, char *path)
{
    if (copy->count == copy->capacity) {
        copy->capacity = 2 * copy->capacity + 16;
        copy->items = memory_realloc(copy->items, copy->capacity * sizeof *copy->items);
    }
    struct item *item = &copy->items[at];
    memmove(item + 1, item, (copy->count++ - at) * sizeof *item);
    *item = (struct item){.path = path};
    return item;
}

struct item *copy_put(struct copy *copy, const char *path)
{
    size_t at;
    struct item *item = search(copy, path, strlen(path), &at);

    return item != NULL ? item : insert(copy, at, memory_string(path));
}

struct item *copy_append(struct copy *copy, const char *path)
{
    return insert(copy, copy->count, memory_string(path));
}

// An export is sorted, so the index is needed only from the first path that is out of order.
struct item *copy_gather(struct copy *copy, const char *path)
{
    if (copy->index == NULL &&
        (copy->count == 0 || copy_compare(copy->items[copy->count - 1].path, path) < 0))
        return copy_append(copy, path);
    if (copy->index == NULL) {
        copy->index = json_object_new_object();
        for (size_t i = 0; i < copy->count; i++)
            json_add_number(copy->index, copy->items[i].path, (int64_t)i);
    }
    if (!json_is_null(copy->index, path))
        return &copy->items[json_number(copy->index, path)];
    json_add_number(copy->index, path, (int64_t)copy->count);
    return copy_append(copy, path);
}

static int compare_items(const void *a, const void *b)
{
    return copy_compare(((const struct item *)a)->path, ((const struct item *)b)->path);
}

void copy_sort(struct copy *copy)
{
    json_object_put(copy->index);
    copy->index = NULL;
    if (copy->count > 0)
        qsort(copy->items, copy->count, sizeof *copy->items, compare_items);
}

// Adds the missing ancestors as `implied`. An ancestor is already present if the previous item is
// that ancestor or below it.
void copy_add_parents(struct copy *copy)
{
    for (size_t i = 0, count = copy->count; i < count; i++) {
        const char *path = copy->items[i].path, *before = i > 0 ? copy->items[i - 1].path : NULL;
        for (int at = 0; path[at] != '\0'; at++) {
            if (path[at] == '/' &&
                (before == NULL || !path_is_within(before, strlen(before), path, (size_t)at)))
                insert(copy, copy->count, memory_format("%.*s", at, path))->implied = true;
        }
    }
    copy_sort(copy);
}

void copy_drop_lists(struct copy *copy)
{
    for (size_t i = 0; i < copy->count; i++) {
        json_object_put(copy->items[i].acl);
        copy->items[i].acl = NULL;
    }
    for (size_t i = 0; i < copy->stray_count; i++) {
        free(copy->strays[i].file);
        free(copy->strays[i].own);
        free(copy->strays[i].path);
    }
    free(copy->strays);
    copy->strays = NULL;
    copy->stray_count = 0;
    copy->has_lists = copy->all_lists = false;
}

void copy_add_stray(struct copy *copy, const char *file, const char *own, const char *path)
{
    size_t count = copy->stray_count++;

    if ((count & (count - 1)) == 0) // the array doubles at each power of two
        copy->strays = memory_realloc(copy->strays, (2 * count + 1) * sizeof *copy->strays);
    copy->strays[count] = (struct stray){memory_string(file), memory_string(own),
                                         path != NULL ? memory_string(path) : NULL};
}

bool copy_is_named(const struct item *item)
{
    return item != NULL && item->left_out == NULL && !item->implied;
}

bool copy_is_denied(const struct item *item)
{
    return item != NULL && item->left_out != NULL && !item->live;
}

bool copy_is_unreadable(const struct item *item)
{
    return copy_is_denied(item) && item->file == NULL && strcmp(item->left_out, COPY_DENIED) == 0;
}

size_t copy_count_named(const struct copy *copy, size_t from)
{
    size_t count = 0;

    for (size_t i = from; i < copy->count; i++)
        count += copy_is_named(&copy->items[i]);
    return count;
}

size_t copy_count_lists(const struct copy *copy)
{
    size_t count = 0;

    for (size_t i = 0; i < copy->count; i++)
        count += copy->items[i].acl != NULL && !copy->items[i].live;
    return count;
}

void copy_report_left_out(const struct copy *copy, const char *top)
{
    struct buffer path = {0};
    size_t count = 0;

    for (size_t i = 0; i < copy->count; i++) {
        const struct item *item = &copy->items[i];
        if (!copy_is_denied(item))
            continue;
        if (copy_is_unreadable(item))
            pages_warn_denied(copy_path(&path, strcmp(top, "/") != 0 ? top : "", item->path));
        else if (count++ < COPY_SHOWN_MAX)
            notify("left out %s%s: %s", brief(item->file != NULL ? item->file : top).text,
                   brief(item->file != NULL ? "" : item->path).text, item->left_out);
    }
    if (count > COPY_SHOWN_MAX)
        notify("left out %zu more", count - COPY_SHOWN_MAX);
    buffer_deinit(&path);
}

void copy_report_strays(const struct copy *copy)
{
    for (size_t i = 0; i < copy->stray_count && i < COPY_SHOWN_MAX; i++)
        notify(
            "%s: the access list for \"%s\" matches no file. Correct its path, or remove the line",
            brief(copy->strays[i].file).text, brief(copy->strays[i].own).text);
    if (copy->stray_count > COPY_SHOWN_MAX)
        notify("%zu more access lists match no file", copy->stray_count - COPY_SHOWN_MAX);
}
