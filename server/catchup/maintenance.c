// SPDX-License-Identifier: Apache-2.0
// Two checkpoints are kept, with the journal since the older one, so that damage to the newest
// loses nothing. While space is short, only the newest is kept, after it has been verified.
#include "server/catchup/maintenance.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/numbers.h"
#include "server/catchup/retention.h"
#include "server/host/fatal.h"
#include "server/room/footprint.h"
#include "server/room/growth.h"
#include "server/room/measure.h"
#include "storage/durable/checkpoint_transfer.h"
#include "storage/durable/journal_read.h"

enum {
    CHECK_MS = 200,
    // Used while a burst could fill the space within CHECK_MS, a checkpoint's view is open, or
    // memory is given back.
    CHECK_NEAR_MS = 10,
    NO_ROOM_PAUSE_MS = 5000, // after a checkpoint that did not fit on the disk
    CANCELLED_PAUSE_MS = 1000,
    SPARES_PAUSE_MS = 500, // making them keeps a checkpoint's view open for longer
    // Recovery loads this many bytes of a checkpoint as fast as it executes one change.
    CHANGE_BYTES = 1024,
    OVERDUE_TIMES = 4, // a checkpoint is overdue at this multiple of journal_limit
    DOWNLOAD_MAX_S = 3600,
    SKIPPED_PAUSE_MS = 1000, // before each segment that the start has skipped is checked
    STUCK_MS = 1000,         // old values are dropped after the node was full for so long
};

struct maintenance {
    struct maintenance_settings settings;
    struct maintenance_ports ports;
    struct checkpoint_info installed; // handed over by another thread; under `lock`
    pthread_mutex_t files;            // held while checkpoints are removed, which is slow
    pthread_mutex_t kept;             // held briefly; taken after `files`
    struct retention retention;       // under `kept`, but `newest` and `older` belong to the thread
    atomic_uint_fast64_t newest_slot; // for other threads
    struct footprint footprint;
    struct room_meter meter;
    struct room room;             // as of the last check
    uint64_t peak_bytes;          // the largest estimate for a checkpoint since the newest one
    uint64_t roomy_ns;            // time of the last check that found room
    uint64_t checked_ns;          // time of the last check
    uint64_t skipped_ns;          // no skipped segment is checked before this time
    bool stays_in_file;           // the database has given its free pages to a full disk
    uint64_t no_room_ns;          // no checkpoint is tried before this time
    bool newest_is_damaged;       // the newest checkpoint is known to be damaged
    atomic_uint_fast64_t renewed; // slot passed to maintenance_renew; 0: none
    atomic_bool damaged;          // a damaged file was found
    atomic_uint_fast64_t left_by_exports; // as of the last check
    uint64_t unreleased_bytes;            // free pages that the last release_free_pages has left
    struct growth growth;                 // of the database while a checkpoint is written
    atomic_bool is_reading;               // that checkpoint's view is open
    atomic_uint_fast64_t least_bytes;     // of `growth`, for the writer
    uint64_t awaited_bytes;  // the database's size at the writer's last check; only for the writer
    uint64_t spares_ns;      // until then, it makes no spare segments
    bool cancelled;          // the last one was cancelled because the database grew too much
    struct download *served; // the file open for downloads; NULL: none
    uint64_t served_until_ns;
    struct fifo download_waits; // struct download_wait; under `lock`
    struct fifo deferred_waits; // requests that wait for another download to end
    atomic_bool has_lagging;    // see maintenance_note_lagging
    atomic_bool draining;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    atomic_bool stopping;
};

// Removes the checkpoints and journal segments that the two newest checkpoints make unnecessary.
//
// The core loop may call maintenance_begin_install during the removal. It must not wait, because
// peers consider a silent node dead. It sees the checkpoint that was protected before the removal
// began, and that one stays.
static void trim(struct maintenance *maintenance)
{
    paxos_slot slots[RETAINED_MAX];

    pthread_mutex_lock(&maintenance->files);
    pthread_mutex_lock(&maintenance->kept);
    retention_slots(&maintenance->retention, slots);
    pthread_mutex_unlock(&maintenance->kept);
    enum error error = checkpoint_prune(maintenance->ports.disk, slots, RETAINED_MAX);
    pthread_mutex_unlock(&maintenance->files);

    if (error == ERROR_OK)
        error = journal_trim(maintenance->ports.journal, maintenance->retention.older);
    if (error != ERROR_OK)
        fatal_exit("old checkpoints or journal segments could not be removed", error);
}

static struct state_position read_position(struct maintenance *maintenance)
{
    struct live_view live;

    if (live_acquire(maintenance->ports.live, &live) != ERROR_OK)
        fatal_exit("the database could not be read", ERROR_IO);
    struct state_position position = *view_position(live.view);
    live_release(maintenance->ports.live, &live);
    return position;
}

// Returns the bytes that are kept only in case the newest checkpoint is damaged: the older one, and
// the journal between the two.
static uint64_t superfluous_bytes(struct maintenance *maintenance)
{
    paxos_slot slot = maintenance_newest(maintenance);
    struct checkpoint_file older = {0};

    if (maintenance->retention.older == slot)
        return 0;
    if (maintenance->retention.older > 0)
        checkpoint_find(maintenance->ports.disk, maintenance->retention.older, &older);
    return older.bytes +
           journal_bytes_since(maintenance->ports.journal, maintenance->retention.older) -
           journal_bytes_since(maintenance->ports.journal, slot);
}

// Stretches an interval between large checkpoints by up to a third, differently on each node.
// Otherwise all nodes would write theirs in the same second, and no majority would be fast.
static uint64_t stagger(const struct maintenance *maintenance, uint64_t interval)
{
    uint64_t percent = (maintenance->ports.identity.node - UINT64_C(1)) * 13 % 35;

    return interval + interval * percent / 100;
}

// Returns the journal growth since the newest checkpoint above which the next is normally due.
static uint64_t journal_limit(const struct maintenance *maintenance)
{
    return larger(maintenance->settings.checkpoint_journal_bytes,
                  stagger(maintenance, maintenance->retention.newest.bytes));
}

// Many small changes make startup slow long before the journal is as large as the checkpoint. Zxids
// count transactions, and ids count created znodes. The position has no count of other operations.
//
// Returns false while a member catches up: it needs the journal after the checkpoint that it
// downloads, and two newer checkpoints would remove that.
static bool slows_a_start(struct maintenance *maintenance)
{
    const struct checkpoint_info *newest = &maintenance->retention.newest;
    struct state_position now = read_position(maintenance);
    uint64_t most = stagger(maintenance, larger(maintenance->settings.checkpoint_changes,
                                                newest->bytes / CHANGE_BYTES));

    return !atomic_load(&maintenance->has_lagging) &&
           (now.zxid > newest->position.zxid + most ||
            now.next_id > newest->position.next_id + most);
}

// Returns what a checkpoint would free if it replaced the newest one and the journal since.
static uint64_t checkpoint_relief(struct maintenance *maintenance)
{
    const struct state_position *then = &maintenance->retention.newest.position;
    struct state_position now = read_position(maintenance);
    struct journal_statistics journal;

    if (now.applied <= then->applied)
        return 0;
    journal_statistics(maintenance->ports.journal, &journal);
    uint64_t before = then->data_bytes + (larger(journal.segments, 1) - 1) * JOURNAL_SEGMENT_BYTES;
    return larger(before, now.data_bytes) - now.data_bytes;
}

// After a large delete, a member that catches up must not need the room of the deleted data. It
// would with the old checkpoint, or with the journal of that time.
static bool has_shrunk(const struct maintenance *maintenance)
{
    return maintenance->peak_bytes >= 2 * maintenance->room.checkpoint_bytes + SHRUNK_BYTES;
}

static bool checkpoint_due(struct maintenance *maintenance)
{
    const struct room *room = &maintenance->room;
    uint64_t since =
        journal_bytes_since(maintenance->ports.journal, maintenance_newest(maintenance));

    if (clock_monotonic_ns() < maintenance->no_room_ns)
        return false;
    if (room_is_disk_short(room))
        return room_wants_new_checkpoint(room, checkpoint_relief(maintenance));
    // `since` also counts undecided entries, which no checkpoint replaces.
    if (since > journal_limit(maintenance) ||
        (room->journal.lacks > 0 && since >= JOURNAL_SEGMENT_BYTES))
        return read_position(maintenance).applied > maintenance_newest(maintenance);
    return has_shrunk(maintenance) ||
           (since > maintenance->settings.checkpoint_journal_bytes && slows_a_start(maintenance));
}

static uint64_t check_pause_ns(const struct maintenance *maintenance)
{
    bool is_urgent =
        maintenance->room.near || maintenance->is_reading || maintenance->footprint.is_releasing;

    return (is_urgent ? CHECK_NEAR_MS : CHECK_MS) * 1000000ull;
}

// The database takes its disk space in this step, so it comes before every measurement.
static void fit_memory(struct maintenance *maintenance)
{
    maintenance->stays_in_file &= !room_fits_free_pages(&maintenance->room);
    footprint_fit(&maintenance->footprint, maintenance->ports.live, maintenance->stays_in_file);
}

static void give_back_memory(struct maintenance *maintenance)
{
    struct journal_statistics journal;

    journal_statistics(maintenance->ports.journal, &journal);
    footprint_give_back(&maintenance->footprint, maintenance->ports.live, journal.appended_bytes,
                        clock_monotonic_ns());
}

// `written`: the bytes of the next checkpoint that are on the disk already.
static void check_space(struct maintenance *maintenance, uint64_t written)
{
    struct room *room = &maintenance->room;

    fit_memory(maintenance);
    room_measure(&maintenance->meter, written, room);
    atomic_store(&maintenance->left_by_exports, room_left_by_exports(room));
    maintenance->peak_bytes = larger(maintenance->peak_bytes, maintenance->room.checkpoint_bytes);
    maintenance->checked_ns = clock_monotonic_ns();
    if (!room->full)
        maintenance->roomy_ns = maintenance->checked_ns;
    maintenance->ports.room(maintenance->ports.context, room);
}

static void make_spares(struct maintenance *maintenance)
{
    if (!room_wants_spares(&maintenance->room))
        return;
    enum error error = journal_make_spares(maintenance->ports.journal, JOURNAL_SPARES);
    if (error != ERROR_OK && error != ERROR_DISK_FULL)
        fatal_exit("a journal segment could not be created", error);
}

// Without this limit, the journal would grow for ever if checkpoints kept being cancelled.
static bool is_overdue(const struct maintenance *maintenance)
{
    return journal_bytes_since(maintenance->ports.journal,
                               maintenance->retention.newest.position.applied) /
               OVERDUE_TIMES >
           journal_limit(maintenance);
}

static void begin_growth(struct maintenance *maintenance)
{
    const struct room *room = &maintenance->room;
    struct growth_start start = {
        .room = room_measure_database(&maintenance->meter, UINT64_MAX),
        .reserve_bytes = room_database_reserve(&room->facts),
        .disk_bytes = room->facts.shares_disk ? room->disk.spare : UINT64_MAX,
        .is_last_resort =
            growth_is_tight(room, journal_limit(maintenance)) || is_overdue(maintenance),
    };

    maintenance->growth = growth_begin(&start);
    atomic_store(&maintenance->least_bytes, maintenance->growth.least_bytes);
    maintenance->meter.known.view_yields = !start.is_last_resort;
    maintenance->spares_ns = clock_monotonic_ns() + SPARES_PAUSE_MS * 1000000ull;
    maintenance->cancelled = false;
}

// Returns whether the checkpoint's view can stay open.
static bool check_growth(struct maintenance *maintenance)
{
    struct state_room room =
        room_measure_database(&maintenance->meter, maintenance->growth.least_bytes);

    maintenance->cancelled = !growth_is_bearable(&maintenance->growth, &room);
    return !maintenance->cancelled;
}

// Counting free pages is slow, so it needs a step of growth.
void maintenance_await_pages(struct maintenance *maintenance)
{
    while (maintenance->is_reading) {
        struct state_room room;
        if (live_room(maintenance->ports.live, 0, &room) != ERROR_OK ||
            room.allocated_bytes / ROOM_RELIEF_BYTES ==
                maintenance->awaited_bytes / ROOM_RELIEF_BYTES)
            return;
        const struct growth growth = {.least_bytes = atomic_load(&maintenance->least_bytes)};
        room = room_measure_database(&maintenance->meter, growth.least_bytes);
        if (growth_is_blocked_by_view(&growth, &room))
            nanosleep(&(struct timespec){.tv_nsec = CHECK_NEAR_MS * 1000000L}, NULL);
        else
            maintenance->awaited_bytes = room.allocated_bytes;
    }
}

// A checkpoint can take minutes while writes continue, so the space checks must continue too.
static bool pace_checkpoint(void *context, uint64_t bytes)
{
    struct maintenance *maintenance = context;

    if (clock_monotonic_ns() - maintenance->checked_ns >= check_pause_ns(maintenance)) {
        if (maintenance->is_reading && !check_growth(maintenance))
            return false;
        check_space(maintenance, bytes);
        if (!maintenance->is_reading || maintenance->checked_ns >= maintenance->spares_ns) {
            make_spares(maintenance);
            maintenance->spares_ns = clock_monotonic_ns() + SPARES_PAUSE_MS * 1000000ull;
        }
    }
    return !atomic_load(&maintenance->stopping) && !atomic_load(&maintenance->draining);
}

static bool pace_verification(void *context, uint64_t bytes)
{
    (void)bytes;
    return pace_checkpoint(context, 0);
}

static void publish_newest(struct maintenance *maintenance)
{
    maintenance->newest_is_damaged = false;
    maintenance->peak_bytes = maintenance->retention.newest.position.data_bytes;
    atomic_store(&maintenance->newest_slot, maintenance->retention.newest.position.applied);
}

static void take_installed(struct maintenance *maintenance)
{
    pthread_mutex_lock(&maintenance->lock);
    struct checkpoint_info info = maintenance->installed;
    maintenance->installed = (struct checkpoint_info){0};
    pthread_mutex_unlock(&maintenance->lock);
    if (info.position.applied == 0)
        return;
    pthread_mutex_lock(&maintenance->kept);
    retention_installed(&maintenance->retention, &info);
    pthread_mutex_unlock(&maintenance->kept);
    publish_newest(maintenance);
    trim(maintenance);
}

// The view is open only while rows are copied.
static enum error copy_state(struct maintenance *maintenance, struct checkpoint_draft **draft)
{
    struct live_view live;

    begin_growth(maintenance);
    if (live_acquire(maintenance->ports.live, &live) != ERROR_OK)
        fatal_exit("the database could not be read", ERROR_IO);
    maintenance->is_reading = true;
    enum error error = ERROR_DRAINING; // if nothing is executed yet, try later
    if (view_position(live.view)->applied > 0)
        error = checkpoint_draft(maintenance->ports.disk, &maintenance->ports.identity, live.view,
                                 pace_checkpoint, maintenance, draft);
    live_release(maintenance->ports.live, &live);
    maintenance->is_reading = false;
    maintenance->meter.known.view_yields = false;
    return error;
}

static void pause_checkpoints(struct maintenance *maintenance, unsigned pause_ms,
                              const char *reason)
{
    log_event(LOG_WARNING, reason);
    maintenance->no_room_ns = clock_monotonic_ns() + pause_ms * 1000000ull;
}

// Returns whether a checkpoint was written, or a newer one was installed in the meantime.
static bool write_checkpoint(struct maintenance *maintenance)
{
    struct checkpoint_draft *draft;
    struct checkpoint_info info;
    uint64_t started_ns = clock_monotonic_ns();
    enum error error = copy_state(maintenance, &draft);

    if (error == ERROR_OK)
        error = checkpoint_finish(draft, &info);
    if (maintenance->cancelled)
        pause_checkpoints(maintenance, CANCELLED_PAUSE_MS,
                          "a checkpoint was cancelled because writes need its space");
    if (error == ERROR_DISK_FULL)
        pause_checkpoints(maintenance, NO_ROOM_PAUSE_MS,
                          "not enough disk space for a checkpoint; will retry");
    if (error == ERROR_DRAINING || error == ERROR_DISK_FULL)
        return false;
    if (error != ERROR_OK)
        fatal_exit("a checkpoint could not be written", error);
    if (info.position.applied < maintenance_newest(maintenance))
        return true; // a received checkpoint was installed in the meantime
    if (info.position.applied > maintenance_newest(maintenance))
        retention_written(&maintenance->retention, &info);
    publish_newest(maintenance);
    uint64_t took_ns = clock_monotonic_ns() - started_ns;
    if (maintenance->ports.checkpoint_us != NULL)
        summary_observe(maintenance->ports.checkpoint_us, took_ns / 1000);
    log_write(LOG_INFO, "checkpoint written",
              "slot=%" PRIu64 " zxid=%" PRIu64 " bytes=%" PRIu64 " duration_ms=%" PRIu64,
              info.position.applied, info.position.zxid, info.bytes, took_ns / 1000000);
    trim(maintenance);
    return true;
}

// ---- Damage ------------------------------------------------------------------------------------

// Verifies the newest checkpoint. A file can be damaged after it was written, and its receivers
// cannot repair it.
static enum error verify_newest(struct maintenance *maintenance)
{
    struct failure failure = {{0}};
    char quoted[LOG_QUOTED_MAX];
    struct checkpoint_info info;

    if (maintenance->newest_is_damaged)
        return ERROR_CORRUPT;
    enum error error = checkpoint_verify(maintenance->ports.disk, &maintenance->ports.identity,
                                         maintenance_newest(maintenance), pace_verification,
                                         maintenance, &info, &failure);
    if (error != ERROR_CORRUPT && error != ERROR_MISSING)
        return error;
    maintenance->newest_is_damaged = true;
    atomic_store(&maintenance->damaged, true);
    log_write(LOG_ERROR, "the newest checkpoint is damaged; writing another one", "reason=%s",
              log_quote(quoted, failure.text));
    return ERROR_CORRUPT;
}

// With such damage, the journal may not reach back to the older checkpoint.
static void check_skipped_segment(struct maintenance *maintenance)
{
    if (clock_monotonic_ns() < maintenance->skipped_ns)
        return;
    if (journal_check_skipped(maintenance->ports.journal) == ERROR_CORRUPT)
        maintenance_renew(maintenance, maintenance_newest(maintenance) + 1);
    maintenance->skipped_ns = clock_monotonic_ns() + SKIPPED_PAUSE_MS * 1000000ull;
}

static void renew(struct maintenance *maintenance)
{
    if (clock_monotonic_ns() < maintenance->no_room_ns)
        return;
    paxos_slot slot = atomic_exchange(&maintenance->renewed, 0);
    paxos_slot none = 0;
    if ((slot > maintenance_newest(maintenance) || maintenance->newest_is_damaged ||
         (slot > 0 && verify_newest(maintenance) == ERROR_CORRUPT)) &&
        (!room_fits_checkpoint(&maintenance->room) || !write_checkpoint(maintenance)))
        atomic_compare_exchange_strong(&maintenance->renewed, &none, slot); // retry later
}

// ---- Making room -------------------------------------------------------------------------------

// Removes the older checkpoint and the journal before the newest one, if that frees enough.
static void drop_older_checkpoint(struct maintenance *maintenance)
{
    paxos_slot slot = maintenance_newest(maintenance);
    uint64_t bytes = superfluous_bytes(maintenance);

    if (bytes < ROOM_RELIEF_BYTES || verify_newest(maintenance) != ERROR_OK)
        return;
    log_write(LOG_WARNING, "disk space is low: only the newest checkpoint is kept",
              "slot=%" PRIu64 " freed_bytes=%" PRIu64, slot, bytes);
    maintenance->retention.older = slot;
    trim(maintenance);
}

// The database's file never shrinks by itself. Pages in memory need their disk space, so they move
// to the file first.
static void release_free_pages(struct maintenance *maintenance)
{
    struct live *live = maintenance->ports.live;
    struct state_room room;

    if (live_room(live, UINT64_MAX, &room) != ERROR_OK)
        return;
    if (room.reusable_bytes >= maintenance->unreleased_bytes + ROOM_RELIEF_BYTES) {
        maintenance->stays_in_file = true;
        live_fit_memory(live, &(struct state_memory){0});
        if (live_release_free_pages(live) && live_room(live, UINT64_MAX, &room) == ERROR_OK)
            maintenance->unreleased_bytes = room.reusable_bytes;
    } else if (room.reusable_bytes < maintenance->unreleased_bytes) {
        maintenance->unreleased_bytes = room.reusable_bytes;
    }
}

// Old values go last, and only if that ends the shortage.
static void make_room(struct maintenance *maintenance)
{
    const struct room *room = &maintenance->room;

    if (!room->full)
        return;
    if (room_wants_free_pages(room))
        release_free_pages(maintenance);
    if (room_wants_one_checkpoint(room))
        drop_older_checkpoint(maintenance);
    check_space(maintenance, 0);
    if (maintenance->checked_ns - maintenance->roomy_ns < STUCK_MS * 1000000ull ||
        checkpoint_due(maintenance))
        return;
    uint64_t kept = room_old_bytes_to_keep(room, checkpoint_relief(maintenance));
    if (kept != UINT64_MAX) {
        maintenance->roomy_ns = maintenance->checked_ns;
        maintenance->ports.drop_old(maintenance->ports.context, kept);
    }
}

bool maintenance_has_room(const struct maintenance *maintenance, uint64_t bytes)
{
    struct disk *disk = maintenance->ports.disk;
    uint64_t available;

    return disk->operations->free_bytes(disk, "", &available) == ERROR_OK &&
           available >= atomic_load(&maintenance->left_by_exports) + bytes;
}

bool maintenance_has_seen_damage(const struct maintenance *maintenance)
{
    return atomic_load(&maintenance->damaged);
}

void maintenance_renew(struct maintenance *maintenance, paxos_slot slot)
{
    if (slot > maintenance_newest(maintenance)) // the file that held this slot is damaged
        atomic_store(&maintenance->damaged, true);
    atomic_store(&maintenance->renewed, slot);
}

// ---- Downloads ---------------------------------------------------------------------------------

static void revoke_download(struct maintenance *maintenance)
{
    if (maintenance->served != NULL)
        download_revoke(maintenance->served);
    download_unref(maintenance->served);
    maintenance->served = NULL;
}

// Returns whether the download takes extra space. An open file keeps its space even if it is
// unlinked; the newest checkpoint is kept anyway.
static bool takes_room(struct maintenance *maintenance, const struct download *download)
{
    return download_file(download)->slot < maintenance_newest(maintenance);
}

static void expire_download(struct maintenance *maintenance)
{
    if (maintenance->served != NULL &&
        ((maintenance->room.disk.lacks > 0 && takes_room(maintenance, maintenance->served)) ||
         !download_is_shared(maintenance->served) ||
         clock_monotonic_ns() >= maintenance->served_until_ns))
        revoke_download(maintenance);
}

static bool is_wanted(const struct download_wait *wait, const struct download *download)
{
    const struct checkpoint_file *file = download_file(download);

    return file->slot >= wait->applied || file->tag == wait->tag;
}

// Sets `*download` to NULL if the newest checkpoint is absent, damaged or too old for `wait`.
static enum error open_newest(struct maintenance *maintenance, const struct download_wait *wait,
                              struct download **download)
{
    *download = NULL;
    if (maintenance_newest(maintenance) == 0)
        return ERROR_OK;
    enum error error =
        download_new(maintenance->ports.disk, &maintenance->retention.newest, download);
    if (error != ERROR_OK || is_wanted(wait, *download))
        error = verify_newest(maintenance);
    else
        error = ERROR_CORRUPT;
    if (error != ERROR_OK) {
        download_unref(*download);
        *download = NULL;
    }
    return error == ERROR_CORRUPT ? ERROR_OK : error;
}

// Opens the newest checkpoint for a download, writing a new one first if necessary.
static enum error serve_newest(struct maintenance *maintenance, const struct download_wait *wait)
{
    struct download *download;
    enum error error = open_newest(maintenance, wait, &download);

    if (error == ERROR_OK && download == NULL) {
        if (!room_fits_checkpoint(&maintenance->room))
            return ERROR_DISK_FULL;
        if (!write_checkpoint(maintenance) || maintenance_newest(maintenance) < wait->applied)
            return atomic_load(&maintenance->draining) ? ERROR_DRAINING : ERROR_DISK_FULL;
        error = download_new(maintenance->ports.disk, &maintenance->retention.newest, &download);
    }
    if (error != ERROR_OK)
        return error;
    maintenance->served = download;
    maintenance->served_until_ns = clock_monotonic_ns() + DOWNLOAD_MAX_S * 1000000000ull;
    return ERROR_OK;
}

static enum error serve_download(struct maintenance *maintenance, const struct download_wait *wait)
{
    if (atomic_load(&maintenance->draining))
        return ERROR_DRAINING;
    if (maintenance->served == NULL || !download_is_shared(maintenance->served)) {
        revoke_download(maintenance);
        return serve_newest(maintenance, wait);
    }
    return is_wanted(wait, maintenance->served) ? ERROR_OK : ERROR_OVERLOADED;
}

static struct download_wait *next_download_wait(struct maintenance *maintenance)
{
    pthread_mutex_lock(&maintenance->lock);
    struct fifo_link *link = fifo_pop(&maintenance->download_waits);
    pthread_mutex_unlock(&maintenance->lock);
    return link != NULL ? CONTAINER_OF(link, struct download_wait, link) : NULL;
}

static void serve_download_waits(struct maintenance *maintenance)
{
    struct download_wait *wait;

    pthread_mutex_lock(&maintenance->lock);
    fifo_append(&maintenance->download_waits, &maintenance->deferred_waits);
    pthread_mutex_unlock(&maintenance->lock);
    while ((wait = next_download_wait(maintenance)) != NULL) {
        enum error error = serve_download(maintenance, wait);
        if (error == ERROR_OVERLOADED && clock_monotonic_ns() < wait->deadline_ns) {
            fifo_push(&maintenance->deferred_waits, &wait->link);
            continue;
        }
        wait->complete(wait, error, error == ERROR_OK ? download_ref(maintenance->served) : NULL);
    }
    expire_download(maintenance);
}

void maintenance_request_download(struct maintenance *maintenance, struct download_wait *wait)
{
    pthread_mutex_lock(&maintenance->lock);
    fifo_push(&maintenance->download_waits, &wait->link);
    pthread_cond_signal(&maintenance->wake);
    pthread_mutex_unlock(&maintenance->lock);
}

void maintenance_drain(struct maintenance *maintenance)
{
    atomic_store(&maintenance->draining, true);
}

// ---- The thread --------------------------------------------------------------------------------

static void wait_for_next_check(struct maintenance *maintenance)
{
    struct timespec until = condition_after(check_pause_ns(maintenance));

    pthread_mutex_lock(&maintenance->lock);
    while (!atomic_load(&maintenance->stopping) && fifo_empty(&maintenance->download_waits)) {
        if (pthread_cond_timedwait(&maintenance->wake, &maintenance->lock, &until) == ETIMEDOUT)
            break;
    }
    pthread_mutex_unlock(&maintenance->lock);
}

static void *run(void *argument)
{
    struct maintenance *maintenance = argument;

    pthread_setname_np(pthread_self(), "maintenance");
    while (!atomic_load(&maintenance->stopping)) {
        check_space(maintenance, 0);
        make_spares(maintenance);
        take_installed(maintenance);
        if (checkpoint_due(maintenance))
            write_checkpoint(maintenance);
        check_skipped_segment(maintenance);
        renew(maintenance);
        make_room(maintenance);
        give_back_memory(maintenance);
        serve_download_waits(maintenance);
        wait_for_next_check(maintenance);
    }
    return NULL;
}

struct maintenance *maintenance_start(const struct maintenance_settings *settings,
                                      const struct maintenance_ports *ports,
                                      const struct checkpoint_info *newest, paxos_slot older)
{
    struct maintenance *maintenance = memory_zalloc(sizeof *maintenance);

    maintenance->settings = *settings;
    maintenance->ports = *ports;
    maintenance->meter = (struct room_meter){
        .disk = ports->disk,
        .journal = ports->journal,
        .live = ports->live,
        .known = {.reserve = settings->disk_reserve_bytes, .shares_disk = settings->tree_on_disk}};
    maintenance->footprint.kills = ports->kills;
    maintenance->roomy_ns = clock_monotonic_ns();
    maintenance->skipped_ns = clock_monotonic_ns() + SKIPPED_PAUSE_MS * 1000000ull;
    maintenance->retention = (struct retention){.newest = *newest, .older = older};
    maintenance->renewed = settings->unverified ? newest->position.applied + 1 : 0;
    publish_newest(maintenance);
    pthread_mutex_init(&maintenance->lock, NULL);
    pthread_mutex_init(&maintenance->files, NULL);
    pthread_mutex_init(&maintenance->kept, NULL);
    condition_init(&maintenance->wake);
    check_space(maintenance, 0);
    int failed = pthread_create(&maintenance->thread, NULL, run, maintenance);
    ASSERT(failed == 0);
    return maintenance;
}

// Waits for any removal in progress, which does not know of `slot` yet. If the caller finds the
// file afterwards, it will not be removed.
void maintenance_keep(struct maintenance *maintenance, paxos_slot slot)
{
    pthread_mutex_lock(&maintenance->files);
    pthread_mutex_lock(&maintenance->kept);
    retention_received(&maintenance->retention, slot);
    pthread_mutex_unlock(&maintenance->kept);
    pthread_mutex_unlock(&maintenance->files);
}

bool maintenance_begin_install(struct maintenance *maintenance, paxos_slot slot)
{
    pthread_mutex_lock(&maintenance->kept);
    bool there = retention_ask(&maintenance->retention, slot);
    pthread_mutex_unlock(&maintenance->kept);
    return there;
}

void maintenance_end_install(struct maintenance *maintenance, bool accepted)
{
    pthread_mutex_lock(&maintenance->kept);
    retention_answer(&maintenance->retention, accepted);
    pthread_mutex_unlock(&maintenance->kept);
}

void maintenance_installed(struct maintenance *maintenance, const struct checkpoint_info *info)
{
    pthread_mutex_lock(&maintenance->lock);
    maintenance->installed = *info;
    pthread_cond_signal(&maintenance->wake);
    pthread_mutex_unlock(&maintenance->lock);
}

void maintenance_note_lagging(struct maintenance *maintenance, bool has_lagging)
{
    atomic_store(&maintenance->has_lagging, has_lagging);
}

paxos_slot maintenance_newest(struct maintenance *maintenance)
{
    return atomic_load(&maintenance->newest_slot);
}

void maintenance_stop(struct maintenance *maintenance)
{
    if (maintenance == NULL)
        return;
    maintenance_drain(maintenance);
    pthread_mutex_lock(&maintenance->lock);
    atomic_store(&maintenance->stopping, true);
    pthread_cond_signal(&maintenance->wake);
    pthread_mutex_unlock(&maintenance->lock);
    pthread_join(maintenance->thread, NULL);
    revoke_download(maintenance);
    pthread_cond_destroy(&maintenance->wake);
    pthread_mutex_destroy(&maintenance->lock);
    pthread_mutex_destroy(&maintenance->files);
    pthread_mutex_destroy(&maintenance->kept);
    free(maintenance);
}
