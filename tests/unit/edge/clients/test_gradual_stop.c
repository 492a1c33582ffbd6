// SPDX-License-Identifier: Apache-2.0
// Which clients a stopping node sends away, in which order, and which renewals it refuses.
#include "edge/clients/gradual_stop.h"

#include "tests/unit/cmocka_test.h"

static const struct client_address secured = {.encrypted = true}, plain = {0};
static struct lasting_client *woken;

static void note(struct lasting_client *client)
{
    woken = client;
}

static struct lasting_client *dismiss_next(struct gradual_stop *stop)
{
    woken = NULL;
    gradual_stop_dismiss_next(stop);
    assert_true(woken == NULL || atomic_load(&woken->dismissed));
    return woken;
}

static void earlier_tls_clients_go_and_those_with_a_session_first(void **state)
{
    enum { WATCH, HOLDER, GONE, PLAIN, LATE, COUNT };
    struct lasting_client clients[COUNT] = {[HOLDER] = {.session = 7}};
    struct gradual_stop *stop = gradual_stop_new();

    (void)state;
    for (int i = 0; i < COUNT; i++) {
        if (i == LATE)
            gradual_stop_begin(stop);
        clients[i].wake = note;
        gradual_stop_add(stop, &clients[i], i == PLAIN ? &plain : &secured);
    }
    gradual_stop_remove(stop, &clients[GONE]);
    assert_ptr_equal(dismiss_next(stop), &clients[HOLDER]);
    assert_ptr_equal(dismiss_next(stop), &clients[WATCH]);
    assert_null(dismiss_next(stop));
    assert_int_equal(gradual_stop_count(stop), 2);
    for (int i = 0; i < COUNT; i++)
        gradual_stop_remove(stop, &clients[i]);
    assert_int_equal(gradual_stop_count(stop), 0);
    gradual_stop_free(stop);
}

static void only_the_first_renewal_after_the_dismissal_is_refused(void **state)
{
    struct lasting_client holder = {.session = 7};
    struct gradual_stop *stop = gradual_stop_new();

    (void)state;
    gradual_stop_add(stop, &holder, &secured);
    gradual_stop_begin(stop);
    assert_false(gradual_stop_refuses_renewal(stop, 7));
    gradual_stop_dismiss_next(stop);
    gradual_stop_remove(stop, &holder);
    assert_false(gradual_stop_refuses_renewal(stop, 0));
    assert_false(gradual_stop_refuses_renewal(stop, 8));
    assert_true(gradual_stop_refuses_renewal(stop, 7));
    assert_false(gradual_stop_refuses_renewal(stop, 7));
    gradual_stop_free(stop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(earlier_tls_clients_go_and_those_with_a_session_first),
        cmocka_unit_test(only_the_first_renewal_after_the_dismissal_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
