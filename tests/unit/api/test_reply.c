// SPDX-License-Identifier: Apache-2.0
// An error must not say `not_applied` about a request that has changed something.
#include "api/reply.h"

#include "tests/unit/cmocka_test.h"

static enum error replied(bool partly_applied, enum error error)
{
    struct request request = {.partly_done = partly_applied, .reply.has_zxid = true};
    struct problem problem = {.error = error};

    reply_problem(&request, &problem);
    buffer_deinit(&request.reply.body);
    return request.reply.error;
}

static void a_refusal_after_a_first_step_has_an_unknown_outcome(void **state)
{
    (void)state;
    assert_int_equal(replied(false, ERROR_OVERLOADED), ERROR_OVERLOADED);
    assert_int_equal(replied(true, ERROR_OVERLOADED), ERROR_OUTCOME_UNKNOWN);
    assert_int_equal(replied(true, ERROR_INTERNAL), ERROR_INTERNAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refusal_after_a_first_step_has_an_unknown_outcome),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
