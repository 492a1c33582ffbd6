// SPDX-License-Identifier: Apache-2.0
// The file has one line of a fixed length, which is rewritten in place. So a full disk does not
// matter. It is never flushed, because a kill does not lose the page cache.
#include "server/host/kills.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/memory.h"
#include "server/host/memory_limit.h"

enum { KILLS_MAX = 2, LINE_BYTES = 192, BOOT_BYTES = 37 };

#define UNKNOWN_BOOT "-"
#define SET_A_LIMIT  "give the node's own container or service a memory limit, or a higher one"

struct record {
    uint64_t kills;
    uint64_t doubts;  // ends that the kernel could not explain, since the last complete load
    uint64_t limit;   // of the cgroups that the node can read
    uint64_t running; // 1 until an orderly end
    uint64_t kernel_kills;
    char boot[BOOT_BYTES]; // of the kernel that has counted them
};

struct kills {
    char *root;
    char *name;
    struct record record;
};

static bool read_record(const char *name, struct record *record)
{
    char line[LINE_BYTES + 1] = "";
    int file = open(name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (file < 0)
        return false;
    bool is_whole = read(file, line, LINE_BYTES) == LINE_BYTES;
    close(file);
    return is_whole && sscanf(line,
                              "kills=%" SCNu64 " doubts=%" SCNu64 " limit=%" SCNu64
                              " running=%" SCNu64 " kernel_kills=%" SCNu64 " boot=%36s",
                              &record->kills, &record->doubts, &record->limit, &record->running,
                              &record->kernel_kills, record->boot) == 6;
}

static bool write_record(const struct kills *kills)
{
    const struct record *record = &kills->record;
    char text[LINE_BYTES + 32];
    int file = open(kills->name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);

    if (file < 0)
        return false;
    memset(text, ' ', sizeof text);
    int length = snprintf(text, sizeof text,
                          "kills=%" PRIu64 " doubts=%" PRIu64 " limit=%" PRIu64 " running=%" PRIu64
                          " kernel_kills=%" PRIu64 " boot=%s",
                          record->kills, record->doubts, record->limit, record->running,
                          record->kernel_kills, record->boot);
    text[length] = ' ';
    text[LINE_BYTES - 1] = '\n';
    bool is_written = write(file, text, LINE_BYTES) == LINE_BYTES;
    close(file);
    return is_written;
}

static struct record record_of_this_run(const char *root)
{
    struct record record = {.limit = memory_group_limit(root),
                            .running = 1,
                            .kernel_kills = memory_kernel_kills(root),
                            .boot = UNKNOWN_BOOT};
    char *name = memory_format("%s/proc/sys/kernel/random/boot_id", root);
    FILE *file = fopen(name, "re");

    if (file == NULL || record.kernel_kills == UINT64_MAX || fscanf(file, "%36s", record.boot) != 1)
        memcpy(record.boot, UNKNOWN_BOOT, sizeof UNKNOWN_BOOT);
    if (file != NULL)
        fclose(file);
    free(name);
    return record;
}

// Carries the counts of the last run over to this one. Returns whether a kill was added.
static bool judge(const struct record *last, struct record *now)
{
    if (last->limit != now->limit)
        return false;
    now->kills = last->kills;
    if (last->running == 0 || now->kills >= KILLS_MAX)
        return false;
    if (strcmp(now->boot, UNKNOWN_BOOT) != 0 && strcmp(now->boot, last->boot) == 0) {
        now->kills += now->kernel_kills > last->kernel_kills;
    } else {
        now->doubts = last->doubts + 1;
        now->kills = now->doubts >= KILLS_MAX ? KILLS_MAX : now->kills;
    }
    return now->kills > last->kills;
}

struct kills *kills_open(const char *root, const char *directory)
{
    struct kills *kills = memory_alloc(sizeof *kills);
    char quoted[LOG_QUOTED_MAX];
    struct record last;

    *kills = (struct kills){.root = memory_string(root),
                            .name = memory_format("%s/" KILLS_FILE, directory),
                            .record = record_of_this_run(root)};
    bool was_killed = read_record(kills->name, &last) && judge(&last, &kills->record);
    write_record(kills);
    if (kills_forbid_memory(kills))
        log_write(LOG_WARNING,
                  "the database stays in its file: the node was killed twice, probably for lack "
                  "of memory",
                  "action=\"" SET_A_LIMIT
                  "; if you have added memory elsewhere, stop the node "
                  "and delete this file\" file=%s",
                  log_quote(quoted, kills->name));
    else if (was_killed)
        log_write(LOG_WARNING, "the node was killed, probably for lack of memory",
                  "action=\"" SET_A_LIMIT "\"");
    return kills;
}

bool kills_forbid_memory(const struct kills *kills)
{
    return kills != NULL && kills->record.kills >= KILLS_MAX;
}

void kills_note_alive(struct kills *kills)
{
    if (kills == NULL)
        return;
    const uint64_t kernel_kills = memory_kernel_kills(kills->root);
    if (kernel_kills == kills->record.kernel_kills && kills->record.doubts == 0)
        return;
    kills->record.kernel_kills = kernel_kills;
    kills->record.doubts = 0;
    write_record(kills);
}

void kills_close(struct kills *kills)
{
    if (kills == NULL)
        return;
    kills->record.running = 0;
    if (kills->record.kills == 0)
        unlink(kills->name);
    else
        write_record(kills);
    free(kills->root);
    free(kills->name);
    free(kills);
}
