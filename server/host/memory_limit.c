// SPDX-License-Identifier: Apache-2.0
// A cgroup's limit also applies to its descendants, so all ancestors are read too. In a container
// the kernel may report the host's path, of which only an ancestor exists. That ancestor is the
// container's own cgroup.
#include "server/host/memory_limit.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { PATH_BYTES = 4352, LINE_BYTES = 4096 };

enum {
    CONNECTIONS_MAX = 10000,
    CONNECTION_BYTES = 36 << 10, // including libmicrohttpd's memory for headers
    TLS_BYTES = 18 << 10,
    OWN_BYTES = 28 << 20, // for the entries that a start or a catch-up holds
};
static const uint64_t bodies_least = 4ull << 20, bodies_most = 1ull << 30;

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

// Returns the number in a file, or UINT64_MAX if it has none, as with "max".
static uint64_t read_number(const char *path)
{
    uint64_t number = UINT64_MAX;
    FILE *file = fopen(path, "re");

    if (file == NULL)
        return UINT64_MAX;
    if (fscanf(file, "%" SCNu64, &number) != 1)
        number = UINT64_MAX;
    fclose(file);
    return number;
}

static uint64_t limit_of_groups(const char *root, const char *mount, const char *group,
                                const char *name)
{
    uint64_t limit = UINT64_MAX;
    char path[PATH_BYTES + LINE_BYTES];

    for (const char *end = strchr(group, '\0'); end != NULL;
         end = memrchr(group, '/', (size_t)(end - group))) {
        snprintf(path, sizeof path, "%s/sys/fs/cgroup%s%.*s/%s", root, mount, (int)(end - group),
                 group, name);
        limit = least(limit, read_number(path));
    }
    return limit;
}

// Returns whether a comma-separated list contains the controller "memory".
static bool has_memory(const char *controllers, size_t length)
{
    const char *end = controllers + length;

    for (const char *at = controllers; at < end; at += strcspn(at, ",:") + 1) {
        if (strcspn(at, ",:") == 6 && memcmp(at, "memory", 6) == 0)
            return true;
    }
    return false;
}

// The files that hold a limit in each version of cgroups. Above `high` the kernel does not kill the
// process, but slows it down so much that a node stops answering.
struct limit_files {
    const char *version_1; // NULL: there is none
    const char *max;
    const char *high;
};

// A line is "number:controllers:path"; in version 2 there are no controllers.
static uint64_t limit_of_line(const char *root, char *line, const struct limit_files *files)
{
    char *controllers = strchr(line, ':');
    char *group = controllers != NULL ? strchr(controllers + 1, ':') : NULL;

    if (group == NULL)
        return UINT64_MAX;
    controllers++;
    size_t length = (size_t)(group++ - controllers);
    group[strcspn(group, "\n")] = '\0';
    if (length == 0)
        return least(limit_of_groups(root, "", group, files->max),
                     limit_of_groups(root, "", group, files->high));
    if (files->version_1 != NULL && has_memory(controllers, length))
        return limit_of_groups(root, "/memory", group, files->version_1);
    return UINT64_MAX;
}

static uint64_t limit_of_cgroups(const char *root, const struct limit_files *files)
{
    char path[PATH_BYTES], line[LINE_BYTES];
    uint64_t limit = UINT64_MAX;

    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return UINT64_MAX;
    while (fgets(line, sizeof line, file) != NULL)
        limit = least(limit, limit_of_line(root, line, files));
    fclose(file);
    return limit;
}

// Returns the value of one line of /proc/meminfo, in bytes. `label` ends with a colon.
static uint64_t memory_of_machine(const char *root, const char *label)
{
    char path[PATH_BYTES], line[LINE_BYTES];
    uint64_t bytes = UINT64_MAX, kib;

    snprintf(path, sizeof path, "%s/proc/meminfo", root);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return UINT64_MAX;
    while (bytes == UINT64_MAX && fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, label, strlen(label)) == 0 &&
            sscanf(line + strlen(label), "%" SCNu64, &kib) == 1)
            bytes = kib * 1024;
    }
    fclose(file);
    return bytes;
}

uint64_t memory_limit(const char *root, uint64_t address_space)
{
    const struct limit_files files = {"memory.limit_in_bytes", "memory.max", "memory.high"};

    return least(least(memory_of_machine(root, "MemTotal:"), limit_of_cgroups(root, &files)),
                 address_space);
}

// With cgroups version 1, all of the machine's swap counts.
static uint64_t limit_with_swap(const char *root)
{
    const struct limit_files files = {NULL, "memory.swap.max", "memory.swap.high"};
    uint64_t memory = memory_limit(root, UINT64_MAX);
    uint64_t swap = least(memory_of_machine(root, "SwapTotal:"), limit_of_cgroups(root, &files));

    return swap < UINT64_MAX - memory ? memory + swap : UINT64_MAX;
}

// Returns the resident memory of the process that is not backed by a file.
static uint64_t own_memory(const char *root)
{
    char path[PATH_BYTES];
    uint64_t resident, shared;

    snprintf(path, sizeof path, "%s/proc/self/statm", root);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return 0;
    bool known = fscanf(file, "%*u %" SCNu64 " %" SCNu64, &resident, &shared) == 2;
    fclose(file);
    return known && resident > shared ? (resident - shared) * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

uint64_t memory_left(const char *root, uint64_t tmpfs_bytes)
{
    uint64_t limit = limit_with_swap(root), own = own_memory(root);
    uint64_t taken = tmpfs_bytes + (own > OWN_BYTES ? own : OWN_BYTES);

    return limit > taken ? limit - taken : 0;
}

uint64_t memory_for_bodies(uint64_t limit)
{
    uint64_t share = least(limit / 8, bodies_most);

    return share > bodies_least ? share : bodies_least;
}

uint64_t memory_for_connections(uint64_t limit, bool tls)
{
    uint64_t each = tls ? CONNECTION_BYTES + TLS_BYTES : CONNECTION_BYTES;

    return least(limit / 4 / each, CONNECTIONS_MAX);
}
