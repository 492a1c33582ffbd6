// SPDX-License-Identifier: Apache-2.0
// The journal begins with the record by which a running node goes on from a received checkpoint, so the
// first start is an ordinary one.
#include "server/backup/restore.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "server/backup/check.h"
#include "server/backup/source.h"
#include "server/backup/survivors.h"
#include "server/members/peer_list.h"
#include "storage/durable/disk_posix.h"
#include "storage/durable/identity.h"
#include "storage/durable/journal.h"
#include "storage/state/restart.h"

enum {
    EPOCH = 1,
    SKEW_MAX_MS =
        60000, // the time of a write may be so far ahead without anybody's clock being wrong
};

static const char marker[] = "restoring";

struct restore {
    const struct options *options;
    const struct restore_source *source;
    bool directories;            // the sources are directories of nodes, else:
    struct backup_source backup; // a file
    const char *chosen;          // in sentences: what was restored
    struct disk *disk;           // the new data directory
    struct identity identity;
    struct state *state;
    struct state_position position; // of the source
    uint64_t zxid;                  // where the new cluster goes on
    uint64_t sessions;              // that ended
    bool marked;                    // this restore has written the marker
    struct failure failure;
};

// ---- The marker --------------------------------------------------------------------------------

static enum error find_marker(struct disk *disk, bool *there)
{
    struct disk_file *file;
    enum error error = disk->operations->open(disk, marker, DISK_READ, &file);

    *there = error == ERROR_OK;
    if (*there)
        disk->operations->close(file);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error restore_require_none(struct disk *disk, struct failure *failure)
{
    bool there;
    enum error error = find_marker(disk, &there);

    if (error != ERROR_OK)
        return failure_set(failure, error, "the file \"%s\" could not be looked for", marker);
    if (there)
        return failure_set(failure, ERROR_CORRUPT,
                           "a restore to this data directory was broken off: run it again "
                           "(curlewd restore), or give a blank directory");
    return ERROR_OK;
}

// ---- The directory -----------------------------------------------------------------------------

struct emptying {
    struct disk *disk;
    const char *directory;
    enum error error;
};

// But what a file system of its own begins with: the journal may have one.
static void remove_file(void *context, const char *name)
{
    struct emptying *emptying = context;
    struct buffer path = {0};

    if (strcmp(name, "lost+found") == 0)
        return;
    buffer_printf(&path, "%s/%s", emptying->directory, name);
    buffer_u8(&path, 0);
    if (emptying->error == ERROR_OK)
        emptying->error =
            emptying->disk->operations->remove(emptying->disk, (const char *)path.data);
    buffer_deinit(&path);
}

// Removes what a restore that was broken off has written.
static enum error empty(struct disk *disk)
{
    static const char *const directories[] = {"journal", "checkpoint"};
    enum error error = disk->operations->remove(disk, "identity");

    for (size_t i = 0; i < 2 && (error == ERROR_OK || error == ERROR_MISSING); i++) {
        struct emptying emptying = {.disk = disk, .directory = directories[i]};
        error = disk->operations->list(disk, directories[i], remove_file, &emptying);
        if (error == ERROR_OK)
            error = emptying.error;
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// From now on the directory is this restore's.
static enum error prepare_directory(struct restore *restore)
{
    struct disk *disk = restore->disk;
    bool broken_off;
    enum error error = find_marker(disk, &broken_off);

    if (error == ERROR_OK && !broken_off) {
        error = identity_require_none(disk, &restore->failure);
        if (error != ERROR_OK)
            return error;
        error = disk_replace(disk, "", marker, "", 0);
        restore->marked = true;
    }
    if (error == ERROR_OK && broken_off)
        error = empty(disk);
    if (error != ERROR_OK)
        return failure_set(&restore->failure, error, "the data directory cannot be prepared: %s",
                           error_entry(error)->title);
    return ERROR_OK;
}

// ---- The state ---------------------------------------------------------------------------------

static enum error open_state(struct restore *restore)
{
    const struct options *options = restore->options;
    char *live = options_live_dir(options);

    enum error error = state_open(live, options->map_bytes, &restore->state, &restore->failure);
    free(live);
    return error;
}

static enum error load_survivors(struct restore *restore, const char *copies)
{
    struct survivors survivors = {.directories = restore->source->names,
                                  .count = restore->source->count,
                                  .lost = restore->source->lost,
                                  .up_to_damage = restore->source->up_to_damage,
                                  .copies = copies};

    return survivors_load(&survivors, restore->state, &restore->chosen, &restore->failure);
}

static enum error load_file(struct restore *restore)
{
    const struct backup_source *backup = &restore->backup;
    struct checkpoint_info info;

    return checkpoint_read_backup(backup->disk, backup->path, backup->called, restore->state, &info,
                                  &restore->failure);
}

static enum error read_position(struct restore *restore, struct state_position *position)
{
    struct view *view;
    enum error error = view_open(restore->state, &view);

    if (error != ERROR_OK)
        return failure_set(&restore->failure, error, "the state cannot be read");
    *position = *view_position(view);
    view_close(view);
    return ERROR_OK;
}

// The wall clock, once it has passed the last write where that is soon.
static uint64_t wall_ms_behind(uint64_t last_ms)
{
    uint64_t now_ms;

    while ((now_ms = clock_wall_ms()) < last_ms && last_ms - now_ms <= SKEW_MAX_MS)
        poll(NULL, 0, (int)(last_ms - now_ms));
    return now_ms;
}

// The number that a node started with these options expects in its directory.
static uint16_t number_of(const struct restore *restore)
{
    uint16_t number = (uint16_t)restore->options->id;
    char host[PEER_HOST_MAX] = "";
    struct peer_list peers;
    struct failure failure;

    gethostname(host, sizeof host - 1);
    if (number == 0 && peer_list_parse(restore->options->peers, &peers, &failure) == ERROR_OK)
        number = peer_list_by_host(&peers, host);
    return number != 0 ? number : 1;
}

// The positions of the new cluster follow the clock.
static enum error begin_anew(struct restore *restore)
{
    uint64_t last_ms = restore->position.wall_ms, now_ms = wall_ms_behind(last_ms);

    if (now_ms < last_ms)
        return failure_set(&restore->failure, ERROR_USAGE,
                           "the clock of this machine is %" PRIu64
                           " s behind the last write of the backup: set it right first, since the "
                           "positions of the new cluster follow it",
                           (last_ms - now_ms) / 1000 + 1);
    restore->zxid = restart_zxid(restore->position.zxid, now_ms);
    struct paxos_members self = {.epoch = EPOCH, .count = 1, .node = {number_of(restore)}};
    enum error error = state_restart(restore->state, restore->zxid, &self, &restore->sessions);
    return error == ERROR_OK ? error
                             : failure_set(&restore->failure, error,
                                           "the state could not be made that of a new cluster: %s",
                                           error_entry(error)->title);
}

static enum error load(struct restore *restore)
{
    enum error error = open_state(restore);
    struct buffer copies = {0};

    buffer_printf(&copies, "%s/survivor", restore->options->data_dir);
    buffer_u8(&copies, 0);
    survivors_remove_copies((const char *)copies.data);
    if (error == ERROR_OK)
        error = restore->directories ? load_survivors(restore, (const char *)copies.data)
                                     : load_file(restore);
    buffer_deinit(&copies);
    if (error == ERROR_OK)
        error = read_position(restore, &restore->position);
    if (error == ERROR_OK && restore->source->up_to_damage && restore->position.zxid == 0)
        return failure_set(&restore->failure, ERROR_CORRUPT,
                           "%s: nothing was written before the damage", restore->chosen);
    if (error == ERROR_OK && restore->source->without_tokens)
        error = state_drop_tokens(restore->state);
    return error == ERROR_OK ? begin_anew(restore) : error;
}

// ---- What is durable ---------------------------------------------------------------------------

static enum error found(struct restore *restore, uint16_t node)
{
    struct identity *identity = &restore->identity;
    struct cluster_member self = {.node = node};
    uint8_t cluster[16];

    enum error error = identity_format(restore->disk, node, identity, &restore->failure);
    if (error == ERROR_OK)
        error = identity_boot(restore->disk, node, identity, &restore->failure);
    if (error != ERROR_OK)
        return error;
    memcpy(self.incarnation, identity->incarnation, sizeof self.incarnation);
    random_bytes(cluster, sizeof cluster);
    return identity_found(restore->disk, identity, cluster, &self, 1, &restore->failure);
}

static enum error start_nothing(void *context, const struct paxos_scalars *scalars,
                                struct failure *failure)
{
    (void)context;
    (void)scalars;
    (void)failure;
    return ERROR_OK;
}

static enum error write_journal(struct restore *restore, const struct state_position *position)
{
    const struct journal_handler handler = {.start = start_nothing};
    struct paxos_record record = {.type = RECORD_INSTALL,
                                  .epoch = EPOCH,
                                  .ballot = position->ballot,
                                  .slot = position->applied,
                                  .hash = position->hash};
    struct paxos_scalars scalars = {.epoch = EPOCH};
    struct journal *journal;
    enum error error =
        journal_open(restore->disk, &restore->identity, &handler, &journal, &restore->failure);

    if (error != ERROR_OK)
        return error;
    error = journal_append(journal, &record, 1, &scalars);
    journal_close(journal);
    if (error != ERROR_OK)
        return failure_set(&restore->failure, error, "the journal could not be written: %s",
                           error_entry(error)->title);
    return identity_note_journal(restore->disk, &restore->identity, &restore->failure);
}

static enum error write_checkpoint(struct restore *restore)
{
    struct checkpoint_info info;
    struct view *view;
    enum error error = view_open(restore->state, &view);

    if (error == ERROR_OK) {
        error = checkpoint_write(restore->disk, &restore->identity, view, NULL, NULL, &info);
        view_close(view);
    }
    if (error != ERROR_OK)
        return failure_set(&restore->failure, error, "the checkpoint could not be written: %s",
                           error_entry(error)->title);
    return ERROR_OK;
}

static enum error write_directory(struct restore *restore)
{
    struct state_position position;
    enum error error = read_position(restore, &position);

    if (error == ERROR_OK)
        error = found(restore, number_of(restore));

    if (error == ERROR_OK)
        error = write_checkpoint(restore);
    if (error == ERROR_OK)
        error = write_journal(restore, &position);
    if (error != ERROR_OK)
        return error;
    error = restore->disk->operations->remove(restore->disk, marker);
    if (error == ERROR_OK)
        error = restore->disk->operations->sync_directory(restore->disk, "");
    return error == ERROR_OK ? error
                             : failure_set(&restore->failure, error,
                                           "the file \"%s\" could not be removed", marker);
}

// Before anything is written: a backup that was cut off must not cost a directory.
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
            "%s is no directory: name one backup, or the directories of several nodes",
            source->names[directories]);
    enum error error = backup_source_open(source->names[0], &restore->backup, &restore->failure);
    if (error != ERROR_OK)
        return error;
    restore->chosen = restore->backup.called;
    bool exists = strcmp(source->names[0], "-") == 0 || access(source->names[0], F_OK) == 0;
    if (exists && (source->lost != NULL || source->up_to_damage))
        return failure_set(&restore->failure, ERROR_USAGE,
                           "%s belongs to the directory of a node, and %s is a file",
                           source->lost != NULL ? "--lost" : "--up-to-damage",
                           restore->backup.called);
    return checkpoint_read_backup(restore->backup.disk, restore->backup.path,
                                  restore->backup.called, NULL, &info, &restore->failure);
}

// Removes the marker of a restore that was refused while it loaded its source.
static void unmark(struct restore *restore)
{
    struct disk *disk = restore->disk;

    if (restore->marked && disk->operations->remove(disk, marker) == ERROR_OK)
        disk->operations->sync_directory(disk, "");
}

// A refusal comes before anything durable is written, and leaves the directory as it was.
static enum error run(struct restore *restore)
{
    const struct options *options = restore->options;
    char *traces[] = {options_live_dir(options), memory_format("%s/lock", options->data_dir),
                      memory_string(options->data_dir)};
    enum { TRACES = sizeof traces / sizeof traces[0] };
    bool is_new[TRACES];

    for (size_t i = 0; i < TRACES; i++)
        is_new[i] = access(traces[i], F_OK) != 0;
    enum error error = open_source(restore);
    if (error == ERROR_OK)
        error = disk_posix_open(options->data_dir, &restore->disk, &restore->failure);
    if (error == ERROR_OK)
        error = prepare_directory(restore);
    if (error == ERROR_OK)
        error = load(restore);
    bool refused = error != ERROR_OK && restore->disk != NULL;
    if (error == ERROR_OK)
        error = write_directory(restore);
    state_close(restore->state);
    if (refused)
        unmark(restore);
    for (size_t i = 0; i < TRACES; i++) {
        if (refused && is_new[i])
            remove(traces[i]);
        free(traces[i]);
    }
    disk_posix_close(restore->disk);
    backup_source_close(&restore->backup);
    return error;
}

static void tell_last_write(const struct restore *restore)
{
    time_t seconds = (time_t)(restore->position.wall_ms / 1000);
    char text[32];
    struct tm when;

    gmtime_r(&seconds, &when);
    strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &when);
    printf("the last entry of its log that was saved is of %s; anything written later is lost\n",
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
               restore.chosen, (unsigned)number_of(&restore), options->data_dir, restore.zxid,
               restore.position.node_count, restore.sessions);
        if (source->up_to_damage)
            tell_last_write(&restore);
        if (restore.position.user_count > 0 && !source->without_tokens)
            puts(
                "all tokens of the backup are valid, even those that were deleted since; "
                "--without-tokens removes them");
        return EXIT_SUCCESS;
    }
    fprintf(stderr, "curlewd: %s\n", restore.failure.text);
    return error == ERROR_CORRUPT ? EXIT_DAMAGED : EXIT_FAILURE;
}
