// SPDX-License-Identifier: Apache-2.0
// Reads a directory into a copy. A skipped file stays in the copy, marked as left out, so that
// --delete does not delete its znode.
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/memory.h"
#include "cli/copy/copy_facts.h"
#include "cli/copy/copy_files.h"
#include "cli/text/progress.h"
#include "cli/text/source.h"

struct folder {
    struct copy *copy;
    const struct folder *above; // NULL for the top
    const char *name;
    const char *path; // the path of its item
    char *real;       // the result of realpath
    bool all;
    size_t most;
    bool exported; // it or a directory above has FILE_RECORD
};

static enum status read_folder(struct folder *folder);

// ---- Entries ------------------------------------------------------------------------------------

// Returns whether `file` resolves to a folder that is being read, or to any ancestor up to /. A
// link to `..` in the top folder would otherwise import all its siblings.
static bool leads_upwards(const struct folder *folder, const char *file)
{
    char *real = realpath(file, NULL);

    while (real != NULL && folder != NULL && !copy_is_below(folder->real, real))
        folder = folder->above;
    free(real);
    return real != NULL && folder != NULL;
}

// Returns why the entry is left out, or NULL. Sets *kind to the file type, or to 0 if stat fails;
// errno then has the reason.
static const char *classify_entry(const struct folder *folder, const struct entry *entry,
                                  mode_t *kind)
{
    struct stat status;

    if (!folder->all && name_is_left_out(entry->name))
        return "it belongs to git, an editor or the system; `import --all` includes it";
    *kind = stat(entry->file, &status) == 0 ? status.st_mode & S_IFMT : 0;
    if (*kind == 0 && !name_is_own(entry->name) &&
        (errno == ENOENT || errno == ELOOP || errno == ENOTDIR))
        return "it is a broken link";
    if (*kind == S_IFDIR && leads_upwards(folder, entry->file))
        return "it is a link to a parent directory";
    return NULL;
}

static enum status read_value(const struct folder *folder, const char *file, struct item *item)
{
    struct stat status;

    progress_show("reading: %zu files", folder->copy->count);
    item->valued = true;
    if (stat(file, &status) == 0 && (size_t)status.st_size > folder->most) {
        item->unread = (size_t)status.st_size;
        return STATUS_DONE;
    }
    return source_read_file(file, &item->value) ? STATUS_DONE : STATUS_OUTPUT;
}

static bool is_link(const char *file)
{
    struct stat status;

    return lstat(file, &status) == 0 && S_ISLNK(status.st_mode);
}

// A link to a file of an export brings that file's facts with it.
static enum status read_leaf(const struct folder *folder, const struct entry *entry,
                             struct item *item)
{
    enum status status = read_value(folder, entry->file, item);

    if (status != STATUS_DONE || folder->exported || !is_link(entry->file))
        return status;
    struct facts above = facts_above(entry->file, false);
    status = facts_apply(&above, folder->copy, entry->path);
    facts_deinit(&above);
    return status;
}

// A znode named .git is exported as %2Egit, so a real .git beside it maps to the same item.
static enum status read_entry(void *context, const struct entry *entry)
{
    const struct folder *folder = context;
    const char *file = entry->file, *name = entry->path + strlen(folder->path) + 1;
    mode_t kind = 0;
    const char *left_out = classify_entry(folder, entry, &kind);

    if (left_out == NULL && kind == 0)
        return complain_of_file(file);
    if (left_out == NULL && kind != S_IFDIR && kind != S_IFREG) // reading a pipe may never end
        return complain(STATUS_OUTPUT, "%s is neither a file nor a directory. Move it away",
                        brief(file).text);
    if (kind == S_IFREG && strcmp(entry->name, FILE_VALUE) == 0)
        return read_value(folder, file, copy_put(folder->copy, folder->path));
    if (kind == S_IFREG && name_is_own(entry->name))
        return STATUS_DONE;
    struct item *item = copy_put(folder->copy, entry->path);
    if (item->file != NULL && item->left_out == NULL)
        return left_out != NULL
                   ? STATUS_DONE
                   : complain(STATUS_USAGE, "%s and %s are the same znode. Nothing was changed",
                              brief(item->file).text, brief(file).text);
    free(item->file);
    item->file = memory_string(file);
    item->left_out = left_out;
    item->exact = item->typed = folder->exported;
    if (left_out != NULL)
        return STATUS_DONE;
    if (!folder->exported && strcmp(name, entry->name) != 0)
        notify("%s is read as the znode \"%s\"", brief(file).text, brief(name).text);
    struct folder below = {folder->copy,
                           folder,
                           file,
                           entry->path,
                           .all = folder->all,
                           .most = folder->most,
                           .exported = folder->exported};
    return kind == S_IFREG ? read_leaf(folder, entry, item) : read_folder(&below);
}

// ---- Folders ------------------------------------------------------------------------------------

// The top, or the target of a link, may be a subdirectory of an export. It is then read in the same
// way as with the whole export.
static enum status read_folder(struct folder *folder)
{
    bool is_top = folder->above == NULL;

    folder->real = realpath(folder->name, NULL);
    if (folder->real == NULL)
        return complain_of_file(folder->name);
    struct facts own = facts_in(folder->name), above = {0};
    if (own.record == NULL && !folder->exported && (is_top || is_link(folder->name)))
        above = facts_above(folder->name, is_top);
    if (is_top && above.record != NULL)
        folder->copy->above = memory_string(above.record);
    struct item *item = copy_put(folder->copy, folder->path);
    folder->exported |= own.record != NULL || above.record != NULL;
    item->valued = item->exact = item->typed = folder->exported;
    enum status status =
        name_each(folder->name, folder->path, folder->exported, read_entry, folder);
    if (status == STATUS_DONE)
        status = facts_apply(&own, folder->copy, folder->path);
    if (status == STATUS_DONE)
        status = facts_apply(&above, folder->copy, folder->path);
    facts_deinit(&above);
    facts_deinit(&own);
    free(folder->real);
    return status;
}

enum status copy_read_directory(const char *directory, bool all, size_t most, struct copy *copy)
{
    return read_folder(
        &(struct folder){.copy = copy, .name = directory, .path = "", .all = all, .most = most});
}
