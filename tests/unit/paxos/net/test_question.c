// SPDX-License-Identifier: Apache-2.0
// Node 1 asks node 2 for its standing. The two are not peers.
#include "paxos/net/question.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/cmocka_test.h"
#include "tests/unit/paxos/net/certificates.h"
#include "tests/unit/paxos/net/party.h"

enum { KEY = 5, PAUSE_MS = 10 };

static const struct standing serving = {.kind = STANDING_SERVING,
                                        .node = UINT16_MAX,
                                        .cluster = {0xff, 1, 2, 3, [15] = 0xfe},
                                        .members = 2,
                                        .since_ms = UINT64_MAX - 1,
                                        .list = UINT64_MAX - 2,
                                        .asks = true,
                                        .has_data = true,
                                        .adopted_epoch = UINT32_MAX};
static struct certificates certificates;
static char paths[PARTY_MAX][FILE_PATH_MAX]; // of the secrets, by node
static struct standing last;
static unsigned answers;
static bool ends_at_answer;

static void on_standing(void *context, struct standing *own)
{
    (void)context;
    *own = serving;
}

static void on_answer(void *context, size_t key, const struct standing *standing)
{
    const struct member *member = context;

    assert_int_equal(key, KEY);
    last = *standing;
    answers++;
    if (ends_at_answer)
        peers_end_inquiries(member->peers);
}

static int setup(void **state)
{
    answers = 0;
    ends_at_answer = false;
    certificates_init(&certificates);
    return party_setup(state);
}

static int teardown(void **state)
{
    unlink(paths[1]);
    unlink(paths[2]);
    certificates_deinit(&certificates);
    return party_teardown(state);
}

static void start(struct party *party, uint16_t node)
{
    struct member *member = &party->members[node];

    party->count = 2;
    party_start(party, node);
    member->other_count = 0;
    party_tell(party, node);
    member->peers->ports.standing = on_standing;
    member->peers->ports.answer = on_answer;
}

// Starts both nodes, and returns the kind of the first answer.
static enum standing_kind ask(struct party *party)
{
    start(party, 1);
    start(party, 2);
    peers_inquire(party->members[1].peers, KEY, party->host, party->members[2].self.port, PAUSE_MS);
    WAIT_FOR(party, answers > 0);
    return last.kind;
}

static void the_answer_arrives_whole_and_the_owner_sees_no_hello(void **state)
{
    struct party *party = *state;

    assert_int_equal(ask(party), STANDING_SERVING);
    assert_memory_equal(last.cluster, serving.cluster, sizeof last.cluster);
    assert_true(last.node == serving.node && last.members == serving.members);
    assert_true(last.since_ms == serving.since_ms && last.list == serving.list);
    assert_true(last.asks && last.has_data && last.adopted_epoch == UINT32_MAX);
    assert_int_equal(party->members[1].questions + party->members[2].questions, 0);
}

static void the_question_is_repeated(void **state)
{
    struct party *party = *state;

    ask(party);
    party->members[2].peers->ports.standing = NULL;
    WAIT_FOR(party, last.kind == STANDING_NEW);
    assert_true(last.node == 2 && !last.asks && !last.has_data);
    party_kill(party, 2);
    WAIT_FOR(party, last.kind == STANDING_SILENT);
    start(party, 2);
    WAIT_FOR(party, last.kind == STANDING_SERVING);
}

static void the_answer_port_may_end_the_inquiry(void **state)
{
    ends_at_answer = true;
    ask(*state);
    party_run_for(*state, 5 * PAUSE_MS);
    assert_int_equal(answers, 1);
}

static void a_node_may_ask_itself(void **state)
{
    struct party *party = *state;

    start(party, 1);
    peers_inquire(party->members[1].peers, KEY, party->host, party->members[1].self.port, PAUSE_MS);
    WAIT_FOR(party, last.kind == STANDING_SERVING && answers > 0);
}

static void give_secret(struct party *party, uint16_t node, const char *secret)
{
    snprintf(paths[node], sizeof paths[node], "%s/secret%u", certificates.directory, node);
    FILE *file = fopen(paths[node], "w");
    assert_non_null(file);
    assert_true(fputs(secret, file) >= 0 && fclose(file) == 0 && chmod(paths[node], 0600) == 0);
    party->members[node].secret = paths[node];
}

static void give_certificates(struct party *party)
{
    certificates_make(&certificates, "localhost");
    party->host = "localhost";
    for (uint16_t node = 1; node <= 2; node++)
        party->members[node].tls = certificates_of(&certificates, node);
}

static void a_node_with_certificate_and_secret_gets_the_answer(void **state)
{
    give_certificates(*state);
    give_secret(*state, 1, "the secret of both nodes");
    give_secret(*state, 2, "the secret of both nodes");
    assert_int_equal(ask(*state), STANDING_SERVING);
}

static void a_node_with_another_secret_learns_nothing(void **state)
{
    give_secret(*state, 1, "the secret of node one");
    give_secret(*state, 2, "the secret of node two");
    assert_true(ask(*state) <= STANDING_UNKNOWN);
}

static void a_node_without_the_secret_learns_nothing(void **state)
{
    give_secret(*state, 2, "the secret of node two");
    assert_int_equal(ask(*state), STANDING_GUARDED);
}

static void a_node_with_a_secret_believes_no_node_without_it(void **state)
{
    give_secret(*state, 1, "the secret of node one");
    assert_true(ask(*state) <= STANDING_UNKNOWN);
}

static void a_node_with_a_stray_certificate_learns_nothing(void **state)
{
    give_certificates(*state);
    certificates_make_stray(&certificates, 1, "localhost");
    assert_int_equal(ask(*state), STANDING_SILENT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_answer_arrives_whole_and_the_owner_sees_no_hello),
        TEST(the_question_is_repeated),
        TEST(the_answer_port_may_end_the_inquiry),
        TEST(a_node_may_ask_itself),
        TEST(a_node_with_certificate_and_secret_gets_the_answer),
        TEST(a_node_with_another_secret_learns_nothing),
        TEST(a_node_without_the_secret_learns_nothing),
        TEST(a_node_with_a_secret_believes_no_node_without_it),
        TEST(a_node_with_a_stray_certificate_learns_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
