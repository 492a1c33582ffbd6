// SPDX-License-Identifier: Apache-2.0
// A temporary directory with fake files of /proc and /sys.
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/cmocka_test.h"

enum { ROOT_PATH_MAX = 32 };

struct file {
    const char *path;
    const char *text;
};

static inline void write_file(const char *root, const struct file *file)
{
    char path[256];

    snprintf(path, sizeof path, "%s%s", root, file->path);
    for (char *slash = path + strlen(root) + 1; (slash = strchr(slash, '/')) != NULL; slash++) {
        *slash = '\0';
        mkdir(path, 0700);
        *slash = '/';
    }
    FILE *stream = fopen(path, "w");
    assert_non_null(stream);
    fputs(file->text, stream);
    fclose(stream);
}

// Writes the files below a new directory, which becomes the root.
static inline void write_files(const struct file *files, char root[ROOT_PATH_MAX])
{
    strcpy(root, "/tmp/memory-limit-XXXXXX");
    assert_non_null(mkdtemp(root));
    for (; files->path != NULL; files++)
        write_file(root, files);
}

static inline void remove_files(const char *root)
{
    char command[64];

    snprintf(command, sizeof command, "rm -r %s", root);
    assert_int_equal(system(command), 0);
}
