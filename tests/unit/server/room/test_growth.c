// SPDX-License-Identifier: Apache-2.0
// When the database's growth cancels a checkpoint.
#include "server/room/growth.h"

#include "tests/unit/cmocka_test.h"

enum { MIB = 1 << 20, RESERVE = 64 * MIB };

// A database of 200 MiB that may grow by 300 MiB, on a disk that has 400 MiB above its reserve.
static const struct growth_start usual = {
    .room = {.used_bytes = 200 * MIB, .free_bytes = 300 * MIB, .total_bytes = 500 * MIB},
    .reserve_bytes = RESERVE,
    .disk_bytes = 400 * MIB,
};

static bool look(const struct growth_start *start, uint64_t used_mib, uint64_t free_mib,
                 uint64_t held_mib)
{
    struct growth growth = growth_begin(start);
    struct state_room room = {.used_bytes = used_mib * MIB,
                              .free_bytes = free_mib * MIB,
                              .held_bytes = held_mib * MIB,
                              .total_bytes = 500 * MIB};

    return growth_is_bearable(&growth, &room);
}

static void database_grows_by_at_most_half_of_the_free_disk(void **context)
{
    struct growth_start elsewhere = usual;

    (void)context;
    elsewhere.disk_bytes = UINT64_MAX;
    assert_true(look(&usual, 390, 110, 180));
    assert_false(look(&usual, 401, 99, 190));
    assert_true(look(&elsewhere, 401, 99, 190));
}

static void database_keeps_the_space_that_writes_need(void **context)
{
    struct growth_start elsewhere = usual;

    (void)context;
    elsewhere.disk_bytes = UINT64_MAX;
    assert_false(look(&elsewhere, 437, 63, 230));
    // The database is full of data: cancelling the checkpoint would free too little space.
    assert_true(look(&elsewhere, 437, 63, 1));
}

// Once the database is below its reserve, this node refuses writes. Writes through other nodes
// still arrive, and must not fill the database.
static void last_resort_checkpoint_is_cancelled_before_the_database_is_full(void **context)
{
    struct growth_start last = usual;

    (void)context;
    last.is_last_resort = true;
    assert_true(look(&last, 437, 63, 230));
    assert_false(look(&last, 469, 31, 260));
}

static void smaller_database_from_another_node_does_not_count_as_growth(void **context)
{
    (void)context;
    assert_true(look(&usual, 10, 490, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(database_grows_by_at_most_half_of_the_free_disk),
        cmocka_unit_test(database_keeps_the_space_that_writes_need),
        cmocka_unit_test(last_resort_checkpoint_is_cancelled_before_the_database_is_full),
        cmocka_unit_test(smaller_database_from_another_node_does_not_count_as_growth),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
