// SPDX-License-Identifier: Apache-2.0
// A full place needs a sixteenth more than its reserve, so that it does not change at every check.
#include "server/catchup/space.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/host/fatal.h"

enum {
    NEAR_RESERVES = 8,        // space is "near" with fewer reserves left than this
    WRITE_BACK_S = 40,        // by default, Linux writes a changed page back within 35 s
    NEWEST_BYTES = 512 << 10, // of the histories are never dropped: watchers may still read them
};

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t excess(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

static uint64_t lack_of(uint64_t free_bytes, uint64_t reserve, bool was_full)
{
    return free_bytes < reserve || was_full ? excess(reserve + reserve / 16, free_bytes) : 0;
}

static void note_full(struct room *room, const char *place, const char *action)
{
    if (room->full)
        return;
    room->full = true;
    room->place = place;
    room->action = action;
}

static void log_change(const struct space *space, const char *place, const char *action,
                       uint64_t free_bytes, uint64_t reserve)
{
    char message[96], usage[DATABASE_USAGE_TEXT_MAX];

    snprintf(message, sizeof message, "%s %s", place,
             action != NULL ? "is nearly full: only reads and deletes are served"
                            : "has room again: all requests are served");
    database_usage_describe(&space->usage, usage);
    if (action != NULL)
        log_write(LOG_ERROR, message,
                  "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64 " usage=\"%s\" action=\"%s\"",
                  free_bytes, reserve, usage, action);
    else
        log_write(LOG_INFO, message, "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64, free_bytes,
                  reserve);
}

// ---- The data directory ------------------------------------------------------------------------

uint64_t space_missing_spares(const struct space *space)
{
    struct journal_statistics statistics;

    journal_statistics(space->journal, &statistics);
    return excess(JOURNAL_SPARES, statistics.spares);
}

// The database is never flushed, so btrfs reports the space of its new pages late, and all in one
// step. Returns how much the database has grown in this period of WRITE_BACK_S and the one before.
static uint64_t uncounted_bytes(struct space *space)
{
    uint64_t now_ns = clock_monotonic_ns();
    struct state_room room;

    if (!space->disk->counts_late || !space->shares_disk)
        return 0;
    if (live_room(space->live, 0, &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    if (space->period_ns == 0 || now_ns - space->period_ns >= WRITE_BACK_S * 1000000000ull) {
        space->counted_bytes = space->period_ns == 0 ? room.used_bytes : space->period_bytes;
        space->period_bytes = room.used_bytes;
        space->period_ns = now_ns;
    }
    return excess(room.used_bytes, space->counted_bytes);
}

static void check_disk(struct space *space, uint64_t written, struct room *room)
{
    static const char place[] = "the disk";
    static const char action[] = "free space on the file system of --data-dir, or delete znodes";
    uint64_t reserve = space->reserve_bytes + excess(space->checkpoint_bytes, written) +
                       space_missing_spares(space) * JOURNAL_SEGMENT_BYTES;

    if (space->disk->operations->free_bytes(space->disk, "", &space->available) != ERROR_OK)
        fatal_exit("the free space of the data directory could not be read", ERROR_IO);
    uint64_t uncounted = uncounted_bytes(space);
    space->available = excess(space->available, uncounted);
    space->disk_reserve = reserve + uncounted;
    space->disk_spare = excess(space->available, reserve);
    space->disk_lacks = lack_of(space->available, reserve, space->disk_full);
    bool full = space->disk_lacks > 0;
    if (full != space->disk_full)
        log_change(space, place, full ? action : NULL, space->available, reserve);
    space->disk_full = full;
    space->near |= !full && space->available < NEAR_RESERVES * reserve;
    room->disk_free_bytes = space->available;
    room->spare_bytes = smaller(room->spare_bytes, space->disk_spare);
    if (full)
        note_full(room, place, action);
}

// On a separate disk, the journal needs space for the segments that fill up during a checkpoint;
// spare segments count as such space. On a shared disk the default reserve covers this.
static void check_journal(struct space *space, struct room *room)
{
    static const char place[] = "the disk of the journal";
    static const char action[] = "free space on the file system of journal/ in --data-dir";
    uint64_t reserve = (space_missing_spares(space) + 1) * JOURNAL_SEGMENT_BYTES;
    uint64_t *available = &space->journal_available;

    if (space->disk->operations->free_bytes(space->disk, "journal", available) != ERROR_OK)
        fatal_exit("the free space of the journal could not be read", ERROR_IO);
    bool full = *available < reserve;
    // While the data directory's disk is reported as full, a second line would add nothing.
    bool logged = full && (space->journal_logged || !space->disk_full);
    if (logged != space->journal_logged)
        log_change(space, place, full ? action : NULL, *available, reserve);
    space->journal_logged = logged;
    space->journal_full = full;
    space->near |= !full && *available < NEAR_RESERVES * JOURNAL_SEGMENT_BYTES;
    room->spare_bytes = smaller(room->spare_bytes, excess(*available, JOURNAL_SEGMENT_BYTES));
    if (full)
        note_full(room, place, action);
}

// ---- The database ------------------------------------------------------------------------------

static const char *database_action(const struct space *space, const struct state_room *room)
{
    if (space->map_full)
        return "delete znodes, or restart with a larger --map-size";
    if (room->in_memory)
        return "free space in the tmpfs that holds the database, raise the memory limit, or "
               "delete znodes";
    return "free space on the file system of --live-dir, which is in the data directory by "
           "default, or delete znodes";
}

// A delete may exceed --map-size, so only the file system needs room for one. While a checkpoint is
// written, its bytes count as such room: it fails rather than the delete.
static void check_database(struct space *space, uint64_t written, struct room *room)
{
    uint64_t most = space->reserve_bytes + database_transaction_bytes(&space->usage, UINT64_MAX);
    struct state_room live;

    if (database_space_read(space->live, NEAR_RESERVES * most, &live) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    uint64_t reserve = space->live_reserve = smaller(space->reserve_bytes, live.total_bytes / 4);
    uint64_t on_disk =
        larger(reserve, database_transaction_bytes(&space->usage, live.disk_bytes) + reserve / 4);
    uint64_t disk_free = live.disk_free_bytes + (space->shares_disk ? written : 0);
    uint64_t held = space->view_yields ? live.held_bytes : 0;
    uint64_t map_lacks = lack_of(live.map_free_bytes + held, reserve, space->map_full);
    uint64_t spare = smaller(excess(live.map_free_bytes, reserve), excess(disk_free, on_disk));

    space->database_lacks =
        larger(map_lacks, lack_of(disk_free + held, on_disk, space->database_full));
    room->map_full = space->map_full = map_lacks > 0;
    bool full = space->database_lacks > 0;
    if (full != space->database_full)
        log_change(space, "the database", full ? database_action(space, &live) : NULL,
                   live.free_bytes, space->map_full ? reserve : on_disk);
    space->database_full = full;
    space->near |=
        !full && live.free_bytes < NEAR_RESERVES * on_disk && spare < live.total_bytes / 4 * 3;
    room->spare_bytes = smaller(room->spare_bytes, spare);
    if (full)
        note_full(room, "the database", database_action(space, &live));
}

// ---- All together ------------------------------------------------------------------------------

static void read_usage(struct space *space)
{
    struct live_view live;
    enum error error = live_acquire(space->live, &live);

    if (error == ERROR_OK) {
        error = database_usage_read(live.view, &space->usage);
        live_release(space->live, &live);
    }
    if (error != ERROR_OK)
        fatal_exit("the database could not be read", error);
    uint64_t bytes = space->usage.znode_bytes + space->usage.old_bytes;
    space->checkpoint_bytes = bytes + bytes / 8;
}

struct room space_check(struct space *space, uint64_t written)
{
    read_usage(space);
    struct room room = {.spare_bytes = UINT64_MAX, .usage = space->usage};

    space->near = false;
    check_disk(space, written, &room);
    check_journal(space, &room);
    check_database(space, written, &room);
    return room;
}

bool space_is_full(const struct space *space)
{
    return space->disk_full || space->journal_full || space->database_full;
}

uint64_t space_lacks(const struct space *space)
{
    return larger(space->disk_lacks, space->database_lacks);
}

// A byte of the histories is in the database, in the newest checkpoint and in the reserve for the
// next one. At least half of them go, so that the next writes do not fill the node again.
uint64_t space_old_bytes_to_keep(const struct space *space, uint64_t relief)
{
    const struct database_usage *usage = &space->usage;
    uint64_t old = excess(usage->old_bytes, NEWEST_BYTES), lacks = space_lacks(space);
    uint64_t in_database = space->shares_disk && !space->map_full ? 2 * old + relief : old;

    if (!usage->can_erase || usage->recorded > 0 || old == 0 || lacks == 0 ||
        space->disk_lacks > (space->shares_disk ? 3 : 2) * old + relief ||
        space->database_lacks > in_database)
        return UINT64_MAX;
    return NEWEST_BYTES + excess(old, larger(larger(lacks, old / 2), NEWEST_BYTES));
}
