// SPDX-License-Identifier: Apache-2.0
// A running server has its newest log open, but only after its first write. Before that, it is
// recognised by its zoo.cfg or its pid file. Files are compared by inode, because the server may
// run in a container.
#include "server/adopt/running.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"

enum { COMMAND_LINE_MAX = 256 << 10 };

static bool is_same_file(int directory, const char *name, const char *path)
{
    struct stat a, b;

    return fstatat(directory, name, &a, 0) == 0 && stat(path, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

// Whether the descriptor has `log` open for writing. A backup job that only reads it does not
// count.
static bool writes(int descriptors, const char *name, const char *log)
{
    char target[PATH_MAX];
    struct stat link;
    ssize_t length = readlinkat(descriptors, name, target, sizeof target);

    return length > 0 && memmem(target, (size_t)length, "/log.", 5) != NULL &&
           fstatat(descriptors, name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
           (link.st_mode & S_IWUSR) != 0 && is_same_file(descriptors, name, log);
}

static bool has_open(long process, const char *log)
{
    char *path = memory_format("/proc/%ld/fd", process);
    DIR *descriptors = opendir(path);
    struct dirent *entry;
    bool found = false;

    free(path);
    if (descriptors == NULL)
        return false;
    while (!found && (entry = readdir(descriptors)) != NULL)
        found = writes(dirfd(descriptors), entry->d_name, log);
    closedir(descriptors);
    return found;
}

// Translates a path of `process` into one that this process can open. Without permission to inspect
// the process, assumes that both see the same files. Ownership: free.
static char *seen_by(long process, const char *path)
{
    char *start = memory_format("/proc/%ld/%s", process, path[0] == '/' ? "root" : "cwd");
    char *seen =
        access(start, F_OK) == 0 ? memory_format("%s/%s", start, path) : memory_string(path);

    free(start);
    return seen;
}

// Returns the value if this line of a zoo.cfg sets dataDir, or else NULL. As in all of Java's
// properties, a colon or a blank may replace the equals sign, and the value may contain blanks.
static const char *data_dir_in(char *line)
{
    static const char key[] = "dataDir";
    size_t length = strlen(line);

    while (length > 0 && strchr(" \t\r\n", line[length - 1]) != NULL)
        line[--length] = '\0';
    line += strspn(line, " \t");
    if (strncmp(line, key, sizeof key - 1) != 0)
        return NULL;
    size_t separators = strspn(line + sizeof key - 1, " \t=:");
    return separators > 0 ? line + sizeof key - 1 + separators : NULL;
}

static bool configures(long process, const char *configuration, const char *directory)
{
    char *path = seen_by(process, configuration), line[PATH_MAX];
    struct stat status;
    FILE *file = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    bool found = false;

    free(path);
    if (file == NULL)
        return false;
    while (!found && fgets(line, sizeof line, file) != NULL) {
        const char *value = data_dir_in(line);
        if (value == NULL)
            continue;
        path = seen_by(process, value);
        found = is_same_file(AT_FDCWD, path, directory);
        free(path);
    }
    fclose(file);
    return found;
}

// The argument after the main class names the configuration.
static bool serves(long process, const char *directory)
{
    static const char server[] = "org.apache.zookeeper.server.";
    char *path = memory_format("/proc/%ld/cmdline", process),
         *line = memory_alloc(COMMAND_LINE_MAX);
    FILE *file = fopen(path, "re");
    size_t length = file != NULL ? fread(line, 1, COMMAND_LINE_MAX - 2, file) : 0;
    bool found = false;

    line[length] = line[length + 1] = '\0';
    for (const char *at = line; at < line + length && !found; at += strlen(at) + 1) {
        found = strncmp(at, server, sizeof server - 1) == 0 &&
                (file_number(directory, "zookeeper_server.pid") == process ||
                 configures(process, at + strlen(at) + 1, directory));
    }
    if (file != NULL)
        fclose(file);
    free(line);
    free(path);
    return found;
}

enum error server_require_stopped(const struct server_files *files, struct failure *failure)
{
    const char *log = files->logs.files[files->logs.count - 1].path;
    DIR *processes = opendir("/proc");
    enum error error = ERROR_OK;
    struct dirent *entry;

    if (processes == NULL)
        return ERROR_OK;
    while (error == ERROR_OK && (entry = readdir(processes)) != NULL) {
        long process = strtol(entry->d_name, NULL, 10);
        if (process > 0 && has_open(process, log))
            error = failure_set(failure, ERROR_LOCKED,
                                "process %ld has %s open: stop ZooKeeper first", process, log);
        else if (process > 0 && serves(process, files->directory))
            error = failure_set(failure, ERROR_LOCKED,
                                "process %ld is the server of %s: stop ZooKeeper first", process,
                                files->directory);
    }
    closedir(processes);
    return error;
}
