// SPDX-License-Identifier: Apache-2.0
// The order of keys. Checkpoints list their rows in it, so it must never change.
#include "storage/db/tables.h"

#include <stdlib.h>
#include <string.h>

#include "storage/state/state_internal.h"
#include "tests/unit/storage/fixture.h"

enum { KEYS = 20000, KEY_MAX = 26 };

static bool comes_before(struct bytes a, struct bytes b)
{
    int order = memcmp(a.data, b.data, a.length < b.length ? a.length : b.length);

    return order < 0 || (order == 0 && a.length < b.length);
}

// Most bytes are zero, so that keys first differ at any position, or are prefixes of each other.
static size_t draw_key(unsigned *seed, uint8_t key[KEY_MAX])
{
    static const uint8_t bytes[16] = {0x01, 0x7f, 0x80, 0xff};
    size_t length = 1 + (size_t)rand_r(seed) % KEY_MAX;

    for (size_t i = 0; i < length; i++)
        key[i] = bytes[rand_r(seed) % 16];
    return length;
}

static void keys_are_sorted_as_unsigned_bytes(void **context)
{
    struct fixture *fixture = *context;
    struct transaction *writer = &fixture->state->writer;
    struct row row, before = {0};
    uint8_t key[KEY_MAX];
    unsigned seed = 1;

    assert_int_equal(state_begin(fixture->state), ERROR_OK);
    for (int i = 0; i < KEYS; i++) {
        struct bytes drawn = {key, draw_key(&seed, key)};
        assert_int_equal(table_put(writer, TABLE_BLOB, drawn, drawn), ERROR_OK);
    }
    assert_int_equal(table_first(writer, TABLE_BLOB, &before), ERROR_OK);
    for (; table_next(writer, TABLE_BLOB, &row) == ERROR_OK; before = row)
        assert_true(comes_before(before.key, row.key));
    seed = 1;
    for (int i = 0; i < KEYS; i++) {
        struct bytes drawn = {key, draw_key(&seed, key)}, value;
        assert_int_equal(table_get(writer, TABLE_BLOB, drawn, &value), ERROR_OK);
        assert_int_equal(value.length, drawn.length);
        assert_memory_equal(value.data, key, value.length);
    }
    state_abort(fixture->state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(keys_are_sorted_as_unsigned_bytes, fixture_setup,
                                        fixture_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
