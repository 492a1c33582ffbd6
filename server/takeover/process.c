// SPDX-License-Identifier: Apache-2.0
// Files are compared by inode, because the server may run in a container.
#include "server/takeover/process.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "server/takeover/text_file.h"

// Returns the rest of the text, or NULL if it does not begin with `start`.
static char *after(char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start) : NULL;
}

// Returns NULL if the file cannot be read. Ownership: free.
static char *read_entry(long process, const char *name, size_t *length)
{
    char *path = memory_format("/proc/%ld/%s", process, name), *text;

    text_file_read(path, &text, length, &(struct failure){0});
    free(path);
    return text;
}

// Without permission to inspect the process, assumes that it sees the same files as this one.
static bool names_file(long process, const char *name, const struct stat *file)
{
    char *start = memory_format("/proc/%ld/%s", process, name[0] == '/' ? "root" : "cwd");
    char *path = memory_format("%s/%s", start, name);
    struct stat seen;
    bool same = stat(access(start, F_OK) == 0 ? path : name, &seen) == 0 &&
                seen.st_dev == file->st_dev && seen.st_ino == file->st_ino;

    free(path);
    free(start);
    return same;
}

static void add_flag(const char *argument, struct properties *flags)
{
    char *copy = memory_string(argument), *value = after(copy, "-D"), *name = strsep(&value, "=");
    const char *key = name != NULL ? after(name, "zookeeper.") : NULL;

    if (name != NULL &&
        (strcmp(name, "jute.maxbuffer") == 0 || strcmp(name, "readonlymode.enabled") == 0 ||
         strcmp(name, "java.security.auth.login.config") == 0))
        key = name;
    if (key != NULL && flags->count < PROPERTIES_MAX)
        properties_set(flags, key, value != NULL ? value : "");
    free(copy);
}

// Java's own arguments come before the main class, and zoo.cfg follows it.
static bool inspect(long process, const struct stat *zoo_cfg, struct properties *flags)
{
    size_t length;
    char *line = read_entry(process, "cmdline", &length), *class = line;

    if (line == NULL)
        return false;
    while (class < line + length && after(class, "org.apache.zookeeper.server.") == NULL)
        class += strlen(class) + 1;
    bool serves = class < line + length && class + strlen(class) < line + length &&
                  names_file(process, class + strlen(class) + 1, zoo_cfg);
    for (const char *at = line; serves && at < class; at += strlen(at) + 1)
        add_flag(at, flags);
    free(line);
    return serves;
}

// A wrapper such as `su` has the same arguments as its child, which usually has the higher id.
long process_find(const char *zoo_cfg, struct properties *flags)
{
    struct stat file;
    DIR *processes = stat(zoo_cfg, &file) == 0 ? opendir("/proc") : NULL;
    struct dirent *entry;
    long found = 0;

    if (processes == NULL)
        return 0;
    while ((entry = readdir(processes)) != NULL) {
        long process = strtol(entry->d_name, NULL, 10);
        if (process > 0 && inspect(process, &file, flags))
            found = process;
    }
    closedir(processes);
    return found;
}

char *process_service(long process)
{
    char *groups = read_entry(process, "cgroup", NULL), *service = NULL;
    char *path = groups != NULL ? strstr(groups, ":/system.slice/") : NULL;

    if (path != NULL) {
        path[strcspn(path, "\n")] = '\0';
        const char *name = strrchr(path, '/') + 1, *type = strrchr(name, '.');
        if (type != NULL && strcmp(type, ".service") == 0)
            service = memory_string(name);
    }
    free(groups);
    return service;
}
