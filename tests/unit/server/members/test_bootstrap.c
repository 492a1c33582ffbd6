// SPDX-License-Identifier: Apache-2.0
// Cluster creation: a new node runs on its own thread, and meets other nodes over the loopback
// interface.
#include "server/members/bootstrap.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "server/members/bootstrap_rules.h"
#include "storage/durable/identity.h"
#include "storage/command/command.h"
#include "tests/lib/disk_fake.h"
#include "tests/unit/cmocka_test.h"
#include "tests/unit/paxos/net/party.h"

enum {
    OTHER = 2,
    SURVIVOR = 3, // not in the new node's list
    ABSENT = 4,
    QUIET_MS = 1000, // minimum wait before a cluster is created
};

struct initial_member {
    struct party *party;
    struct disk *disk;
    struct identity identity;
    struct peer_list list;
    struct host_port self;
    struct start_status start;
    pthread_t thread;
    atomic_bool done;
};

static void *run(void *argument)
{
    struct initial_member *initial_member = argument;
    const struct bootstrap_settings settings = {.disk = initial_member->disk,
                                                .network = {.list = &initial_member->list,
                                                            .self = initial_member->self,
                                                            .silence_ms = 3000},
                                                .start = &initial_member->start};
    struct failure failure = {{0}};

    if (bootstrap_run(&settings, &initial_member->identity, &failure) != ERROR_OK)
        fprintf(stderr, "%s\n", failure.text);
    atomic_store(&initial_member->done, true);
    return NULL;
}

// Chooses loopback addresses from the process ID, so that parallel test runs do not collide.
static void choose_addresses(struct initial_member *initial_member)
{
    struct party *party = initial_member->party;
    unsigned process = (unsigned)getpid();

    initial_member->self.port = 2190;
    snprintf(initial_member->self.host, sizeof initial_member->self.host, "127.%u.%u.%u",
             1 + process % 250, process / 250 % 250, 1 + process / 62500 % 250);
    party->host = initial_member->self.host;
    for (uint16_t node = 1; node <= PARTY_MAX; node++) {
        struct member *member = &party->members[node];
        member->self.host = initial_member->self.host;
        member->self.port = (uint16_t)(initial_member->self.port + node - 1);
        member->hello.address = initial_member->self;
        member->hello.address.port = member->self.port;
        member->hello.format = member->hello.newest_format = FORMAT_NEWEST;
    }
}

static void list_node(struct initial_member *initial_member, uint16_t node)
{
    struct peer_entry *entry = &initial_member->list.entries[initial_member->list.count++];

    entry->node = node;
    entry->port = (uint16_t)(initial_member->self.port + node - 1);
    memcpy(entry->host, initial_member->self.host, sizeof initial_member->self.host);
}

static void list_both(struct initial_member *initial_member)
{
    list_node(initial_member, 1);
    list_node(initial_member, OTHER);
}

// Starts the new node with its list of peers.
static void begin(struct initial_member *initial_member)
{
    initial_member->party->members[OTHER].hello.members = peer_list_hash(&initial_member->list);
    start_status_init(&initial_member->start, 1, &initial_member->list);
    assert_int_equal(pthread_create(&initial_member->thread, NULL, run, initial_member), 0);
}

static int setup(void **state)
{
    static struct initial_member initial_member;
    struct failure failure = {{0}};

    initial_member = (struct initial_member){.disk = disk_fake_new()};
    party_setup((void **)&initial_member.party);
    choose_addresses(&initial_member);
    assert_int_equal(identity_format(initial_member.disk, 1, &initial_member.identity, &failure),
                     ERROR_OK);
    assert_int_equal(identity_boot(initial_member.disk, 1, &initial_member.identity, &failure),
                     ERROR_OK);
    *state = &initial_member;
    return 0;
}

static int teardown(void **state)
{
    struct initial_member *initial_member = *state;
    void *party = initial_member->party;

    if (!atomic_load(&initial_member->done)) { // the test has failed; the thread would never end
        struct node_status status = {0};
        start_status_fill(&initial_member->start, &status);
        fprintf(stderr, "cluster creation does not finish: %s\n", status.reason);
        _exit(EXIT_FAILURE);
    }
    pthread_join(initial_member->thread, NULL);
    disk_fake_free(initial_member->disk);
    return party_teardown(&party);
}

static bool says(struct initial_member *initial_member, const char *sentence)
{
    struct node_status status = {0};

    start_status_fill(&initial_member->start, &status);
    return strstr(status.reason, sentence) != NULL;
}

static void new_nodes_create_a_cluster(void **state)
{
    struct initial_member *initial_member = *state;

    list_both(initial_member);
    uint64_t began_ns = uv_hrtime();
    begin(initial_member);
    initial_member->party->count = OTHER;
    party_start(initial_member->party, OTHER);
    WAIT_FOR(initial_member->party, atomic_load(&initial_member->done));
    assert_int_equal(initial_member->identity.member_count, 2);
    assert_true(uv_hrtime() - began_ns >= QUIET_MS * 1000000ull);
}

static void single_node_creates_a_cluster_of_one(void **state)
{
    struct initial_member *initial_member = *state;

    begin(initial_member);
    WAIT_FOR(initial_member->party, atomic_load(&initial_member->done));
    assert_int_equal(initial_member->identity.member_count, 1);
}

// Starts a member of an existing cluster, which knows the new node by an earlier incarnation.
static void start_member(struct initial_member *initial_member, uint16_t node)
{
    struct member *member = &initial_member->party->members[node];

    memcpy(member->hello.cluster, "the old cluster", sizeof member->hello.cluster);
    party_start(initial_member->party, node);
    memcpy(member->others[0].incarnation, "lost", 4);
    party_tell(initial_member->party, node);
}

static void give_record(struct initial_member *initial_member, struct member *member)
{
    struct identity identity = {
        .node = member->node,
        .initial_member_count = 1,
        .initial_members = {7},
        .member_count = 2,
        .members = {{.node = 1, .address = initial_member->self},
                    {.node = member->node, .address = member->hello.address}}};
    struct buffer frame = {0};
    struct bootstrap_record record;

    memcpy(identity.cluster, member->hello.cluster, sizeof identity.cluster);
    memcpy(identity.members[0].incarnation, initial_member->identity.incarnation,
           sizeof initial_member->identity.incarnation);
    bootstrap_record_of(&identity, &record);
    bootstrap_record_encode(&record, &frame);
    peers_send(member->peers, 1, PEER_CONTROL, frame.data, frame.length);
    buffer_deinit(&frame);
}

// Lets member `node` act as if its cluster had registered the new node's incarnation, and send the
// bootstrap record.
static void offer_to_let_in(struct initial_member *initial_member, uint16_t node)
{
    struct party *party = initial_member->party;
    struct member *member = &party->members[node];

    memcpy(member->others[0].incarnation, initial_member->identity.incarnation,
           sizeof initial_member->identity.incarnation);
    party_tell(party, node);
    WAIT_FOR(party, party_connected(party, node, 1));
    give_record(initial_member, member);
}

// Returns whether the new node has joined, and resends the bootstrap record if not. The new node
// reconnects at times, and a real member sends the record over each new connection.
static bool is_let_in(struct initial_member *initial_member, uint16_t node)
{
    if (!atomic_load(&initial_member->done))
        give_record(initial_member, &initial_member->party->members[node]);
    return atomic_load(&initial_member->done);
}

// Admits the new node to the member's cluster, which ends its wait and its thread.
static void let_in(struct initial_member *initial_member, uint16_t node)
{
    const struct member *member = &initial_member->party->members[node];

    offer_to_let_in(initial_member, node);
    WAIT_FOR(initial_member->party, is_let_in(initial_member, node));
    assert_memory_equal(initial_member->identity.cluster, member->hello.cluster,
                        sizeof initial_member->identity.cluster);
}

static void node_that_a_cluster_dials_creates_no_cluster(void **state)
{
    struct initial_member *initial_member = *state;
    struct party *party = initial_member->party;

    list_both(initial_member);
    begin(initial_member);
    start_member(initial_member, SURVIVOR);
    WAIT_FOR(party, says(initial_member, "node 3, at 127."));
    assert_true(says(initial_member, "\"A data directory is lost\" in docs/troubleshooting.md"));
    party_start(party, OTHER); // also new, but node 1 refuses it
    party_run_for(party, 300);
    assert_false(party_connected(party, OTHER, 1));
    assert_false(atomic_load(&initial_member->done));
    let_in(initial_member, SURVIVOR);
}

// Otherwise the new nodes could create a cluster as soon as the last of them starts.
static void node_that_a_cluster_dials_disconnects_from_new_nodes(void **state)
{
    struct initial_member *initial_member = *state;
    struct party *party = initial_member->party;

    list_both(initial_member);
    list_node(initial_member, ABSENT);
    begin(initial_member);
    party_start(party, OTHER);
    WAIT_FOR(party, party_connected(party, OTHER, 1));
    start_member(initial_member, SURVIVOR);
    WAIT_FOR(party, says(initial_member, "node 3, at 127."));
    WAIT_FOR(party, !party_connected(party, OTHER, 1));
    let_in(initial_member, SURVIVOR);
}

// The node was the first of a cluster that has grown since, and is started with its original
// options.
static void single_node_that_a_cluster_dials_creates_no_cluster(void **state)
{
    struct initial_member *initial_member = *state;

    begin(initial_member);
    start_member(initial_member, SURVIVOR);
    WAIT_FOR(initial_member->party, says(initial_member, "node 3, at 127."));
    party_run_for(initial_member->party, 2500);
    assert_false(atomic_load(&initial_member->done));
    let_in(initial_member, SURVIVOR);
}

// Restarts the member as if the operator had restored a new cluster from its directory.
static void restore_member(struct initial_member *initial_member, uint16_t node)
{
    struct member *member = &initial_member->party->members[node];

    party_kill(initial_member->party, node);
    memcpy(member->hello.cluster, "the new cluster", sizeof member->hello.cluster);
    party_start(initial_member->party, node);
}

static void node_joins_a_cluster_restored_from_the_one_that_dialled_it(void **state)
{
    struct initial_member *initial_member = *state;

    list_both(initial_member);
    begin(initial_member);
    start_member(initial_member, OTHER);
    WAIT_FOR(initial_member->party,
             says(initial_member, "has an empty data directory: waiting to be admitted"));
    restore_member(initial_member, OTHER);
    let_in(initial_member, OTHER);
}

static void node_joins_no_other_cluster_while_the_old_one_dials_it(void **state)
{
    struct initial_member *initial_member = *state;

    list_both(initial_member);
    begin(initial_member);
    start_member(initial_member, SURVIVOR);
    WAIT_FOR(initial_member->party, says(initial_member, "node 3, at 127."));
    start_member(initial_member, OTHER);
    WAIT_FOR(initial_member->party,
             says(initial_member, "has an empty data directory: waiting to be admitted"));
    restore_member(initial_member, OTHER);
    offer_to_let_in(initial_member, OTHER);
    party_run_for(initial_member->party, 300);
    assert_false(atomic_load(&initial_member->done));
    restore_member(initial_member, SURVIVOR);
    let_in(initial_member, OTHER);
}

static void node_joins_another_cluster_if_the_old_one_does_not_admit_it(void **state)
{
    struct initial_member *initial_member = *state;

    list_both(initial_member);
    begin(initial_member);
    start_member(initial_member, SURVIVOR);
    WAIT_FOR(initial_member->party, says(initial_member, "node 3, at 127."));
    start_member(initial_member, OTHER);
    WAIT_FOR(initial_member->party,
             says(initial_member, "has an empty data directory: waiting to be admitted"));
    restore_member(initial_member, OTHER);
    let_in(initial_member, OTHER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(new_nodes_create_a_cluster, setup, teardown),
        cmocka_unit_test_setup_teardown(single_node_creates_a_cluster_of_one, setup, teardown),
        cmocka_unit_test_setup_teardown(node_that_a_cluster_dials_creates_no_cluster, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(node_that_a_cluster_dials_disconnects_from_new_nodes, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(single_node_that_a_cluster_dials_creates_no_cluster, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(node_joins_a_cluster_restored_from_the_one_that_dialled_it,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(node_joins_no_other_cluster_while_the_old_one_dials_it,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(node_joins_another_cluster_if_the_old_one_does_not_admit_it,
                                        setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
