// SPDX-License-Identifier: Apache-2.0
// Reports between nodes: their encoding, round trips, and the age of a node's state, which is never
// understated.
#include "server/replication/report.h"

#include "base/hash_bytes.h"
#include "tests/unit/cmocka_test.h"

static void age_is_unknown_before_a_leader_was_heard_and_caught_up_with(void **state)
{
    struct freshness freshness = {0};
    struct report report = {.confirmed = true, .confirmed_age_us = 200, .confirmed_decided = 7};

    (void)state;
    freshness_note(&freshness, &report, 1000);
    freshness_executed(&freshness, 6);
    assert_int_equal(freshness_age_us(freshness.fresh_us, 1000), UINT64_MAX);
    freshness_executed(&freshness, 7);
    assert_int_equal(freshness_age_us(freshness.fresh_us, 1000), 200);
}

static void age_includes_the_time_for_which_a_report_was_not_read(void **state)
{
    struct freshness freshness = {0};
    struct report report = {
        .confirmed = true, .confirmed_age_us = 200, .echo_us = 900, .held_us = 100};

    (void)state;
    freshness_note(&freshness, &report, 10001000);
    freshness_executed(&freshness, 0);
    assert_int_equal(freshness_age_us(freshness.fresh_us, 10001000), 10000200);
}

static void age_grows_with_time(void **state)
{
    (void)state;
    assert_int_equal(freshness_age_us(800, 1000), 200);
    assert_int_equal(freshness_age_us(800, 50000), 49200);
    assert_int_equal(freshness_age_us(800, 700), 0);
}

static void a_round_trip_leaves_out_how_long_the_peer_held_it(void **state)
{
    struct report report = {.echo_us = 1000, .held_us = 300};

    (void)state;
    assert_int_equal(report_round_trip_us(&report, 1350), 50);
    report.echo_us = 0;
    assert_int_equal(report_round_trip_us(&report, 1350), 0);
}

// The times in a peer's report cannot be trusted.
static void an_impossible_echo_is_no_round_trip(void **state)
{
    struct report late = {.echo_us = 2000};
    struct report long_held = {.echo_us = 1000, .held_us = UINT64_MAX};

    (void)state;
    assert_int_equal(report_round_trip_us(&late, 1999), 0);
    assert_int_equal(report_round_trip_us(&long_held, 1999), 0);
}

static void a_report_survives_encoding_and_decoding(void **state)
{
    struct report report = {.role = PAXOS_LEADER,
                            .ballot = {.round = 7, .node = 2},
                            .serving = true,
                            .draining = true,
                            .wants_to_stop = true,
                            .busy = true,
                            .closed = true,
                            .zxid = 11,
                            .applied = 12,
                            .confirmed = true,
                            .confirmed_age_us = 13,
                            .confirmed_decided = 14,
                            .sent_us = 15,
                            .echo_us = 16,
                            .held_us = 17,
                            .disk_free_bytes = 18,
                            .version = "1.2.3",
                            .reason = "it rests",
                            .heir = 19};
    struct report back;
    struct buffer frame = {0};

    (void)state;
    report_encode(&report, &frame);
    assert_int_equal(report_decode(frame.data, frame.length, &back), ERROR_OK);
    assert_int_equal(back.role, PAXOS_LEADER);
    assert_int_equal(back.ballot.round, 7);
    assert_true(back.serving && back.draining && back.wants_to_stop && back.confirmed &&
                back.busy && back.closed && !back.disk_full);
    assert_int_equal(back.zxid, 11);
    assert_int_equal(back.applied, 12);
    assert_int_equal(back.confirmed_age_us, 13);
    assert_int_equal(back.confirmed_decided, 14);
    assert_int_equal(back.sent_us, 15);
    assert_int_equal(back.heir, 19);
    assert_int_equal(back.echo_us, 16);
    assert_int_equal(back.held_us, 17);
    assert_int_equal(back.disk_free_bytes, 18);
    assert_string_equal(back.version, "1.2.3");
    assert_string_equal(back.client, "");
    assert_string_equal(back.reason, "it rests");
    for (size_t length = 0; length < frame.length; length++)
        assert_int_equal(report_decode(frame.data, length, &back), ERROR_CORRUPT);
    buffer_deinit(&frame);
}

// Encodes the report with `change` bytes more or fewer at its end and a valid checksum, and decodes
// it into `back`.
static enum error decode_resized(const struct report *report, int change, struct report *back)
{
    struct buffer frame = {0}, empty = {0};

    buffer_seal(&empty);
    report_encode(report, &frame);
    frame.length -= empty.length + (size_t)(change < 0 ? -change : 0);
    buffer_zero(&frame, (size_t)(change > 0 ? change : 0));
    buffer_seal(&frame);
    enum error error = report_decode(frame.data, frame.length, back);
    buffer_deinit(&frame);
    buffer_deinit(&empty);
    return error;
}

static void the_previous_and_a_later_release_can_report(void **state)
{
    const struct report report = {.release = {.newest = 21, .frozen = 20, .way_back_ms = 1},
                                  .state = {.slot = 2, .digest = 3},
                                  .wish = {.format = 19, .without_count = 1, .without = {4}},
                                  .expiries = {{5, TLS_AUTHORITY}, {6, TLS_PARTS}},
                                  .name = {"prod", "red"},
                                  .gate = 2,
                                  .map_full = true,
                                  .spare_bytes = 7,
                                  .links = {2, {{8, true}, {9, false}}},
                                  .logins = MEMBER_KEYTAB,
                                  .reload_failed = true};
    struct report back;

    (void)state;
    assert_int_equal(decode_resized(&report, 5, &back), ERROR_OK);
    assert_memory_equal(&back.release, &report.release, sizeof back.release);
    assert_memory_equal(&back.state, &report.state, sizeof back.state);
    assert_true(back.wish.format == 19 && back.wish.without_count == 1 &&
                back.wish.without[0] == 4);
    assert_true(back.expiries[0].end_s == 5 && back.expiries[0].part == TLS_AUTHORITY);
    assert_true(back.expiries[1].end_s == 6 && back.expiries[1].part == TLS_OWN);
    assert_memory_equal(&back.name, &report.name, sizeof back.name);
    assert_true(back.gate == 2);
    assert_true(back.map_full && back.spare_bytes == 7);
    assert_true(back.links.count == 2 && back.links.to[0].up);
    assert_true(back.links.to[1].node == 9 && !back.links.to[1].up);
    assert_true(back.logins == MEMBER_KEYTAB && back.reload_failed);
    assert_int_equal(decode_resized(&report, -1, &back), ERROR_OK); // as from 0.6.0
    assert_true(back.logins == MEMBER_KEYTAB && !back.reload_failed);
    assert_int_equal(decode_resized(&report, -2, &back), ERROR_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(age_is_unknown_before_a_leader_was_heard_and_caught_up_with),
        cmocka_unit_test(age_includes_the_time_for_which_a_report_was_not_read),
        cmocka_unit_test(age_grows_with_time),
        cmocka_unit_test(a_round_trip_leaves_out_how_long_the_peer_held_it),
        cmocka_unit_test(an_impossible_echo_is_no_round_trip),
        cmocka_unit_test(a_report_survives_encoding_and_decoding),
        cmocka_unit_test(the_previous_and_a_later_release_can_report),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
