// SPDX-License-Identifier: Apache-2.0
// Prefaulting: pages of the database are prepared ahead of its growth.
#include "server/node/prefault.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "server/host/memory_limit.h"
#include "tests/unit/storage/fixture.h"

enum { MIB = 1 << 20, VALUE_BYTES = 500000, LOOKS = 60000, PAUSE_US = 1000 };

static struct state_room room_of(struct fixture *fixture)
{
    struct state_room room;

    assert_int_equal(state_room(fixture->state, 0, &room), ERROR_OK);
    return room;
}

// Returns the bytes that the file occupies beyond its used pages.
static int64_t surplus(struct fixture *fixture)
{
    char name[SCRATCH_PATH_MAX + 16];
    struct stat file;

    snprintf(name, sizeof name, "%s/curlew.mdb", fixture->directory);
    assert_int_equal(stat(name, &file), 0);
    return file.st_blocks * 512 - (int64_t)room_of(fixture).used_bytes;
}

static void grow_to(struct fixture *fixture, uint64_t bytes)
{
    char *value = memory_zalloc(VALUE_BYTES + 1);

    memset(value, 'x', VALUE_BYTES);
    while (room_of(fixture).used_bytes < bytes)
        assert_int_equal(run(fixture, op_flagged(op_create("/n", value), OP_SEQUENTIAL)), ERROR_OK);
    free(value);
}

// Asserts that the database is intact: loading a copy checks its rows against the digest.
static void assert_whole(struct fixture *fixture)
{
    void *loaded = fixture_load(fixture);

    fixture_teardown(&loaded);
}

// Skips the test on Linux before 5.14, which cannot prefault pages, and on machines with little
// memory or disk space. Also skips it on file systems that count a mapped page only when it is
// written back, such as FUSE, because surplus() cannot see prepared pages there.
static void require_support(struct fixture *fixture)
{
    grow_to(fixture, MIB);
    if (surplus(fixture) < -MIB / 2 || !state_prefault(fixture->state, 0, (size_t)getpagesize()) ||
        room_of(fixture).free_bytes < UINT64_C(900) * MIB ||
        memory_left("", 0) < UINT64_C(900) * MIB)
        skip();
}

static void pages_in_use_keep_their_content(void **context)
{
    struct fixture *fixture = *context;

    require_support(fixture);
    grow_to(fixture, UINT64_C(2) * MIB);
    assert_true(state_prefault(fixture->state, 0, (size_t)16 * MIB));
    assert_in_range(surplus(fixture), 12 * MIB, 15 * MIB);
    state_release_unused(fixture->state, UINT64_C(16) * MIB);
    assert_true(surplus(fixture) < MIB);
    assert_whole(fixture);
}

static void range_beyond_the_map_is_refused(void **context)
{
    struct fixture *fixture = *context;

    assert_false(state_prefault(fixture->state, UINT64_C(1024) * MIB, MIB));
}

static void thread_stays_ahead_and_releases_unused_pages(void **context)
{
    struct fixture *fixture = *context;

    require_support(fixture);
    struct prefault *prefault = prefault_start(fixture->state);
    grow_to(fixture, UINT64_C(100) * MIB);
    for (int i = 0; i < LOOKS && surplus(fixture) < INT64_C(32) * MIB; i++)
        usleep(PAUSE_US);
    int64_t prepared = surplus(fixture);
    prefault_stop(prefault);
    assert_in_range(prepared, 32 * MIB, 130 * MIB);
    assert_true(surplus(fixture) < MIB);
    assert_whole(fixture);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pages_in_use_keep_their_content),
        TEST(range_beyond_the_map_is_refused),
        TEST(thread_stays_ahead_and_releases_unused_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
