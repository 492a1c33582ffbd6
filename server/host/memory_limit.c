// SPDX-License-Identifier: Apache-2.0
// A cgroup's limit also applies to its descendants, so all ancestors are read too. In a container
// the kernel may report the host's path, of which only an ancestor exists. That ancestor is the
// container's own cgroup.
#include "server/host/memory_limit.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/numbers.h"

enum { PATH_BYTES = 4352, LINE_BYTES = 4096, NEVER_OVERCOMMIT = 2 };

enum {
    CONNECTIONS_MAX = 10000,
    CONNECTION_BYTES = 36 << 10, // including libmicrohttpd's memory for headers
    TLS_BYTES = 18 << 10,
    OWN_BYTES = 28 << 20, // for the entries that a start or a catch-up holds
};
static const uint64_t bodies_least = 4ull << 20, bodies_most = 1ull << 30;

// Returns the number after `label` at the start of a line, or UINT64_MAX if there is none, as with
// "max".
static uint64_t read_number(const char *directory, const char *name, const char *label)
{
    char path[PATH_BYTES + 2 * LINE_BYTES], line[LINE_BYTES];
    uint64_t number = UINT64_MAX;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return UINT64_MAX;
    while (number == UINT64_MAX && fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, label, strlen(label)) == 0 &&
            sscanf(line + strlen(label), "%" SCNu64, &number) != 1)
            number = UINT64_MAX;
    }
    fclose(file);
    return number;
}

struct group {
    const char *directory;
    bool is_version_1;
    bool is_nearest; // no group between it and the process is mounted
};

// Reads one figure of a cgroup. UINT64_MAX means no limit.
typedef uint64_t group_figure(const struct group *group);

// Above `high` the kernel does not kill the process, but slows it down so much that a node stops
// answering. Version 1 also names the limit of ancestors that are not mounted. That is in a file
// which is slow to read for a large group, so only the nearest group is asked.
static uint64_t group_limit(const struct group *group)
{
    const char *directory = group->directory;

    if (!group->is_version_1)
        return smaller(read_number(directory, "memory.max", ""),
                       read_number(directory, "memory.high", ""));
    const uint64_t limit = read_number(directory, "memory.limit_in_bytes", "");
    if (!group->is_nearest)
        return limit;
    return smaller(limit, read_number(directory, "memory.stat", "hierarchical_memory_limit "));
}

// With version 1, all of the machine's swap counts.
static uint64_t group_swap(const struct group *group)
{
    if (group->is_version_1)
        return UINT64_MAX;
    return smaller(read_number(group->directory, "memory.swap.max", ""),
                   read_number(group->directory, "memory.swap.high", ""));
}

// The page cache counts as available. A figure that cannot be read counts against the process.
static uint64_t group_available(const struct group *group)
{
    static const char *const caches[2][2] = {{"active_file ", "inactive_file "},
                                             {"total_active_file ", "total_inactive_file "}};
    const char *directory = group->directory;
    const bool is_version_1 = group->is_version_1;
    const uint64_t limit = group_limit(group);

    if (limit > UINT64_MAX / 4) // version 1 writes almost 2^63 for "no limit"
        return UINT64_MAX;
    uint64_t taken =
        read_number(directory, is_version_1 ? "memory.usage_in_bytes" : "memory.current", "");
    for (size_t i = 0; i < 2; i++) {
        uint64_t cache = read_number(directory, "memory.stat", caches[is_version_1][i]);
        taken -= cache != UINT64_MAX ? smaller(cache, taken) : 0;
    }
    return limit - smaller(taken, limit);
}

static uint64_t least_of_ancestors(const char *root, const char *path, bool is_version_1,
                                   group_figure *figure)
{
    uint64_t result = UINT64_MAX;
    char directory[PATH_BYTES + LINE_BYTES];
    struct group group = {.directory = directory, .is_version_1 = is_version_1, .is_nearest = true};

    for (const char *end = strchr(path, '\0'); end != NULL;
         end = memrchr(path, '/', (size_t)(end - path))) {
        snprintf(directory, sizeof directory, "%s/sys/fs/cgroup%s%.*s", root,
                 is_version_1 ? "/memory" : "", (int)(end - path), path);
        result = smaller(result, figure(&group));
        group.is_nearest = group.is_nearest && access(directory, F_OK) != 0;
    }
    return result;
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

// A line is "number:controllers:path"; in version 2 there are no controllers.
static uint64_t least_of_line(const char *root, char *line, group_figure *figure)
{
    char *controllers = strchr(line, ':');
    char *group = controllers != NULL ? strchr(controllers + 1, ':') : NULL;

    if (group == NULL)
        return UINT64_MAX;
    controllers++;
    size_t length = (size_t)(group++ - controllers);
    group[strcspn(group, "\n")] = '\0';
    if (length > 0 && !has_memory(controllers, length))
        return UINT64_MAX;
    return least_of_ancestors(root, group, length > 0, figure);
}

// Returns the least value that a figure has in the process's cgroups.
static uint64_t least_of_groups(const char *root, group_figure *figure)
{
    uint64_t result = UINT64_MAX;
    char path[PATH_BYTES], line[LINE_BYTES];

    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return result;
    while (fgets(line, sizeof line, file) != NULL)
        result = smaller(result, least_of_line(root, line, figure));
    fclose(file);
    return result;
}

// Returns the least of a line of /proc/meminfo, and of a figure of the process's cgroups.
static uint64_t least_of_all(const char *root, const char *label, group_figure *figure)
{
    const uint64_t kib = read_number(root, "proc/meminfo", label);

    return smaller(kib != UINT64_MAX ? kib * 1024 : UINT64_MAX, least_of_groups(root, figure));
}

uint64_t memory_group_limit(const char *root)
{
    return least_of_groups(root, group_limit);
}

uint64_t memory_kernel_kills(const char *root)
{
    return read_number(root, "proc/vmstat", "oom_kill ");
}

uint64_t memory_limit(const char *root, uint64_t address_space)
{
    return smaller(least_of_all(root, "MemTotal:", group_limit), address_space);
}

// Returns whether memory counts as taken as soon as it is mapped.
static bool counts_unused_pages(const char *root)
{
    struct rlimit data;

    return read_number(root, "proc/sys/vm/overcommit_memory", "") == NEVER_OVERCOMMIT ||
           getrlimit(RLIMIT_DATA, &data) != 0 || data.rlim_cur != RLIM_INFINITY;
}

uint64_t memory_available(const char *root)
{
    uint64_t available = least_of_all(root, "MemAvailable:", group_available);

    return available == UINT64_MAX || counts_unused_pages(root) ? 0 : available;
}

static uint64_t limit_with_swap(const char *root)
{
    uint64_t memory = memory_limit(root, UINT64_MAX);
    uint64_t swap = least_of_all(root, "SwapTotal:", group_swap);

    return swap < UINT64_MAX - memory ? memory + swap : UINT64_MAX;
}

uint64_t memory_own(const char *root)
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
    uint64_t limit = limit_with_swap(root), own = memory_own(root);
    uint64_t taken = tmpfs_bytes + (own > OWN_BYTES ? own : OWN_BYTES);

    return limit > taken ? limit - taken : 0;
}

uint64_t memory_for_bodies(uint64_t limit)
{
    uint64_t share = smaller(limit / 8, bodies_most);

    return share > bodies_least ? share : bodies_least;
}

uint64_t memory_for_connections(uint64_t limit, bool tls)
{
    uint64_t each = tls ? CONNECTION_BYTES + TLS_BYTES : CONNECTION_BYTES;

    return smaller(limit / 4 / each, CONNECTIONS_MAX);
}
