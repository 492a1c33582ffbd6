// SPDX-License-Identifier: Apache-2.0
// The cluster's secret: which files are valid, how a node proves that it knows the secret, and
// which nodes are admitted.
#include "paxos/net/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "paxos/net/frame.h"
#include "tests/lib/scratch.h"
#include "tests/unit/cmocka_test.h"
#include "tests/unit/paxos/net/fake_peer.h"

#define OLD   "the secret of yesterday"
#define NEW   "the secret of tomorrow"
#define OTHER "another cluster's secret"

enum { FILES = 3 };

static char directory[SCRATCH_PATH_MAX];
static char paths[FILES][SCRATCH_PATH_MAX + 8];

static const char *write_file(unsigned number, const char *text, size_t length, mode_t mode)
{
    FILE *file = fopen(paths[number], "w");

    assert_non_null(file);
    assert_int_equal(fwrite(text, 1, length, file), length);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(paths[number], mode), 0);
    return paths[number];
}

static const char *write_text(unsigned number, const char *text)
{
    return write_file(number, text, strlen(text), 0600);
}

static struct secret *parse(const char *text)
{
    struct secret *secret;

    assert_null(secret_parse(text, strlen(text), &secret));
    return secret;
}

// ---- The secret's file -------------------------------------------------------------------------

static void assert_useless(const char *path, const char *reason)
{
    struct failure failure = {0};
    struct secret *secret;

    assert_int_equal(secret_read(path, NULL, &secret, &failure), ERROR_IO);
    assert_null(secret);
    if (strstr(failure.text, reason) == NULL || strstr(failure.text, path) == NULL)
        fail_msg("\"%s\" does not say \"%s\"", failure.text, reason);
    assert_null(strstr(failure.text, "hush"));
}

static void an_unusable_file_is_refused_with_the_reason(void **state)
{
    struct buffer lines = {0};

    (void)state;
    assert_useless("/nonexistent/secret", "No such file");
    assert_useless(directory, "not a regular file");
    assert_useless(write_text(0, ""), "is empty");
    assert_useless(write_text(0, " \n\r\n\n"), "is empty");
    assert_useless(write_text(0, "hush, fifteen..\n"), "shorter than 16");
    assert_useless(write_text(0, "hush, it is a line\nhush\n"), "shorter than 16");
    assert_useless(write_file(0, "hush, hush\0 hush, hush", 22, 0600), "not text");
    assert_useless(write_file(0, "hush, it is a line\0", 19, 0600), "not text");
    assert_useless(write_file(0, OLD, strlen(OLD), 0644), "every user of this machine");
    while (lines.length <= SECRET_FILE_MAX)
        buffer_text(&lines, "hush, it is a line\n");
    const char *path = write_file(0, (const char *)lines.data, lines.length, 0600);
    assert_useless(path, "longer than 4096");
    assert_int_equal(truncate(path, 9 * (long)strlen("hush, it is a line\n")), 0);
    assert_useless(path, "more than 8");
    assert_int_equal(truncate(path, 8 * (long)strlen("hush, it is a line\n")), 0);
    struct failure failure;
    struct secret *secret;
    assert_int_equal(secret_read(path, NULL, &secret, &failure), ERROR_OK);
    secret_free(secret);
    buffer_deinit(&lines);
}

// ---- Proofs ------------------------------------------------------------------------------------

[[gnu::nonstring]] static const uint8_t nonce[NONCE_BYTES] = "of the other one";

static struct introduction sample(void)
{
    struct introduction introduction = {.serial = 7, .nonce = "of my own"};

    introduction.hello = (struct hello){.protocol = PEER_PROTOCOL, .node = 2, .to = 1};
    return introduction;
}

static bool convinces(const char *shown, const char *accepted)
{
    struct secret *theirs = parse(shown), *ours = parse(accepted);
    const struct introduction introduction = sample();
    uint8_t proof[PROOF_BYTES];

    secret_prove(theirs, PROVER_DIALLER, &introduction, nonce, proof);
    bool proved = secret_is_proved(ours, PROVER_DIALLER, &introduction, nonce, proof);
    secret_free(theirs);
    secret_free(ours);
    return proved;
}

static void the_first_line_is_used_for_proofs_and_all_lines_are_accepted(void **state)
{
    (void)state;
    assert_true(convinces(OLD, OLD "\n"));
    assert_true(convinces(OLD " \r\n", "\n" OLD));
    assert_false(convinces(OLD, OTHER));
    assert_true(convinces(OLD, NEW "\n" OLD));
    assert_true(convinces(OLD "\n" NEW, OLD));
    assert_false(convinces(NEW "\n" OLD, OLD));
}

static void a_proof_is_tied_to_its_nonce_role_and_introduction(void **state)
{
    struct secret *secret = parse(OLD);
    struct introduction introduction = sample();
    uint8_t proof[PROOF_BYTES], later[NONCE_BYTES] = "of another time";

    (void)state;
    secret_prove(secret, PROVER_DIALLER, &introduction, nonce, proof);
    assert_true(secret_is_proved(secret, PROVER_DIALLER, &introduction, nonce, proof));
    assert_false(secret_is_proved(secret, PROVER_DIALLER, &introduction, later, proof));
    assert_false(secret_is_proved(secret, PROVER_LISTENER, &introduction, nonce, proof));
    introduction.hello.node = 3;
    assert_false(secret_is_proved(secret, PROVER_DIALLER, &introduction, nonce, proof));
    secret_free(secret);
}

// ---- Connections between nodes -----------------------------------------------------------------

static void a_node_with_the_secret_is_admitted(void **state)
{
    struct party *party = *state;
    const struct member *two = &party->members[2];

    for (uint16_t node = 1; node <= PARTY_MAX; node++)
        party->members[node].secret = write_text(0, OLD);
    party_gather(party, PARTY_MAX);
    party_send(party, 1, 2, PEER_CONTROL, 1, 100);
    WAIT_FOR(party, two->received[1][PEER_CONTROL] == 1);
}

// Asserts that both nodes report `sentence` without asking their owners, which would accept any
// peer.
static void assert_refused(struct party *party, const char *one, const char *two,
                           const char *sentence)
{
    party->count = 2;
    party->members[1].secret = one;
    party->members[2].secret = two;
    party_start(party, 1);
    party_start(party, 2);
    WAIT_FOR(party, strstr(party_refusal(party, 1, 2), sentence) != NULL);
    WAIT_FOR(party, strstr(party_refusal(party, 2, 1), sentence) != NULL);
    assert_int_equal(party->members[1].questions + party->members[2].questions, 0);
}

static void a_node_without_a_secret_is_refused(void **state)
{
    assert_refused(*state, write_text(1, OLD), NULL,
                   "node 2 was started without --peer-secret, and node 1 with it");
}

static void a_node_with_another_secret_is_refused(void **state)
{
    assert_refused(*state, write_text(1, OLD), write_text(2, OTHER),
                   "does not accept the secret that node");
}

static bool all_connected(const struct party *party)
{
    return party_connected(party, 1, 2) && party_connected(party, 2, 1);
}

static void the_secret_can_be_changed_node_by_node(void **state)
{
    static const char *const steps[] = {OLD, OLD "\n" NEW, NEW "\n" OLD, NEW};
    struct party *party = *state;

    party->members[1].secret = party->members[2].secret = write_text(0, steps[0]);
    party_gather(party, 2);
    for (unsigned step = 1; step < 4; step++) {
        write_text(0, steps[step]);
        for (uint16_t node = 1; node <= 2; node++) {
            party_kill(party, node);
            party_start(party, node);
            WAIT_FOR(party, all_connected(party));
        }
    }
}

// An eavesdropper can repeat a node's introduction, but cannot compute a valid proof.
static void a_replayed_introduction_is_refused(void **state)
{
    struct party *party = *state;
    struct introduction introduction = sample();
    uint8_t proof[PROOF_BYTES] = "what was heard";

    party->count = 2;
    party->members[1].secret = write_text(1, OLD);
    party_start(party, 1);
    struct fake_peer *fake_peer = fake_peer_new(party, 1);
    fake_peer_preface(fake_peer);
    fake_peer_request(fake_peer, 1, "POST", "/paxos/control", false);
    fake_peer_hello(fake_peer, &introduction);
    fake_peer_frame(fake_peer, FRAME_PROOF, proof, sizeof proof, -1);
    fake_peer_send(fake_peer);
    fake_peer_await_text(fake_peer, "does not accept the secret");
    fake_peer_await_end(fake_peer);
    assert_int_equal(party->members[1].questions, 0);
    fake_peer_free(fake_peer);
}

static int make_directory(void **state)
{
    (void)state;
    scratch_make(directory);
    for (unsigned i = 0; i < FILES; i++)
        snprintf(paths[i], sizeof paths[i], "%s/%u", directory, i);
    return 0;
}

static int remove_directory(void **state)
{
    (void)state;
    for (unsigned i = 0; i < FILES; i++)
        unlink(paths[i]);
    return rmdir(directory);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, party_setup, party_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unusable_file_is_refused_with_the_reason),
        cmocka_unit_test(the_first_line_is_used_for_proofs_and_all_lines_are_accepted),
        cmocka_unit_test(a_proof_is_tied_to_its_nonce_role_and_introduction),
        TEST(a_node_with_the_secret_is_admitted),
        TEST(a_node_without_a_secret_is_refused),
        TEST(a_node_with_another_secret_is_refused),
        TEST(the_secret_can_be_changed_node_by_node),
        TEST(a_replayed_introduction_is_refused),
    };

    return cmocka_run_group_tests(tests, make_directory, remove_directory);
}
