// SPDX-License-Identifier: Apache-2.0
// See the header. Processes that have left the group are found through /proc.
#include "cli/jobs/descendants.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { PID_BYTES = 4, PATH_BYTES = 320, NUMBER_BYTES = 16 };

static pid_t pid_at(const struct buffer *pids, size_t at)
{
    return (pid_t)bytes_get_u32(pids->data + at);
}

static bool has(const struct buffer *pids, pid_t pid)
{
    for (size_t at = 0; at < pids->length; at += PID_BYTES) {
        if (pid_at(pids, at) == pid)
            return true;
    }
    return false;
}

static void add_children_of_thread(struct buffer *pids, pid_t parent, const char *thread,
                                   const struct buffer *spared)
{
    char path[PATH_BYTES];
    pid_t child;

    snprintf(path, sizeof path, "/proc/%d/task/%s/children", parent, thread);
    FILE *children = fopen(path, "re");
    if (children == NULL)
        return;
    while (fscanf(children, "%d", &child) == 1) {
        if (child > 0 && !has(spared, child))
            buffer_u32(pids, (uint32_t)child);
    }
    fclose(children);
}

static void add_children(struct buffer *pids, pid_t parent, const struct buffer *spared)
{
    char path[PATH_BYTES];
    struct dirent *thread;

    snprintf(path, sizeof path, "/proc/%d/task", parent);
    DIR *threads = opendir(path);
    if (threads == NULL)
        return;
    while ((thread = readdir(threads)) != NULL) {
        if (thread->d_name[0] != '.')
            add_children_of_thread(pids, parent, thread->d_name, spared);
    }
    closedir(threads);
}

static bool has_marks(const struct descendants *descendants, pid_t pid)
{
    char path[PATH_BYTES], *variable = NULL;
    unsigned found = 0;
    size_t room = 0;

    snprintf(path, sizeof path, "/proc/%d/environ", pid);
    FILE *environment = fopen(path, "re");
    if (environment == NULL)
        return false;
    while (getdelim(&variable, &room, '\0', environment) > 0)
        found += strcmp(variable, descendants->marks[0]) == 0 ||
                 strcmp(variable, descendants->marks[1]) == 0;
    free(variable);
    fclose(environment);
    return found == 2;
}

// Finds descendants by their environment, because orphans cannot be found through their parents.
static void add_marked(struct buffer *pids, const struct descendants *descendants)
{
    struct dirent *process;

    DIR *processes = opendir("/proc");
    if (processes == NULL)
        return;
    while ((process = readdir(processes)) != NULL) {
        pid_t pid = (pid_t)strtol(process->d_name, NULL, 10);
        if (pid > 0 && !has(&descendants->spared, pid) && has_marks(descendants, pid))
            buffer_u32(pids, (uint32_t)pid);
    }
    closedir(processes);
}

// Returns whether /proc belongs to our PID namespace. If not, its pids are those of unrelated
// processes.
static bool proc_is_ours(void)
{
    char own[NUMBER_BYTES] = "";

    return readlink("/proc/self", own, sizeof own - 1) > 0 && strtol(own, NULL, 10) == getpid();
}

void descendants_init(struct descendants *descendants, bool whole)
{
    const struct buffer none = {0};

    *descendants = (struct descendants){.head = getpid(), .whole = whole};
    if (whole)
        prctl(PR_SET_CHILD_SUBREAPER, 1);
    add_children(&descendants->spared, descendants->head, &none);
}

void descendants_deinit(struct descendants *descendants)
{
    buffer_deinit(&descendants->spared);
}

void descendants_spare(struct descendants *descendants, pid_t pid)
{
    buffer_u32(&descendants->spared, (uint32_t)pid);
}

bool descendants_has_group(const struct descendants *descendants)
{
    return kill(-descendants->group, 0) == 0 || errno != ESRCH;
}

// Sends the signal, and returns whether the process exists. EPERM, as for a child of sudo(8), means
// that it does.
static bool reaches(pid_t target, int number)
{
    return kill(target, number) == 0 || errno == EPERM;
}

// Lists all processes before it signals any, because the children of a process that ends are
// reparented. It signals the group last for the same reason.
bool descendants_signal(const struct descendants *descendants, int number)
{
    struct buffer pids = {0};
    bool reached = false;

    if (descendants->whole && proc_is_ours()) {
        add_children(&pids, descendants->head, &descendants->spared);
        if (descendants->marks[0] != NULL)
            add_marked(&pids, descendants);
    }
    for (size_t at = 0; at < pids.length; at += PID_BYTES)
        add_children(&pids, pid_at(&pids, at), &descendants->spared);
    for (size_t at = 0; at < pids.length; at += PID_BYTES) {
        pid_t pid = pid_at(&pids, at);
        if (getpgid(pid) != descendants->group)
            reached |= reaches(pid, number);
    }
    buffer_deinit(&pids);
    return reaches(-descendants->group, number) || reached;
}
