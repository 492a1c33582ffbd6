// SPDX-License-Identifier: Apache-2.0
// The limits of one page of a search. tests/rest/test_search.py tests what a search finds.
#include "tests/unit/api/check.h"

#include "api/resources/znodes/znode_search.h"
#include "base/clock.h"

enum { MIB = 1 << 20 };

static bool admits(struct search *search, uint32_t bytes, bool denied)
{
    const struct znode node = {.name = "/a", .name_length = 2, .stat.data_length = bytes};

    return search_admits(search, &node, denied);
}

static void a_page_ends_after_20_ms_but_not_before_its_first_znode(void **state)
{
    struct search search;

    (void)state;
    search_begin(&search, "x", 1);
    assert_true(search.deadline_ns <= clock_monotonic_ns() + 20000000);
    search.deadline_ns = clock_monotonic_ns();
    assert_true(admits(&search, 0, true));
    assert_false(admits(&search, 0, true));
    assert_false(admits(&search, 0, false));
}

static void a_page_ends_after_4_mib_of_readable_values(void **state)
{
    struct search search;

    (void)state;
    search_begin(&search, "x", 1);
    search.deadline_ns = UINT64_MAX;
    assert_true(admits(&search, 2 * MIB, false));
    assert_true(admits(&search, 2 * MIB, true));
    assert_true(admits(&search, 2 * MIB, false));
    assert_false(admits(&search, 1, false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_ends_after_20_ms_but_not_before_its_first_znode),
        cmocka_unit_test(a_page_ends_after_4_mib_of_readable_values),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
