// SPDX-License-Identifier: Apache-2.0
// The stream is unbuffered, because its buffer would be freed with the secret still in it.
#include "base/secret_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static const char *check(FILE *file)
{
    struct stat status;

    if (fstat(fileno(file), &status) != 0)
        return strerror(errno);
    if (!S_ISREG(status.st_mode))
        return "it is not a regular file";
    if (status.st_mode & (S_IROTH | S_IWOTH))
        return "every user of this machine can read or change it: chmod o-rw";
    return NULL;
}

const char *secret_file_read(const char *path, char *into, size_t size, size_t *length)
{
    FILE *file = fopen(path, "re");

    if (file == NULL)
        return strerror(errno);
    setvbuf(file, NULL, _IONBF, 0);
    const char *problem = check(file);
    *length = problem == NULL ? fread(into, 1, size, file) : 0;
    if (ferror(file))
        problem = strerror(errno);
    fclose(file);
    return problem;
}
