// SPDX-License-Identifier: Apache-2.0
// The advice of a full node.
#include <string.h>

#include "server/host/database_space.h"
#include "tests/unit/cmocka_test.h"

static void dropping_histories_is_advised_only_if_they_take_space(void **state)
{
    struct database_usage usage = {.znode_bytes = 60000000, .recorded = 1};
    char text[DATABASE_USAGE_TEXT_MAX];

    (void)state;
    usage.old_bytes = 900;
    database_usage_describe(&usage, false, text);
    assert_string_equal(text, "znodes take 60.0 MB, and old values in the histories 0.0 MB");
    usage.old_bytes = 900000;
    database_usage_describe(&usage, false, text);
    assert_non_null(strstr(text, "0.9 MB; `curlew api DELETE /v1/old-changes`"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dropping_histories_is_advised_only_if_they_take_space),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
