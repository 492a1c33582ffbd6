// SPDX-License-Identifier: Apache-2.0
// Setup and teardown for journal tests that begin with an open, empty journal.
#pragma once

#include "tests/lib/journal_fixture.h"
#include "tests/unit/cmocka_test.h"

static inline int setup(void **state)
{
    struct fixture *fixture = test_calloc(1, sizeof *fixture);

    fixture_init(fixture);
    assert_int_equal(fixture_open(fixture), ERROR_OK);
    *state = fixture;
    return 0;
}

static inline int teardown(void **state)
{
    fixture_deinit(*state);
    test_free(*state);
    return 0;
}

// Opens the journal again. Checks that this succeeds and recovers only records that were written.
static inline void open_well(struct fixture *fixture)
{
    if (fixture_open(fixture) != ERROR_OK)
        fail_msg("%s", fixture->failure.text);
    assert_int_equal(fixture->recovered.starts, 1);
    assert_true(history_is_part(&fixture->written, 0, &fixture->recovered));
}
