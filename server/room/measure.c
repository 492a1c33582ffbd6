// SPDX-License-Identifier: Apache-2.0
// The system calls, the clock and the log lines that the rules for room need.
#include "server/room/measure.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/host/fatal.h"

enum { WRITE_BACK_S = 40 }; // by default, Linux writes a changed page back within 35 s

struct state_room room_measure_database(const struct room_meter *meter, uint64_t enough)
{
    struct state_room room;

    if (database_space_read(meter->live, enough, &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    return room;
}

// The database is never flushed, so btrfs reports the space of its new pages late, and all in one
// step. Returns how much the database has grown in this period of WRITE_BACK_S and the one before.
static uint64_t recent_growth(struct room_meter *meter, uint64_t used_bytes)
{
    uint64_t now_ns = clock_monotonic_ns();

    if (meter->period_ns == 0 || now_ns - meter->period_ns >= WRITE_BACK_S * 1000000000ull) {
        meter->counted_bytes = meter->period_ns == 0 ? used_bytes : meter->period_bytes;
        meter->period_bytes = used_bytes;
        meter->period_ns = now_ns;
    }
    return used_bytes > meter->counted_bytes ? used_bytes - meter->counted_bytes : 0;
}

static void read_facts(struct room_meter *meter, struct room_facts *facts)
{
    struct disk *disk = meter->disk;
    struct journal_statistics journal;
    struct live_view live;
    enum error error = live_acquire(meter->live, &live);

    if (error == ERROR_OK) {
        error = database_usage_read(live.view, &facts->usage);
        live_release(meter->live, &live);
    }
    if (error != ERROR_OK)
        fatal_exit("the database could not be read", error);
    journal_statistics(meter->journal, &journal);
    facts->segment = JOURNAL_SEGMENT_BYTES;
    facts->missing_spares = journal.spares < JOURNAL_SPARES ? JOURNAL_SPARES - journal.spares : 0;
    if (disk->operations->free_bytes(disk, "", &facts->disk_free) != ERROR_OK)
        fatal_exit("the free space of the data directory could not be read", ERROR_IO);
    if (disk->operations->free_bytes(disk, "journal", &facts->journal_free) != ERROR_OK)
        fatal_exit("the free space of the journal could not be read", ERROR_IO);
    facts->database = room_measure_database(meter, room_plenty(facts));
    if (disk->counts_late && facts->shares_disk)
        facts->uncounted = recent_growth(meter, facts->database.used_bytes);
}

static void log_change(const struct room *room, const struct room_place *place, bool was_full)
{
    char message[64], usage[DATABASE_USAGE_TEXT_MAX];

    if ((place->lacks > 0) == was_full)
        return;
    snprintf(message, sizeof message, "%s %s", place->name,
             was_full ? "has room again" : "is nearly full");
    database_usage_describe(&room->facts.usage, false, usage);
    if (was_full)
        log_write(LOG_INFO, message, "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64, place->free,
                  place->reserve);
    else
        log_write(LOG_ERROR, message,
                  "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64 " usage=\"%s\" action=\"%s\"",
                  place->free, place->reserve, usage, place->action);
}

void room_measure(struct room_meter *meter, uint64_t written, struct room *room)
{
    const struct room before = *room;
    struct room_facts facts = meter->known;

    facts.written = written;
    read_facts(meter, &facts);
    *room = room_judge(&facts, &before);
    log_change(room, &room->disk, before.disk.lacks > 0);
    // While the data directory's disk is reported as full, a second line would add nothing.
    if (meter->journal_logged || room->disk.lacks == 0) {
        log_change(room, &room->journal, meter->journal_logged);
        meter->journal_logged = room->journal.lacks > 0;
    }
    log_change(room, &room->database, before.database.lacks > 0);
}
