// SPDX-License-Identifier: Apache-2.0
// The journal's records are replayed through the core, which says which entries may be executed.
// This file executes them, in transactions no larger than those of a running node.
#include "server/catchup/recovery.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/log.h"
#include "storage/durable/identity.h"

enum { CHECKPOINTS_TRIED_MAX = 8 };

struct replay {
    struct paxos **paxos;
    const struct paxos_config *config;
    struct state *state;
    const struct checkpoint_info *checkpoint;
    bool writing;  // a transaction is open
    bool executed; // an entry after the checkpoint was executed
};

static enum error replay_start(void *context, const struct paxos_scalars *scalars,
                               struct failure *failure)
{
    struct replay *replay = context;
    const struct state_position *state = &replay->checkpoint->position;
    struct paxos_position position = {.slot = state->applied,
                                      .hash = state->hash,
                                      .log_time_us = state->log_time_us,
                                      .wall_ms = state->wall_ms,
                                      .members = state->members};

    // This is called again after damage is skipped, before anything was executed.
    paxos_free(*replay->paxos);
    *replay->paxos = paxos_new(replay->config);
    return paxos_recover_start(*replay->paxos, scalars, &position, failure);
}

static bool is_covered(void *context, paxos_slot slot)
{
    const struct replay *replay = context;

    return slot <= replay->checkpoint->position.applied && !replay->executed;
}

// Checks the format of each entry as it is read. Otherwise an undecided entry in an unknown format
// would be found only later, while the node runs.
static enum error check_version(const struct entry *entry, struct failure *failure)
{
    struct reader parts;

    if (entry->type != ENTRY_BATCH ||
        batch_open(entry->value->data, entry->value->length, &parts) != ERROR_FOREIGN)
        return ERROR_OK;
    return failure_set(
        failure, ERROR_FOREIGN,
        "the journal, slot %" PRIu64
        ": has format version %u of the state; this program reads versions %d to %d: use the "
        "version of curlewd that wrote it, and see docs/upgrades-and-backups.md",
        entry->slot, batch_format(entry->value->data), FORMAT_FIRST, FORMAT_NEWEST);
}

static enum error replay_record(void *context, const struct paxos_record *record,
                                struct failure *failure)
{
    struct replay *replay = context;
    enum error error =
        record->type == RECORD_APPEND ? check_version(&record->entry, failure) : ERROR_OK;

    return error != ERROR_OK ? error : paxos_recover_record(*replay->paxos, record, failure);
}

// The title of DISK_FULL is written for clients of a running node, so use another text.
static const char *reason_of(enum error error)
{
    return error == ERROR_DISK_FULL
               ? "the database needs more space: raise --map-size, or free space for --live-dir"
               : error_entry(error)->title;
}

static enum error commit(struct replay *replay, struct failure *failure)
{
    if (!replay->writing)
        return ERROR_OK;
    replay->writing = false;
    enum error error = state_commit(replay->state);
    if (error != ERROR_OK)
        return failure_set(failure, error, "the database could not be written: %s",
                           reason_of(error));
    return ERROR_OK;
}

static void drop_result(void *context, const struct origin *origin, struct blob *result)
{
    (void)context;
    (void)origin;
    (void)result;
}

static enum error execute(struct replay *replay, paxos_slot slot, struct failure *failure)
{
    const struct entry *entry = paxos_entry(*replay->paxos, slot);
    enum error error = ERROR_OK;

    if (!replay->writing)
        error = state_begin(replay->state);
    if (error == ERROR_OK) {
        replay->writing = replay->executed = true;
        error = state_execute(replay->state, entry, drop_result, NULL);
    }
    if (error != ERROR_OK)
        return failure_set(failure, error, "slot %" PRIu64 " could not be executed: %s", slot,
                           reason_of(error));
    return state_wants_commit(replay->state) ? commit(replay, failure) : ERROR_OK;
}

static enum error execute_decided(struct replay *replay, paxos_slot decided,
                                  struct failure *failure)
{
    paxos_slot from, to;
    enum error error = paxos_recover_group(*replay->paxos, decided, &from, &to, failure);

    if (error != ERROR_OK || from == 0)
        return error;
    for (paxos_slot slot = from; slot <= to && error == ERROR_OK; slot++)
        error = execute(replay, slot, failure);
    if (error == ERROR_OK)
        paxos_recover_applied(*replay->paxos, to);
    return error;
}

// Executes the settled entries before reading the group, in the same order as when the group was
// written.
static enum error replay_group_begin(void *context, paxos_slot settled, struct failure *failure)
{
    struct replay *replay = context;
    struct paxos_status status;

    paxos_status(*replay->paxos, &status);
    return execute_decided(replay, settled < status.last ? settled : status.last, failure);
}

static enum error replay_group_end(void *context, paxos_slot decided, struct failure *failure)
{
    return execute_decided(context, decided, failure);
}

// Loads the newest intact checkpoint with a slot below `below`. If there is none, the journal must
// reach back to slot 1, which paxos_recover_start checks.
static enum error load_checkpoint(struct disk *disk, struct identity *identity, paxos_slot below,
                                  struct state *state, struct recovery_result *result,
                                  struct failure *failure)
{
    paxos_slot slots[CHECKPOINTS_TRIED_MAX];
    size_t count;
    enum error error = checkpoint_list(disk, slots, CHECKPOINTS_TRIED_MAX, &count);

    if (error != ERROR_OK)
        return failure_set(failure, error, "the checkpoints could not be listed");
    for (size_t i = 0; i < count; i++) {
        char quoted[LOG_QUOTED_MAX];
        if (slots[i] >= below)
            continue;
        error = checkpoint_load(disk, identity, slots[i], state, &result->checkpoint, failure);
        if (error == ERROR_OK) {
            result->older_checkpoint = i + 1 < count ? slots[i + 1] : 0;
            return ERROR_OK;
        }
        if (error != ERROR_CORRUPT)
            return error;
        log_write(LOG_ERROR, "a checkpoint is damaged; trying an older one",
                  "slot=%" PRIu64 " reason=%s", slots[i], log_quote(quoted, failure->text));
        result->checkpoint = (struct checkpoint_info){0};
        result->damaged = true;
        error = state_reset(state);
        if (error != ERROR_OK)
            return failure_set(failure, error, "the database could not be emptied");
    }
    error = state_writing_position(state)->applied > 0 ? state_reset(state) : ERROR_OK;
    return error == ERROR_OK ? error
                             : failure_set(failure, error, "the database could not be emptied");
}

// Recovers from the checkpoint alone, as if the journal were empty.
static enum error go_without_journal(struct replay *replay, struct failure *failure)
{
    const struct state_position *position = &replay->checkpoint->position;
    struct paxos_scalars scalars = {
        .epoch = position->members.epoch, .last = position->applied, .last_hash = position->hash};
    char quoted[LOG_QUOTED_MAX];

    log_write(LOG_WARNING, "the journal is ignored: it ends before the checkpoint", "reason=%s",
              log_quote(quoted, failure->text));
    enum error error = replay_start(replay, &scalars, failure);
    return error == ERROR_OK ? paxos_recover_end(*replay->paxos, failure) : error;
}

// Zeros in place of the newest writes look like the journal's clean end.
static enum error require_log_end(const struct identity *identity, const struct paxos *paxos,
                                  struct failure *failure)
{
    struct paxos_status status;

    paxos_status(paxos, &status);
    if (status.last >= identity->log_end)
        return ERROR_OK;
    return failure_set(failure, ERROR_CORRUPT,
                       "the journal has lost acknowledged writes: it ends at slot %" PRIu64
                       ", but had reached slot %" PRIu64,
                       status.last, identity->log_end);
}

static enum error replay_journal(struct disk *disk, struct identity *identity,
                                 const struct recovery_settings *settings,
                                 const struct paxos_config *config, struct state *state,
                                 struct recovery_result *result, struct failure *failure)
{
    uint32_t segment_bytes =
        settings->segment_bytes > 0 ? settings->segment_bytes : JOURNAL_SEGMENT_BYTES;
    struct replay replay = {.paxos = &result->paxos,
                            .config = config,
                            .state = state,
                            .checkpoint = &result->checkpoint};
    struct journal_handler handler = {.context = &replay,
                                      .start = replay_start,
                                      .group_begin = replay_group_begin,
                                      .record = replay_record,
                                      .group_end = replay_group_end,
                                      .is_covered = is_covered,
                                      .skips_covered = settings->skips_covered,
                                      .up_to_damage = settings->up_to_damage};
    enum error error =
        journal_open_sized(disk, identity, &handler, segment_bytes, &result->journal, failure);

    if (error == ERROR_OK && !identity->journal_made)
        error = identity_note_journal(disk, identity, failure);
    if (error == ERROR_OK)
        error = commit(&replay, failure);
    if (replay.writing)
        state_abort(state);
    if (error == ERROR_OK) {
        result->damaged |= journal_is_damaged(result->journal);
        error = paxos_recover_end(result->paxos, failure);
    }
    if (error == ERROR_OK && !settings->up_to_damage)
        error = require_log_end(identity, result->paxos, failure);
    if (error == ERROR_CORRUPT && settings->up_to_damage && !replay.executed &&
        result->checkpoint.position.applied > 0)
        error = go_without_journal(&replay, failure);
    return error;
}

static enum error try_below(struct disk *disk, struct identity *identity,
                            const struct recovery_settings *settings, paxos_slot below,
                            struct state *state, struct recovery_result *result,
                            struct failure *failure)
{
    struct paxos_config config = settings->config;

    config.node = identity->node;
    config.boot = identity->boot_count;
    *result = (struct recovery_result){0};
    enum error error = load_checkpoint(disk, identity, below, state, result, failure);
    if (error == ERROR_OK && result->checkpoint.position.applied == 0)
        state_bootstrap(state, &config.initial_members);
    if (error == ERROR_OK)
        error = replay_journal(disk, identity, settings, &config, state, result, failure);
    if (error == ERROR_OK)
        return ERROR_OK;
    journal_close(result->journal);
    paxos_free(result->paxos);
    result->journal = NULL;
    result->paxos = NULL;
    return error;
}

// A received checkpoint becomes durable before the journal records it. If the process died in
// between, the journal ends before the checkpoint, or has an undecided entry at its slot. Recovery
// then uses the previous checkpoint, which may be a received one too. If the journal does record
// the checkpoint, recovery without it fails as well, and the first error is the one to report.
static enum error try_without_received(struct disk *disk, struct identity *identity,
                                       const struct recovery_settings *settings,
                                       struct state *state, struct recovery_result *result,
                                       struct failure *failure)
{
    const struct failure first = *failure;
    enum error error = ERROR_CORRUPT;
    paxos_slot slot = 0;

    while (error == ERROR_CORRUPT && result->checkpoint.received) {
        slot = result->checkpoint.position.applied;
        error = state_reset(state);
        if (error != ERROR_OK)
            return failure_set(failure, error, "the database could not be emptied");
        error = try_below(disk, identity, settings, slot, state, result, failure);
    }
    if (error == ERROR_OK)
        log_write(LOG_WARNING, "a received checkpoint was not installed yet; starting without it",
                  "slot=%" PRIu64, slot);
    if (error == ERROR_CORRUPT)
        *failure = first;
    return error;
}

enum error recovery_run(struct disk *disk, struct identity *identity,
                        const struct recovery_settings *settings, struct state *state,
                        struct recovery_result *result, struct failure *failure)
{
    uint64_t started_ns = clock_monotonic_ns();
    enum error error = try_below(disk, identity, settings, UINT64_MAX, state, result, failure);

    if (error == ERROR_CORRUPT && result->checkpoint.received)
        error = try_without_received(disk, identity, settings, state, result, failure);
    if (error != ERROR_OK) {
        *result = (struct recovery_result){0};
        return error;
    }
    struct paxos_status status;
    paxos_status(result->paxos, &status);
    log_write(LOG_INFO, "state recovered",
              "checkpoint_slot=%" PRIu64 " applied_slot=%" PRIu64 " last_slot=%" PRIu64
              " duration_ms=%" PRIu64,
              result->checkpoint.position.applied, status.applied, status.last,
              (clock_monotonic_ns() - started_ns) / 1000000);
    return ERROR_OK;
}
