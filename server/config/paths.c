// SPDX-License-Identifier: Apache-2.0
// An ordinary path is not looked up here, only its first directory. Its file system may hang, and
// the reader of the file reports that.
#include "server/config/paths.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/memory.h"
#include "server/config/debris.h"

static bool exists(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0;
}

// A secret in base64 may contain slashes too, but does not begin with the name of a directory.
static bool begins_with_directory(const char *path)
{
    const char *slash = strchr(path + strspn(path, "/"), '/');

    if (slash == NULL)
        return false;
    char *first = memory_format("%.*s", (int)(slash + 1 - path), path);
    bool found = exists(first);
    free(first);
    return found;
}

static bool has_usual_ending(const char *path)
{
    static const char *const endings[] = {".pem", ".key", ".crt", ".cer", ".txt"};
    const char *ending = strrchr(path, '.');

    for (size_t i = 0; i < sizeof endings / sizeof endings[0] && ending != NULL; i++) {
        if (strcmp(ending, endings[i]) == 0)
            return true;
    }
    return false;
}

bool path_may_be_shown(const char *path)
{
    bool one_line = strchr(path, '\n') == NULL;

    return path[0] == '\0' ||
           (one_line && (has_usual_ending(path) || begins_with_directory(path))) || exists(path);
}

char *path_absolute(const char *path)
{
    char *here = path[0] != '/' ? getcwd(NULL, 0) : NULL;
    char *whole = here != NULL ? memory_format("%s/%s", here, path) : memory_string(path);

    free(here);
    return whole;
}

enum error path_check_input(const char *setting, const char *path, struct failure *failure)
{
    if (!path_may_be_shown(path))
        failure_set(failure, ERROR_IO,
                    "%s names no file that this user can find; give the name of a file, not its "
                    "content (the value is not shown, because it may be a secret)",
                    setting);
    else if (debris_find(path) != NULL && !exists(path) && errno == ENOENT)
        failure_set(failure, ERROR_IO, "%.200s does not exist", path);
    else
        return ERROR_OK;
    if (strstr(path, "-----BEGIN") == NULL)
        debris_explain(setting, path, failure);
    return ERROR_IO;
}

// Returns whether the debris is only in the name of a parent directory that exists.
static bool is_debris_inherited(const char *path)
{
    char *parent = memory_string(path), *name = memory_string(path);
    bool inherited = debris_find(basename(name)) == NULL && exists(dirname(parent));

    free(parent);
    free(name);
    return inherited;
}

enum error path_check_output(const char *setting, const char *path, struct failure *failure)
{
    const char *debris = debris_find(path);
    char quoted[LOG_QUOTED_MAX];

    if (debris == NULL)
        return ERROR_OK;
    if (!exists(path) && !is_debris_inherited(path))
        return failure_set(failure, ERROR_IO,
                           "%.200s is not created, because %s %s. If this name is meant, create "
                           "it yourself",
                           path, setting, debris);
    log_write(LOG_WARNING, "a path with an odd name is used as it is",
              "path=%s reason=\"%s %s\" action=\"if you correct the setting, stop the node and "
              "move the files to the new path first\"",
              log_quote(quoted, path), setting, debris);
    return ERROR_OK;
}
