// SPDX-License-Identifier: Apache-2.0
// Runs the daemon's voter rules on each leader, like server/members/voter_change.c but without its
// thread. The rules see the true condition of every node, and their clock runs faster because a run
// is short. Members get random preferred roles.
#include "tests/sim/voter_changes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "server/members/registration.h"
#include "server/members/voter_rules.h"
#include "tests/sim/epochs.h"
#include "tests/sim/faults.h"
#include "tests/sim/network.h"
#include "tests/sim/checks/oracle.h"

enum {
    CLOCK_SPEEDUP = 20,     // speed of the rules' clock, relative to the node's
    LAG_SLOTS = 50,         // a node that lags by more is not caught up
    ROLE_CHANGE_EVERY = 40, // one check in so many sets a preferred role
};

#define LOOK_NS            (20 * MILLISECOND_NS)
#define RETRY_NS           (2 * MILLISECOND_NS) // after the driver has refused a change
#define REPLACE_AFTER_NS   (10 * SECOND_NS)     // on the rules' clock
#define COMMAND_TIMEOUT_NS SECOND_NS

struct membership {
    struct registration *registration;
    struct voter_rules_watch watch;
    struct ballot ballot; // the ballot that `watch` belongs to
};

// ---- Commands -----------------------------------------------------------------------------------

static void port_submit(void *context, struct submission *submission)
{
    struct node *node = context;

    submission->deadline_ns = node_time(node).monotonic_ns + COMMAND_TIMEOUT_NS;
    oracle_proposed(node->world, submission->command);
    replica_submit(node->replica, submission);
}

static bool port_leads(void *context)
{
    return ((struct node *)context)->status.serving;
}

static void forget(struct submission *submission, enum error error, struct blob *result)
{
    (void)error;
    blob_unref(result);
    blob_unref(submission->command);
    free(submission);
}

static void wish(struct node *node, uint16_t about, enum preferred_role wish)
{
    struct submission *submission = memory_zalloc(sizeof *submission);
    struct op op = {.type = OP_MEMBER_WISH,
                    .member = {.node = about, .wish = (uint8_t)wish, .address = ""}};
    const struct command command = {.op_count = 1};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, &op);
    submission->command = blob_copy(encoded.data, encoded.length);
    submission->complete = forget;
    buffer_deinit(&encoded);
    world_log(node->world, node, "preferred role %d for n%u", (int)wish, about);
    port_submit(node, submission);
}

// ---- Members ------------------------------------------------------------------------------------

// Admits the lowest node that was never a member. The cluster assigns numbers in order, and they
// must match those that the simulated nodes already have.
static void admit_next(struct node *node, const struct members *members)
{
    const struct world *world = node->world;
    char address[MEMBER_ADDRESS_MAX];
    uint16_t next = 1;

    while (next <= world->swarm.nodes &&
           (members_find(members, next) != NULL || members_has_left(members, next)))
        next++;
    if (next > world->swarm.nodes || members->last == 0)
        return;
    struct joiner joiner = {.wish = next, .address = address};
    memset(joiner.incarnation, next, sizeof joiner.incarnation);
    snprintf(address, sizeof address, "n%u:%d", (unsigned)next, PEER_PORT_DEFAULT);
    registration_join(node->membership->registration, &joiner);
}

// Sometimes sets the preferred role of a random member. In mode quiet no member leaves, because its
// requests would then fail.
static void maybe_set_role(struct node *node, const struct members *members)
{
    struct choice_stream *choices = choices_of(node->world);

    if (members->count == 0 || choose(choices, ROLE_CHANGE_EVERY) != ROLE_CHANGE_EVERY - 1)
        return;
    uint16_t about = members->row[choose(choices, (uint32_t)members->count)].node;
    wish(node, about,
         (enum preferred_role)choose(choices, node->world->mode == MODE_QUIET ? MEMBER_LEAVES
                                                                              : MEMBER_LEAVES + 1));
}

// The cluster must not depend on the disk of a node that has left.
static void wipe_departed(struct world *world, const struct members *members)
{
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        if (members_has_left(members, world->nodes[i].id))
            faults_wipe(&world->nodes[i]);
    }
}

// ---- Voter changes ------------------------------------------------------------------------------

static bool is_fit(const struct node *node, const struct node *other)
{
    uint64_t now_ns = node->world->now_ns;

    return other->up && !other->damaged && other->paused_until_ns <= now_ns &&
           other->stuck_until_ns <= now_ns &&
           network_passes(node->world, other->index, node->index) &&
           other->status.applied + LAG_SLOTS >= node->status.applied;
}

static void see(struct node *node)
{
    struct membership *own = node->membership;
    struct voter_rules_observation sights[NODES_MAX];
    size_t count = node->world->swarm.nodes;

    if (ballot_compare(own->ballot, node->status.ballot) != 0)
        own->watch = (struct voter_rules_watch){0};
    own->ballot = node->status.ballot;
    for (size_t i = 0; i < count; i++) {
        const struct node *other = &node->world->nodes[i];
        sights[i] =
            (struct voter_rules_observation){.node = other->id, .caught_up = is_fit(node, other)};
    }
    voter_rules_observe(&own->watch, sights, count, node_time(node).monotonic_ns * CLOCK_SPEEDUP);
}

// A majority of the new voters must be able to vote, so that the cluster can continue.
static void check_next(struct node *node, const struct paxos_members *next)
{
    size_t fit = 0;

    for (size_t i = 0; i < next->count; i++)
        fit += is_fit(node, &node->world->nodes[next->node[i] - 1]);
    if (2 * fit <= next->count)
        world_fail(node->world, SIM_CORRECTNESS, "voters",
                   "node %u proposes %u voters, but only %zu of them can vote", node->id,
                   next->count, fit);
}

static bool change(struct node *node, const struct paxos_members *next,
                   const struct state_position *position)
{
    const struct paxos_change change = {.slot = position->applied, .members = *next};

    check_next(node, next);
    if (!epochs_end(node, position->members.epoch, &change))
        return false;
    node->membership->watch = (struct voter_rules_watch){0};
    return true;
}

static void read_state(struct node *node, struct members *members, struct state_position *position)
{
    struct view *view;

    ASSERT(view_open(node->state, &view) == ERROR_OK);
    *position = *view_position(view);
    ASSERT(view_members(view, members) == ERROR_OK);
    view_close(view);
}

void voter_changes_executed(struct node *node)
{
    struct state_position position;
    struct members members;

    if (node->membership == NULL)
        return;
    read_state(node, &members, &position);
    if (!members_has_left(&members, node->id))
        return;
    node->retired = true;
    replica_retire(node->replica);
}

// Applies the rules once. Returns the delay until the next check.
static uint64_t apply_rules(struct node *node)
{
    struct membership *own = node->membership;
    struct voter_rules_view view = {.replace_after_ns = REPLACE_AFTER_NS};
    struct state_position position;
    struct voter_rules_step step;
    struct members members;

    registration_read(own->registration, node->live);
    registration_tick(own->registration, NULL);
    read_state(node, &members, &position);
    wipe_departed(node->world, &members);
    admit_next(node, &members);
    maybe_set_role(node, &members);
    see(node);
    voter_rules_compare(&own->watch, &members, &view);
    voter_rules_decide(&view, &step);
    if (step.verdict == VOTER_RULES_DISMISSES)
        registration_dismiss(own->registration, step.node);
    node_wake(node);
    return step.verdict == VOTER_RULES_CHANGES && !change(node, &step.next, &position) ? RETRY_NS
                                                                                       : LOOK_NS;
}

void voter_changes_on_look(struct world *world, struct event *event)
{
    uint64_t next_ns = LOOK_NS;

    (void)event;
    if (world->healing)
        return;
    for (size_t i = 0; i < world->swarm.nodes; i++) {
        struct node *node = &world->nodes[i];
        if (!node->up || node->paused_until_ns > world->now_ns || !node->status.serving)
            continue;
        uint64_t again_ns = apply_rules(node);
        if (again_ns < next_ns)
            next_ns = again_ns;
    }
    world_schedule(world, next_ns, (struct event){.kind = EVENT_VOTER_RULES, .node = NODE_NONE});
}

// ---- Start and stop -----------------------------------------------------------------------------

void membership_start(struct node *node)
{
    const struct registration_ports ports = {
        .context = node, .submit = port_submit, .leads = port_leads};
    struct host_port self = {.port = PEER_PORT_DEFAULT};
    struct peer_list list = {0};

    if (!node->world->swarm.uses_voter_rules)
        return;
    snprintf(self.host, sizeof self.host, "n%u", node->id);
    for (uint16_t i = 1; i <= node->world->swarm.voters; i++) {
        struct peer_entry *entry = &list.entries[list.count++];
        *entry = (struct peer_entry){.node = i, .port = PEER_PORT_DEFAULT};
        snprintf(entry->host, sizeof entry->host, "n%u", i);
    }
    node->membership = memory_zalloc(sizeof *node->membership);
    node->membership->registration = registration_new(&node->identity, &list, &self, &ports);
}

void membership_stop(struct node *node)
{
    if (node->membership == NULL)
        return;
    registration_free(node->membership->registration);
    free(node->membership);
    node->membership = NULL;
}
