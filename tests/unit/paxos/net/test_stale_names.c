// SPDX-License-Identifier: Apache-2.0
// Node 1 knows node 2 by a name, and node 3 has the same port as node 2 at another address. Every
// connection comes from 127.0.0.1, so that address is the source of node 2.
#include <dlfcn.h>
#include <netdb.h>
#include <stdatomic.h>
#include <string.h>

#include "tests/unit/cmocka_test.h"
#include "tests/unit/paxos/net/party.h"

static const char *_Atomic named; // the address of two.example; NULL: it has none

// The parameters of the declaration have reserved names.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                struct addrinfo **found)
{
    __typeof__(getaddrinfo) *real;
    void *symbol = dlsym(RTLD_NEXT, "getaddrinfo");

    memcpy(&real, &symbol, sizeof real);
    if (strcmp(host, "two.example") == 0 && (hints->ai_flags & AI_NUMERICHOST) == 0)
        host = named;
    return host != NULL ? real(host, port, hints, found) : EAI_AGAIN;
}

// Starts a node that dials no other.
static void start_alone(struct party *party, uint16_t node, const char *host, uint16_t port)
{
    struct member *member = &party->members[node];

    member->self = (struct peer_address){.node = node, .host = host, .port = port};
    member->hello.incarnation[0] = (uint8_t)node;
    party->count = 0;
    party_start(party, node);
    party->count = PARTY_MAX;
}

static void add(struct party *party, uint16_t node, uint16_t other, const char *host)
{
    struct member *member = &party->members[node];

    member->others[member->other_count++] =
        (struct peer_address){.node = other, .host = host, .port = party->members[other].self.port};
    party_tell(party, node);
}

// The node at 127.0.0.1 chooses the shared port, because other programs use many ports there.
static void start(struct party *party, const char *two, const char *three)
{
    if (strcmp(two, "127.0.0.1") == 0) {
        start_alone(party, 2, two, 0);
        start_alone(party, 3, three, party->members[2].self.port);
    } else {
        start_alone(party, 3, three, 0);
        start_alone(party, 2, two, party->members[3].self.port);
    }
    start_alone(party, 1, "127.0.0.1", 0);
    add(party, 1, 2, "two.example");
    add(party, 1, 3, three);
    add(party, 3, 1, "127.0.0.1");
}

static void a_stale_name_may_lead_to_a_node_that_refuses(void **state)
{
    struct party *party = *state;

    named = "127.0.0.2";
    start(party, "127.0.0.1", named);
    add(party, 3, 2, "127.0.0.1");
    WAIT_FOR(party, party_refusal(party, 1, 2)[0] != '\0');
    add(party, 2, 1, "127.0.0.1");
    WAIT_FOR(party, party_connected(party, 1, 2));
    WAIT_FOR(party, party_refusal(party, 1, 2)[0] == '\0'); // another channel can be refused later
}

// Node 3 does not know node 2, so it leaves the hello unanswered.
static void a_stale_name_may_lead_to_a_node_that_never_answers(void **state)
{
    struct party *party = *state;

    named = "127.0.0.2";
    start(party, "127.0.0.1", named);
    WAIT_FOR(party, party_connected(party, 1, 3));
    add(party, 2, 1, "127.0.0.1");
    WAIT_FOR(party, party_connected(party, 1, 2));
}

static void a_wrong_source_is_not_reported_and_does_not_starve_the_name(void **state)
{
    struct party *party = *state;

    named = NULL;
    start(party, "127.0.0.2", "127.0.0.1");
    add(party, 3, 2, "127.0.0.2");
    add(party, 2, 1, "127.0.0.1");
    WAIT_FOR(party, party->members[2].ups[1][PEER_CONTROL] > 0 && party_connected(party, 3, 1));
    party_run_for(party, 300);
    assert_string_equal(party_refusal(party, 1, 2), "");
    assert_string_equal(party_refusal(party, 3, 1), "");
    named = "127.0.0.2";
    WAIT_FOR(party, party_connected(party, 1, 2));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, party_setup, party_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_stale_name_may_lead_to_a_node_that_refuses),
        TEST(a_stale_name_may_lead_to_a_node_that_never_answers),
        TEST(a_wrong_source_is_not_reported_and_does_not_starve_the_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
