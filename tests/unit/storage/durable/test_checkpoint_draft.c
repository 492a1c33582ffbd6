// SPDX-License-Identifier: Apache-2.0
// Writing a checkpoint: when its bytes reach the device, and how the caller can stop it.
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/durable/checkpoint.h"
#include "storage/view/view.h"
#include "tests/lib/disk_fake.h"
#include "tests/unit/cmocka_test.h"
#include "tests/unit/storage/fixture.h"

enum {
    VALUES = 40,
    VALUE_BYTES = 100 << 10,
};

// Tracks how much of the file has been written out to the device.
static struct {
    const struct disk_operations *original;
    uint64_t bytes;
    uint64_t largest_piece;
} device;

static enum error write_out(struct disk_file *file, uint64_t bytes)
{
    assert_true(bytes > device.bytes);
    if (bytes - device.bytes > device.largest_piece)
        device.largest_piece = bytes - device.bytes;
    device.bytes = bytes;
    return device.original->write_out(file, bytes);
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

// The database would grow while the view waits for the device. A journal flush has to wait for at
// most one piece of the checkpoint.
static void device_gets_a_checkpoint_in_pieces_after_the_view_is_closed(void **context)
{
    struct fixture *fixture = *context;
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1};
    struct disk *disk = disk_fake_new();
    struct disk_operations operations = *disk->operations;
    struct checkpoint_draft *draft;
    struct checkpoint_info info;
    struct failure failure;
    struct view *view;

    fill(fixture);
    device.original = disk->operations;
    operations.write_out = write_out;
    disk->operations = &operations;
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(checkpoint_draft(disk, &identity, view, NULL, NULL, &draft), ERROR_OK);
    view_close(view);
    assert_int_equal(device.bytes, 0);
    assert_int_equal(checkpoint_finish(draft, &info), ERROR_OK);
    assert_true(info.bytes - device.bytes <= DISK_BULK_BYTES);
    assert_int_equal(device.largest_piece, DISK_BULK_BYTES);
    assert_int_equal(
        checkpoint_verify(disk, &identity, info.position.applied, NULL, NULL, &info, &failure),
        ERROR_OK);
    disk_fake_free(disk);
}

static bool stop_at_third_chunk(void *context, uint64_t bytes)
{
    unsigned *calls = context;

    assert_true(bytes > 0);
    return ++*calls < 3;
}

static void pace_can_stop_the_writing(void **context)
{
    const struct identity identity = {.cluster = "cluster-cluster", .node = 1};
    struct disk *disk = disk_fake_new();
    struct checkpoint_info info;
    paxos_slot slots[4];
    struct view *view;
    unsigned calls = 0;
    size_t count;

    fill(*context);
    assert_int_equal(view_open(((struct fixture *)*context)->state, &view), ERROR_OK);
    assert_int_equal(checkpoint_write(disk, &identity, view, stop_at_third_chunk, &calls, &info),
                     ERROR_DRAINING);
    view_close(view);
    assert_int_equal(calls, 3);
    assert_int_equal(checkpoint_list(disk, slots, 4, &count), ERROR_OK);
    assert_int_equal(count, 0);
    disk_fake_free(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(device_gets_a_checkpoint_in_pieces_after_the_view_is_closed,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(pace_can_stop_the_writing, fixture_setup, fixture_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
