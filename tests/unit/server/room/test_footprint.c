// SPDX-License-Identifier: Apache-2.0
// When a node gives the memory of free pages back, and that no row suffers.
#include "server/room/footprint.h"

#include <string.h>

#include "server/host/memory_limit.h"
#include "storage/state/state_internal.h"
#include "tests/lib/scratch.h"
#include "tests/unit/cmocka_test.h"

enum { MIB = 1 << 20, ROWS = 6000, ROW_BYTES = 4000, KEPT_EVERY = 4, FREED_BYTES = 12 * MIB };

static const uint64_t second_ns = 1000000000;

struct store {
    char directory[SCRATCH_PATH_MAX];
    struct live *live;
    struct footprint footprint;
    uint64_t journal_bytes;
    uint64_t now_ns;
};

static struct bytes key_of(uint8_t key[8], uint64_t number)
{
    bytes_put_u64_be(key, number);
    return (struct bytes){key, 8};
}

// Writes all rows with this byte, and leaves the transaction open. With 0, deletes most of them.
static void begin_change(struct store *store, uint8_t byte)
{
    struct state *state = live_state(store->live);
    uint8_t key[8], value[ROW_BYTES];

    memset(value, byte, sizeof value);
    assert_int_equal(state_begin(state), ERROR_OK);
    for (uint64_t i = 0; i < ROWS; i++) {
        if (byte != 0)
            assert_int_equal(table_put(&state->writer, TABLE_BLOB, key_of(key, i),
                                       (struct bytes){value, sizeof value}),
                             ERROR_OK);
        else if (i % KEPT_EVERY != 0)
            assert_int_equal(table_remove(&state->writer, TABLE_BLOB, key_of(key, i)), ERROR_OK);
    }
}

static void change_rows(struct store *store, uint8_t byte)
{
    begin_change(store, byte);
    assert_int_equal(state_commit(live_state(store->live)), ERROR_OK);
}

static struct transaction begin_read(struct store *store)
{
    struct transaction reader;

    assert_int_equal(transaction_read(live_state(store->live)->tables, &reader), ERROR_OK);
    return reader;
}

// Ends the reader.
static void check_rows(struct transaction reader, uint64_t every, uint8_t byte)
{
    uint8_t key[8], expected[ROW_BYTES];
    struct bytes value;

    memset(expected, byte, sizeof expected);
    for (uint64_t i = 0; i < ROWS; i += every) {
        assert_int_equal(table_get(&reader, TABLE_BLOB, key_of(key, i), &value), ERROR_OK);
        assert_int_equal(value.length, sizeof expected);
        assert_int_equal(memcmp(value.data, expected, sizeof expected), 0);
    }
    transaction_end_read(&reader);
}

// Writes to the journal, lets time pass, and returns the bytes that the node has given back.
static uint64_t pass(struct store *store, uint64_t seconds, uint64_t journal_bytes)
{
    struct state_room before, after;
    const uint64_t own = memory_own("");

    assert_int_equal(live_room(store->live, 0, &before), ERROR_OK);
    store->journal_bytes += journal_bytes;
    while (seconds-- > 0) {
        store->now_ns += second_ns;
        do
            footprint_give_back(&store->footprint, store->live, store->journal_bytes,
                                store->now_ns);
        while (store->footprint.is_releasing);
    }
    assert_int_equal(live_room(store->live, 0, &after), ERROR_OK);
    if (after.in_memory)
        return before.allocated_bytes - after.allocated_bytes;
    const uint64_t left = memory_own("");
    return own > left ? own - left : 0;
}

static struct store *store_open(const char *directory)
{
    struct store *store = test_calloc(1, sizeof *store);
    struct failure failure;
    struct state *state;

    strcpy(store->directory, directory);
    assert_int_equal(state_open(directory, 256 * MIB, &state, &failure), ERROR_OK);
    state_fit_memory(state, &(struct state_memory){.available_bytes = UINT32_MAX});
    store->live = live_new(state);
    change_rows(store, 1);
    pass(store, 1, 0);
    return store;
}

static int in_scratch(void **context)
{
    char directory[SCRATCH_PATH_MAX];

    scratch_make(directory);
    *context = store_open(directory);
    return 0;
}

static int on_disk(void **context)
{
    char directory[] = "/var/tmp/curlew-test-XXXXXX";

    assert_non_null(mkdtemp(directory));
    *context = store_open(directory);
    return 0;
}

static int teardown(void **context)
{
    struct store *store = *context;

    live_free(store->live);
    assert_int_equal(rmdir(store->directory), 0);
    test_free(store);
    return 0;
}

static void only_a_quiet_node_gives_back(void **context)
{
    struct store *store = *context;

    change_rows(store, 0);
    assert_true(pass(store, QUIET_S / 2, 0) < FREED_BYTES);
    assert_true(pass(store, QUIET_S / 2 + 5, QUIET_BYTES) < FREED_BYTES);
    assert_true(store->footprint.memory.is_busy);
    assert_true(pass(store, QUIET_S / 2, QUIET_BYTES - 1) >= FREED_BYTES);
    assert_false(store->footprint.memory.is_busy);
    check_rows(begin_read(store), KEPT_EVERY, 1);
    change_rows(store, 2);
    check_rows(begin_read(store), 1, 2);
}

static void a_long_checkpoint_hides_no_load(void **context)
{
    struct store *store = *context;

    change_rows(store, 0);
    store->now_ns += second_ns * 2 * QUIET_S;
    assert_true(pass(store, 1, QUIET_BYTES) < FREED_BYTES);
}

static void a_reader_keeps_its_pages(void **context)
{
    struct store *store = *context;
    struct transaction reader = begin_read(store);

    change_rows(store, 0);
    pass(store, QUIET_S, 0);
    check_rows(reader, 1, 1);
    assert_true(pass(store, QUIET_S, 0) >= FREED_BYTES);
}

static void pages_that_are_used_again_between_two_steps_stay(void **context)
{
    struct store *store = *context;
    uint64_t position = 0;

    change_rows(store, 0);
    assert_true(live_release_memory(store->live, &position));
    change_rows(store, 2);
    while (live_release_memory(store->live, &position))
        continue;
    check_rows(begin_read(store), 1, 2);
}

// Until the commit, the pages that the writer has taken are still in the lists of free pages.
static void an_open_write_keeps_its_pages(void **context)
{
    struct store *store = *context;
    uint64_t position = 0;

    change_rows(store, 2);
    change_rows(store, 3); // LMDB reuses pages only two transactions after they were freed
    change_rows(store, 4);
    begin_change(store, 5);
    assert_true(live_release_memory(store->live, &position));
    assert_int_equal(state_commit(live_state(store->live)), ERROR_OK);
    check_rows(begin_read(store), 1, 5);
    assert_int_equal(position, 0); // the step is still to do
}

#define TESTS(name)                                                                                \
    cmocka_unit_test_setup_teardown(name, in_scratch, teardown),                                   \
        cmocka_unit_test_setup_teardown(name, on_disk, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TESTS(only_a_quiet_node_gives_back),
        TESTS(a_long_checkpoint_hides_no_load),
        TESTS(a_reader_keeps_its_pages),
        TESTS(pages_that_are_used_again_between_two_steps_stay),
        TESTS(an_open_write_keeps_its_pages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
