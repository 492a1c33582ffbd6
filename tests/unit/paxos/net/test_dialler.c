// SPDX-License-Identifier: Apache-2.0
// The reason that the dialler reports for a node that cannot be dialled.
#include <string.h>

#include "paxos/net/dialler.h"
#include "tests/unit/cmocka_test.h"

static void on_failed(void *context, const char *why)
{
    struct dialler *dialler = context;

    assert_string_equal(why, "its address is not known");
    dialler_close(dialler);
}

static void on_closed(void *context)
{
    struct dialler *dialler = context;

    dialler->context = NULL;
}

static void a_node_without_an_address_fails_with_that_reason(void **state)
{
    static const struct dialler_events events = {.failed = on_failed, .closed = on_closed};
    const struct peer_address nowhere = {.node = 3, .host = ""};
    struct dialler dialler;
    uv_loop_t loop;

    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    dialler_init(&dialler, &loop, &nowhere, &events, &dialler);
    dialler_start(&dialler);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_null(dialler.context);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_without_an_address_fails_with_that_reason),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
