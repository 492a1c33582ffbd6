// SPDX-License-Identifier: Apache-2.0
// A zxid is an epoch in its upper half and a counter in its lower. Every transaction takes the next
// counter, even a failed one, and each epoch begins with 1. So a missing record shows.
#include "server/adopt/reading.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "config.h"
#include "server/adopt/replay.h"

struct reading {
    const struct server_files *files;
    struct state *state;
    struct draft draft;
    struct progress *progress;
    struct failure *failure;
    bool anchored;       // the log is known to continue the draft
    uint64_t due;        // the log must reach this zxid, because a snapshot has it
    const char *log;     // being read
    const char *earlier; // the file of the last change in the draft
};

static bool begins_epoch(uint64_t zxid)
{
    return (uint32_t)zxid == 0;
}

// ---- The log -----------------------------------------------------------------------------------

static enum error refuse_gap(const struct reading *reading, uint64_t next)
{
    uint64_t last = reading->progress->zxid;
    bool same_epoch = next >> 32 == last >> 32;

    if (reading->earlier == NULL)
        return failure_set(reading->failure, ERROR_CORRUPT,
                           "%s has no whole snapshot, and %s begins at 0x%" PRIx64
                           ": name the dataDir of zoo.cfg, or the directory of another server",
                           reading->files->directory, reading->log, next);
    return failure_set(reading->failure, ERROR_CORRUPT,
                       "%s ends at 0x%" PRIx64 " and %s begins at 0x%" PRIx64 ": %s%" PRIu64
                       " transactions are missing; name the directory of another server",
                       reading->earlier, last, reading->log, next, same_epoch ? "" : "at least ",
                       same_epoch ? next - last - 1 : (uint32_t)(next - 1));
}

// Errors: FOREIGN if the log does not continue a prepared draft.
static enum error take_record(void *context, const struct txn *txn)
{
    struct reading *reading = context;
    struct progress *progress = reading->progress;

    if (!reading->anchored) {
        reading->anchored =
            txn->zxid == progress->last_zxid && txn->checksum == progress->last_checksum;
        return txn->zxid < progress->last_zxid || reading->anchored ? ERROR_OK : ERROR_FOREIGN;
    }
    if (txn->zxid > progress->last_zxid) {
        progress->last_zxid = txn->zxid;
        progress->last_checksum = txn->checksum;
    }
    if (txn->zxid <= progress->zxid)
        return ERROR_OK;
    if (txn->zxid != progress->zxid + 1 && !begins_epoch(txn->zxid - 1))
        return refuse_gap(reading, txn->zxid);
    progress->zxid = txn->zxid;
    reading->earlier = reading->log;
    enum error error = replay(&reading->draft, txn, progress->exact, &progress->digest);
    return draft_error_is_damage(error)
               ? txn_log_damaged(reading->log, txn->offset, reading->failure)
               : error;
}

// Reads from the file that has the record `from`.
static enum error read_logs(struct reading *reading, uint64_t from)
{
    const struct file_list *logs = &reading->files->logs;
    enum error error = ERROR_OK;
    size_t first = 0;

    while (first + 1 < logs->count && logs->files[first + 1].zxid <= from)
        first++;
    for (size_t i = first; i < logs->count && error == ERROR_OK; i++) {
        reading->log = logs->files[i].path;
        error = txn_log_read(reading->log, take_record, reading, reading->failure);
    }
    return error;
}

static enum error require_due(const struct reading *reading)
{
    const struct file_list *logs = &reading->files->logs;
    uint64_t end = reading->progress->last_zxid, newest = logs->files[logs->count - 1].zxid;

    if (end >= reading->due || newest > reading->due)
        return ERROR_OK;
    return failure_set(reading->failure, ERROR_CORRUPT,
                       "the log in %s ends at 0x%" PRIx64
                       ", but a snapshot has changes up to 0x%" PRIx64
                       ": name the dataLogDir of zoo.cfg with --log-dir, or the directory of "
                       "another server",
                       reading->files->log_directory, end, reading->due);
}

// ---- The draft ---------------------------------------------------------------------------------

static enum error begin_empty(struct reading *reading)
{
    enum error error = state_reset(reading->state);

    reading->draft.has_notes = false;
    if (error == ERROR_OK)
        error = adoption_begin(reading->state, &reading->draft.adoption);
    if (error != ERROR_OK)
        return error;
    return adoption_put(reading->draft.adoption, DRAFT_NOTES, strlen(DRAFT_NOTES),
                        &(struct adopted_fields){0}, NULL, NULL);
}

// Commits the draft with its progress, unless there is an error.
static enum error end(struct reading *reading, enum error error)
{
    struct adoption *adoption = reading->draft.adoption;
    struct adopted_value value = {(const uint8_t *)reading->progress, sizeof *reading->progress,
                                  false};

    reading->draft.adoption = NULL;
    reading->progress->has_notes = reading->draft.has_notes;
    if (error == ERROR_OK)
        error = adoption_put(adoption, DRAFT_NOTES, strlen(DRAFT_NOTES),
                             &(struct adopted_fields){0}, &value, NULL);
    return adoption != NULL ? adoption_end(adoption, error) : error;
}

static void raise_due(struct reading *reading, uint64_t zxid)
{
    if (zxid > reading->due && !begins_epoch(zxid)) // no record has the counter 0
        reading->due = zxid;
}

// A snapshot from the start of an epoch may have replaced records that this server never got.
static enum error load_newest_snapshot(struct reading *reading)
{
    const struct file_list *snapshots = &reading->files->snapshots;
    struct progress *progress = reading->progress;

    for (size_t i = snapshots->count; i > 0; i--) {
        const struct numbered_file *file = &snapshots->files[i - 1];
        struct snapshot snapshot = {.zxid = file->zxid};
        raise_due(reading, file->zxid);
        enum error error = begin_empty(reading);
        if (error == ERROR_OK)
            error = snapshot_load(file->path, &reading->draft, &snapshot, reading->failure);
        if (error != ERROR_CORRUPT) {
            raise_due(reading, snapshot.newest);
            progress->zxid = file->zxid;
            progress->digest = snapshot.digest;
            reading->earlier = file->path;
            return error;
        }
        fprintf(stderr, "curlewd: %s; it is passed over\n", reading->failure->text);
        *reading->failure = (struct failure){0};
        progress->doubtful |= file->zxid != 0 && begins_epoch(file->zxid);
        end(reading, error);
    }
    progress->exact = true;
    return begin_empty(reading);
}

static enum error read_all(struct reading *reading)
{
    *reading->progress = (struct progress){.program = PACKAGE_VERSION};
    reading->anchored = true;
    reading->earlier = NULL;
    enum error error = load_newest_snapshot(reading);
    if (error == ERROR_OK)
        error = read_logs(reading, reading->progress->zxid + 1);
    return end(reading, error == ERROR_OK ? require_due(reading) : error);
}

// Errors: FOREIGN, CORRUPT if the draft cannot be continued.
static enum error read_rest(struct reading *reading)
{
    static const struct progress own = {.program = PACKAGE_VERSION};
    const struct file_list *snapshots = &reading->files->snapshots;
    struct progress *progress = reading->progress;
    struct buffer *stored = &reading->draft.note;
    struct adopted_fields fields;

    enum error error = adoption_begin(reading->state, &reading->draft.adoption);
    if (error == ERROR_OK)
        error = adoption_get(reading->draft.adoption, DRAFT_NOTES, strlen(DRAFT_NOTES), &fields,
                             stored);
    if (error != ERROR_OK || stored->length != sizeof *progress ||
        memcmp(stored->data, own.program, sizeof own.program) != 0)
        return end(reading, ERROR_FOREIGN);
    memcpy(progress, stored->data, sizeof *progress);
    reading->draft.has_notes = progress->has_notes;
    reading->earlier = "the prepared data";
    for (size_t i = 0; i < snapshots->count; i++) {
        raise_due(reading, snapshots->files[i].zxid);
        progress->doubtful |=
            snapshots->files[i].zxid > progress->zxid && begins_epoch(snapshots->files[i].zxid);
    }
    error = read_logs(reading, progress->last_zxid);
    if (error == ERROR_OK &&
        (!reading->anchored || (progress->doubtful && !progress->digest.known)))
        error = ERROR_FOREIGN;
    return end(reading, error == ERROR_OK ? require_due(reading) : error);
}

enum error reading_run(const struct server_files *files, struct state *state, bool prepared,
                       uint64_t container_ms, struct progress *progress, struct failure *failure)
{
    struct reading reading = {.files = files,
                              .state = state,
                              .draft.container_ms = container_ms,
                              .progress = progress,
                              .failure = failure};
    enum error error = prepared ? read_rest(&reading) : ERROR_MISSING;

    if (error == ERROR_FOREIGN || error == ERROR_CORRUPT) {
        fprintf(stderr,
                "curlewd: the log in %s does not continue the prepared data; reading everything "
                "again\n",
                files->log_directory);
        *failure = (struct failure){0};
        error = ERROR_MISSING;
    }
    if (error == ERROR_MISSING)
        error = read_all(&reading);
    draft_deinit(&reading.draft);
    return error;
}
