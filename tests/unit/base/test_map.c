// SPDX-License-Identifier: Apache-2.0
// Tests of the map, including many random operations that are compared with an array of flags.
#include "base/map.h"
#include "tests/unit/cmocka_test.h"

enum { KEYS = 700, OPERATIONS = 200000 };

static uint64_t draw(uint64_t *random)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return *random >> 33;
}

static void behaves_like_an_array(void **state)
{
    static char cells[KEYS + 1];
    bool there[KEYS + 1] = {false};
    struct map map = {0};
    uint64_t random = 1;
    size_t count = 0;

    (void)state;
    for (int i = 0; i < OPERATIONS; i++) {
        uint64_t key = 1 + draw(&random) % KEYS;
        if (draw(&random) % 1000 < (i / 20000 % 2 == 0 ? 600u : 300u)) {
            assert_ptr_equal(map_put(&map, key, &cells[key]), there[key] ? &cells[key] : NULL);
            count += !there[key];
            there[key] = true;
        } else {
            void *removed = map_remove(&map, key);
            assert_ptr_equal(removed, there[key] ? &cells[key] : NULL);
            count -= there[key];
            there[key] = false;
        }
        assert_int_equal(map.count, count);
        uint64_t other = 1 + draw(&random) % KEYS;
        assert_ptr_equal(map_get(&map, other), there[other] ? &cells[other] : NULL);
    }
    map_deinit(&map);
}

static void visits_every_entry_once(void **state)
{
    static char cells[KEYS];
    bool seen[KEYS] = {false};
    struct map map = {0};
    size_t at = 0;
    uint64_t key;
    void *value;

    (void)state;
    assert_false(map_next(&map, &at, &key, &value));
    for (uint64_t i = 0; i < KEYS; i++)
        map_put(&map, (i + 1) << 40, &cells[i]);
    at = 0;
    while (map_next(&map, &at, &key, &value)) {
        size_t index = (size_t)((char *)value - cells);
        assert_int_equal(key, (uint64_t)(index + 1) << 40);
        assert_false(seen[index]);
        seen[index] = true;
    }
    for (size_t i = 0; i < KEYS; i++)
        assert_true(seen[i]);
    map_deinit(&map);
}

// Links 0 to 3 have the hash 0. They are removed from the middle, the front and the end of the
// chain, and finally as its only link.
static void chain_keeps_the_others_when_a_link_leaves(void **state)
{
    struct map_link links[5];
    struct map map = {0};

    (void)state;
    assert_null(map_chain(&map, 0));
    for (size_t i = 0; i < 5; i++)
        map_link(&map, i < 4 ? 0 : 2, &links[i]);
    map_unlink(&map, 0, &links[2]);
    assert_ptr_equal(map_chain(&map, 0), &links[3]);
    assert_ptr_equal(links[3].next, &links[1]);
    map_unlink(&map, 0, &links[3]);
    assert_ptr_equal(map_chain(&map, 0), &links[1]);
    assert_ptr_equal(links[1].next, &links[0]);
    map_unlink(&map, 0, &links[0]);
    assert_null(links[1].next);
    map_unlink(&map, 0, &links[1]);
    assert_null(map_chain(&map, 0));
    assert_ptr_equal(map_chain(&map, 2), &links[4]);
    assert_int_equal(map.count, 1);
    map_deinit(&map);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(behaves_like_an_array),
        cmocka_unit_test(visits_every_entry_once),
        cmocka_unit_test(chain_keeps_the_others_when_a_link_leaves),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
