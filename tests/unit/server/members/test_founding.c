// SPDX-License-Identifier: Apache-2.0
// Cluster creation: a new node runs on its own thread, and meets other nodes over the loopback
// interface.
#include "server/members/founding.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "server/members/genesis.h"
#include "storage/durable/identity.h"
#include "storage/state/command.h"
#include "tests/lib/disk_fake.h"
#include "tests/unit/cmocka_test.h"
#include "tests/unit/paxos/net/party.h"

enum {
    OTHER = 2,
    SURVIVOR = 3, // not in the new node's list
    ABSENT = 4,
    QUIET_MS = 1000, // minimum wait before a cluster is created
};

struct founder {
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
    struct founder *founder = argument;
    const struct founding_settings settings = {
        .disk = founder->disk,
        .network = {.list = &founder->list, .self = founder->self, .silence_ms = 3000},
        .start = &founder->start};
    struct failure failure = {{0}};

    if (founding_run(&settings, &founder->identity, &failure) != ERROR_OK)
        fprintf(stderr, "%s\n", failure.text);
    atomic_store(&founder->done, true);
    return NULL;
}

// Chooses loopback addresses from the process ID, so that parallel test runs do not collide.
static void choose_addresses(struct founder *founder)
{
    struct party *party = founder->party;
    unsigned process = (unsigned)getpid();

    founder->self.port = 2190;
    snprintf(founder->self.host, sizeof founder->self.host, "127.%u.%u.%u", 1 + process % 250,
             process / 250 % 250, 1 + process / 62500 % 250);
    party->host = founder->self.host;
    for (uint16_t node = 1; node <= PARTY_MAX; node++) {
        struct member *member = &party->members[node];
        member->self.host = founder->self.host;
        member->self.port = (uint16_t)(founder->self.port + node - 1);
        member->hello.address = founder->self;
        member->hello.address.port = member->self.port;
        member->hello.format = member->hello.newest_format = FORMAT_FIRST;
    }
}

static void list_node(struct founder *founder, uint16_t node)
{
    struct peer_entry *entry = &founder->list.entries[founder->list.count++];

    entry->node = node;
    entry->port = (uint16_t)(founder->self.port + node - 1);
    memcpy(entry->host, founder->self.host, sizeof founder->self.host);
}

static void list_both(struct founder *founder)
{
    list_node(founder, 1);
    list_node(founder, OTHER);
}

// Starts the new node with its list of peers.
static void begin(struct founder *founder)
{
    founder->party->members[OTHER].hello.members = peer_list_hash(&founder->list);
    start_status_init(&founder->start, 1, &founder->list);
    assert_int_equal(pthread_create(&founder->thread, NULL, run, founder), 0);
}

static int setup(void **state)
{
    static struct founder founder;
    struct failure failure = {{0}};

    founder = (struct founder){.disk = disk_fake_new()};
    party_setup((void **)&founder.party);
    choose_addresses(&founder);
    assert_int_equal(identity_format(founder.disk, 1, &founder.identity, &failure), ERROR_OK);
    assert_int_equal(identity_boot(founder.disk, 1, &founder.identity, &failure), ERROR_OK);
    *state = &founder;
    return 0;
}

static int teardown(void **state)
{
    struct founder *founder = *state;
    void *party = founder->party;

    if (!atomic_load(&founder->done)) { // the test has failed; the thread would never end
        struct node_status status = {0};
        start_status_fill(&founder->start, &status);
        fprintf(stderr, "cluster creation does not finish: %s\n", status.reason);
        _exit(EXIT_FAILURE);
    }
    pthread_join(founder->thread, NULL);
    disk_fake_free(founder->disk);
    return party_teardown(&party);
}

static bool says(struct founder *founder, const char *sentence)
{
    struct node_status status = {0};

    start_status_fill(&founder->start, &status);
    return strstr(status.reason, sentence) != NULL;
}

static void new_nodes_create_a_cluster(void **state)
{
    struct founder *founder = *state;

    list_both(founder);
    uint64_t began_ns = uv_hrtime();
    begin(founder);
    founder->party->count = OTHER;
    party_start(founder->party, OTHER);
    WAIT_FOR(founder->party, atomic_load(&founder->done));
    assert_int_equal(founder->identity.member_count, 2);
    assert_true(uv_hrtime() - began_ns >= QUIET_MS * 1000000ull);
}

static void single_node_creates_a_cluster_of_one(void **state)
{
    struct founder *founder = *state;

    begin(founder);
    WAIT_FOR(founder->party, atomic_load(&founder->done));
    assert_int_equal(founder->identity.member_count, 1);
}

// Starts a member of an existing cluster, which knows the new node by an earlier incarnation.
static void start_member(struct founder *founder, uint16_t node)
{
    struct member *member = &founder->party->members[node];

    memcpy(member->hello.cluster, "the old cluster", sizeof member->hello.cluster);
    party_start(founder->party, node);
    memcpy(member->others[0].incarnation, "lost", 4);
    party_tell(founder->party, node);
}

static void give_genesis(struct founder *founder, struct member *member)
{
    struct identity identity = {
        .node = member->node,
        .founder_count = 1,
        .founders = {7},
        .member_count = 2,
        .members = {{.node = 1, .address = founder->self},
                    {.node = member->node, .address = member->hello.address}}};
    struct buffer frame = {0};
    struct genesis genesis;

    memcpy(identity.cluster, member->hello.cluster, sizeof identity.cluster);
    memcpy(identity.members[0].incarnation, founder->identity.incarnation,
           sizeof founder->identity.incarnation);
    genesis_of(&identity, &genesis);
    genesis_encode(&genesis, &frame);
    peers_send(member->peers, 1, PEER_CONTROL, frame.data, frame.length);
    buffer_deinit(&frame);
}

// Lets member `node` act as if its cluster had registered the new node's incarnation, and send the
// genesis.
static void offer_to_let_in(struct founder *founder, uint16_t node)
{
    struct party *party = founder->party;
    struct member *member = &party->members[node];

    memcpy(member->others[0].incarnation, founder->identity.incarnation,
           sizeof founder->identity.incarnation);
    party_tell(party, node);
    WAIT_FOR(party, party_connected(party, node, 1));
    give_genesis(founder, member);
}

// Returns whether the new node has joined, and resends the genesis if not. The new node reconnects
// at times, and a real member sends the genesis over each new connection.
static bool is_let_in(struct founder *founder, uint16_t node)
{
    if (!atomic_load(&founder->done))
        give_genesis(founder, &founder->party->members[node]);
    return atomic_load(&founder->done);
}

// Admits the new node to the member's cluster, which ends its wait and its thread.
static void let_in(struct founder *founder, uint16_t node)
{
    const struct member *member = &founder->party->members[node];

    offer_to_let_in(founder, node);
    WAIT_FOR(founder->party, is_let_in(founder, node));
    assert_memory_equal(founder->identity.cluster, member->hello.cluster,
                        sizeof founder->identity.cluster);
}

static void node_that_a_cluster_dials_creates_no_cluster(void **state)
{
    struct founder *founder = *state;
    struct party *party = founder->party;

    list_both(founder);
    begin(founder);
    start_member(founder, SURVIVOR);
    WAIT_FOR(party, says(founder, "node 3, at 127."));
    assert_true(says(founder, "\"A data directory is lost\" in docs/troubleshooting.md"));
    party_start(party, OTHER); // also new, but node 1 refuses it
    party_run_for(party, 300);
    assert_false(party_connected(party, OTHER, 1));
    assert_false(atomic_load(&founder->done));
    let_in(founder, SURVIVOR);
}

// Otherwise the new nodes could create a cluster as soon as the last of them starts.
static void node_that_a_cluster_dials_disconnects_from_new_nodes(void **state)
{
    struct founder *founder = *state;
    struct party *party = founder->party;

    list_both(founder);
    list_node(founder, ABSENT);
    begin(founder);
    party_start(party, OTHER);
    WAIT_FOR(party, party_connected(party, OTHER, 1));
    start_member(founder, SURVIVOR);
    WAIT_FOR(party, says(founder, "node 3, at 127."));
    WAIT_FOR(party, !party_connected(party, OTHER, 1));
    let_in(founder, SURVIVOR);
}

// The node was the first of a cluster that has grown since, and is started with its original
// options.
static void single_node_that_a_cluster_dials_creates_no_cluster(void **state)
{
    struct founder *founder = *state;

    begin(founder);
    start_member(founder, SURVIVOR);
    WAIT_FOR(founder->party, says(founder, "node 3, at 127."));
    party_run_for(founder->party, 2500);
    assert_false(atomic_load(&founder->done));
    let_in(founder, SURVIVOR);
}

// Restarts the member as if the operator had restored a new cluster from its directory.
static void restore_member(struct founder *founder, uint16_t node)
{
    struct member *member = &founder->party->members[node];

    party_kill(founder->party, node);
    memcpy(member->hello.cluster, "the new cluster", sizeof member->hello.cluster);
    party_start(founder->party, node);
}

static void node_joins_a_cluster_restored_from_the_one_that_dialled_it(void **state)
{
    struct founder *founder = *state;

    list_both(founder);
    begin(founder);
    start_member(founder, OTHER);
    WAIT_FOR(founder->party, says(founder, "has an empty data directory: waiting to be admitted"));
    restore_member(founder, OTHER);
    let_in(founder, OTHER);
}

static void node_joins_no_other_cluster_while_the_old_one_dials_it(void **state)
{
    struct founder *founder = *state;

    list_both(founder);
    begin(founder);
    start_member(founder, SURVIVOR);
    WAIT_FOR(founder->party, says(founder, "node 3, at 127."));
    start_member(founder, OTHER);
    WAIT_FOR(founder->party, says(founder, "has an empty data directory: waiting to be admitted"));
    restore_member(founder, OTHER);
    offer_to_let_in(founder, OTHER);
    party_run_for(founder->party, 300);
    assert_false(atomic_load(&founder->done));
    restore_member(founder, SURVIVOR);
    let_in(founder, OTHER);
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
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
