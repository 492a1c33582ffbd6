// SPDX-License-Identifier: Apache-2.0
// Two checkpoints are kept, with the journal since the older one, so that damage to the newest
// loses nothing. While space is short, only the newest is kept, after it has been verified. The
// disk counts as full when its free space is below a reserve: `disk_reserve_bytes`, plus the space
// for the missing spare segments and the next checkpoint.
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
#include "server/catchup/growth.h"
#include "server/catchup/retention.h"
#include "server/fatal.h"
#include "server/database_space.h"
#include "storage/durable/checkpoint_transfer.h"

enum {
    CHECK_MS = 200,
    // Used while a burst could fill the space within CHECK_MS, or a checkpoint's view is open.
    CHECK_NEAR_MS = 10,
    NEAR_RESERVES = 8,       // space is "near" with fewer reserves left than this
    NO_ROOM_PAUSE_MS = 5000, // after a checkpoint that did not fit on the disk
    CANCELLED_PAUSE_MS = 1000,
    // Recovery loads this many bytes of a checkpoint as fast as it executes one change.
    CHANGE_BYTES = 1024,
    OVERDUE_TIMES = 4, // a checkpoint is overdue at this multiple of journal_limit
    DOWNLOAD_MAX_S = 3600,
    WRITE_BACK_S = 40,      // by default, Linux writes a changed page back within 35 s
    RELIEF_BYTES = 1 << 20, // freeing less is not worth losing the older checkpoint
};

struct maintenance {
    struct maintenance_settings settings;
    struct maintenance_ports ports;
    struct checkpoint_info installed; // handed over by another thread; under `lock`
    pthread_mutex_t files;            // held while checkpoints are removed, which is slow
    pthread_mutex_t kept;             // held briefly; taken after `files`
    struct retention retention;       // under `kept`, but `newest` and `older` belong to the thread
    atomic_uint_fast64_t newest_slot; // for other threads
    bool full;                        // the disk is nearly full
    bool journal_full;                // so is the journal's disk, which may be a separate one
    bool journal_logged;              // `journal_full` was logged, so its end is logged too
    bool database_full;               // the database is nearly full
    bool near;                        // not full yet, but close to it
    uint64_t available;               // free bytes of the disk at the last check
    uint64_t journal_available;       // the same for the journal's disk
    uint64_t checked_ns;              // time of the last check
    uint64_t no_room_ns;              // no checkpoint is tried before this time
    bool newest_is_damaged;           // the newest checkpoint is known to be damaged
    atomic_uint_fast64_t renewed;     // slot passed to maintenance_renew; 0: none
    atomic_bool damaged;              // a damaged file was found
    atomic_uint_fast64_t disk_reserve; // as of the last check
    uint64_t disk_spare;               // free bytes of the disk above its reserve
    uint64_t period_ns;                // time of the last sample in uncounted_bytes; 0: none
    uint64_t period_bytes;             // size of the database at that time
    uint64_t counted_bytes;            // its size one period earlier
    uint64_t live_reserve;             // reserve of the database
    struct checkpoint_pace pace;       // of the checkpoint that is being written
    struct growth growth;              // of the database during that checkpoint
    bool is_reading;                   // that checkpoint's view is open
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

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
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

// Estimates the size of a checkpoint of the current state.
static uint64_t estimate_checkpoint(struct maintenance *maintenance)
{
    uint64_t bytes = read_position(maintenance).data_bytes;

    return bytes + bytes / 8;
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

// Returns the journal growth since the newest checkpoint above which the next is normally due.
static uint64_t journal_limit(const struct maintenance *maintenance)
{
    return larger(maintenance->settings.checkpoint_journal_bytes,
                  maintenance->retention.newest.bytes);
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
    uint64_t most = larger(maintenance->settings.checkpoint_changes, newest->bytes / CHANGE_BYTES);

    return !atomic_load(&maintenance->has_lagging) &&
           (now.zxid > newest->position.zxid + most ||
            now.next_id > newest->position.next_id + most);
}

// A checkpoint that does not fit would take the last free bytes from the journal and the database.
static bool checkpoint_fits(struct maintenance *maintenance)
{
    return !maintenance->full || maintenance->available > estimate_checkpoint(maintenance);
}

static bool checkpoint_due(struct maintenance *maintenance)
{
    uint64_t since =
        journal_bytes_since(maintenance->ports.journal, maintenance_newest(maintenance));

    if (clock_monotonic_ns() < maintenance->no_room_ns)
        return false;
    if (maintenance->full)
        return since > 0 && checkpoint_fits(maintenance) &&
               maintenance->retention.newest.bytes + superfluous_bytes(maintenance) + since >
                   estimate_checkpoint(maintenance) + 3 * JOURNAL_SEGMENT_BYTES;
    if (maintenance->journal_full && since >= JOURNAL_SEGMENT_BYTES)
        return true;
    return since > journal_limit(maintenance) ||
           (since > maintenance->settings.checkpoint_journal_bytes && slows_a_start(maintenance));
}

static uint64_t missing_spares(struct maintenance *maintenance)
{
    struct journal_statistics statistics;

    journal_statistics(maintenance->ports.journal, &statistics);
    return statistics.spares < JOURNAL_SPARES ? JOURNAL_SPARES - statistics.spares : 0;
}

// The database can fill up before the disk: on another file system, or at --map-size.
static void check_live(struct maintenance *maintenance)
{
    struct state_room room;

    if (database_space_read(maintenance->ports.live, maintenance->settings.disk_reserve_bytes,
                            &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    uint64_t quarter = room.total_bytes / 4;
    uint64_t reserve = maintenance->settings.disk_reserve_bytes;
    if (reserve > quarter)
        reserve = quarter;
    maintenance->live_reserve = reserve;
    bool database_full =
        room.free_bytes < (maintenance->database_full ? reserve + reserve / 16 : reserve);
    if (database_full != maintenance->database_full)
        log_write(database_full ? LOG_ERROR : LOG_INFO,
                  database_full ? "the database is nearly full: only reads and deletes are served"
                                : "the database has room again: all requests are served",
                  "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64 " total_bytes=%" PRIu64 "%s",
                  room.free_bytes, reserve, room.total_bytes,
                  database_full ? database_space_advice(&room) : "");
    maintenance->database_full = database_full;
    if (room.free_bytes < NEAR_RESERVES * reserve && room.free_bytes < room.total_bytes / 2)
        maintenance->near |= !database_full;
}

// The database is never flushed, so btrfs reports the space of its new pages late, and all in one
// step. Returns how much the database has grown in this period of WRITE_BACK_S and the one before.
static uint64_t uncounted_bytes(struct maintenance *maintenance)
{
    uint64_t now_ns = clock_monotonic_ns();
    struct state_room room;

    if (!maintenance->ports.disk->counts_late || !maintenance->settings.tree_on_disk)
        return 0;
    if (live_room(maintenance->ports.live, 0, &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    if (maintenance->period_ns == 0 ||
        now_ns - maintenance->period_ns >= WRITE_BACK_S * 1000000000ull) {
        maintenance->counted_bytes =
            maintenance->period_ns == 0 ? room.used_bytes : maintenance->period_bytes;
        maintenance->period_bytes = room.used_bytes;
        maintenance->period_ns = now_ns;
    }
    return larger(room.used_bytes, maintenance->counted_bytes) - maintenance->counted_bytes;
}

// `written`: the bytes of the next checkpoint that are on the disk already.
static void check_disk(struct maintenance *maintenance, uint64_t written)
{
    struct disk *disk = maintenance->ports.disk;
    uint64_t checkpoint = estimate_checkpoint(maintenance);
    uint64_t reserve = maintenance->settings.disk_reserve_bytes +
                       (checkpoint > written ? checkpoint - written : 0) +
                       missing_spares(maintenance) * JOURNAL_SEGMENT_BYTES;

    if (disk->operations->free_bytes(disk, "", &maintenance->available) != ERROR_OK)
        fatal_exit("the free space of the data directory could not be read", ERROR_IO);
    uint64_t uncounted = uncounted_bytes(maintenance);
    maintenance->available = larger(maintenance->available, uncounted) - uncounted;
    atomic_store(&maintenance->disk_reserve, reserve + uncounted); // for maintenance_has_room
    maintenance->disk_spare =
        maintenance->available > reserve ? maintenance->available - reserve : 0;
    bool full = maintenance->available < (maintenance->full ? reserve + reserve / 16 : reserve);
    if (full != maintenance->full)
        log_write(
            full ? LOG_ERROR : LOG_INFO,
            full ? "the disk is nearly full: only reads and deletes are served"
                 : "the disk has room again: all requests are served",
            "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64 "%s", maintenance->available, reserve,
            full ? " action=\"free space on the file system of --data-dir; writes then resume\""
                 : "");
    maintenance->full = full;
    if (maintenance->available < NEAR_RESERVES * reserve)
        maintenance->near |= !full;
}

// On a separate disk, the journal needs space for the segments that fill up during a checkpoint;
// spare segments count as such space. On a shared disk the default reserve covers this.
static void check_journal(struct maintenance *maintenance)
{
    struct disk *disk = maintenance->ports.disk;

    if (disk->operations->free_bytes(disk, "journal", &maintenance->journal_available) != ERROR_OK)
        fatal_exit("the free space of the journal could not be read", ERROR_IO);
    uint64_t missing = missing_spares(maintenance) * JOURNAL_SEGMENT_BYTES;
    bool full = maintenance->journal_available < missing + JOURNAL_SEGMENT_BYTES;
    // While the data directory's disk is reported as full, a second line would add nothing.
    bool logged = full && (maintenance->journal_logged || !maintenance->full);
    if (logged != maintenance->journal_logged)
        log_write(full ? LOG_ERROR : LOG_INFO,
                  full ? "the disk of the journal is nearly full: only reads and deletes are served"
                       : "the disk of the journal has room again: all requests are served",
                  "free_bytes=%" PRIu64, maintenance->journal_available);
    maintenance->journal_logged = logged;
    maintenance->journal_full = full;
    if (maintenance->journal_available < NEAR_RESERVES * JOURNAL_SEGMENT_BYTES)
        maintenance->near |= !full;
}

static uint64_t check_pause_ns(const struct maintenance *maintenance)
{
    return (maintenance->near || maintenance->is_reading ? CHECK_NEAR_MS : CHECK_MS) * 1000000ull;
}

static bool refuses_writes(const struct maintenance *maintenance)
{
    return maintenance->full || maintenance->journal_full || maintenance->database_full;
}

static void check_space(struct maintenance *maintenance, uint64_t written)
{
    maintenance->near = false;
    check_disk(maintenance, written);
    check_journal(maintenance);
    check_live(maintenance);
    maintenance->checked_ns = clock_monotonic_ns();
    maintenance->ports.room(maintenance->ports.context, refuses_writes(maintenance),
                            maintenance->available);
}

static void make_spares(struct maintenance *maintenance)
{
    // A full disk needs its space for the checkpoint that will free more. Without spares, the
    // journal creates a segment itself.
    if (missing_spares(maintenance) == 0 || maintenance->full ||
        maintenance->journal_available < JOURNAL_SEGMENT_BYTES)
        return;
    enum error error = journal_make_spares(maintenance->ports.journal, JOURNAL_SPARES);
    if (error != ERROR_OK && error != ERROR_DISK_FULL)
        fatal_exit("a journal segment could not be created", error);
}

// Returns whether writes are refused, or soon may be: the journal's half of the disk's spare space
// (growth.c) is less than another journal_limit.
static bool is_short_of_room(const struct maintenance *maintenance)
{
    return refuses_writes(maintenance) || maintenance->disk_spare / 2 < journal_limit(maintenance);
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
    struct growth_start start = {
        .reserve_bytes = maintenance->live_reserve,
        .disk_bytes = maintenance->settings.tree_on_disk ? maintenance->disk_spare : UINT64_MAX,
        .is_last_resort = is_short_of_room(maintenance) || is_overdue(maintenance),
    };

    if (database_space_read(maintenance->ports.live, UINT64_MAX, &start.room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    maintenance->growth = growth_begin(&start);
    maintenance->pace.hurry = maintenance->cancelled || is_short_of_room(maintenance);
    maintenance->cancelled = false;
}

// Returns whether the checkpoint's view can stay open.
static bool check_growth(struct maintenance *maintenance)
{
    struct state_room room;

    if (database_space_read(maintenance->ports.live, maintenance->growth.comfortable_bytes,
                            &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    enum growth_advice advice = growth_advise(&maintenance->growth, &room);
    maintenance->pace.hurry |= advice == GROWTH_HURRY;
    maintenance->cancelled = advice == GROWTH_GIVE_UP;
    return !maintenance->cancelled;
}

// A checkpoint can take minutes while writes continue, so the space checks must continue too.
// Growth is checked first, so that the checkpoint can be cancelled before writes are refused.
static bool pace_checkpoint(void *context, uint64_t bytes)
{
    struct maintenance *maintenance = context;

    if (clock_monotonic_ns() - maintenance->checked_ns >= check_pause_ns(maintenance)) {
        if (maintenance->is_reading && !check_growth(maintenance))
            return false;
        check_space(maintenance, bytes);
        if (!maintenance->is_reading || !maintenance->pace.hurry)
            make_spares(maintenance);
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

    maintenance->pace =
        (struct checkpoint_pace){.keep_going = pace_checkpoint, .context = maintenance};
    begin_growth(maintenance);
    if (live_acquire(maintenance->ports.live, &live) != ERROR_OK)
        fatal_exit("the database could not be read", ERROR_IO);
    maintenance->is_reading = true;
    enum error error = ERROR_DRAINING; // if nothing is executed yet, try later
    if (view_position(live.view)->applied > 0)
        error = checkpoint_draft(maintenance->ports.disk, &maintenance->ports.identity, live.view,
                                 &maintenance->pace, draft);
    maintenance->is_reading = false;
    live_release(maintenance->ports.live, &live);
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

static void renew(struct maintenance *maintenance)
{
    if (clock_monotonic_ns() < maintenance->no_room_ns)
        return;
    paxos_slot slot = atomic_exchange(&maintenance->renewed, 0);
    paxos_slot none = 0;
    if ((slot > maintenance_newest(maintenance) || maintenance->newest_is_damaged ||
         (slot > 0 && verify_newest(maintenance) == ERROR_CORRUPT)) &&
        (!checkpoint_fits(maintenance) || !write_checkpoint(maintenance)))
        atomic_compare_exchange_strong(&maintenance->renewed, &none, slot); // retry later
}

// Removes the older checkpoint and the journal before the newest one, if that frees enough.
static void drop_older_checkpoint(struct maintenance *maintenance)
{
    paxos_slot slot = maintenance_newest(maintenance);
    uint64_t bytes = superfluous_bytes(maintenance);

    if (bytes < RELIEF_BYTES || verify_newest(maintenance) != ERROR_OK)
        return;
    log_write(LOG_WARNING, "disk space is low: only the newest checkpoint is kept",
              "slot=%" PRIu64 " freed_bytes=%" PRIu64, slot, bytes);
    maintenance->retention.older = slot;
    trim(maintenance);
}

// The margin is for other callers that ask at the same time.
bool maintenance_has_room(const struct maintenance *maintenance, uint64_t bytes)
{
    struct disk *disk = maintenance->ports.disk;
    uint64_t reserve = atomic_load(&maintenance->disk_reserve), available;

    return disk->operations->free_bytes(disk, "", &available) == ERROR_OK &&
           available >= reserve + reserve / 4 + bytes;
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
        ((maintenance->full && takes_room(maintenance, maintenance->served)) ||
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
        if (!checkpoint_fits(maintenance))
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
        renew(maintenance);
        if (maintenance->full || maintenance->journal_full)
            drop_older_checkpoint(maintenance);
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
