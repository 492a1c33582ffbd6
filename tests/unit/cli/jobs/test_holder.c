// SPDX-License-Identifier: Apache-2.0
// The requests of a holder, and their times. tests/clients/ runs the command against real faults.
#include "cli/jobs/holder.h"

#include "tests/unit/cmocka_test.h"

enum { TIMEOUT_MS = 10000, KEEP_MS = 60000, START_MS = 1000000, TOKEN = 52, LATER_TOKEN = 77 };

static struct holder holder;
static uint64_t now_ms;

static const struct holder_rules lock_rules = {
    .timeout_ms = TIMEOUT_MS, .until_ms = HOLDER_NEVER, .nodes = 3};

static void step(enum holder_event_kind kind, unsigned index, uint64_t token)
{
    holder_step(&holder, (struct holder_event){kind, index, holder.node, token, 100}, now_ms);
    assert_true(holder.wake_ms > now_ms);
}

static void tell(enum holder_event_kind kind, unsigned index)
{
    step(kind, index, TOKEN);
}

// Lets the time pass, with a step whenever the holder has asked for one.
static void pass(uint64_t ms)
{
    uint64_t until_ms = now_ms + ms;

    while (holder.wake_ms <= until_ms) {
        now_ms = holder.wake_ms;
        tell(HOLDER_TIME, 0);
    }
    now_ms = until_ms;
}

// Returns the work at this index, unless it is cancelled.
static enum holder_work wanted(unsigned index)
{
    return holder.requests[index].cancelled ? HOLDER_IDLE : holder.requests[index].work;
}

static unsigned count_streams(void)
{
    unsigned count = 0;

    for (unsigned i = 0; i < HOLDER_RENEWAL; i++)
        count += wanted(i) == HOLDER_ENTER;
    return count;
}

static void begin(struct holder_rules rules)
{
    holder = (struct holder){.rules = rules};
    now_ms = START_MS;
    tell(HOLDER_TIME, 0);
    assert_int_equal(wanted(0), HOLDER_ENTER);
}

static void hear(enum holder_event_kind line)
{
    tell(HOLDER_HEARD, 0);
    tell(line, 0);
}

static void hold(void)
{
    begin(lock_rules);
    hear(HOLDER_GRANT);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    assert_int_equal(holder.state, HOLDER_HELD);
}

static void join(unsigned nodes)
{
    begin((struct holder_rules){TIMEOUT_MS, HOLDER_NEVER, .nodes = nodes, .member = true});
    hear(HOLDER_GRANT);
    assert_int_equal(holder.state, HOLDER_HELD);
}

static void keep(void)
{
    begin((struct holder_rules){TIMEOUT_MS, .keep_ms = KEEP_MS, .nodes = 3});
    pass(5000);
    assert_int_equal(count_streams(), 1);
    hear(HOLDER_GRANT);
    tell(HOLDER_DONE, 0);
}

// Passes the time while a stream has heartbeats and all renewals succeed. Returns their number.
static unsigned live(uint64_t ms, enum holder_work renewal)
{
    unsigned renewals = 0;

    for (; ms > 0; ms -= 500) {
        pass(500);
        if (wanted(0) == HOLDER_ENTER)
            tell(HOLDER_HEARD, 0);
        if (wanted(HOLDER_RENEWAL) != HOLDER_IDLE) {
            assert_int_equal(wanted(HOLDER_RENEWAL), renewal);
            tell(HOLDER_DONE, HOLDER_RENEWAL);
            renewals++;
        }
    }
    return renewals;
}

// ---- Streams ------------------------------------------------------------------------------------

static void member_keeps_its_silent_streams_open(void **state)
{
    (void)state;
    join(1);
    pass(TIMEOUT_MS / 2 - 1);
    assert_int_equal(count_streams(), 1);
    pass(1);
    assert_int_equal(count_streams(), 2);
    pass(600000);
    assert_int_equal(count_streams(), 3);
    assert_int_equal(wanted(0), HOLDER_ENTER);
    assert_int_equal(holder.key, 0);
}

static void each_silent_stream_leads_to_the_next_node(void **state)
{
    (void)state;
    begin(lock_rules);
    pass(1700);
    assert_int_equal(holder.node, 1);
    pass(3400);
    assert_int_equal(holder.node, 2);
    assert_int_equal(count_streams(), 3);
}

static void stream_that_moves_on_by_itself_is_not_silent(void **state)
{
    (void)state;
    begin(lock_rules);
    pass(1000);
    holder_step(&holder, (struct holder_event){HOLDER_ATTEMPT, .node = 1}, now_ms);
    pass(1699);
    assert_int_equal(count_streams(), 1);
    pass(1);
    assert_int_equal(holder.node, 2);
}

static void replaced_stream_makes_no_further_attempt(void **state)
{
    (void)state;
    begin(lock_rules);
    pass(1700);
    tell(HOLDER_HEARD, 1);
    tell(HOLDER_ATTEMPT, 0);
    assert_int_equal(wanted(0), HOLDER_IDLE);
    tell(HOLDER_UNKNOWN, 0);
    pass(1000);
    assert_int_equal(count_streams(), 1);
}

static void lock_closes_its_oldest_stream_to_make_room(void **state)
{
    (void)state;
    begin((struct holder_rules){TIMEOUT_MS, HOLDER_NEVER, .nodes = 1});
    pass(60000);
    assert_true(holder.requests[0].cancelled);
    assert_int_equal(count_streams(), 2);
    tell(HOLDER_UNKNOWN, 0);
    assert_int_equal(count_streams(), 3);
}

// The stream of a holder breaks, and the renewal that follows succeeds.
static void break_stream(void)
{
    tell(HOLDER_UNKNOWN, 0);
    pass(100);
    assert_int_equal(count_streams(), 0);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    pass(799);
    assert_int_equal(count_streams(), 0);
    pass(1);
}

static void broken_stream_is_repeated_at_the_next_node_after_a_renewal(void **state)
{
    (void)state;
    hold();
    holder.rules.stride = 2;
    break_stream();
    assert_int_equal(wanted(0), HOLDER_ENTER);
    assert_int_equal(holder.node, 2);
    assert_int_equal(holder.key, 0);
    assert_int_equal(holder.state, HOLDER_HELD);
}

// ---- Renewals -----------------------------------------------------------------------------------

static void lease_begins_with_a_renewal_that_was_sent_after_the_grant(void **state)
{
    (void)state;
    begin(lock_rules);
    hear(HOLDER_QUEUED);
    pass(TIMEOUT_MS / 4);
    hear(HOLDER_GRANT);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    assert_int_equal(holder.state, HOLDER_GRANTED);
    uint64_t sent_ms = now_ms;
    pass(300);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    assert_int_equal(holder.state, HOLDER_HELD);
    assert_int_equal(holder.proven_ms, sent_ms);
}

static void slow_renewal_stays_open_beside_a_second_one(void **state)
{
    (void)state;
    for (unsigned winner = HOLDER_RENEWAL; winner <= HOLDER_OTHER_RENEWAL; winner++) {
        unsigned loser = HOLDER_RENEWAL + HOLDER_OTHER_RENEWAL - winner;
        hold();
        pass(TIMEOUT_MS / 4 + TIMEOUT_MS / 6 - 1);
        assert_int_equal(wanted(HOLDER_OTHER_RENEWAL), HOLDER_IDLE);
        pass(1);
        assert_int_equal(holder.node, 1);
        tell(HOLDER_UNKNOWN, HOLDER_OTHER_RENEWAL);
        pass(100);
        assert_true(wanted(winner) == HOLDER_RENEW && wanted(loser) == HOLDER_RENEW);
        uint64_t sent_ms = holder.requests[winner].began_ms;
        tell(HOLDER_DONE, winner);
        assert_int_equal(wanted(loser), HOLDER_IDLE);
        tell(HOLDER_DONE, loser);
        assert_int_equal(holder.proven_ms, sent_ms);
        pass(TIMEOUT_MS / 4);
        assert_true(holder.requests[winner].patient); // it has the connection
    }
}

static void only_confirmed_renewals_are_proofs(void **state)
{
    (void)state;
    hold();
    assert_int_equal(live(TIMEOUT_MS, HOLDER_RENEW), 4);
    uint64_t proven_ms = holder.proven_ms;
    for (int refused = 0; refused <= 1; refused++) {
        pass(refused ? 100 : TIMEOUT_MS / 4);
        assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_RENEW);
        tell(HOLDER_HEARD, 0);
        tell(refused ? HOLDER_REFUSED : HOLDER_UNKNOWN, HOLDER_RENEWAL);
    }
    assert_int_equal(holder.proven_ms, proven_ms);
    pass(100);
    tell(HOLDER_ENDED, HOLDER_RENEWAL);
    assert_int_equal(holder.state, HOLDER_LOST);
    assert_int_equal(count_streams(), 0);
}

static void holder_that_was_suspended_beyond_its_lease_renews_no_more(void **state)
{
    (void)state;
    hold();
    now_ms += HOLDER_LEASE(TIMEOUT_MS);
    tell(HOLDER_HEARD, 0);
    pass(60000);
    assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_IDLE);
}

static void waiter_with_a_long_timeout_renews_as_for_ten_seconds(void **state)
{
    (void)state;
    begin((struct holder_rules){3600000, HOLDER_NEVER, .nodes = 3});
    hear(HOLDER_QUEUED);
    assert_int_equal(live(10000, HOLDER_RENEW), 4);
}

static void waiter_without_a_stream_lets_its_entry_expire(void **state)
{
    (void)state;
    begin(lock_rules);
    hear(HOLDER_QUEUED);
    pass(29000);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_RENEW);
    pass(1000);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    pass(60000);
    assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_IDLE);
}

static void member_renews_only_without_heartbeats(void **state)
{
    (void)state;
    join(3);
    assert_int_equal(live(60000, HOLDER_RENEW), 0);
    pass(TIMEOUT_MS / 4);
    assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_RENEW);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    tell(HOLDER_HEARD, 0);
    tell(HOLDER_UNKNOWN, 0);
    assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_RENEW);
    tell(HOLDER_REFUSED, HOLDER_RENEWAL);
    pass(60000);
    assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_IDLE);
}

static void new_value_waits_for_a_stream_and_for_the_last_write(void **state)
{
    (void)state;
    join(1);
    holder.outdated = true;
    step(HOLDER_HEARD, 0, LATER_TOKEN); // a new entry has the value of its request
    assert_int_equal(wanted(HOLDER_REVISION), HOLDER_IDLE);
    join(1);
    holder.outdated = true;
    tell(HOLDER_TIME, 0);
    assert_int_equal(wanted(HOLDER_REVISION), HOLDER_REVISE);
    tell(HOLDER_UNKNOWN, HOLDER_REVISION);
    assert_int_equal(wanted(HOLDER_REVISION), HOLDER_IDLE);
    pass(100);
    assert_int_equal(wanted(HOLDER_REVISION), HOLDER_REVISE);
    tell(HOLDER_REFUSED, HOLDER_REVISION);
    live(29000, HOLDER_RENEW);
    assert_int_equal(wanted(HOLDER_REVISION), HOLDER_IDLE);
    tell(HOLDER_UNKNOWN, 0);
    pass(60000);
    assert_int_equal(wanted(HOLDER_REVISION), HOLDER_IDLE);
    hear(HOLDER_GRANT);
    assert_int_equal(wanted(HOLDER_REVISION), HOLDER_REVISE);
}

static void grant_that_is_never_confirmed_is_lost(void **state)
{
    (void)state;
    begin(lock_rules);
    hear(HOLDER_GRANT);
    pass(TIMEOUT_MS - 100);
    tell(HOLDER_UNKNOWN, HOLDER_RENEWAL);
    assert_int_equal(holder.state, HOLDER_GRANTED);
    pass(100);
    tell(HOLDER_UNKNOWN, HOLDER_RENEWAL);
    assert_int_equal(holder.state, HOLDER_LOST);
}

// ---- The end of an entry ------------------------------------------------------------------------

static void member_and_waiter_enter_again_with_a_new_key(void **state)
{
    (void)state;
    for (int member = 0; member <= 1; member++) {
        begin((struct holder_rules){TIMEOUT_MS, HOLDER_NEVER, .nodes = 3, .member = member});
        hear(member ? HOLDER_GRANT : HOLDER_QUEUED);
        pass(TIMEOUT_MS / 4);
        tell(HOLDER_ENDED, HOLDER_RENEWAL);
        pass(100);
        assert_int_equal(holder.key, 1);
        step(HOLDER_HEARD, 1, LATER_TOKEN);
        hear(HOLDER_GRANT); // late lines of the old entry
        tell(HOLDER_ENDED, 0);
        assert_int_equal(holder.state, HOLDER_ASKING);
        assert_int_equal(holder.token, LATER_TOKEN);
        assert_int_equal(holder.key, 1);
    }
}

static void entry_that_ends_before_its_first_renewal_gets_one_more_chance(void **state)
{
    (void)state;
    begin(lock_rules);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(holder.state, HOLDER_ASKING);
        hear(HOLDER_GRANT);
        tell(HOLDER_ENDED, 0);
        tell(HOLDER_UNKNOWN, HOLDER_RENEWAL);
        pass(100);
    }
    assert_int_equal(holder.state, HOLDER_LOST);
}

static void second_chance_has_a_stream_even_if_the_first_entry_had_none(void **state)
{
    (void)state;
    begin(lock_rules);
    hear(HOLDER_GRANT);
    tell(HOLDER_UNKNOWN, 0);
    pass(100);
    tell(HOLDER_ENDED, 0); // 204 to the repeated request
    tell(HOLDER_ENDED, HOLDER_RENEWAL);
    tell(HOLDER_UNKNOWN, 0);
    pass(100);
    assert_int_equal(wanted(0), HOLDER_ENTER);
}

static void holder_removes_a_second_entry_and_polls(void **state)
{
    (void)state;
    hold();
    break_stream();
    step(HOLDER_HEARD, 0, LATER_TOKEN);
    assert_int_equal(holder.requests[HOLDER_REMOVAL].token, LATER_TOKEN);
    assert_int_equal(holder.requests[HOLDER_RENEWAL].token, TOKEN);
    assert_int_equal(count_streams(), 0);
    tell(HOLDER_DONE, HOLDER_RENEWAL);
    assert_int_equal(wanted(1), HOLDER_POLL);
    tell(HOLDER_DONE, 1);
    assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_RENEW);
}

static void member_continues_with_a_second_entry_and_removes_the_first(void **state)
{
    (void)state;
    join(3);
    pass(TIMEOUT_MS / 2);
    step(HOLDER_HEARD, 1, LATER_TOKEN);
    assert_int_equal(holder.token, LATER_TOKEN);
    assert_int_equal(holder.requests[HOLDER_REMOVAL].token, TOKEN);
    tell(HOLDER_ENDED, 0);
    tell(HOLDER_ENDED, HOLDER_RENEWAL);
    assert_int_equal(holder.state, HOLDER_HELD);
    assert_int_equal(wanted(1), HOLDER_ENTER);
}

static void refused_stream_does_not_end_a_lease(void **state)
{
    static const enum holder_event_kind replies[] = {HOLDER_ENDED, HOLDER_BUSY, HOLDER_REFUSED};

    (void)state;
    for (size_t i = 0; i < sizeof replies / sizeof replies[0]; i++) {
        hold();
        break_stream();
        tell(replies[i], 0);
        assert_int_equal(holder.state, HOLDER_HELD);
        assert_int_equal(wanted(HOLDER_RENEWAL), HOLDER_RENEW);
    }
}

static void refused_member_asks_again_after_a_long_pause(void **state)
{
    (void)state;
    join(3);
    tell(HOLDER_REFUSED, 0);
    pass(29999);
    assert_int_equal(count_streams(), 0);
    pass(1);
    assert_int_equal(count_streams(), 1);
    assert_int_equal(holder.key, 1);
}

static void wait_ends_only_if_a_node_has_said_that_others_come_first(void **state)
{
    (void)state;
    begin((struct holder_rules){TIMEOUT_MS, START_MS + 50, .nodes = 3});
    pass(1000);
    assert_int_equal(holder.state, HOLDER_ASKING);
    hear(HOLDER_QUEUED);
    assert_int_equal(holder.state, HOLDER_TAKEN);
    tell(HOLDER_LEAVE, 0);
    tell(HOLDER_UNKNOWN, HOLDER_REMOVAL);
    assert_int_equal(holder.removal, HOLDER_UNANSWERED);
}

static void leaving_waits_for_the_token_of_a_request_under_way(void **state)
{
    (void)state;
    begin(lock_rules);
    tell(HOLDER_LEAVE, 0);
    assert_int_equal(count_streams(), 1);
    tell(HOLDER_HEARD, 0);
    assert_int_equal(holder.requests[HOLDER_REMOVAL].token, TOKEN);
    tell(HOLDER_DONE, HOLDER_REMOVAL);
    assert_false(holder_is_done(&holder));
    tell(HOLDER_ENDED, 0);
    assert_true(holder_is_done(&holder) && holder.removal == HOLDER_GONE);
}

static void removal_of_an_earlier_entry_is_repeated_until_a_node_answers(void **state)
{
    (void)state;
    begin(lock_rules);
    holder.stray = TOKEN - 1;
    hear(HOLDER_QUEUED);
    for (int round = 0; round < 3; round++) {
        assert_int_equal(holder.requests[HOLDER_REMOVAL].token, TOKEN - 1);
        tell(HOLDER_UNKNOWN, HOLDER_REMOVAL);
        assert_int_equal(wanted(HOLDER_REMOVAL), HOLDER_IDLE);
        pass(1000);
    }
    tell(HOLDER_REFUSED, HOLDER_REMOVAL);
    pass(2000);
    assert_int_equal(wanted(HOLDER_REMOVAL), HOLDER_IDLE);
}

static void lock_that_leaves_repeats_no_removal(void **state)
{
    (void)state;
    begin(lock_rules);
    holder.stray = TOKEN - 1;
    hear(HOLDER_QUEUED);
    tell(HOLDER_UNKNOWN, HOLDER_REMOVAL);
    tell(HOLDER_LEAVE, 0);
    assert_int_equal(holder.requests[HOLDER_REMOVAL].token, TOKEN);
    tell(HOLDER_UNKNOWN, HOLDER_REMOVAL);
    tell(HOLDER_UNKNOWN, 0);
    assert_true(holder_is_done(&holder));
}

static void member_leaves_until_a_node_answers(void **state)
{
    (void)state;
    join(3);
    tell(HOLDER_LEAVE, 0);
    tell(HOLDER_UNKNOWN, 0);
    for (int round = 0; round < 3; round++) {
        tell(HOLDER_UNKNOWN, HOLDER_REMOVAL);
        assert_false(holder_is_done(&holder));
        assert_int_equal(wanted(HOLDER_REMOVAL), HOLDER_IDLE);
        pass(1000);
        assert_int_equal(holder.requests[HOLDER_REMOVAL].token, TOKEN);
    }
    tell(HOLDER_DONE, HOLDER_REMOVAL);
    assert_true(holder_is_done(&holder));
}

static void kept_lock_is_only_checked_and_stays(void **state)
{
    (void)state;
    keep();
    assert_int_equal(wanted(0), HOLDER_POLL);
    assert_true(live(KEEP_MS - TIMEOUT_MS - 5500, HOLDER_CHECK) > 10);
    tell(HOLDER_LEAVE, 0);
    tell(HOLDER_UNKNOWN, 0);
    assert_true(holder_is_done(&holder));
}

static void renewed_kept_lock_is_removed_when_it_would_have_expired(void **state)
{
    (void)state;
    keep();
    live(KEEP_MS - TIMEOUT_MS - 5500, HOLDER_CHECK);
    assert_int_equal(live(2500, HOLDER_RENEW), 1);
    tell(HOLDER_LEAVE, 0);
    pass(START_MS + 5000 + KEEP_MS - 1 - now_ms);
    assert_int_equal(wanted(HOLDER_REMOVAL), HOLDER_IDLE);
    pass(1);
    assert_int_equal(wanted(HOLDER_REMOVAL), HOLDER_REMOVE);
}

// ---- Random events ------------------------------------------------------------------------------

static unsigned draw(unsigned below)
{
    static uint64_t seed = 1;

    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(seed >> 33) % below;
}

static void send_any_event(void)
{
    unsigned index = draw(2) == 0 ? HOLDER_RENEWAL + draw(3) : draw(3);
    const struct holder_request request = holder.requests[index];
    const struct holder before = holder;
    enum holder_event_kind kind = draw(8) > 0 ? HOLDER_DONE + draw(2) : HOLDER_ENDED + draw(3);
    uint64_t token = request.token != 0 ? request.token : TOKEN + (draw(20) == 0);

    if (request.work == HOLDER_IDLE)
        return;
    if (request.work == HOLDER_ENTER && draw(4) > 0)
        kind = request.token == 0 ? HOLDER_ATTEMPT + draw(2) : HOLDER_HEARD + draw(3);
    step(kind, index, token);
    if (holder.proven_ms != before.proven_ms)
        assert_true(index >= HOLDER_RENEWAL && index < HOLDER_REMOVAL &&
                    holder.proven_ms > before.proven_ms && kind == HOLDER_DONE &&
                    holder_has_lease(&before) && request.token == holder.token &&
                    holder.proven_ms == request.began_ms);
    if (before.state > HOLDER_HELD || (before.state == HOLDER_HELD && !holder.rules.member))
        assert_true(holder.state >= before.state && holder.token == before.token);
}

// Rule 6: no passing of time closes a request of a member.
static void pass_any_time(void)
{
    unsigned streams = count_streams();

    pass(draw(4000));
    assert_true(!holder.rules.member || holder.token == 0 || count_streams() >= streams);
}

static void reach_any_state(void)
{
    begin((struct holder_rules){TIMEOUT_MS, HOLDER_NEVER, .nodes = 1 + draw(3),
                                .member = draw(2) == 0});
    for (unsigned left = draw(200); left > 0; left--)
        draw(5) > 0 ? send_any_event() : pass_any_time();
}

// Answers a request as a healthy cluster with a free lock does.
static void answer(unsigned index)
{
    if (wanted(index) == HOLDER_ENTER) {
        step(HOLDER_HEARD, index, holder.token != 0 ? holder.token : TOKEN);
        tell(HOLDER_GRANT, index);
    } else if (holder.requests[index].work != HOLDER_IDLE) {
        tell(index < HOLDER_RENEWAL ? HOLDER_UNKNOWN : HOLDER_DONE, index);
    }
}

static void after_any_events_a_healthy_cluster_ends_the_wait(void **state)
{
    (void)state;
    for (int round = 0; round < 20000; round++) {
        reach_any_state();
        for (int second = 0; second < 60 && holder.state < HOLDER_HELD; second++) {
            for (unsigned i = 0; i < HOLDER_REQUESTS; i++)
                answer(i);
            pass(1000);
        }
        assert_true(holder.state >= HOLDER_HELD);
    }
}

static void any_events_keep_the_rules_and_leaving_ends(void **state)
{
    (void)state;
    for (int round = 0; round < 2000; round++) {
        reach_any_state();
        tell(draw(2) == 0 ? HOLDER_LEAVE : HOLDER_ABANDON, 0);
        for (int turn = 0; turn < 3; turn++) {
            for (unsigned i = 0; i < HOLDER_REQUESTS; i++) {
                if (holder.requests[i].work != HOLDER_IDLE)
                    tell(i == HOLDER_REMOVAL && holder.rules.member ? HOLDER_DONE : HOLDER_UNKNOWN,
                         i);
            }
        }
        assert_true(holder_is_done(&holder));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(member_keeps_its_silent_streams_open),
        cmocka_unit_test(each_silent_stream_leads_to_the_next_node),
        cmocka_unit_test(stream_that_moves_on_by_itself_is_not_silent),
        cmocka_unit_test(replaced_stream_makes_no_further_attempt),
        cmocka_unit_test(lock_closes_its_oldest_stream_to_make_room),
        cmocka_unit_test(broken_stream_is_repeated_at_the_next_node_after_a_renewal),
        cmocka_unit_test(lease_begins_with_a_renewal_that_was_sent_after_the_grant),
        cmocka_unit_test(slow_renewal_stays_open_beside_a_second_one),
        cmocka_unit_test(only_confirmed_renewals_are_proofs),
        cmocka_unit_test(holder_that_was_suspended_beyond_its_lease_renews_no_more),
        cmocka_unit_test(waiter_with_a_long_timeout_renews_as_for_ten_seconds),
        cmocka_unit_test(waiter_without_a_stream_lets_its_entry_expire),
        cmocka_unit_test(member_renews_only_without_heartbeats),
        cmocka_unit_test(new_value_waits_for_a_stream_and_for_the_last_write),
        cmocka_unit_test(grant_that_is_never_confirmed_is_lost),
        cmocka_unit_test(member_and_waiter_enter_again_with_a_new_key),
        cmocka_unit_test(entry_that_ends_before_its_first_renewal_gets_one_more_chance),
        cmocka_unit_test(second_chance_has_a_stream_even_if_the_first_entry_had_none),
        cmocka_unit_test(holder_removes_a_second_entry_and_polls),
        cmocka_unit_test(member_continues_with_a_second_entry_and_removes_the_first),
        cmocka_unit_test(refused_stream_does_not_end_a_lease),
        cmocka_unit_test(refused_member_asks_again_after_a_long_pause),
        cmocka_unit_test(wait_ends_only_if_a_node_has_said_that_others_come_first),
        cmocka_unit_test(leaving_waits_for_the_token_of_a_request_under_way),
        cmocka_unit_test(removal_of_an_earlier_entry_is_repeated_until_a_node_answers),
        cmocka_unit_test(lock_that_leaves_repeats_no_removal),
        cmocka_unit_test(member_leaves_until_a_node_answers),
        cmocka_unit_test(kept_lock_is_only_checked_and_stays),
        cmocka_unit_test(renewed_kept_lock_is_removed_when_it_would_have_expired),
        cmocka_unit_test(after_any_events_a_healthy_cluster_ends_the_wait),
        cmocka_unit_test(any_events_keep_the_rules_and_leaving_ends),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
