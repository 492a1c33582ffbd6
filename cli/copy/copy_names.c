// SPDX-License-Identifier: Apache-2.0
// A file has the name of its znode. Only ambiguous names are percent-encoded: those that
// name_is_left_out or name_is_own matches, and those with a % that looks like an escape.
#include <ctype.h>
#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "cli/copy/copy_files.h"
#include "cli/client/target.h"

enum { RELATIVE_MAX = PATH_MAX - 1024 }; // leaves space for the directory's name

// Kubernetes keeps the versions of a mounted ConfigMap under names that begin with two dots.
bool name_is_left_out(const char *name)
{
    static const char *const patterns[] = {".git*", ".svn", ".hg",    ".DS_Store", "*~",
                                           "#*#",   ".#*",  ".*.swp", "..*",       "."};

    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    }
    return false;
}

bool name_is_own(const char *name)
{
    return strcmp(name, FILE_VALUE) == 0 || strcmp(name, FILE_LISTS) == 0 ||
           strcmp(name, FILE_RECORD) == 0;
}

static bool is_escape(const char *at)
{
    return at[0] == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2]);
}

char *name_encode(const char *path)
{
    struct buffer file = {0};

    while (*path == '/') {
        char *name = memory_format("%.*s", (int)strcspn(path + 1, "/"), path + 1);
        bool taken = name_is_own(name) || name_is_left_out(name);
        buffer_u8(&file, '/');
        for (const char *at = name; *at != '\0'; at++) {
            bool telltale = (at == name && strchr(".#", *at) != NULL) || strcmp(at, "~") == 0;
            buffer_printf(&file, is_escape(at) || (taken && telltale) ? "%%%02X" : "%c", *at);
        }
        path += 1 + strlen(name);
        free(name);
    }
    buffer_u8(&file, '\0');
    return (char *)file.data;
}

bool name_fits(const char *path)
{
    char *file = name_encode(path);
    bool fits = strlen(file) <= RELATIVE_MAX;

    for (const char *at = file; fits && at != NULL && *at != '\0'; at = strchr(at + 1, '/'))
        fits = strcspn(at + 1, "/") <= NAME_MAX;
    free(file);
    return fits;
}

// Returns the item path for a file name. In an export, a name is decoded only if encoding the
// result yields it again, so files added by hand keep their names.
static char *decode(const char *parent, const char *name, bool exported)
{
    struct buffer decoded = {0};

    buffer_u8(&decoded, '/');
    for (const char *at = name; *at != '\0'; at += is_escape(at) ? 3 : 1) {
        uint8_t byte = is_escape(at) ? (uint8_t)strtoul((char[]){at[1], at[2], 0}, NULL, 16) : 0;
        // %00 would end the string, so it becomes \1, which is also invalid in a path.
        buffer_u8(&decoded, byte != 0 ? byte : is_escape(at) ? 1 : (uint8_t)*at);
    }
    char *again = name_encode(target_text(&decoded));
    bool decodes = !exported || strcmp(again + 1, name) == 0;
    char *path = memory_format("%s/%s", parent, decodes ? target_text(&decoded) + 1 : name);
    free(again);
    buffer_deinit(&decoded);
    return path;
}

enum status name_each(const char *directory, const char *path, bool exported,
                      enum status (*visit)(void *context, const struct entry *entry), void *context)
{
    struct dirent **entries = NULL;
    int count = scandir(directory, &entries, NULL, alphasort);
    enum status status = count < 0 ? complain_of_file(directory) : STATUS_DONE;

    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        struct entry entry = {name, memory_format("%s/%s", directory, name),
                              decode(path, name, exported)};
        if (status == STATUS_DONE && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            status = visit(context, &entry);
        free(entry.path);
        free(entry.file);
        free(entries[i]);
    }
    free(entries);
    return status;
}
