// SPDX-License-Identifier: Apache-2.0
// The disk port: the real file system, atomic replacement of a file, and the guarantees of the fake
// disk.
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/log.h"
#include "storage/durable/disk_posix.h"
#include "tests/lib/disk_fake.h"
#include "tests/lib/scratch.h"

// ---- The real disk -----------------------------------------------------------------------------

struct real {
    char top[SCRATCH_PATH_MAX];
    char directory[80];
    struct disk *disk;
};

static int setup_real(void **state)
{
    struct real *real = test_calloc(1, sizeof *real);
    struct failure failure;

    scratch_make(real->top);
    snprintf(real->directory, sizeof real->directory, "%s/data", real->top);
    assert_int_equal(disk_posix_open(real->directory, &real->disk, &failure), ERROR_OK);
    *state = real;
    return 0;
}

static void remove_real(void *context, const char *name)
{
    struct disk *disk = context;

    disk->operations->remove(disk, name);
}

static int teardown_real(void **state)
{
    struct real *real = *state;
    char path[96];

    real->disk->operations->list(real->disk, "", remove_real, real->disk);
    snprintf(path, sizeof path, "%s/journal", real->directory);
    rmdir(path);
    disk_posix_close(real->disk);
    rmdir(real->directory);
    assert_int_equal(rmdir(real->top), 0);
    test_free(real);
    return 0;
}

static void second_open_reports_the_process_that_holds_the_directory(void **state)
{
    struct real *real = *state;
    struct disk *second = NULL;
    struct failure failure;
    char expected[160];

    assert_int_equal(disk_posix_open(real->directory, &second, &failure), ERROR_LOCKED);
    snprintf(expected, sizeof expected,
             "the data directory \"%s\" is in use by another curlewd (process %ld)",
             real->directory, (long)getpid());
    assert_string_equal(failure.text, expected);
    disk_posix_close(real->disk);
    assert_int_equal(disk_posix_open(real->directory, &real->disk, &failure), ERROR_OK);
}

// If an operator deletes the lock file as a leftover, the journal must still have only one writer.
static void directory_stays_locked_after_its_lock_file_is_removed(void **state)
{
    struct real *real = *state;
    struct disk *second = NULL;
    struct failure failure;

    assert_int_equal(real->disk->operations->remove(real->disk, "lock"), ERROR_OK);
    assert_int_equal(disk_posix_open(real->directory, &second, &failure), ERROR_LOCKED);
    assert_non_null(strstr(failure.text, "is in use by another curlewd"));
}

static void data_directory_is_private(void **state)
{
    struct real *real = *state;
    struct stat status;

    assert_int_equal(stat(real->directory, &status), 0);
    assert_int_equal(status.st_mode & 07777, 0700);
}

static void error_for_a_directory_of_another_user_names_both_users(void **state)
{
    enum { NOBODY = 65534 };
    struct real *real = *state;
    struct disk *second = NULL;
    struct failure failure;

    if (geteuid() != 0)
        skip();
    assert_int_equal(chmod(real->top, 0755) | chmod(real->directory, 0755), 0);
    assert_int_equal(seteuid(NOBODY), 0);
    enum error error = disk_posix_open(real->directory, &second, &failure);
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(error, ERROR_IO);
    assert_non_null(strstr(failure.text, "belongs to user 0, and curlewd runs as user 65534"));
}

static void unusable_data_directory_is_named(void **state)
{
    struct disk *disk = NULL;
    struct failure failure;

    (void)state;
    assert_int_equal(disk_posix_open("/nonexistent/below", &disk, &failure), ERROR_IO);
    assert_non_null(strstr(failure.text, "\"/nonexistent/below\""));
    assert_non_null(strstr(failure.text, "No such file"));
}

static void file_holds_what_was_written(void **state)
{
    struct disk *disk = ((struct real *)*state)->disk;
    struct disk_file *file;
    uint64_t size;
    char text[8] = "";

    assert_int_equal(disk->operations->open(disk, "a", DISK_READ, &file), ERROR_MISSING);
    assert_int_equal(disk->operations->open(disk, "a", DISK_CREATE, &file), ERROR_OK);
    assert_int_equal(disk->operations->write(file, 4096, "curlew", 6), ERROR_OK);
    assert_int_equal(disk->operations->sync(file), ERROR_OK);
    assert_int_equal(disk->operations->size(file, &size), ERROR_OK);
    assert_int_equal(size, 4102);
    assert_int_equal(disk->operations->read(file, 4096, text, 6), ERROR_OK);
    assert_string_equal(text, "curlew");
    assert_int_equal(disk->operations->read(file, 4096, text, 7), ERROR_CORRUPT);
    disk->operations->close(file);
    assert_int_equal(disk->operations->open(disk, "a", DISK_CREATE, &file), ERROR_IO);
    assert_int_equal(disk->operations->rename(disk, "a", "b"), ERROR_OK);
    assert_int_equal(disk->operations->remove(disk, "a"), ERROR_MISSING);
    assert_int_equal(disk->operations->remove(disk, "b"), ERROR_OK);
}

static void count_name(void *context, const char *name)
{
    unsigned *seen = context;

    *seen += strcmp(name, "one") == 0 ? 1 : 100;
}

static void directory_lists_its_names(void **state)
{
    struct disk *disk = ((struct real *)*state)->disk;
    struct disk_file *file;
    unsigned seen = 0;
    uint64_t bytes = 0;

    assert_int_equal(disk->operations->list(disk, "journal", count_name, &seen), ERROR_MISSING);
    assert_int_equal(disk->operations->make_directory(disk, "journal"), ERROR_OK);
    assert_int_equal(disk->operations->make_directory(disk, "journal"), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "journal/one", DISK_CREATE, &file), ERROR_OK);
    disk->operations->close(file);
    assert_int_equal(disk->operations->sync_directory(disk, "journal"), ERROR_OK);
    assert_int_equal(disk->operations->list(disk, "journal", count_name, &seen), ERROR_OK);
    assert_int_equal(seen, 1);
    assert_int_equal(disk->operations->free_bytes(disk, "", &bytes), ERROR_OK);
    assert_true(bytes > 0);
    assert_int_equal(disk->operations->remove(disk, "journal/one"), ERROR_OK);
}

// The reader already has the file's old blocks in the page cache when the new ones are written.
static void block_writes_are_visible_to_an_open_reader(void **state)
{
    enum { BLOCK = 4096 };
    struct disk *disk = ((struct real *)*state)->disk;
    struct disk_file *writer, *reader;
    uint8_t *blocks = aligned_alloc(BLOCK, 2 * BLOCK);
    uint8_t byte;

    memset(blocks, 'a', 2 * BLOCK);
    assert_int_equal(disk_replace(disk, "", "x", blocks, 2 * BLOCK), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "x", DISK_READ, &reader), ERROR_OK);
    assert_int_equal(disk->operations->read(reader, BLOCK, &byte, 1), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "x", DISK_BLOCKS, &writer), ERROR_OK);
    memset(blocks, 'b', BLOCK);
    assert_int_equal(disk->operations->write(writer, BLOCK, blocks, BLOCK), ERROR_OK);
    assert_int_equal(disk->operations->sync(writer), ERROR_OK);
    assert_int_equal(disk->operations->read(reader, BLOCK, &byte, 1), ERROR_OK);
    assert_int_equal(byte, 'b');
    disk->operations->close(writer);
    disk->operations->close(reader);
    free(blocks);
}

static uint8_t last_byte(struct disk_file *file, size_t length)
{
    uint8_t byte = 0;

    assert_int_equal(file->disk->operations->read(file, length - 1, &byte, 1), ERROR_OK);
    return byte;
}

static void written_out_file_can_grow(void **state)
{
    struct real *real = *state;
    struct disk *disk = real->disk;
    struct disk_file *file;

    assert_int_equal(disk->operations->open(disk, "x", DISK_CREATE, &file), ERROR_OK);
    for (uint64_t at = 0; at < 3; at++) {
        assert_int_equal(disk->operations->write(file, at, &"abc"[at], 1), ERROR_OK);
        assert_int_equal(disk->operations->write_out(file, at + 1), ERROR_OK);
    }
    assert_int_equal(last_byte(file, 3), 'c');
    disk->operations->close(file);
    assert_int_equal(disk->operations->remove(disk, "x"), ERROR_OK);
}

// Removing a large file also truncates it, but not if it is still open or has another hard link.
static void removed_file_stays_intact_for_readers_and_hard_links(void **state)
{
    enum { LENGTH = 3 * DISK_BULK_BYTES };
    struct real *real = *state;
    struct disk *disk = real->disk;
    uint8_t *bytes = malloc(LENGTH);
    char name[96], other[96];
    struct disk_file *file;

    memset(bytes, 'a', LENGTH);
    assert_int_equal(disk_replace(disk, "", "x", bytes, LENGTH), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "x", DISK_READ, &file), ERROR_OK);
    assert_int_equal(disk->operations->remove(disk, "x"), ERROR_OK);
    assert_int_equal(last_byte(file, LENGTH), 'a');
    disk->operations->close(file);
    assert_int_equal(disk_replace(disk, "", "x", bytes, LENGTH), ERROR_OK);
    snprintf(name, sizeof name, "%s/x", real->directory);
    snprintf(other, sizeof other, "%s/y", real->directory);
    assert_int_equal(link(name, other), 0);
    assert_int_equal(disk->operations->remove(disk, "x"), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "y", DISK_READ, &file), ERROR_OK);
    assert_int_equal(last_byte(file, LENGTH), 'a');
    disk->operations->close(file);
    assert_int_equal(disk->operations->remove(disk, "y"), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "y", DISK_READ, &file), ERROR_MISSING);
    free(bytes);
}

// Direct I/O refuses this write, as it refuses 4 KiB writes on a device with larger blocks.
static void unaligned_write_to_a_block_file_succeeds(void **state)
{
    struct disk *disk = ((struct real *)*state)->disk;
    struct disk_file *file;
    char text[8] = "";

    assert_int_equal(disk_replace(disk, "", "x", "curlew", 6), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "x", DISK_BLOCKS, &file), ERROR_OK);
    assert_int_equal(disk->operations->write(file, 1, "ove", 3), ERROR_OK);
    assert_int_equal(disk->operations->read(file, 0, text, 6), ERROR_OK);
    assert_string_equal(text, "coveew");
    disk->operations->close(file);
}

// The linker replaces fsync with the wrapper below (--wrap). Set this flag to make it fail once.
static bool fsync_fails;
int __real_fsync(int descriptor);
int __wrap_fsync(int descriptor);

int __wrap_fsync(int descriptor)
{
    if (!fsync_fails)
        return __real_fsync(descriptor);
    fsync_fails = false;
    errno = EIO;
    return -1;
}

// Removing a large file syncs its directory. The kernel reports a failed sync only once, so the
// error would otherwise be lost.
static void failed_sync_during_a_removal_is_reported(void **state)
{
    enum { LENGTH = 2 * DISK_BULK_BYTES };
    struct disk *disk = ((struct real *)*state)->disk;
    uint8_t *bytes = calloc(1, LENGTH);

    assert_int_equal(disk_replace(disk, "", "x", bytes, LENGTH), ERROR_OK);
    fsync_fails = true;
    assert_int_equal(disk->operations->remove(disk, "x"), ERROR_IO);
    assert_false(fsync_fails);
    free(bytes);
}

static void assert_content(struct disk *disk, const char *name, const char *expected)
{
    struct disk_file *file;
    char text[16] = "";
    uint64_t size;

    assert_int_equal(disk->operations->open(disk, name, DISK_READ, &file), ERROR_OK);
    assert_int_equal(disk->operations->size(file, &size), ERROR_OK);
    assert_int_equal(size, strlen(expected));
    assert_int_equal(disk->operations->read(file, 0, text, size), ERROR_OK);
    assert_string_equal(text, expected);
    disk->operations->close(file);
}

static void replace_works_on_the_real_disk(void **state)
{
    struct disk *disk = ((struct real *)*state)->disk;

    assert_int_equal(disk_replace(disk, "", "x", "first", 5), ERROR_OK);
    assert_content(disk, "x", "first");
    assert_int_equal(disk_replace(disk, "", "x", "two", 3), ERROR_OK);
    assert_content(disk, "x", "two");
}

// ---- The fake disk, and atomic replacement on it -----------------------------------------------

static int setup_fake(void **state)
{
    *state = disk_fake_new();
    return 0;
}

static int teardown_fake(void **state)
{
    disk_fake_free(*state);
    return 0;
}

static void replace_leaves_old_or_new_at_every_crash(void **state)
{
    struct disk *disk = *state;

    assert_int_equal(disk_replace(disk, "", "x", "old", 3), ERROR_OK);
    for (uint64_t step = 1; step <= 6; step++)
        for (uint64_t seed = 0; seed < 16; seed++) {
            struct disk *copy = disk_fake_clone(disk);
            struct buffer content = {0};
            disk_fake_fail(copy, step, ERROR_IO, true);
            enum error error = disk_replace(copy, "", "x", "new!", 4);
            disk_fake_crash_random(copy, seed);
            disk_fake_read(copy, "x", &content);
            bool is_new = content.length == 4 && memcmp(content.data, "new!", 4) == 0;
            bool is_old = content.length == 3 && memcmp(content.data, "old", 3) == 0;
            assert_true(is_new || (is_old && error != ERROR_OK));
            assert_int_equal(disk_replace(copy, "", "x", "next", 4), ERROR_OK);
            assert_content(copy, "x", "next");
            buffer_deinit(&content);
            disk_fake_free(copy);
        }
}

static bool choose_none(void *context, const char *name, uint64_t sector)
{
    (void)context;
    (void)name;
    (void)sector;
    return false;
}

static bool choose_sector_one(void *context, const char *name, uint64_t sector)
{
    (void)context;
    (void)name;
    return sector == 1 || sector == UINT64_MAX;
}

static void crash_loses_what_was_not_synced(void **state)
{
    struct disk *disk = *state;
    struct disk_file *file;
    char text[4];

    assert_int_equal(disk_replace(disk, "", "x", "old", 3), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "x", DISK_WRITE, &file), ERROR_OK);
    assert_int_equal(disk->operations->write(file, 0, "new and longer", 14), ERROR_OK);
    disk_fake_crash(disk, choose_none, NULL);
    assert_int_equal(disk->operations->read(file, 0, text, 3), ERROR_IO);
    assert_int_equal(disk->operations->sync(file), ERROR_IO);
    disk->operations->close(file);
    assert_content(disk, "x", "old");
}

static void crash_keeps_the_chosen_sectors(void **state)
{
    struct disk *disk = *state;
    struct disk_file *file;
    uint8_t bytes[3 * DISK_FAKE_SECTOR];
    struct buffer content = {0};

    memset(bytes, 7, sizeof bytes);
    assert_int_equal(disk->operations->open(disk, "x", DISK_CREATE, &file), ERROR_OK);
    assert_int_equal(disk->operations->write(file, 0, bytes, sizeof bytes), ERROR_OK);
    disk->operations->close(file);
    disk_fake_crash(disk, choose_sector_one, NULL);
    disk_fake_read(disk, "x", &content);
    assert_int_equal(content.length, sizeof bytes);
    assert_int_equal(content.data[0], 0);
    assert_int_equal(content.data[DISK_FAKE_SECTOR], 7);
    assert_int_equal(content.data[2 * DISK_FAKE_SECTOR], 0);
    buffer_deinit(&content);
}

static void names_are_durable_only_with_their_directory(void **state)
{
    struct disk *disk = *state;
    struct disk_file *file;

    assert_int_equal(disk->operations->open(disk, "x", DISK_CREATE, &file), ERROR_OK);
    assert_int_equal(disk->operations->write(file, 0, "abc", 3), ERROR_OK);
    assert_int_equal(disk->operations->sync(file), ERROR_OK);
    disk->operations->close(file);
    struct disk *copy = disk_fake_clone(disk);
    disk_fake_crash(copy, choose_none, NULL);
    assert_false(disk_fake_exists(copy, "x"));
    disk_fake_free(copy);
    assert_int_equal(disk->operations->sync_directory(disk, ""), ERROR_OK);
    assert_int_equal(disk->operations->remove(disk, "x"), ERROR_OK);
    disk_fake_crash(disk, choose_none, NULL);
    assert_content(disk, "x", "abc");
}

static void full_fake_disk_refuses_growth_and_gets_space_back(void **state)
{
    struct disk *disk = *state;

    disk_fake_set_free(disk, 5);
    assert_int_equal(disk_replace(disk, "", "x", "12345", 5), ERROR_OK);
    assert_int_equal(disk_replace(disk, "", "y", "1", 1), ERROR_DISK_FULL);
    assert_int_equal(disk->operations->remove(disk, "x"), ERROR_OK);
    assert_int_equal(disk->operations->sync_directory(disk, ""), ERROR_OK);
    assert_int_equal(disk_replace(disk, "", "y", "1", 1), ERROR_OK);
}

static void zeros_cost_no_memory(void **state)
{
    struct disk *disk = *state;
    uint8_t *zeros = test_calloc(1, 16 << 20);

    assert_int_equal(disk_replace(disk, "", "x", zeros, 16 << 20), ERROR_OK);
    test_free(zeros);
    assert_true(disk_fake_memory(disk) < 4096);
}

int main(void)
{
#define REAL(name) cmocka_unit_test_setup_teardown(name, setup_real, teardown_real)
#define FAKE(name) cmocka_unit_test_setup_teardown(name, setup_fake, teardown_fake)
    const struct CMUnitTest tests[] = {
        REAL(second_open_reports_the_process_that_holds_the_directory),
        REAL(directory_stays_locked_after_its_lock_file_is_removed),
        REAL(data_directory_is_private),
        REAL(error_for_a_directory_of_another_user_names_both_users),
        cmocka_unit_test(unusable_data_directory_is_named),
        REAL(file_holds_what_was_written),
        REAL(directory_lists_its_names),
        REAL(block_writes_are_visible_to_an_open_reader),
        REAL(written_out_file_can_grow),
        REAL(removed_file_stays_intact_for_readers_and_hard_links),
        REAL(unaligned_write_to_a_block_file_succeeds),
        REAL(failed_sync_during_a_removal_is_reported),
        REAL(replace_works_on_the_real_disk),
        FAKE(replace_leaves_old_or_new_at_every_crash),
        FAKE(crash_loses_what_was_not_synced),
        FAKE(crash_keeps_the_chosen_sectors),
        FAKE(names_are_durable_only_with_their_directory),
        FAKE(full_fake_disk_refuses_growth_and_gets_space_back),
        FAKE(zeros_cost_no_memory),
    };

    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
