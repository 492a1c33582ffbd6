// SPDX-License-Identifier: Apache-2.0
// Writes a copy into a directory, which may contain an earlier copy.
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"
#include "cli/text/progress.h"
#include "cli/text/source.h"

static bool fail(const char *name)
{
    complain_of_file(name);
    return false;
}

static bool write_file(const char *directory, const char *name, const struct buffer *bytes)
{
    char *whole = memory_format("%s%s", directory, name);
    FILE *file = fopen(whole, "we");
    bool written = file != NULL && source_copy(bytes, file);

    written = (file != NULL && fclose(file) == 0 && written) || fail(whole);
    free(whole);
    return written;
}

// ---- Files that are not in the copy -------------------------------------------------------------

static bool was_written(const struct surplus *surplus, const struct entry *entry)
{
    if (surplus->written == NULL)
        return false;
    return strcmp(entry->name, FILE_VALUE) == 0 ? copy_parent(surplus->written, entry->path) != NULL
                                                : copy_find(surplus->written, entry->path) != NULL;
}

// Counts one entry, and removes it if it is surplus and `removes` is set. Never follows links.
static enum status sweep(void *context, const struct entry *entry)
{
    struct surplus *surplus = context;
    const char *relative = entry->file + strlen(surplus->directory);
    bool own = strcmp(entry->name, FILE_VALUE) == 0
                   ? copy_parent(surplus->copy, entry->path) != NULL
                   : name_is_own(relative + 1);
    enum status status = STATUS_DONE;
    struct stat file;

    surplus->exported |= strcmp(relative, "/" FILE_RECORD) == 0;
    if (own || name_is_left_out(entry->name))
        return STATUS_DONE;
    const struct item *item = copy_find(surplus->copy, entry->path);
    char *name = name_encode(entry->path);
    bool kept = item != NULL && strcmp(name, relative) == 0;
    free(name);
    surplus->shared += kept;
    surplus->count += !kept;
    mode_t kind = lstat(entry->file, &file) == 0 ? file.st_mode & S_IFMT : 0;
    surplus->foreign += !kept && kind != S_IFLNK && !was_written(surplus, entry);
    if ((kept ? !item->live : surplus->whole) && kind == S_IFDIR)
        status = name_each(entry->file, entry->path, true, sweep, surplus);
    if (status == STATUS_DONE && !kept && surplus->removes && remove(entry->file) != 0 &&
        errno != ENOTEMPTY)
        return complain_of_file(entry->file);
    return status;
}

bool copy_find_surplus(struct surplus *surplus)
{
    return access(surplus->directory, F_OK) != 0 ||
           name_each(surplus->directory, "", true, sweep, surplus) == STATUS_DONE;
}

// ---- Values -------------------------------------------------------------------------------------

static bool has_file(const struct item *item)
{
    return item->valued && name_fits(item->path);
}

// Git does not keep empty directories, so a znode with no file below it is a file.
static bool is_directory(const struct copy *copy, size_t at)
{
    size_t i = at + 1;

    while (i < copy->count && copy_is_below(copy->items[i].path, copy->items[at].path)) {
        if (has_file(&copy->items[i++]))
            return true;
    }
    return at == 0;
}

// An earlier copy may have a file where this one has a directory, or the other way round.
static bool write_item(const struct item *item, bool directory, const char *file)
{
    char *value = memory_format("%s/" FILE_VALUE, file);
    bool written = !item->valued || unlink(value) == 0 || errno == ENOENT || errno == ENOTDIR;
    struct stat status;

    free(value);
    if (!written)
        return fail(file);
    bool exists = stat(file, &status) == 0;
    if (exists && S_ISDIR(status.st_mode))
        directory = directory || rmdir(file) != 0;
    else if (directory && ((exists && unlink(file) != 0) || mkdir(file, 0777) != 0))
        return fail(file);
    return (directory && item->value.length == 0) ||
           write_file(file, directory ? "/" FILE_VALUE : "", &item->value);
}

// Reads the file back. Two znodes can share one file through a link, or if the file system ignores
// case.
static bool check_item(const struct item *item, const char *file)
{
    char *value = memory_format("%s/" FILE_VALUE, file);
    struct buffer bytes = {0};
    struct stat status;

    const char *name = stat(file, &status) == 0 && S_ISDIR(status.st_mode) ? value : file;
    bool same = (access(name, F_OK) != 0 || source_read_file(name, &bytes)) &&
                buffer_equal(&bytes, &item->value);
    if (!same)
        notify("%s is also the file of another znode: is it a link?", brief(name).text);
    buffer_deinit(&bytes);
    free(value);
    return same;
}

// ---- FILE_RECORD and FILE_LISTS -----------------------------------------------------------------

struct side_file {
    const struct copy *copy;
    const char *directory;
    struct buffer lines;
};

// See copy_refresh_hidden.
static bool is_only_a_file(const struct item *item)
{
    return item->implied && copy_is_denied(item);
}

// Returns whether the nearest item above the path is denied.
static bool is_below_denied(const struct copy *copy, const char *path)
{
    char *above = memory_string(path);
    const struct item *item = NULL;

    for (char *slash; item == NULL && (slash = strrchr(above, '/')) != NULL;) {
        *slash = '\0';
        item = copy_find(copy, above);
    }
    free(above);
    return copy_is_denied(item);
}

// Keeps the lines for files that remain from an earlier copy. Otherwise an import would create
// those znodes without their access lists, or create a lock that never ends. A znode whose name is
// too long for a file has only its lines; they stay if this copy cannot see the znode.
static const char *keep_earlier(void *context, struct json_object *line, struct json_place *place)
{
    struct side_file *side = context;
    const char *path = json_text(line, "path");
    const struct item *item = copy_find(side->copy, path);
    char *name = name_encode(path), *file = memory_format("%s%s", side->directory, name);
    bool remains = name_fits(path) ? access(file, F_OK) == 0 : is_below_denied(side->copy, path);

    (void)place;
    if ((item == NULL || is_only_a_file(item) || (!item->valued && !json_is_null(line, "acl"))) &&
        remains)
        json_append(&side->lines, json_object_get(line), "\n");
    free(file);
    free(name);
    return NULL;
}

static bool write_lists(const struct copy *copy, const char *directory)
{
    struct side_file lists = {.copy = copy, .directory = directory};
    char *file = memory_format("%s/" FILE_LISTS, directory);
    bool earlier = access(file, F_OK) == 0;

    for (size_t i = 0; i < copy->count; i++) {
        const struct item bare = {.acl = copy->items[i].acl};
        if (bare.acl != NULL)
            json_append(&lists.lines, copy_line_of(&bare, copy->items[i].path), "\n");
    }
    bool written = !earlier || json_read_file(file, "is not an access list", keep_earlier, &lists);
    if (written && (earlier || lists.lines.length > 0))
        written = write_file(file, "", &lists.lines);
    buffer_deinit(&lists.lines);
    free(file);
    return written;
}

// FILE_RECORD has no times or counters, so it changes only when the data does.
static bool write_record(const struct copy *copy, const char *directory, bool complete, bool mixed)
{
    struct side_file record = {.copy = copy, .directory = directory};
    char *file = memory_format("%s/" FILE_RECORD, directory);

    if (access(file, F_OK) == 0)
        json_read_file(file, "is invalid; it and all later lines are dropped", keep_earlier,
                       &record);
    for (size_t i = 0; i < copy->count && (complete || mixed); i++) {
        struct item rest = copy->items[i];
        if (is_only_a_file(&rest))
            continue;
        rest.valued &= !name_fits(rest.path);
        rest.sequence = 0;
        rest.acl = NULL;
        if (rest.valued || rest.null || rest.left_out != NULL || rest.container ||
            rest.ttl_ms > 0 || (mixed && i > 0))
            json_append(&record.lines, copy_line_of(&rest, rest.path), "\n");
    }
    buffer_printf(&record.lines, "{\"complete\":%s%s}\n", complete ? "true" : "false",
                  mixed ? ",\"mixed\":true" : "");
    bool written = write_file(file, "", &record.lines);
    buffer_deinit(&record.lines);
    free(file);
    return written;
}

// Writes the access lists before the values, so that no file of an unfinished export lacks its
// list.
bool copy_write_directory(const struct copy *copy, const char *directory, bool deletes, bool mixed)
{
    struct surplus surplus = {copy, directory, .whole = true, .removes = true};
    bool written = (mkdir(directory, 0777) == 0 || errno == EEXIST || fail(directory)) &&
                   write_record(copy, directory, false, mixed) &&
                   (!deletes || copy_find_surplus(&surplus)) && write_lists(copy, directory);

    for (int pass = 1; pass <= 2; pass++) {
        for (size_t i = 0; i < copy->count && written; i++) {
            const struct item *item = &copy->items[i];
            char *name = name_encode(item->path), *file = memory_format("%s%s", directory, name);
            progress_show("%s: %zu of %zu files", pass == 1 ? "writing" : "checking", i,
                          copy->count);
            if (pass == 1 && (has_file(item) || is_directory(copy, i)))
                written = write_item(item, is_directory(copy, i), file);
            else if (has_file(item))
                written = check_item(item, file);
            free(file);
            free(name);
        }
    }
    return written && write_record(copy, directory, true, mixed);
}
