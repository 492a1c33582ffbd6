// SPDX-License-Identifier: Apache-2.0
// When a node is full, and what it does about that.
#include "server/room/rules.h"

#include "tests/unit/cmocka_test.h"

enum { MIB = 1 << 20, MUCH = 1000 * MIB, NEEDED = 100 * MIB }; // the reserve and a checkpoint

static const struct room_facts usual = {
    .reserve = 64 * MIB,
    .segment = 16 * MIB,
    .disk_free = MUCH,
    .journal_free = MUCH,
    .database = {.map_free_bytes = MUCH, .disk_free_bytes = MUCH, .total_bytes = MUCH},
    .usage = {.znode_bytes = 24 * MIB, .old_bytes = 8 * MIB},
};

static struct room with_free(uint64_t bytes, struct room before)
{
    struct room_facts facts = usual;

    facts.disk_free = bytes;
    return room_judge(&facts, &before);
}

static void a_full_disk_needs_a_sixteenth_more_than_its_reserve(void **state)
{
    struct room roomy = with_free(NEEDED, (struct room){0}), full = with_free(NEEDED - 1, roomy);

    (void)state;
    assert_true(!roomy.full && roomy.command_bytes > 0);
    assert_ptr_equal(room_full_place(&full), &full.disk);
    assert_true(with_free(NEEDED + NEEDED / 16 - 1, full).full);
    assert_false(with_free(NEEDED + NEEDED / 16, full).full);
}

static void a_remedy_is_used_only_if_it_fits_and_helps(void **state)
{
    struct room barely = with_free(NEEDED - 1, (struct room){0}), badly = with_free(MIB, barely);

    (void)state;
    assert_true(room_wants_new_checkpoint(&barely, 16 * MIB));
    assert_false(room_wants_new_checkpoint(&barely, 2 * MIB));
    assert_false(room_wants_new_checkpoint(&badly, MUCH));
    assert_in_range(room_old_bytes_to_keep(&barely, 0), MIB, 2 * MIB);
    assert_int_equal(room_old_bytes_to_keep(&badly, 0), UINT64_MAX);
    barely.facts.usage.recorded = 1;
    assert_int_equal(room_old_bytes_to_keep(&barely, 0), UINT64_MAX);
}

static void a_full_map_costs_no_checkpoint(void **state)
{
    struct room_facts facts = usual;

    (void)state;
    facts.shares_disk = true;
    facts.database.map_free_bytes = MIB;
    struct room room = room_judge(&facts, &(struct room){0});
    assert_true(room.full && room.map_full);
    assert_false(room_wants_one_checkpoint(&room));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_disk_needs_a_sixteenth_more_than_its_reserve),
        cmocka_unit_test(a_remedy_is_used_only_if_it_fits_and_helps),
        cmocka_unit_test(a_full_map_costs_no_checkpoint),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
