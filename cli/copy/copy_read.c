// SPDX-License-Identifier: Apache-2.0
// Reads a directory into a copy. A skipped file stays in the copy, marked as left out, so that
// --delete does not delete its znode.
#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/memory.h"
#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"
#include "cli/text/source.h"

#define NO_LINE "is not a valid line of an export"

struct folder {
    struct copy *copy;
    const struct folder *above; // NULL for the top
    const char *name;
    const char *path; // the path of its item
    char *real;       // the result of realpath
    bool all;
    bool exported;    // it or a folder above has FILE_RECORD
    bool complete;    // its FILE_RECORD says that the export was finished
    const char *part; // its path below the folder that has FILE_RECORD; NULL: it has the file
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

static enum status read_value(const char *file, struct item *item)
{
    item->valued = true;
    return source_read_file(file, &item->value) ? STATUS_DONE : STATUS_OUTPUT;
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
        return complain(STATUS_OUTPUT, "%s is neither a file nor a directory", brief(file).text);
    if (kind == S_IFREG && strcmp(entry->name, FILE_VALUE) == 0)
        return read_value(file, copy_put(folder->copy, folder->path));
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
    struct folder below = {
        folder->copy, folder, file, entry->path, .all = folder->all, .exported = folder->exported};
    return kind == S_IFREG ? read_value(file, item) : read_folder(&below);
}

// ---- FILE_RECORD and FILE_LISTS -----------------------------------------------------------------

// Applies a line of FILE_RECORD. Ignores lines for files that were removed after the export.
static const char *take_record(void *context, struct json_object *line)
{
    struct folder *folder = context;
    const char *own = json_text(line, "path");

    folder->complete = json_flag(line, "complete");
    if (json_is_null(line, "path") || !copy_is_safe_path(own))
        return json_is_null(line, "complete") ? NO_LINE : NULL;
    const char *part = folder->part != NULL ? folder->part : "", *rest = own;
    char *name = name_encode(own);
    bool inside = copy_is_below(name, part);
    free(name);
    if (!inside)
        return NULL;
    for (const char *slash = strchr(part, '/'); slash != NULL; slash = strchr(slash + 1, '/'))
        rest += 1 + strcspn(rest + 1, "/");
    char *path = memory_format("%s%s", folder->path, rest);
    bool adds = json_flag(line, "denied") || json_flag(line, "ephemeral") ||
                (!name_fits(own) && copy_parent(folder->copy, path) != NULL);
    struct item *item = adds ? copy_put(folder->copy, path) : copy_find(folder->copy, path);
    free(path);
    return item != NULL ? copy_take_line(item, line) : NULL;
}

static const char *take_list(void *context, struct json_object *line)
{
    struct folder *folder = context;
    char *path = memory_format("%s%s", folder->path, json_text(line, "path"));
    struct item *item = copy_find(folder->copy, path);

    free(path);
    if (!json_object_is_type(json_member(line, "acl"), json_type_array))
        return NO_LINE;
    if (item != NULL && item->acl == NULL)
        item->acl = json_object_get(json_member(line, "acl"));
    return NULL;
}

// Returns the path of the regular file `entry` in the directory named by the first `length` bytes
// of `directory`, or NULL. The caller frees it. A file in an ancestor must have the same owner as
// `directory`, because every user can write to /tmp.
static char *find_file(const char *directory, size_t length, const char *entry)
{
    char *file = memory_format("%.*s/%s", (int)length, directory, entry);
    struct stat status, own;

    if (stat(file, &status) == 0 && S_ISREG(status.st_mode) &&
        (directory[length] == '\0' ||
         (lstat(file, &status) == 0 && stat(directory, &own) == 0 && own.st_uid == status.st_uid)))
        return file;
    free(file);
    return NULL;
}

// ---- Folders ------------------------------------------------------------------------------------

// The top may be a subdirectory of an export. Then it uses that export's FILE_RECORD, because
// znodes that the export left out are missing here too.
static enum status read_folder(struct folder *folder)
{
    char *real = folder->real = realpath(folder->name, NULL);

    if (real == NULL)
        return complain_of_file(folder->name);
    char *record = find_file(real, strlen(real), FILE_RECORD);
    char *lists = find_file(real, strlen(real), FILE_LISTS);
    struct item *item = copy_put(folder->copy, folder->path);
    folder->exported |= record != NULL;
    folder->copy->has_lists |= lists != NULL;
    item->valued = item->exact = item->typed = folder->exported;
    for (size_t at = strlen(real); folder->above == NULL && record == NULL && at-- > 0;) {
        folder->part = real + at;
        record = real[at] == '/' ? find_file(real, at, FILE_RECORD) : NULL;
    }
    enum status status =
        name_each(folder->name, folder->path, folder->exported, read_entry, folder);
    if (status == STATUS_DONE && record != NULL &&
        (!json_read_file(record, NO_LINE, take_record, folder) || !folder->complete))
        status = complain(STATUS_OUTPUT,
                          "%s is an unfinished export; export it again. Nothing was changed",
                          folder->part != NULL ? dirname(record) : folder->name);
    if (status == STATUS_DONE && lists != NULL &&
        !json_read_file(lists, NO_LINE, take_list, folder))
        status = STATUS_OUTPUT;
    free(lists);
    free(record);
    free(real);
    return status;
}

enum status copy_read_directory(const char *directory, bool all, struct copy *copy)
{
    return read_folder(&(struct folder){.copy = copy, .name = directory, .path = "", .all = all});
}
