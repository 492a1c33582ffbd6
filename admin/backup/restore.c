// SPDX-License-Identifier: Apache-2.0
// Loads the source into the state of a new cluster, and ends everything that must not carry over,
// such as sessions.
#include "admin/backup/restore.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "admin/backup/check.h"
#include "server/directory/new_cluster.h"
#include "server/directory/marks.h"
#include "admin/backup/source.h"
#include "admin/backup/survivors.h"
#include "storage/state/restart.h"

// The time of a write may be this far in the future even if no clock is wrong.
enum { SKEW_MAX_MS = 60000 };

struct restore {
    const struct options *options;
    const struct restore_source *source;
    bool directories;            // the sources are data directories
    struct backup_source backup; // the source otherwise
    const char *chosen;          // name of the restored source, for messages
    struct new_cluster cluster;
    struct state_position position; // of the source
    uint64_t zxid;                  // zxid at which the new cluster starts
    uint64_t sessions;              // number of sessions that the restore ended
    struct failure failure;
};

static enum error load_survivors(struct restore *restore, const char *copies)
{
    struct survivors survivors = {.directories = restore->source->names,
                                  .count = restore->source->count,
                                  .lost = restore->source->lost,
                                  .up_to_damage = restore->source->up_to_damage,
                                  .copies = copies};

    return survivors_load(&survivors, restore->cluster.state, &restore->chosen, &restore->failure);
}

static enum error load_file(struct restore *restore)
{
    const struct backup_source *backup = &restore->backup;
    struct checkpoint_info info;

    return checkpoint_read_backup(backup->disk, backup->path, backup->called,
                                  restore->cluster.state, &info, &restore->failure);
}

static enum error read_position(struct restore *restore, struct state_position *position)
{
    struct view *view;
    enum error error = view_open(restore->cluster.state, &view);

    if (error != ERROR_OK)
        return failure_set(&restore->failure, error, "the state cannot be read");
    *position = *view_position(view);
    view_close(view);
    return ERROR_OK;
}

// Returns the wall clock. If `last_ms` is at most SKEW_MAX_MS in the future, waits for that time
// first.
static uint64_t wall_ms_after(uint64_t last_ms)
{
    uint64_t now_ms;

    while ((now_ms = clock_wall_ms()) < last_ms && last_ms - now_ms <= SKEW_MAX_MS)
        poll(NULL, 0, (int)(last_ms - now_ms));
    return now_ms;
}

// Turns the state into that of a new cluster, whose first zxid is derived from the clock.
static enum error start_new_cluster(struct restore *restore)
{
    uint64_t last_ms = restore->position.wall_ms, now_ms = wall_ms_after(last_ms);

    if (now_ms < last_ms)
        return failure_set(&restore->failure, ERROR_USAGE,
                           "the clock of this machine is %" PRIu64
                           " s behind the last write of the backup: correct the clock first, "
                           "because the zxids of the new cluster are derived from it",
                           (last_ms - now_ms) / 1000 + 1);
    restore->zxid = restart_zxid(restore->position.zxid, now_ms);
    struct paxos_members self = new_cluster_members(restore->options);
    enum error error =
        state_restart(restore->cluster.state, restore->zxid, &self, &restore->sessions);
    return error == ERROR_OK ? error
                             : failure_set(&restore->failure, error,
                                           "the state could not be prepared for a new cluster: %s",
                                           error_entry(error)->title);
}

static enum error load(struct restore *restore)
{
    char *copies = memory_format("%s/survivor", restore->options->data_dir);

    survivors_remove_copies(copies);
    enum error error = restore->directories ? load_survivors(restore, copies) : load_file(restore);
    free(copies);
    if (error == ERROR_OK)
        error = read_position(restore, &restore->position);
    if (error == ERROR_OK && restore->source->up_to_damage && restore->position.zxid == 0)
        return failure_set(&restore->failure, ERROR_CORRUPT,
                           "%s: nothing was written before the damage", restore->chosen);
    if (error != ERROR_OK)
        return error;
    if (restore->source->without_tokens)
        error = state_drop_tokens(restore->cluster.state);
    if (error != ERROR_OK)
        return failure_set(&restore->failure, error, "the tokens could not be removed: %s",
                           error_entry(error)->title);
    return start_new_cluster(restore);
}

// Verifies a backup before anything is written, so that a truncated one leaves the data directory
// untouched.
static enum error open_source(struct restore *restore)
{
    const struct restore_source *source = restore->source;
    struct checkpoint_info info;

    size_t directories = 0;
    while (directories < source->count && backup_is_directory(source->names[directories]))
        directories++;
    restore->directories = directories == source->count;
    if (restore->directories)
        return ERROR_OK;
    if (source->count > 1)
        return failure_set(
            &restore->failure, ERROR_USAGE,
            "%s is not a directory: name one backup, or the data directories of several nodes",
            source->names[directories]);
    enum error error = backup_source_open(source->names[0], &restore->backup, &restore->failure);
    if (error != ERROR_OK)
        return error;
    restore->chosen = restore->backup.called;
    bool exists = strcmp(source->names[0], "-") == 0 || access(source->names[0], F_OK) == 0;
    if (exists && (source->lost != NULL || source->up_to_damage))
        return failure_set(
            &restore->failure, ERROR_USAGE, "%s applies only to data directories, and %s is a file",
            source->lost != NULL ? "--lost" : "--up-to-damage", restore->backup.called);
    return checkpoint_read_backup(restore->backup.disk, restore->backup.path,
                                  restore->backup.called, NULL, &info, &restore->failure);
}

// Only a data directory shows how its node was protected. Users are a sign of a closed cluster too.
static void inherit_marks(const struct restore *restore)
{
    bool had_key = false, was_closed = restore->position.user_count > 0;

    for (size_t i = 0; i < restore->source->count && restore->directories; i++) {
        had_key |= mark_is_in(restore->source->names[i], MARK_TLS);
        was_closed |= mark_is_in(restore->source->names[i], MARK_TOKENS);
    }
    if (had_key)
        mark_set(restore->cluster.disk, restore->options->data_dir, MARK_TLS);
    if (was_closed)
        mark_set(restore->cluster.disk, restore->options->data_dir, MARK_TOKENS);
}

// If a step before new_cluster_write fails, removes what this restore has created. A failure in
// new_cluster_write is not undone.
static enum error run(struct restore *restore)
{
    enum error error = open_source(restore);

    if (error == ERROR_OK)
        error = new_cluster_open(&restore->cluster, restore->options, &restore->failure);
    if (error == ERROR_OK)
        error = load(restore);
    bool refused = error != ERROR_OK;
    if (error == ERROR_OK) {
        inherit_marks(restore);
        error = new_cluster_write(&restore->cluster);
    }
    new_cluster_close(&restore->cluster, refused);
    backup_source_close(&restore->backup);
    return error;
}

static void print_last_write(const struct restore *restore)
{
    time_t seconds = (time_t)(restore->position.wall_ms / 1000);
    char text[32];
    struct tm when;

    gmtime_r(&seconds, &when);
    strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &when);
    printf("the last log entry that was recovered is from %s; anything written later is lost\n",
           text);
}

int restore_run(const struct options *options, const struct restore_source *source)
{
    struct restore restore = {.options = options, .source = source};

    log_set_level(LOG_WARNING);
    enum error error = run(&restore);
    if (error == ERROR_OK) {
        printf("restored from %s: a new cluster of one, node %u, in %s, at zxid %" PRIu64
               ", with %" PRIu64 " znodes; %" PRIu64 " sessions have ended\n",
               restore.chosen, (unsigned)new_cluster_members(options).node[0], options->data_dir,
               restore.zxid, restore.position.node_count, restore.sessions);
        if (source->up_to_damage)
            print_last_write(&restore);
        if (restore.position.user_count > 0 && !source->without_tokens)
            puts(
                "all tokens of the backup are valid, even those that were deleted since; "
                "--without-tokens removes them");
        puts(
            "restart the programs that keep epochs or counters in znodes, such as Kafka, because "
            "these may have gone back");
        return EXIT_SUCCESS;
    }
    fprintf(stderr, "curlewd: %s\n", restore.failure.text);
    return error == ERROR_CORRUPT ? EXIT_DAMAGED : EXIT_FAILURE;
}
