// SPDX-License-Identifier: Apache-2.0
// The journal is kept back to the older of two checkpoints, so that damage to the newest one loses
// nothing. While space is short, only the newest is kept, after it has been verified. The reserve
// covers what is needed to recover from a full disk: the missing spare segments and the next
// checkpoint.
#include "server/catchup/keeper.h"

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
#include "server/tree_room.h"
#include "storage/durable/checkpoint_transfer.h"

enum {
    CHECK_MS = 200,
    // Used if a burst of writes could fill the remaining space within CHECK_MS, and while the
    // database cannot reuse its free pages.
    CHECK_NEAR_MS = 10,
    NEAR_RESERVES = 8,       // space is "near" with fewer reserves left than this
    NO_ROOM_PAUSE_MS = 5000, // after a checkpoint that did not fit on the disk
    CANCELLED_PAUSE_MS = 1000,
    // Recovery loads this many bytes of a checkpoint in the time that it takes to execute one
    // change.
    CHANGE_BYTES = 1024,
    OVERDUE_TIMES = 4, // a checkpoint is overdue at this multiple of journal_limit
    LOAN_MAX_S = 3600,
    WRITE_BACK_S = 40,      // by default, Linux writes a changed page back within 35 s
    RELIEF_BYTES = 1 << 20, // freeing less is not worth losing the older checkpoint
};

struct keeper {
    struct keeper_settings settings;
    struct keeper_ports ports;
    struct checkpoint_info installed; // handed over by another thread; under `lock`
    pthread_mutex_t files;            // held while checkpoints are removed, which is slow
    pthread_mutex_t kept;             // held briefly; taken after `files`
    struct retention retention;       // under `kept`, but `newest` and `older` belong to the thread
    atomic_uint_fast64_t newest_slot; // for other threads
    bool full;                        // the disk is nearly full
    bool journal_full;                // so is the journal's disk, which may be a separate one
    bool database_full;               // the database is nearly full
    bool near;                        // not full yet, but close to it
    uint64_t available;               // free bytes of the disk at the last check
    uint64_t journal_available;       // the same for the journal's disk
    uint64_t checked_ns;              // time of the last check
    uint64_t no_room_ns;              // no checkpoint is tried before this time
    atomic_uint_fast64_t renewed;     // slot passed to keeper_renew; 0: none
    atomic_bool damaged;              // a damaged file was found
    atomic_uint_fast64_t disk_reserve; // as of the last check
    uint64_t disk_spare;               // free bytes of the disk above its reserve
    uint64_t period_ns;                // start of this period of WRITE_BACK_S; 0: none yet
    uint64_t period_bytes;             // size of the database at that time
    uint64_t counted_bytes;            // its size one period earlier
    uint64_t live_reserve;             // reserve of the database
    struct checkpoint_pace pace;       // of the checkpoint that is being written
    struct growth growth;              // of the database during that checkpoint
    bool is_reading;                   // that checkpoint's view is open
    bool cancelled;      // the last one was cancelled because the database grew too much
    struct loan *served; // the file open for downloads; NULL: none
    uint64_t served_until_ns;
    struct fifo download_waits; // struct loan_wait; under `lock`
    struct fifo deferred_waits; // requests that wait for another download to end
    atomic_bool has_lagging;    // see keeper_note_lagging
    atomic_bool draining;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    atomic_bool stopping;
};

// Removes the checkpoints and journal segments that the two newest checkpoints make unnecessary.
//
// The core loop may call keeper_begin_install during the removal. It must not wait, because peers consider a
// silent node dead. It sees the checkpoint that was protected before the removal began, and that
// one stays.
static void trim(struct keeper *keeper)
{
    paxos_slot slots[RETAINED_MAX];

    pthread_mutex_lock(&keeper->files);
    pthread_mutex_lock(&keeper->kept);
    retention_slots(&keeper->retention, slots);
    pthread_mutex_unlock(&keeper->kept);
    enum error error = checkpoint_prune(keeper->ports.disk, slots, RETAINED_MAX);
    pthread_mutex_unlock(&keeper->files);

    if (error == ERROR_OK)
        error = journal_trim(keeper->ports.journal, keeper->retention.older);
    if (error != ERROR_OK)
        fatal_exit("old checkpoints or journal segments could not be removed", error);
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static struct state_position read_position(struct keeper *keeper)
{
    struct live_view live;

    if (live_acquire(keeper->ports.live, &live) != ERROR_OK)
        fatal_exit("the database could not be read", ERROR_IO);
    struct state_position position = *view_position(live.view);
    live_release(keeper->ports.live, &live);
    return position;
}

// Estimates the size of a checkpoint of the current state.
static uint64_t estimate_checkpoint(struct keeper *keeper)
{
    uint64_t bytes = read_position(keeper).data_bytes;

    return bytes + bytes / 8;
}

// Returns the bytes that are kept only in case the newest checkpoint is damaged: the older one, and
// the journal between the two.
static uint64_t superfluous_bytes(struct keeper *keeper)
{
    paxos_slot slot = keeper_newest(keeper);
    struct checkpoint_file older = {0};

    if (keeper->retention.older == slot)
        return 0;
    if (keeper->retention.older > 0)
        checkpoint_find(keeper->ports.disk, keeper->retention.older, &older);
    return older.bytes + journal_bytes_since(keeper->ports.journal, keeper->retention.older) -
           journal_bytes_since(keeper->ports.journal, slot);
}

// Returns the journal size after the newest checkpoint above which the next one is always due.
static uint64_t journal_limit(const struct keeper *keeper)
{
    return larger(keeper->settings.checkpoint_journal_bytes, keeper->retention.newest.bytes);
}

// Many small changes make startup slow long before the journal is as large as the checkpoint. Zxids
// count transactions, and ids count created znodes. The position has no count of other operations.
//
// Returns false while a member catches up: it needs the journal after the checkpoint that it
// downloads, and two newer checkpoints would remove that.
static bool slows_a_start(struct keeper *keeper)
{
    const struct checkpoint_info *newest = &keeper->retention.newest;
    struct state_position now = read_position(keeper);
    uint64_t most = larger(keeper->settings.checkpoint_changes, newest->bytes / CHANGE_BYTES);

    return !atomic_load(&keeper->has_lagging) && (now.zxid > newest->position.zxid + most ||
                                                  now.next_id > newest->position.next_id + most);
}

static bool checkpoint_due(struct keeper *keeper)
{
    uint64_t since = journal_bytes_since(keeper->ports.journal, keeper_newest(keeper));

    if (clock_monotonic_ns() < keeper->no_room_ns)
        return false;
    if (keeper->full)
        return since > 0 && keeper->available > estimate_checkpoint(keeper) &&
               keeper->retention.newest.bytes + superfluous_bytes(keeper) + since >
                   estimate_checkpoint(keeper) + 3 * JOURNAL_SEGMENT_BYTES;
    if (keeper->journal_full && since >= JOURNAL_SEGMENT_BYTES)
        return true;
    return since > journal_limit(keeper) ||
           (since > keeper->settings.checkpoint_journal_bytes && slows_a_start(keeper));
}

// Removes the older checkpoint and the journal before the newest one, if that frees enough.
static void drop_older_checkpoint(struct keeper *keeper)
{
    paxos_slot slot = keeper_newest(keeper);
    uint64_t bytes = superfluous_bytes(keeper);
    struct checkpoint_info info;
    struct failure failure;

    if (bytes < RELIEF_BYTES)
        return;
    enum error error = checkpoint_verify(keeper->ports.disk, &keeper->ports.identity, slot, NULL,
                                         NULL, &info, &failure);
    if (error != ERROR_OK)
        return;
    log_write(LOG_WARNING, "disk space is low: only the newest checkpoint is kept",
              "slot=%" PRIu64 " freed_bytes=%" PRIu64, slot, bytes);
    keeper->retention.older = slot;
    trim(keeper);
}

static uint64_t missing_spares(struct keeper *keeper)
{
    struct journal_statistics statistics;

    journal_statistics(keeper->ports.journal, &statistics);
    return statistics.spares < JOURNAL_SPARES ? JOURNAL_SPARES - statistics.spares : 0;
}

// The database can run out of space before the disk does: if it is on another file system, or
// reaches --map-size.
static void check_live(struct keeper *keeper)
{
    struct state_room room;

    if (tree_room_read(keeper->ports.live, keeper->settings.disk_reserve_bytes, &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    uint64_t quarter = room.total_bytes / 4;
    uint64_t reserve = keeper->settings.disk_reserve_bytes;
    if (reserve > quarter)
        reserve = quarter;
    keeper->live_reserve = reserve;
    bool database_full =
        room.free_bytes < (keeper->database_full ? reserve + reserve / 16 : reserve);
    if (database_full != keeper->database_full)
        log_write(database_full ? LOG_ERROR : LOG_INFO,
                  database_full
                      ? "the database is nearly full: only reads and deletes are served; check "
                        "--map-size and the free space of the live directory"
                      : "the database has room again: all requests are served",
                  "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64 " total_bytes=%" PRIu64,
                  room.free_bytes, reserve, room.total_bytes);
    keeper->database_full = database_full;
    if (room.free_bytes < NEAR_RESERVES * reserve && room.free_bytes < room.total_bytes / 2)
        keeper->near |= !database_full;
}

// The database is never flushed, so btrfs reports the space of its new pages late, and all in one
// step. Returns how much the database has grown in this period of WRITE_BACK_S and the one before.
static uint64_t uncounted_bytes(struct keeper *keeper)
{
    uint64_t now_ns = clock_monotonic_ns();
    struct state_room room;

    if (!keeper->ports.disk->counts_late || !keeper->settings.tree_on_disk)
        return 0;
    if (live_room(keeper->ports.live, 0, &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    if (keeper->period_ns == 0 || now_ns - keeper->period_ns >= WRITE_BACK_S * 1000000000ull) {
        keeper->counted_bytes = keeper->period_ns == 0 ? room.used_bytes : keeper->period_bytes;
        keeper->period_bytes = room.used_bytes;
        keeper->period_ns = now_ns;
    }
    return larger(room.used_bytes, keeper->counted_bytes) - keeper->counted_bytes;
}

// `written`: the bytes of the next checkpoint that are on the disk already.
static void check_disk(struct keeper *keeper, uint64_t written)
{
    struct disk *disk = keeper->ports.disk;
    uint64_t checkpoint = estimate_checkpoint(keeper);
    uint64_t reserve = keeper->settings.disk_reserve_bytes +
                       (checkpoint > written ? checkpoint - written : 0) +
                       missing_spares(keeper) * JOURNAL_SEGMENT_BYTES;

    if (disk->operations->free_bytes(disk, "", &keeper->available) != ERROR_OK)
        fatal_exit("the free space of the data directory could not be read", ERROR_IO);
    uint64_t uncounted = uncounted_bytes(keeper);
    keeper->available = larger(keeper->available, uncounted) - uncounted;
    atomic_store(&keeper->disk_reserve, reserve + uncounted); // for keeper_has_room
    keeper->disk_spare = keeper->available > reserve ? keeper->available - reserve : 0;
    bool full = keeper->available < (keeper->full ? reserve + reserve / 16 : reserve);
    if (full != keeper->full)
        log_write(full ? LOG_ERROR : LOG_INFO,
                  full ? "the disk is nearly full: only reads and deletes are served"
                       : "the disk has room again: all requests are served",
                  "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64, keeper->available, reserve);
    keeper->full = full;
    if (keeper->available < NEAR_RESERVES * reserve)
        keeper->near |= !full;
}

// On a separate disk, the journal needs space for the segments that fill up during a checkpoint;
// spare segments count as such space. On a shared disk this is less than the reserve.
static void check_journal(struct keeper *keeper)
{
    struct disk *disk = keeper->ports.disk;

    if (disk->operations->free_bytes(disk, "journal", &keeper->journal_available) != ERROR_OK)
        fatal_exit("the free space of the journal could not be read", ERROR_IO);
    uint64_t missing = missing_spares(keeper) * JOURNAL_SEGMENT_BYTES;
    bool full = keeper->journal_available < missing + JOURNAL_SEGMENT_BYTES;
    if (full != keeper->journal_full && !keeper->full)
        log_write(full ? LOG_ERROR : LOG_INFO,
                  full ? "the disk of the journal is nearly full: only reads and deletes are served"
                       : "the disk of the journal has room again: all requests are served",
                  "free_bytes=%" PRIu64, keeper->journal_available);
    keeper->journal_full = full;
    if (keeper->journal_available < NEAR_RESERVES * JOURNAL_SEGMENT_BYTES)
        keeper->near |= !full;
}

static uint64_t check_pause_ns(const struct keeper *keeper)
{
    return (keeper->near || keeper->is_reading ? CHECK_NEAR_MS : CHECK_MS) * 1000000ull;
}

static bool refuses_writes(const struct keeper *keeper)
{
    return keeper->full || keeper->journal_full || keeper->database_full;
}

static void check_space(struct keeper *keeper, uint64_t written)
{
    keeper->near = false;
    check_disk(keeper, written);
    check_journal(keeper);
    check_live(keeper);
    keeper->checked_ns = clock_monotonic_ns();
    keeper->ports.room(keeper->ports.context, refuses_writes(keeper), keeper->available);
}

static void make_spares(struct keeper *keeper)
{
    // A full disk needs its space for the checkpoint that will free more. Without spares, the
    // journal creates a segment itself.
    if (missing_spares(keeper) == 0 || keeper->full ||
        keeper->journal_available < JOURNAL_SEGMENT_BYTES)
        return;
    enum error error = journal_make_spares(keeper->ports.journal, JOURNAL_SPARES);
    if (error != ERROR_OK && error != ERROR_DISK_FULL)
        fatal_exit("a journal segment could not be created", error);
}

// Returns whether writes are refused until the next checkpoint, or soon will be because the journal
// has no space to grow by another journal_limit.
static bool is_short_of_room(const struct keeper *keeper)
{
    return refuses_writes(keeper) || keeper->disk_spare / 2 < journal_limit(keeper);
}

// Without this limit, the journal would grow for ever if checkpoints kept being cancelled.
static bool is_overdue(const struct keeper *keeper)
{
    return journal_bytes_since(keeper->ports.journal, keeper->retention.newest.position.applied) /
               OVERDUE_TIMES >
           journal_limit(keeper);
}

static void begin_growth(struct keeper *keeper)
{
    struct growth_start start = {
        .reserve_bytes = keeper->live_reserve,
        .disk_bytes = keeper->settings.tree_on_disk ? keeper->disk_spare : UINT64_MAX,
        .is_last_resort = is_short_of_room(keeper) || is_overdue(keeper),
    };

    if (tree_room_read(keeper->ports.live, UINT64_MAX, &start.room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    keeper->growth = growth_begin(&start);
    keeper->pace.hurry = keeper->cancelled || is_short_of_room(keeper);
    keeper->cancelled = false;
}

// Returns whether the checkpoint's view can stay open.
static bool check_growth(struct keeper *keeper)
{
    struct state_room room;

    if (tree_room_read(keeper->ports.live, keeper->growth.comfortable_bytes, &room) != ERROR_OK)
        fatal_exit("the free space of the database could not be read", ERROR_IO);
    enum growth_advice advice = growth_look(&keeper->growth, &room);
    keeper->pace.hurry |= advice == GROWTH_HURRY;
    keeper->cancelled = advice == GROWTH_GIVE_UP;
    return !keeper->cancelled;
}

// A checkpoint can take minutes while writes continue, so the space checks must continue too. A
// checkpoint that takes space from writes is cancelled before they are refused.
static bool pace_checkpoint(void *context, uint64_t bytes)
{
    struct keeper *keeper = context;

    if (clock_monotonic_ns() - keeper->checked_ns >= check_pause_ns(keeper)) {
        if (keeper->is_reading && !check_growth(keeper))
            return false;
        check_space(keeper, bytes);
        if (!keeper->is_reading || !keeper->pace.hurry)
            make_spares(keeper);
    }
    return !atomic_load(&keeper->stopping) && !atomic_load(&keeper->draining);
}

static bool pace_look(void *context, uint64_t bytes)
{
    (void)bytes;
    return pace_checkpoint(context, 0);
}

static void publish_newest(struct keeper *keeper)
{
    atomic_store(&keeper->newest_slot, keeper->retention.newest.position.applied);
}

static void take_installed(struct keeper *keeper)
{
    pthread_mutex_lock(&keeper->lock);
    struct checkpoint_info info = keeper->installed;
    keeper->installed = (struct checkpoint_info){0};
    pthread_mutex_unlock(&keeper->lock);
    if (info.position.applied == 0)
        return;
    pthread_mutex_lock(&keeper->kept);
    retention_installed(&keeper->retention, &info);
    pthread_mutex_unlock(&keeper->kept);
    publish_newest(keeper);
    trim(keeper);
}

// The view is open only while rows are copied.
static enum error copy_state(struct keeper *keeper, struct checkpoint_draft **draft)
{
    struct live_view live;

    keeper->pace = (struct checkpoint_pace){.keep_going = pace_checkpoint, .context = keeper};
    begin_growth(keeper);
    if (live_acquire(keeper->ports.live, &live) != ERROR_OK)
        fatal_exit("the database could not be read", ERROR_IO);
    keeper->is_reading = true;
    enum error error = ERROR_DRAINING; // if nothing is executed yet, try later
    if (view_position(live.view)->applied > 0)
        error = checkpoint_draft(keeper->ports.disk, &keeper->ports.identity, live.view,
                                 &keeper->pace, draft);
    keeper->is_reading = false;
    live_release(keeper->ports.live, &live);
    return error;
}

static void pause_checkpoints(struct keeper *keeper, unsigned pause_ms, const char *reason)
{
    log_event(LOG_WARNING, reason);
    keeper->no_room_ns = clock_monotonic_ns() + pause_ms * 1000000ull;
}

// Returns whether a checkpoint was written, or a newer one was installed in the meantime.
static bool write_checkpoint(struct keeper *keeper)
{
    struct checkpoint_draft *draft;
    struct checkpoint_info info;
    uint64_t started_ns = clock_monotonic_ns();
    enum error error = copy_state(keeper, &draft);

    if (error == ERROR_OK)
        error = checkpoint_finish(draft, &info);
    if (keeper->cancelled)
        pause_checkpoints(keeper, CANCELLED_PAUSE_MS,
                          "a checkpoint was cancelled because writes need its space");
    if (error == ERROR_DISK_FULL)
        pause_checkpoints(keeper, NO_ROOM_PAUSE_MS,
                          "not enough disk space for a checkpoint; will retry");
    if (error == ERROR_DRAINING || error == ERROR_DISK_FULL)
        return false;
    if (error != ERROR_OK)
        fatal_exit("a checkpoint could not be written", error);
    if (info.position.applied < keeper_newest(keeper))
        return true; // a received checkpoint was installed in the meantime
    if (info.position.applied > keeper_newest(keeper))
        retention_written(&keeper->retention, &info);
    publish_newest(keeper);
    uint64_t took_ns = clock_monotonic_ns() - started_ns;
    if (keeper->ports.checkpoint_us != NULL)
        summary_observe(keeper->ports.checkpoint_us, took_ns / 1000);
    log_write(LOG_INFO, "checkpoint written",
              "slot=%" PRIu64 " zxid=%" PRIu64 " bytes=%" PRIu64 " duration_ms=%" PRIu64,
              info.position.applied, info.position.zxid, info.bytes, took_ns / 1000000);
    trim(keeper);
    return true;
}

// ---- Damage ------------------------------------------------------------------------------------

// Verifies the newest checkpoint. A file can be damaged after it was written, and its receivers
// cannot repair it.
static enum error verify_newest(struct keeper *keeper)
{
    struct failure failure = {{0}};
    char quoted[LOG_QUOTED_MAX];
    struct checkpoint_info info;
    enum error error = checkpoint_verify(keeper->ports.disk, &keeper->ports.identity,
                                         keeper_newest(keeper), pace_look, keeper, &info, &failure);

    if (error != ERROR_CORRUPT)
        return error;
    atomic_store(&keeper->damaged, true);
    log_write(LOG_ERROR, "the newest checkpoint is damaged; writing another one", "reason=%s",
              log_quote(quoted, failure.text));
    return error;
}

static void renew(struct keeper *keeper)
{
    if (clock_monotonic_ns() < keeper->no_room_ns)
        return;
    paxos_slot slot = atomic_exchange(&keeper->renewed, 0);
    paxos_slot none = 0;
    if ((slot > keeper_newest(keeper) || (slot > 0 && verify_newest(keeper) == ERROR_CORRUPT)) &&
        !write_checkpoint(keeper))
        atomic_compare_exchange_strong(&keeper->renewed, &none, slot); // retry later
}

// The margin is for other callers that ask at the same time.
bool keeper_has_room(const struct keeper *keeper, uint64_t bytes)
{
    struct disk *disk = keeper->ports.disk;
    uint64_t reserve = atomic_load(&keeper->disk_reserve), available;

    return disk->operations->free_bytes(disk, "", &available) == ERROR_OK &&
           available >= reserve + reserve / 4 + bytes;
}

bool keeper_has_seen_damage(const struct keeper *keeper)
{
    return atomic_load(&keeper->damaged);
}

void keeper_renew(struct keeper *keeper, paxos_slot slot)
{
    if (slot > keeper_newest(keeper)) // the file that held this slot is damaged
        atomic_store(&keeper->damaged, true);
    atomic_store(&keeper->renewed, slot);
}

// ---- Downloads ---------------------------------------------------------------------------------

static void revoke_download(struct keeper *keeper)
{
    if (keeper->served != NULL)
        loan_recall(keeper->served);
    loan_unref(keeper->served);
    keeper->served = NULL;
}

// Returns whether the download takes extra space. An open file keeps its space even if it is
// unlinked; the newest checkpoint is kept anyway.
static bool takes_room(struct keeper *keeper, const struct loan *loan)
{
    return loan_file(loan)->slot < keeper_newest(keeper);
}

static void expire_download(struct keeper *keeper)
{
    if (keeper->served != NULL &&
        ((keeper->full && takes_room(keeper, keeper->served)) || !loan_is_shared(keeper->served) ||
         clock_monotonic_ns() >= keeper->served_until_ns))
        revoke_download(keeper);
}

static bool is_wanted(const struct loan_wait *wait, const struct loan *loan)
{
    const struct checkpoint_file *file = loan_file(loan);

    return file->slot >= wait->applied || file->tag == wait->tag;
}

// Sets `*loan` to NULL if there is no checkpoint, or the newest one is too old for `wait` or
// damaged.
static enum error open_newest(struct keeper *keeper, const struct loan_wait *wait,
                              struct loan **loan)
{
    *loan = NULL;
    if (keeper_newest(keeper) == 0)
        return ERROR_OK;
    enum error error = loan_new(keeper->ports.disk, &keeper->retention.newest, loan);
    if (error == ERROR_OK && is_wanted(wait, *loan))
        error = verify_newest(keeper);
    else if (error == ERROR_OK)
        error = ERROR_CORRUPT;
    if (error != ERROR_OK) {
        loan_unref(*loan);
        *loan = NULL;
    }
    return error == ERROR_CORRUPT ? ERROR_OK : error;
}

// Opens the newest checkpoint for a download, writing a new one first if necessary.
static enum error serve_newest(struct keeper *keeper, const struct loan_wait *wait)
{
    struct loan *loan;
    enum error error = open_newest(keeper, wait, &loan);

    if (error == ERROR_OK && loan == NULL) {
        if (keeper->full && keeper->available <= estimate_checkpoint(keeper))
            return ERROR_DISK_FULL;
        if (!write_checkpoint(keeper) || keeper_newest(keeper) < wait->applied)
            return atomic_load(&keeper->draining) ? ERROR_DRAINING : ERROR_DISK_FULL;
        error = loan_new(keeper->ports.disk, &keeper->retention.newest, &loan);
    }
    if (error != ERROR_OK)
        return error;
    keeper->served = loan;
    keeper->served_until_ns = clock_monotonic_ns() + LOAN_MAX_S * 1000000000ull;
    return ERROR_OK;
}

static enum error serve_download(struct keeper *keeper, const struct loan_wait *wait)
{
    if (atomic_load(&keeper->draining))
        return ERROR_DRAINING;
    if (keeper->served == NULL || !loan_is_shared(keeper->served)) {
        revoke_download(keeper);
        return serve_newest(keeper, wait);
    }
    return is_wanted(wait, keeper->served) ? ERROR_OK : ERROR_OVERLOADED;
}

static struct loan_wait *next_download_wait(struct keeper *keeper)
{
    pthread_mutex_lock(&keeper->lock);
    struct fifo_link *link = fifo_pop(&keeper->download_waits);
    pthread_mutex_unlock(&keeper->lock);
    return link != NULL ? CONTAINER_OF(link, struct loan_wait, link) : NULL;
}

static void serve_download_waits(struct keeper *keeper)
{
    struct loan_wait *wait;

    pthread_mutex_lock(&keeper->lock);
    fifo_append(&keeper->download_waits, &keeper->deferred_waits);
    pthread_mutex_unlock(&keeper->lock);
    while ((wait = next_download_wait(keeper)) != NULL) {
        enum error error = serve_download(keeper, wait);
        if (error == ERROR_OVERLOADED && clock_monotonic_ns() < wait->deadline_ns) {
            fifo_push(&keeper->deferred_waits, &wait->link);
            continue;
        }
        wait->complete(wait, error, error == ERROR_OK ? loan_ref(keeper->served) : NULL);
    }
    expire_download(keeper);
}

void keeper_request_download(struct keeper *keeper, struct loan_wait *wait)
{
    pthread_mutex_lock(&keeper->lock);
    fifo_push(&keeper->download_waits, &wait->link);
    pthread_cond_signal(&keeper->wake);
    pthread_mutex_unlock(&keeper->lock);
}

void keeper_drain(struct keeper *keeper)
{
    atomic_store(&keeper->draining, true);
}

// ---- The thread --------------------------------------------------------------------------------

static void wait_for_next_check(struct keeper *keeper)
{
    struct timespec until = condition_after(check_pause_ns(keeper));

    pthread_mutex_lock(&keeper->lock);
    while (!atomic_load(&keeper->stopping) && fifo_empty(&keeper->download_waits)) {
        if (pthread_cond_timedwait(&keeper->wake, &keeper->lock, &until) == ETIMEDOUT)
            break;
    }
    pthread_mutex_unlock(&keeper->lock);
}

static void *run(void *argument)
{
    struct keeper *keeper = argument;

    pthread_setname_np(pthread_self(), "bulk");
    while (!atomic_load(&keeper->stopping)) {
        check_space(keeper, 0);
        make_spares(keeper);
        take_installed(keeper);
        if (checkpoint_due(keeper))
            write_checkpoint(keeper);
        renew(keeper);
        if (keeper->full || keeper->journal_full)
            drop_older_checkpoint(keeper);
        serve_download_waits(keeper);
        wait_for_next_check(keeper);
    }
    return NULL;
}

struct keeper *keeper_start(const struct keeper_settings *settings,
                            const struct keeper_ports *ports, const struct checkpoint_info *newest,
                            paxos_slot older)
{
    struct keeper *keeper = memory_zalloc(sizeof *keeper);

    keeper->settings = *settings;
    keeper->ports = *ports;
    keeper->retention = (struct retention){.newest = *newest, .older = older};
    keeper->renewed = settings->unverified ? newest->position.applied + 1 : 0;
    publish_newest(keeper);
    pthread_mutex_init(&keeper->lock, NULL);
    pthread_mutex_init(&keeper->files, NULL);
    pthread_mutex_init(&keeper->kept, NULL);
    condition_init(&keeper->wake);
    check_space(keeper, 0);
    int failed = pthread_create(&keeper->thread, NULL, run, keeper);
    ASSERT(failed == 0);
    return keeper;
}

// Waits for any removal in progress, which does not know of `slot` yet. If the caller finds the
// file afterwards, it will not be removed.
void keeper_keep(struct keeper *keeper, paxos_slot slot)
{
    pthread_mutex_lock(&keeper->files);
    pthread_mutex_lock(&keeper->kept);
    retention_received(&keeper->retention, slot);
    pthread_mutex_unlock(&keeper->kept);
    pthread_mutex_unlock(&keeper->files);
}

bool keeper_begin_install(struct keeper *keeper, paxos_slot slot)
{
    pthread_mutex_lock(&keeper->kept);
    bool there = retention_ask(&keeper->retention, slot);
    pthread_mutex_unlock(&keeper->kept);
    return there;
}

void keeper_end_install(struct keeper *keeper, bool accepted)
{
    pthread_mutex_lock(&keeper->kept);
    retention_answer(&keeper->retention, accepted);
    pthread_mutex_unlock(&keeper->kept);
}

void keeper_installed(struct keeper *keeper, const struct checkpoint_info *info)
{
    pthread_mutex_lock(&keeper->lock);
    keeper->installed = *info;
    pthread_cond_signal(&keeper->wake);
    pthread_mutex_unlock(&keeper->lock);
}

void keeper_note_lagging(struct keeper *keeper, bool has_lagging)
{
    atomic_store(&keeper->has_lagging, has_lagging);
}

paxos_slot keeper_newest(struct keeper *keeper)
{
    return atomic_load(&keeper->newest_slot);
}

void keeper_stop(struct keeper *keeper)
{
    if (keeper == NULL)
        return;
    keeper_drain(keeper);
    pthread_mutex_lock(&keeper->lock);
    atomic_store(&keeper->stopping, true);
    pthread_cond_signal(&keeper->wake);
    pthread_mutex_unlock(&keeper->lock);
    pthread_join(keeper->thread, NULL);
    revoke_download(keeper);
    pthread_cond_destroy(&keeper->wake);
    pthread_mutex_destroy(&keeper->lock);
    pthread_mutex_destroy(&keeper->files);
    pthread_mutex_destroy(&keeper->kept);
    free(keeper);
}
