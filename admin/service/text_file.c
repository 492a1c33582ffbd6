// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "admin/service/text_file.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "base/files/file.h"
#include "base/memory.h"

enum error text_file_replace_as(const char *path, const void *text, size_t length,
                                const struct stat *like, struct failure *failure)
{
    char *real = realpath(path, NULL), *copy = memory_string(path);
    const char *parent = dirname(copy);
    enum error error = ERROR_OK;

    if (mkdir(parent, 0755) == 0)
        chmod(parent, 0755);
    if (!file_replace(real != NULL ? real : path, text, length, like))
        error = failure_set(failure, ERROR_IO, "cannot write %s: %s", path, strerror(errno));
    free(copy);
    free(real);
    return error;
}

enum error text_file_replace(const char *path, const void *text, size_t length,
                             struct failure *failure)
{
    struct stat old = {.st_mode = 0644, .st_uid = (uid_t)-1, .st_gid = (gid_t)-1};

    stat(path, &old);
    return text_file_replace_as(path, text, length, &old, failure);
}
