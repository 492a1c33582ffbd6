// SPDX-License-Identifier: Apache-2.0
// The front of a map: its length, and that moving its end keeps every byte.
#include "storage/db/front.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/cmocka_test.h"

enum { MIB = 1 << 20, MAP_BYTES = 64 * MIB, USED_BYTES = 18 * MIB, STRIDE = 4096, ROUNDS = 20 };

static int setup(void **context)
{
    struct front *front = calloc(1, sizeof *front);

    front->file = memfd_create("front", MFD_CLOEXEC);
    assert_int_equal(ftruncate(front->file, MAP_BYTES), 0);
    front->map = mmap(NULL, MAP_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, front->file, 0);
    assert_true(front->map != MAP_FAILED);
    front->map_bytes = MAP_BYTES;
    *context = front;
    return 0;
}

static int teardown(void **context)
{
    struct front *front = *context;

    munmap(front->map, MAP_BYTES);
    close(front->file);
    free(front);
    return 0;
}

static void move(struct front *front, uint64_t goal_mib)
{
    while (front->bytes != goal_mib * MIB)
        assert_true(front_step(front, goal_mib * MIB, USED_BYTES));
}

// Each page gets its own offset, plus `mark`.
static void write_pages(const struct front *front, uint64_t mark)
{
    for (uint64_t at = 0; at < USED_BYTES; at += STRIDE)
        memcpy(front->map + at, &(uint64_t){at + mark}, sizeof at);
}

static bool has_pages(const struct front *front, uint64_t mark)
{
    for (uint64_t at = 0; at < USED_BYTES; at += STRIDE) {
        if (memcmp(front->map + at, &(uint64_t){at + mark}, sizeof at) != 0)
            return false;
    }
    return true;
}

static uint64_t file_mib(const struct front *front)
{
    struct stat file;

    assert_int_equal(fstat(front->file, &file), 0);
    return (uint64_t)file.st_blocks * 512 / MIB;
}

static uint64_t goal_mib(uint64_t front_mib, uint64_t used_mib, uint64_t available_mib)
{
    uint8_t map;
    struct front front = {.map = &map, .map_bytes = UINT64_C(2000) * MIB, .bytes = front_mib * MIB};

    return front_goal(&front, used_mib * MIB, available_mib * MIB) / MIB;
}

static void front_takes_a_share_of_the_available_memory(void **context)
{
    (void)context;
    assert_int_equal(goal_mib(0, 0, 128), 0);
    assert_int_equal(goal_mib(0, 0, 1028), 300);
    assert_int_equal(goal_mib(0, 0, 100000), 2000);
    assert_int_equal(goal_mib(300, 5000, 728), 300); // its own pages are no shortage
    assert_int_equal(goal_mib(300, 5000, 500), 300); // nor is a small change
    assert_int_equal(goal_mib(300, 5000, 28), 100);
    assert_int_equal(goal_mib(300, 5000, 0), 0);
    assert_int_equal(front_goal(&(struct front){.map_bytes = MAP_BYTES}, 0, UINT32_MAX), 0);
}

static void only_checked_versions_of_lmdb_get_a_front(void **context)
{
    (void)context;
    assert_true(front_suits_lmdb(0, 9, 24));
    assert_true(front_suits_lmdb(0, 9, 36));
    assert_true(front_suits_lmdb(1, 0, 2));
    assert_false(front_suits_lmdb(0, 9, 70)); // the development branch
    assert_false(front_suits_lmdb(1, 0, 24));
}

static void pages_of_the_front_stay_out_of_the_file(void **context)
{
    struct front *front = *context;

    move(front, 8);
    write_pages(front, 1);
    assert_int_equal(file_mib(front), 10);
    front_reserve(front, USED_BYTES);
    assert_int_equal(file_mib(front), 18);
}

static void changes_survive_every_move(void **context)
{
    static const uint64_t goals_mib[] = {64, 40, 12, 16, 20, 16, 0, 4, 32, 0};
    struct front *front = *context;

    for (uint64_t i = 0; i < sizeof goals_mib / sizeof *goals_mib; i++) {
        write_pages(front, i);
        move(front, goals_mib[i]);
        assert_true(has_pages(front, i));
    }
}

static void pages_stay_in_memory_if_the_file_takes_none(void **context)
{
    struct front *front = *context;
    const int file = front->file;

    move(front, 20);
    write_pages(front, 1);
    front->file = -1;
    assert_false(front_step(front, 0, USED_BYTES));
    front->file = file;
    assert_int_equal(front->bytes, 20 * MIB);
    assert_true(has_pages(front, 1));
}

static atomic_bool is_moving;

static void *read_pages(void *front)
{
    while (is_moving) {
        if (!has_pages(front, 1))
            return NULL;
    }
    return front;
}

static void a_reader_notices_no_move(void **context)
{
    struct front *front = *context;
    pthread_t reader;
    void *result;

    write_pages(front, 1);
    is_moving = true;
    assert_int_equal(pthread_create(&reader, NULL, read_pages, front), 0);
    for (int i = 0; i < ROUNDS; i++)
        move(front, i % 2 == 0 ? 64 : 0);
    is_moving = false;
    pthread_join(reader, &result);
    assert_non_null(result);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(front_takes_a_share_of_the_available_memory),
        cmocka_unit_test(only_checked_versions_of_lmdb_get_a_front),
        TEST(pages_of_the_front_stay_out_of_the_file),
        TEST(changes_survive_every_move),
        TEST(pages_stay_in_memory_if_the_file_takes_none),
        TEST(a_reader_notices_no_move),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
