// SPDX-License-Identifier: Apache-2.0
// The storage maintenance thread, on a disk whose free space the test controls.
#include "server/catchup/maintenance.h"

#include <inttypes.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <time.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "tests/lib/disk_fake.h"
#include "tests/unit/cmocka_test.h"
#include "tests/unit/storage/fixture.h"

enum { VALUES = 60, VALUE_BYTES = 100 << 10, WRITE_NS = 5000000, PATIENCE_S = 60 };

// A disk whose free space drops to `left` as soon as a checkpoint is begun. It then writes slowly
// until the thread has noticed that it is full.
struct shrinking_disk {
    struct disk_operations operations;
    const struct disk_operations *original;
    atomic_bool begun;
    atomic_bool noticed;
    atomic_bool ended; // the checkpoint has its final name
    uint64_t left;     // free bytes once `begun` is set
};
static struct shrinking_disk shrinking;

// While this is set, no checkpoint gets its final name. So it is still being written, however long
// the test is delayed.
static atomic_bool is_writing;

// If `waits` is set, removing a checkpoint blocks until the core has been answered, for at most
// PATIENCE_S.
static struct {
    atomic_bool waits;
    atomic_bool begun;
    atomic_bool answered;
    atomic_bool in_vain;
} removal;

// While `waits` is set, each chunk of a checkpoint waits until the test has written
// VALUES_PER_CHUNK more values to the database.
static struct {
    atomic_bool waits;
    atomic_uint chunks;
    atomic_uint values;
    atomic_bool refused; // writes are refused for lack of space
} beside;
enum { VALUES_PER_CHUNK = 3 };

static enum error open_file(struct disk *disk, const char *name, enum disk_open mode,
                            struct disk_file **file)
{
    if (mode == DISK_CREATE && strncmp(name, "checkpoint/", 11) == 0)
        atomic_store(&shrinking.begun, true);
    return shrinking.original->open(disk, name, mode, file);
}

static enum error write_slowly(struct disk_file *file, uint64_t offset, const void *data,
                               size_t length)
{
    const struct timespec pause = {.tv_nsec = WRITE_NS};

    if (atomic_load(&shrinking.begun) && !atomic_load(&shrinking.noticed))
        nanosleep(&pause, NULL);
    if (atomic_load(&shrinking.begun) && atomic_load(&beside.waits)) {
        unsigned wanted = (atomic_fetch_add(&beside.chunks, 1) + 1) * VALUES_PER_CHUNK;
        while (atomic_load(&beside.waits) && atomic_load(&beside.values) < wanted)
            sched_yield();
    }
    return shrinking.original->write(file, offset, data, length);
}

static enum error rename_file(struct disk *disk, const char *from, const char *to)
{
    if (strncmp(to, "checkpoint/", 11) == 0) {
        while (atomic_load(&is_writing))
            sched_yield();
        atomic_store(&shrinking.ended, true);
        atomic_store(&beside.waits, false);
    }
    return shrinking.original->rename(disk, from, to);
}

static enum error remove_file(struct disk *disk, const char *name)
{
    const uint64_t until_ns = clock_monotonic_ns() + PATIENCE_S * UINT64_C(1000000000);

    if (strncmp(name, "checkpoint/", 11) == 0 && strchr(name, '.') != NULL &&
        atomic_load(&beside.chunks) > 0)
        atomic_store(&beside.waits, false); // the checkpoint was cancelled
    if (atomic_load(&removal.waits) && strncmp(name, "checkpoint/", 11) == 0 &&
        strchr(name, '.') == NULL) {
        atomic_store(&removal.begun, true);
        while (!atomic_load(&removal.answered) && clock_monotonic_ns() < until_ns)
            sched_yield();
        if (!atomic_load(&removal.answered))
            atomic_store(&removal.in_vain, true);
    }
    return shrinking.original->remove(disk, name);
}

static enum error tell_free_bytes(struct disk *disk, const char *directory, uint64_t *bytes)
{
    (void)disk;
    (void)directory;
    *bytes = atomic_load(&shrinking.begun) ? shrinking.left : UINT64_MAX / 2;
    return ERROR_OK;
}

static atomic_uint looks; // how often the thread has checked the space

static void note_room(void *context, const struct room *room)
{
    bool full = room->full;

    atomic_fetch_add(&looks, 1);
    (void)context;
    if (full)
        atomic_store(&beside.refused, true);
    if (full && !atomic_load(&shrinking.ended))
        atomic_store(&shrinking.noticed, true);
}

static struct disk *disk_make(void)
{
    struct disk *disk = disk_fake_new();

    shrinking.original = disk->operations;
    shrinking.operations = *disk->operations;
    shrinking.operations.open = open_file;
    shrinking.operations.write = write_slowly;
    shrinking.operations.rename = rename_file;
    shrinking.operations.remove = remove_file;
    shrinking.operations.free_bytes = tell_free_bytes;
    disk->operations = &shrinking.operations;
    return disk;
}

static enum error take_start(void *context, const struct paxos_scalars *scalars,
                             struct failure *failure)
{
    (void)context;
    (void)scalars;
    (void)failure;
    return ERROR_OK;
}

// Returns a journal that holds two entries.
static struct journal *journal_make(struct disk *disk, const struct identity *identity)
{
    const struct journal_handler handler = {.start = take_start};
    struct paxos_record record = {.type = RECORD_APPEND, .epoch = 1};
    struct paxos_scalars scalars = {.epoch = 1};
    struct journal *journal;
    struct failure failure;

    assert_int_equal(journal_open(disk, identity, &handler, &journal, &failure), ERROR_OK);
    record.entry = (struct entry){.slot = 1, .epoch = 1, .value = blob_new(0)};
    for (; record.entry.slot <= 2; record.entry.slot++) {
        scalars.last = record.entry.slot - 1;
        scalars.last_hash = record.entry.prev_hash = record.entry.hash;
        record.entry.hash = entry_hash(&record.entry);
        assert_int_equal(journal_append(journal, &record, 1, &scalars), ERROR_OK);
    }
    blob_unref(record.entry.value);
    return journal;
}

static void fill(struct fixture *fixture)
{
    char *value = memory_zalloc(VALUE_BYTES + 1);
    char path[16];

    memset(value, 'x', VALUE_BYTES);
    for (unsigned i = 0; i < VALUES; i++) {
        snprintf(path, sizeof path, "/n%u", i);
        assert_int_equal(run(fixture, op_put(path, value)), ERROR_OK);
    }
    free(value);
}

static void put_checkpoint(struct disk *disk, paxos_slot slot)
{
    struct disk_file *file;
    char name[64];

    snprintf(name, sizeof name, "checkpoint/%016" PRIx64, slot);
    assert_int_equal(disk->operations->open(disk, name, DISK_CREATE, &file), ERROR_OK);
    disk->operations->close(file);
}

static bool has_checkpoint(struct disk *disk, paxos_slot slot)
{
    char name[64];

    snprintf(name, sizeof name, "checkpoint/%016" PRIx64, slot);
    return disk_fake_exists(disk, name);
}

enum { FIRST = 1000, SECOND = 2000, THIRD = 3000 };

// A maintenance thread and what it works on. `keeping_begin` starts one that writes a checkpoint of
// its own, next to three from another node.
struct keeping {
    struct disk *disk;
    struct journal *journal;
    struct live *live;
    struct maintenance *maintenance;
};

static void keeping_resume(struct keeping *keeping, const struct identity *identity,
                           const struct maintenance_settings *settings,
                           const struct checkpoint_info *newest)
{
    const struct maintenance_ports ports = {.disk = keeping->disk,
                                            .identity = *identity,
                                            .journal = keeping->journal,
                                            .live = keeping->live,
                                            .room = note_room};

    keeping->maintenance = maintenance_start(settings, &ports, newest, 0);
}

static void keeping_start(struct keeping *keeping, const struct identity *identity,
                          const struct maintenance_settings *settings)
{
    keeping_resume(keeping, identity, settings, &(struct checkpoint_info){0});
}

static struct keeping keeping_begin(struct fixture *fixture)
{
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1, .boot_count = 1};
    const struct maintenance_settings settings = {.checkpoint_journal_bytes = 1,
                                                  .disk_reserve_bytes = 1 << 20};
    struct keeping keeping;

    log_set_level(LOG_ERROR);
    fill(fixture);
    memset(&shrinking, 0, sizeof shrinking);
    keeping.disk = disk_make();
    keeping.journal = journal_make(keeping.disk, &identity);
    keeping.live = live_new(fixture->state);
    fixture->state = NULL;
    keeping.disk->operations->make_directory(keeping.disk, "checkpoint");
    for (paxos_slot slot = FIRST; slot <= THIRD; slot += SECOND - FIRST)
        put_checkpoint(keeping.disk, slot);
    atomic_store(&shrinking.begun, false);
    keeping_start(&keeping, &identity, &settings);
    return keeping;
}

static void keeping_end(struct keeping *keeping)
{
    live_free(keeping->live);
    journal_close(keeping->journal);
    disk_fake_free(keeping->disk);
}

static void space_is_watched_while_a_checkpoint_is_written(void **context)
{
    struct keeping keeping = keeping_begin(*context);

    while (!atomic_load(&shrinking.ended))
        sched_yield();
    maintenance_stop(keeping.maintenance);
    assert_true(atomic_load(&shrinking.noticed));
    keeping_end(&keeping);
}

static void await_looks(unsigned count)
{
    unsigned seen = atomic_load(&looks);

    while (atomic_load(&looks) < seen + count)
        sched_yield();
}

// A node can start with all checkpoints damaged and no slot of its log known to be decided yet.
static void checkpoint_waits_until_something_is_executed(void **context)
{
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1, .boot_count = 1};
    const struct maintenance_settings settings = {.checkpoint_journal_bytes = 1 << 30};
    struct fixture *fixture = *context;

    memset(&shrinking, 0, sizeof shrinking);
    shrinking.left = UINT64_MAX / 2;
    struct keeping keeping = {.disk = disk_make(), .live = live_new(fixture->state)};
    keeping.journal = journal_make(keeping.disk, &identity);
    fixture->state = NULL;
    keeping_start(&keeping, &identity, &settings);
    maintenance_renew(keeping.maintenance, 1);
    await_looks(3);
    maintenance_stop(keeping.maintenance);
    assert_false(has_checkpoint(keeping.disk, 0));
    keeping_end(&keeping);
}

// Returns whether a checkpoint begins. During three space checks, the thread tests twice whether
// one is due.
static bool begins_checkpoint(void)
{
    await_looks(3);
    return atomic_load(&shrinking.begun);
}

// Without a quorum, entries stay undecided, and no checkpoint shortens the journal.
static void checkpoint_is_not_repeated_for_undecided_entries(void **context)
{
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1, .boot_count = 1};
    const struct maintenance_settings settings = {.checkpoint_journal_bytes = 1};
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, op_put("/n", "")), ERROR_OK);
    const struct checkpoint_info newest = {.position = position_of(fixture)};
    memset(&shrinking, 0, sizeof shrinking);
    shrinking.left = UINT64_MAX / 2;
    struct keeping keeping = {.disk = disk_make(), .live = live_new(fixture->state)};
    keeping.journal = journal_make(keeping.disk, &identity);
    keeping_resume(&keeping, &identity, &settings, &newest);
    assert_false(begins_checkpoint());
    assert_int_equal(run(fixture, op_put("/n", "")), ERROR_OK);
    assert_true(begins_checkpoint());
    maintenance_stop(keeping.maintenance);
    fixture->state = NULL;
    keeping_end(&keeping);
}

// The last checkpoint is larger than the journal. At its size of 8 KiB, the change with the number
// `due` makes the next one due.
static void change_until_due(void **context, uint16_t node, int due)
{
    const struct identity identity = {.cluster = "cluster-cluster", .node = node, .boot_count = 1};
    const struct maintenance_settings settings = {.checkpoint_journal_bytes = 1,
                                                  .checkpoint_changes = 2};
    struct fixture *fixture = *context;
    const struct checkpoint_info newest = {.position = position_of(fixture), .bytes = 8 << 10};

    memset(&shrinking, 0, sizeof shrinking);
    shrinking.left = UINT64_MAX / 2;
    struct keeping keeping = {.disk = disk_make(), .live = live_new(fixture->state)};
    keeping.journal = journal_make(keeping.disk, &identity);
    keeping_resume(&keeping, &identity, &settings, &newest);
    for (int i = 1; i < due; i++)
        assert_int_equal(run(fixture, op_put("/n", "")), ERROR_OK);
    assert_false(begins_checkpoint());
    maintenance_note_lagging(keeping.maintenance, true);
    await_looks(2);
    assert_int_equal(run(fixture, op_put("/n", "")), ERROR_OK);
    assert_false(begins_checkpoint());
    maintenance_note_lagging(keeping.maintenance, false);
    assert_true(begins_checkpoint());
    maintenance_stop(keeping.maintenance);
    fixture->state = NULL;
    keeping_end(&keeping);
}

static void many_changes_bring_a_checkpoint_forward_unless_a_member_lags(void **context)
{
    change_until_due(context, 1, 9);
}

static void other_nodes_write_their_checkpoints_later(void **context)
{
    change_until_due(context, 3, 11);
}

enum { SMALL_MAP_BYTES = 32 << 20, SMALL_RESERVE_BYTES = 8 << 20 };

// Starts a maintenance thread for a database with little space.
static struct keeping cramped_begin(struct fixture *fixture, uint64_t checkpoint_journal_bytes)
{
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1, .boot_count = 1};
    const struct maintenance_settings settings = {.checkpoint_journal_bytes =
                                                      checkpoint_journal_bytes,
                                                  .disk_reserve_bytes = SMALL_RESERVE_BYTES};
    struct failure failure;

    state_close(fixture->state);
    assert_int_equal(state_open(fixture->directory, SMALL_MAP_BYTES, &fixture->state, &failure),
                     ERROR_OK);
    fill(fixture);
    memset(&shrinking, 0, sizeof shrinking);
    shrinking.left = UINT64_MAX / 2;
    atomic_store(&beside.refused, false);
    atomic_store(&beside.chunks, 0);
    atomic_store(&beside.values, 0);
    atomic_store(&beside.waits, true);
    struct keeping keeping = {.disk = disk_make(), .live = live_new(fixture->state)};
    keeping.journal = journal_make(keeping.disk, &identity);
    keeping_start(&keeping, &identity, &settings);
    return keeping;
}

// Writes values until the checkpoint is finished or cancelled, or writes are refused. Each value
// takes new pages, because the database cannot reuse freed ones while the checkpoint's view is
// open.
static void write_beside(struct fixture *fixture)
{
    char *value = memory_zalloc(VALUE_BYTES + 1);

    memset(value, 'y', VALUE_BYTES);
    while (atomic_load(&beside.waits) && !atomic_load(&beside.refused)) {
        if (atomic_load(&beside.values) >= (atomic_load(&beside.chunks) + 1) * VALUES_PER_CHUNK) {
            sched_yield();
            continue;
        }
        assert_int_equal(run(fixture, op_put("/n0", value)), ERROR_OK);
        atomic_fetch_add(&beside.values, 1);
    }
    free(value);
}

static void cramped_end(struct fixture *fixture, struct keeping *keeping)
{
    maintenance_stop(keeping->maintenance);
    fixture->state = NULL;
    keeping_end(keeping);
}

static void checkpoint_that_takes_the_space_of_writes_is_cancelled(void **context)
{
    enum { DUE_BYTES = 2048 }; // the checkpoint is due, but not overdue
    struct keeping keeping = cramped_begin(*context, DUE_BYTES);

    write_beside(*context);
    assert_false(atomic_load(&shrinking.ended));
    while (!atomic_load(&shrinking.ended)) // the next attempt
        sched_yield();
    assert_false(atomic_load(&beside.refused));
    cramped_end(*context, &keeping);
}

// Otherwise the journal would grow for as long as the write load lasts.
static void overdue_checkpoint_is_completed(void **context)
{
    struct keeping keeping = cramped_begin(*context, 1);

    write_beside(*context);
    assert_true(atomic_load(&beside.refused));
    atomic_store(&beside.waits, false);
    while (!atomic_load(&shrinking.ended))
        sched_yield();
    cramped_end(*context, &keeping);
}

struct borrower {
    struct download_wait wait;
    atomic_int error; // -1: not answered
};

static void note_answer(struct download_wait *wait, enum error error, struct download *download)
{
    struct borrower *borrower = CONTAINER_OF(wait, struct borrower, wait);

    download_unref(download);
    atomic_store(&borrower->error, (int)error);
}

// The backup's client can retry or ask another node, but the writes cannot wait.
static void backup_that_takes_the_space_of_writes_is_refused(void **context)
{
    struct borrower borrower = {.wait = {.applied = 1, .complete = note_answer}, .error = -1};
    struct keeping keeping = cramped_begin(*context, 1 << 30);

    maintenance_request_download(keeping.maintenance, &borrower.wait);
    write_beside(*context);
    while (atomic_load(&borrower.error) < 0)
        sched_yield();
    assert_int_equal(atomic_load(&borrower.error), ERROR_DISK_FULL);
    assert_false(atomic_load(&beside.refused));
    borrower.error = -1;
    maintenance_request_download(keeping.maintenance, &borrower.wait);
    while (atomic_load(&borrower.error) < 0)
        sched_yield();
    assert_int_equal(atomic_load(&borrower.error), ERROR_OK);
    cramped_end(*context, &keeping);
}

static bool keep_going(void *context, uint64_t bytes)
{
    (void)context;
    (void)bytes;
    return true;
}

// The disk counts as full, although a spare segment would fit: that space is kept for work that
// frees more. Removing the older checkpoint frees space, however little journal precedes the newer
// one.
static void older_checkpoint_is_removed_when_the_disk_is_full(void **context)
{
    enum { OLDER = 1, OLDER_BYTES = 2 << 20, LEFT = 20 << 20 };
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1, .boot_count = 1};
    const struct maintenance_settings settings = {.checkpoint_journal_bytes = 1 << 30,
                                                  .disk_reserve_bytes = 1 << 20};
    struct fixture *fixture = *context;
    struct journal_statistics statistics;
    struct checkpoint_info newest;
    uint8_t *older = memory_zalloc(OLDER_BYTES);

    fill(fixture);
    memset(&shrinking, 0, sizeof shrinking);
    struct disk *disk = disk_make();
    struct maintenance_ports ports = {.disk = disk, .identity = identity, .room = note_room};
    ports.journal = journal_make(disk, &identity);
    ports.live = live_new(fixture->state);
    fixture->state = NULL;
    disk->operations->make_directory(disk, "checkpoint");
    assert_int_equal(
        disk_replace(disk, "checkpoint", "checkpoint/0000000000000001", older, OLDER_BYTES),
        ERROR_OK);
    struct live_view view;
    assert_int_equal(live_acquire(ports.live, &view), ERROR_OK);
    atomic_store(&shrinking.noticed, true);
    assert_int_equal(checkpoint_write(disk, &identity, view.view, keep_going, NULL, &newest),
                     ERROR_OK);
    live_release(ports.live, &view);
    shrinking.left = LEFT;
    struct maintenance *maintenance = maintenance_start(&settings, &ports, &newest, OLDER);
    while (has_checkpoint(disk, OLDER))
        sched_yield();
    maintenance_stop(maintenance);
    assert_true(has_checkpoint(disk, newest.position.applied));
    journal_statistics(ports.journal, &statistics);
    assert_int_equal(statistics.spares, 0);
    struct keeping keeping = {.disk = disk, .journal = ports.journal, .live = ports.live};
    keeping_end(&keeping);
    free(older);
}

// ---- Damage on a full disk ----------------------------------------------------------------------

enum { OLDER_SLOT = 1, NO_CHECKPOINT_FITS = 1 << 20 };

static atomic_uint_fast64_t free_now;
static atomic_uint chunk_reads;

static enum error tell_free_now(struct disk *disk, const char *directory, uint64_t *bytes)
{
    (void)disk;
    (void)directory;
    *bytes = atomic_load(&free_now);
    return ERROR_OK;
}

static enum error count_read(struct disk_file *file, uint64_t offset, void *into, size_t length)
{
    atomic_fetch_add(&chunk_reads, length >= VALUE_BYTES);
    return shrinking.original->read(file, offset, into, length);
}

// Starts a thread on a full disk with two checkpoints, of which the newest is damaged.
static struct keeping damaged_begin(struct fixture *fixture, struct checkpoint_info *newest)
{
    enum { OLDER_BYTES = 2 << 20 };
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1, .boot_count = 1};
    const struct maintenance_settings settings = {.checkpoint_journal_bytes = 1 << 30,
                                                  .disk_reserve_bytes = 1 << 20};
    uint8_t *older = memory_zalloc(OLDER_BYTES);
    struct live_view view;
    char name[64];

    fill(fixture);
    memset(&shrinking, 0, sizeof shrinking);
    atomic_store(&shrinking.noticed, true);
    struct keeping keeping = {.disk = disk_make(), .live = live_new(fixture->state)};
    struct disk *disk = keeping.disk;
    fixture->state = NULL;
    keeping.journal = journal_make(disk, &identity);
    assert_int_equal(live_acquire(keeping.live, &view), ERROR_OK);
    assert_int_equal(checkpoint_write(disk, &identity, view.view, NULL, NULL, newest), ERROR_OK);
    live_release(keeping.live, &view);
    assert_int_equal(
        disk_replace(disk, "checkpoint", "checkpoint/0000000000000001", older, OLDER_BYTES),
        ERROR_OK);
    free(older);
    snprintf(name, sizeof name, "checkpoint/%016" PRIx64, newest->position.applied);
    disk_fake_flip(disk, name, newest->bytes / 2, 0);
    shrinking.operations.free_bytes = tell_free_now;
    shrinking.operations.read = count_read;
    atomic_store(&free_now, NO_CHECKPOINT_FITS);
    atomic_store(&shrinking.begun, false);
    atomic_store(&shrinking.ended, false);
    const struct maintenance_ports ports = {.disk = disk,
                                            .identity = identity,
                                            .journal = keeping.journal,
                                            .live = keeping.live,
                                            .room = note_room};
    keeping.maintenance = maintenance_start(&settings, &ports, newest, OLDER_SLOT);
    return keeping;
}

static void damaged_checkpoint_on_a_full_disk_is_reported_and_replaced(void **context)
{
    struct checkpoint_info newest;
    struct keeping keeping = damaged_begin(*context, &newest);

    for (int i = 0; i < 20 && !maintenance_has_seen_damage(keeping.maintenance); i++)
        await_looks(1);
    assert_true(maintenance_has_seen_damage(keeping.maintenance));
    unsigned reads = atomic_load(&chunk_reads);
    assert_false(begins_checkpoint());
    assert_int_equal(atomic_load(&chunk_reads), reads);
    assert_true(has_checkpoint(keeping.disk, OLDER_SLOT));
    atomic_store(&free_now, 2 * newest.bytes); // still full, but a checkpoint fits
    while (has_checkpoint(keeping.disk, OLDER_SLOT))
        sched_yield();
    assert_true(atomic_load(&shrinking.ended));
    maintenance_stop(keeping.maintenance);
    keeping_end(&keeping);
}

// The attempt would take the last free bytes from the journal and the database.
static void renewal_waits_until_a_checkpoint_fits(void **context)
{
    struct checkpoint_info newest;
    struct keeping keeping = damaged_begin(*context, &newest);

    maintenance_renew(keeping.maintenance, newest.position.applied + 1);
    assert_false(begins_checkpoint());
    atomic_store(&free_now, UINT64_MAX / 2);
    while (!atomic_load(&shrinking.ended))
        sched_yield();
    maintenance_stop(keeping.maintenance);
    keeping_end(&keeping);
}

// ---- Checkpoints of other nodes -----------------------------------------------------------------

static void go_on_from(struct maintenance *maintenance, paxos_slot slot)
{
    maintenance_keep(maintenance, slot);
    assert_true(maintenance_begin_install(maintenance, slot));
    maintenance_end_install(maintenance, true);
}

// While the core waits for its disk, another checkpoint is received, and the node writes one of its
// own.
static void checkpoint_that_the_core_resumes_from_is_kept(void **context)
{
    atomic_store(&is_writing, true);
    struct keeping keeping = keeping_begin(*context);

    go_on_from(keeping.maintenance, FIRST);
    maintenance_keep(keeping.maintenance, THIRD);
    assert_false(maintenance_begin_install(keeping.maintenance, SECOND));
    assert_true(maintenance_begin_install(keeping.maintenance, THIRD));
    maintenance_end_install(keeping.maintenance, false);
    atomic_store(&is_writing, false);
    while (!atomic_load(&shrinking.ended))
        sched_yield();
    maintenance_stop(keeping.maintenance);
    assert_true(has_checkpoint(keeping.disk, FIRST));
    assert_true(has_checkpoint(keeping.disk, THIRD));
    assert_false(has_checkpoint(keeping.disk, SECOND));
    keeping_end(&keeping);
}

// While the node writes its own checkpoint, FIRST is installed, SECOND accepted and THIRD received.
// The journal continues from SECOND, and FIRST is needed too until SECOND is loaded.
static void accepted_checkpoint_outlives_the_one_installed_before(void **context)
{
    const struct checkpoint_info first = {.position = {.applied = FIRST}, .received = true};

    atomic_store(&is_writing, true);
    struct keeping keeping = keeping_begin(*context);

    while (!atomic_load(&shrinking.begun))
        sched_yield();
    go_on_from(keeping.maintenance, FIRST);
    maintenance_installed(keeping.maintenance, &first);
    go_on_from(keeping.maintenance, SECOND);
    maintenance_keep(keeping.maintenance, THIRD);
    atomic_store(&is_writing, false);
    while (maintenance_newest(keeping.maintenance) != FIRST)
        sched_yield();
    maintenance_stop(keeping.maintenance);
    assert_true(has_checkpoint(keeping.disk, FIRST));
    assert_true(has_checkpoint(keeping.disk, SECOND));
    assert_true(has_checkpoint(keeping.disk, THIRD));
    keeping_end(&keeping);
}

static void obsolete_received_checkpoint_is_removed(void **context)
{
    const struct checkpoint_info third = {.position = {.applied = THIRD}, .received = true};
    atomic_store(&is_writing, true);
    struct keeping keeping = keeping_begin(*context);

    while (!atomic_load(&shrinking.begun))
        sched_yield();
    go_on_from(keeping.maintenance, THIRD);
    maintenance_keep(keeping.maintenance, FIRST);
    maintenance_installed(keeping.maintenance, &third);
    atomic_store(&is_writing, false);
    while (maintenance_newest(keeping.maintenance) != THIRD)
        sched_yield();
    maintenance_stop(keeping.maintenance);
    assert_false(has_checkpoint(keeping.disk, FIRST));
    assert_true(has_checkpoint(keeping.disk, THIRD));
    keeping_end(&keeping);
}

// Removing gigabytes takes longer than a node may be silent.
static void core_does_not_wait_for_a_removal(void **context)
{
    atomic_store(&removal.waits, true);
    atomic_store(&is_writing, true);
    struct keeping keeping = keeping_begin(*context);

    maintenance_keep(keeping.maintenance, THIRD);
    atomic_store(&is_writing, false);
    while (!atomic_load(&removal.begun))
        sched_yield();
    assert_true(maintenance_begin_install(keeping.maintenance, THIRD));
    maintenance_end_install(keeping.maintenance, true);
    atomic_store(&removal.answered, true);
    maintenance_stop(keeping.maintenance);
    assert_false(atomic_load(&removal.in_vain));
    assert_true(has_checkpoint(keeping.disk, THIRD));
    assert_false(has_checkpoint(keeping.disk, SECOND));
    keeping_end(&keeping);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(checkpoint_waits_until_something_is_executed, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(space_is_watched_while_a_checkpoint_is_written,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(checkpoint_that_takes_the_space_of_writes_is_cancelled,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(overdue_checkpoint_is_completed, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(backup_that_takes_the_space_of_writes_is_refused,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(older_checkpoint_is_removed_when_the_disk_is_full,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(damaged_checkpoint_on_a_full_disk_is_reported_and_replaced,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(renewal_waits_until_a_checkpoint_fits, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(checkpoint_that_the_core_resumes_from_is_kept,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(accepted_checkpoint_outlives_the_one_installed_before,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(obsolete_received_checkpoint_is_removed, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(
            many_changes_bring_a_checkpoint_forward_unless_a_member_lags, fixture_setup,
            fixture_teardown),
        cmocka_unit_test_setup_teardown(checkpoint_is_not_repeated_for_undecided_entries,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(other_nodes_write_their_checkpoints_later, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(core_does_not_wait_for_a_removal, fixture_setup,
                                        fixture_teardown),
    };

    alarm(240); // the waits above have no timeout
    return cmocka_run_group_tests(tests, NULL, NULL);
}
