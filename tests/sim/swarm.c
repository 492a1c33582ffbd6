// SPDX-License-Identifier: Apache-2.0
// Swarm testing: each seed chooses its own limits and its own mix of faults, in which some faults
// are absent and others frequent.
#include <inttypes.h>
#include <string.h>

#include "storage/state/history.h"
#include "storage/state/quota.h"
#include "storage/state/session.h"
#include "tests/sim/trigger.h"
#include "tests/sim/distance.h"
#include "tests/sim/faults.h"
#include "tests/sim/clients/workload.h"

static const struct {
    uint32_t weight;
    bool alone;
} fault_table[FAULT_COUNT] = {
#define FAULT_ROW(NAME, name, weight, alone) {weight, alone},
    FAULTS(FAULT_ROW)
#undef FAULT_ROW
};

_Static_assert((int)FAULT_COUNT <=
                   (int)(sizeof((struct swarm *)0)->fault_weights / sizeof(uint32_t)),
               "the swarm has a weight for every fault");

// Returns 0 in two seeds of three, otherwise a probability of up to `most` per million.
static uint32_t sometimes(struct world *world, uint32_t most)
{
    if (choose(&world->choices, 3) < 2)
        return 0;
    return 1 + choose(&world->choices, most);
}

static void draw_watching(struct world *world)
{
    static const uint64_t zxids[] = {100000, 10, 20, 100};
    static const uint64_t bytes[] = {32 << 20, 32 << 20, 2000, 10000};
    struct choice_stream *choices = &world->choices;
    struct swarm *swarm = &world->swarm;

    swarm->watchers = choose(choices, 5);
    swarm->history_zxids = zxids[choose(choices, 4)];
    swarm->history_bytes = bytes[choose(choices, 4)];
    swarm->notify_ns = (choose(choices, 2) == 0 ? 100 : 5000) * MICROSECOND_NS;
    swarm->history_data = choose(choices, 2) == 0 ? 64 << 10 : 60;
}

// Enables changes of the voters, and makes sure that at least one node does not vote yet.
static void draw_changes(struct world *world)
{
    static const uint64_t longest_ms[] = {100, 1000, 3000};
    struct choice_stream *choices = &world->choices;
    struct swarm *swarm = &world->swarm;

    if (swarm->nodes == swarm->voters)
        swarm->nodes += 1 + choose(choices, 2);
    swarm->change_ns = choose_between(choices, 10, longest_ms[choose(choices, 3)]) * MILLISECOND_NS;
    if (world->mode == MODE_QUIET)
        swarm->change_ns += 2 * SECOND_NS;
}

static void draw_limits(struct world *world, size_t nodes)
{
    static const uint32_t windows[] = {PAXOS_WINDOW, 4, 4, 8, 16, 64};
    static const uint32_t retained[] = {0, 1, 1, 2, 4, 32};
    static const uint64_t longest_delays_us[] = {3000, 3000, 3000, 30000};
    static const uint64_t longest_heartbeats_ms[] = {200, 40};
    static const uint64_t longest_pauses_ms[] = {100, 10};
    static const uint64_t longest_bulk_ms[] = {1, 10, 300};
    struct choice_stream *choices = &world->choices;
    struct swarm *swarm = &world->swarm;
    static const uint8_t sizes[] = {3, 1, 2, 3, 4, 5, 5, 7, 3, 6, 3, 3, 2, 5};

    swarm->voters = nodes != 0 ? nodes : sizes[choose(choices, sizeof sizes)];
    swarm->nodes = swarm->voters;
    if (choose(choices, 5) == 4)
        swarm->nodes += 1 + choose(choices, 2);
    if (choose(choices, 2) == 1 || world->members)
        draw_changes(world);
    swarm->clients = choose_between(choices, 1, 8);
    swarm->keys = choose_between(choices, 1, 6);
    swarm->faults_ns = choose_between(choices, 1, 5) * SECOND_NS;
    swarm->window = windows[choose(choices, sizeof windows / sizeof windows[0])];
    swarm->retain = retained[choose(choices, sizeof retained / sizeof retained[0])];
    swarm->heartbeat_us =
        choose_between(choices, 10, longest_heartbeats_ms[choose(choices, 2)]) * 1000;
    swarm->retransmit_us = choose_between(choices, 20, 200) * 1000;
    swarm->round_us = choose(choices, 2) * choose_between(choices, 1, 20) * 500;
    swarm->segment_bytes = (2u << 20) << choose(choices, 2);
    if (world->mode == MODE_QUIET)
        swarm->segment_bytes = 16u << 20; // so that no node needs a checkpoint to catch up
    if (world->mode != MODE_QUIET && choose(choices, 2) == 0)
        swarm->entries_max = 1 + choose(choices, 40);
    swarm->think_ns =
        choose_between(choices, 1, longest_pauses_ms[choose(choices, 2)]) * MILLISECOND_NS;
    swarm->request_timeout_ns = choose_between(choices, 200, 3000) * MILLISECOND_NS;
    swarm->delay_least_ns = choose_between(choices, 20, 1000) * MICROSECOND_NS;
    swarm->delay_ns =
        choose_between(choices, 10, longest_delays_us[choose(choices, 4)]) * MICROSECOND_NS;
    swarm->bulk_ns =
        choose_between(choices, 1, longest_bulk_ms[choose(choices, 3)]) * MILLISECOND_NS;
    swarm->probes = sometimes(world, 500000);
    swarm->work_ns = choose(choices, 3) == 2 ? 0 : SECOND_NS;
    swarm->flush_ns = choose_between(choices, 20, 3000) * MICROSECOND_NS;
    swarm->apply_ns = choose_between(choices, 10, 1000) * MICROSECOND_NS;
    swarm->checkpoints = sometimes(world, 300000);
    swarm->disk_replacements = 600000;
    if (choose(choices, 2) == 1)
        swarm->reserve = 1 + choose(choices, 200000);
    if (choose(choices, 3) != 0)
        swarm->sessions = 50000 + choose(choices, 750000);
    swarm->abandons = 25000;
    swarm->timeout_ms = SESSION_TIMEOUT_MIN_MS + choose(choices, 1000);
    draw_watching(world);
    swarm->waits_for_expiry = choose(choices, 3) == 2;
}

static void add_fault(struct swarm *swarm, enum fault_kind kind, uint32_t times)
{
    if (swarm->nodes > 1 || fault_table[kind].alone)
        swarm->fault_weights[kind] = times * fault_table[kind].weight;
}

// Conditions that make a run slow, or leave room for little else. Where one is possible, one seed
// in `seeds` has it. With --strain, the seed's number selects one of the two instead.
enum strain { STRAIN_DISKS, STRAIN_LINKS, STRAINS };

static bool strained(struct world *world, enum strain strain, uint32_t seeds)
{
    bool drawn = choose(&world->choices, seeds) == seeds - 1;

    return world->strain ? world->seed % STRAINS == strain : drawn;
}

// Gives each node one uplink for all its traffic except heartbeats, with at least the bandwidth
// that the core expects. Requests get longer timeouts, because their data queues there. Reads wait
// only for slots that are already decided.
static void draw_uplink(struct world *world)
{
    enum { NARROWEST = 6000, WIDEST = 16000, LINK_LEAST = 1500, ROUNDS = 3 };
    struct swarm *swarm = &world->swarm;
    uint64_t bytes_per_ms = choose_between(&world->choices, NARROWEST, WIDEST);

    if (swarm->nodes == 1)
        return;
    if (bytes_per_ms < LINK_LEAST * (swarm->nodes - 1))
        bytes_per_ms = LINK_LEAST * (swarm->nodes - 1);
    // To send one byte to each peer.
    uint64_t link_ns = MILLISECOND_NS * (swarm->nodes - 1) / bytes_per_ms;
    swarm->uplink_bytes_per_ms = bytes_per_ms;
    swarm->strain_ns += ROUNDS * swarm->clients * WORKLOAD_LARGE_MAX * link_ns;
    swarm->read_strain_ns += PAXOS_WINDOW_BYTES_MAX * link_ns;
}

// Enables values so large that byte limits are reached before entry limits. Few seeds have them,
// because they are slow.
static void draw_large(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    if (swarm->floods > 0 || !strained(world, STRAIN_LINKS, 60))
        return;
    swarm->large = 20000 + choose(&world->choices, 180000);
    swarm->segment_bytes = 16u << 20;
    if (choose(&world->choices, 2) == 1)
        draw_uplink(world);
}

// The last node starts several seconds late, and must catch up while the links stay saturated.
static void draw_late_node(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    swarm->away_ns = choose_between(&world->choices, 3, 8) * SECOND_NS;
    swarm->change_ns = 0;       // the other nodes must remain a quorum
    swarm->read_strain_ns *= 2; // catch-up data doubles the backlog
    swarm->strain_ns *= 3;      // bulk gets a third of the links during the catch-up
}

// The last node is a follower behind a narrow link, and a client holds a lock there before the load
// begins. If the link can carry a value in time, all clients use that node. Otherwise it lags
// further and further, and only the holder stays.
static void draw_narrow_link(struct world *world, bool in_step)
{
    struct swarm *swarm = &world->swarm;

    swarm->narrow_bytes_per_ms = in_step ? choose_between(&world->choices, NARROW_IN_STEP, 2500)
                                         : choose_between(&world->choices, 100, 300);
    swarm->strain_ns *= 4;      // bulk runs at the rate of that link
    swarm->away_ns = SECOND_NS; // so that another node leads
    swarm->large_from_ns = 3 * SECOND_NS;
    swarm->faults_ns += 3 * SECOND_NS;
    swarm->change_ns = 0;
    swarm->nodes = swarm->voters;
    swarm->lock_clients = 3;
    swarm->locks_last = true;
    // The node joins only if the entries that it lacks are still in the leader's memory. With fewer
    // than the daemon keeps, it may not have joined when its clients arrive.
    if (in_step)
        swarm->retain = 0;
}

// Makes the clients saturate the uplinks.
static void draw_full_links(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    // A single voter waits for no peer, so no link could keep up with it.
    if (!strained(world, STRAIN_LINKS, 60) || swarm->voters == 1)
        return;
    swarm->large = 1000000;
    swarm->checkpoints = 0; // no node needs one in a quiet cluster
    swarm->clients = choose_between(&world->choices, 8, 20);
    swarm->sessions = 100000;
    swarm->faults_ns += 6 * SECOND_NS;
    swarm->think_ns = MILLISECOND_NS;
    swarm->heartbeat_us = choose_between(&world->choices, 50, 200) * 1000;
    draw_uplink(world);
    // The other nodes must form a quorum without the last one. These seeds are slow, so their
    // number selects the case, and a few of them cover all cases.
    uint64_t kind = world->seed / STRAINS % 4;
    if (kind == 0 && swarm->nodes > 2)
        draw_late_node(world);
    else if ((kind == 1 || kind == 2) && swarm->voters > 2)
        draw_narrow_link(world, kind == 1);
}

// Makes every flush on every disk slow, for the whole run.
static void draw_slow_disks(struct world *world)
{
    enum { HEARTBEATS_MAX = 30, FLUSHES = 10 };
    struct swarm *swarm = &world->swarm;

    if (!strained(world, STRAIN_DISKS, 30) || swarm->locks_last)
        return;
    swarm->flush_least_ns =
        choose_between(&world->choices, 1, HEARTBEATS_MAX) * swarm->heartbeat_us * MICROSECOND_NS;
    if (swarm->flush_least_ns > 2 * SECOND_NS)
        swarm->flush_least_ns = 2 * SECOND_NS;
    swarm->strain_ns += FLUSHES * swarm->flush_least_ns;
    swarm->read_strain_ns += FLUSHES * swarm->flush_least_ns;
}

// Enables bursts of commands, usually with the largest window.
static void draw_floods(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    swarm->floods = 1 + choose(&world->choices, 4);
    if (choose(&world->choices, 4) != 0)
        swarm->window = PAXOS_WINDOW;
}

// Raises the number of voters to four. Their quorum has three promises, so the best one can arrive
// between the other two.
static void add_voters(struct swarm *swarm)
{
    swarm->nodes += 4 - swarm->voters;
    swarm->voters = 4;
}

// Keeps requests in flight at all times: many clients, short pauses and short timeouts.
static void hurry(struct world *world, uint64_t think_ns)
{
    world->swarm.clients = choose_between(&world->choices, 6, 12);
    world->swarm.think_ns = think_ns;
    world->swarm.request_timeout_ns = choose_between(&world->choices, 50, 300) * MILLISECOND_NS;
}

// Leaders are paused or deposed without noticing, while clients rely on their renewals.
static void draw_sessions(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    memset(swarm->fault_weights, 0, sizeof swarm->fault_weights);
    if (choose(&world->choices, 3) == 2)
        swarm->nodes = swarm->voters = 1 + choose(&world->choices, 2);
    add_fault(swarm, FAULT_DEPOSE, 4);
    add_fault(swarm, FAULT_DISK_STUCK, 4);
    add_fault(swarm, FAULT_PAUSE, 2);
    swarm->fault_interval_ns = choose_between(&world->choices, 200, 1000) * MILLISECOND_NS;
    swarm->faults_ns = choose_between(&world->choices, 3, 6) * SECOND_NS;
    swarm->heartbeat_us = choose_between(&world->choices, 10, 60) * 1000;
    swarm->sessions = 900000;
    swarm->timeout_ms = SESSION_TIMEOUT_MIN_MS;
    swarm->abandons = 200000;
    swarm->clients = choose_between(&world->choices, 6, 12);
    swarm->think_ns = choose_between(&world->choices, 10, 100) * MILLISECOND_NS;
    swarm->request_timeout_ns = choose_between(&world->choices, 500, 3000) * MILLISECOND_NS;
    swarm->loss = swarm->corruption = 0;
}

// Followers lag beyond the start of the journal, on disks that hang or are full.
static void draw_checkpoints(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    add_fault(swarm, FAULT_DEPOSE, 2);
    add_fault(swarm, FAULT_PARTITION, 2);
    add_fault(swarm, FAULT_DISK_STUCK, 4);
    add_fault(swarm, FAULT_DISK_FULL, 4);
    add_fault(swarm, FAULT_STALL, 2);
    add_fault(swarm, FAULT_KILL, 1);
    swarm->fault_interval_ns = choose_between(&world->choices, 50, 300) * MILLISECOND_NS;
    swarm->entries_max = choose_between(&world->choices, 1, 5);
    swarm->retain = 1;
    swarm->checkpoints = 500000;
    swarm->bulk_ns = choose_between(&world->choices, 1, 20) * MILLISECOND_NS;
    swarm->clients = choose_between(&world->choices, 4, 8);
    swarm->think_ns = choose_between(&world->choices, 1, 5) * MILLISECOND_NS;
}

// Epochs end while nodes die, are cut off or miss the message, so followers miss whole epochs.
static void draw_members(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    if (swarm->change_ns == 0)
        draw_changes(world);
    swarm->change_ns = choose_between(&world->choices, 5, 200) * MILLISECOND_NS;
    add_fault(swarm, FAULT_TRIGGER, 4);
    add_fault(swarm, FAULT_DEPOSE, 1);
    swarm->fault_interval_ns = choose_between(&world->choices, 10, 200) * MILLISECOND_NS;
    swarm->flush_ns = choose_between(&world->choices, 20, 20000) * MICROSECOND_NS;
    swarm->heartbeat_us = choose_between(&world->choices, 10, 60) * 1000;
}

// Combinations of faults are rare if each is chosen independently, so some seeds have a theme.
static void draw_theme(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    swarm->theme = (uint8_t)(choose(&world->choices, THEME_COUNT + 1) % THEME_COUNT);
    switch (swarm->theme) {
    case THEME_ELECTIONS: // badly timed campaigns, with replays of old messages
        add_fault(swarm, FAULT_TRANSFER, 10);
        swarm->fault_interval_ns = choose_between(&world->choices, 10, 100) * MILLISECOND_NS;
        add_fault(swarm, FAULT_TRIGGER, 1);
        if (swarm->voters < 4)
            add_voters(swarm);
        hurry(world, MILLISECOND_NS);
        swarm->loss = choose(&world->choices, 300000);
        swarm->replays = 1000000;
        swarm->flush_ns = choose_between(&world->choices, 1, 30) * MILLISECOND_NS;
        swarm->heartbeat_us = choose_between(&world->choices, 20, 300) * 1000;
        break;
    case THEME_READS: // reads at deposed leaders
        add_fault(swarm, FAULT_DEPOSE, 4);
        add_fault(swarm, FAULT_STALL, 2);
        add_fault(swarm, FAULT_REPLAY, 4);
        swarm->probes = 1000000;
        swarm->replays = 1000000;
        hurry(world, 5 * MILLISECOND_NS);
        break;
    case THEME_LEARNING: // lagging followers with conflicting entries and slow disks
        swarm->forced_catch_ups = 1000000;
        add_fault(swarm, FAULT_DEPOSE, 2);
        add_fault(swarm, FAULT_DISK_STUCK, 4);
        swarm->retain = 1;
        swarm->flush_ns = choose_between(&world->choices, 1, 30) * MILLISECOND_NS;
        draw_floods(world);
        break;
    case THEME_SESSIONS:
        draw_sessions(world);
        break;
    case THEME_CHECKPOINTS:
        draw_checkpoints(world);
        break;
    case THEME_MEMBERS:
        draw_members(world);
        break;
    default:
        break;
    }
}

static void draw_faults(struct world *world)
{
    struct choice_stream *choices = &world->choices;
    struct swarm *swarm = &world->swarm;

    swarm->segment_bytes = PAXOS_WINDOW_BYTES_MAX / 2; // without a quorum, commands pile up
    swarm->loss = sometimes(world, 200000);
    swarm->duplicates = sometimes(world, 300000);
    swarm->late_duplicates = sometimes(world, 500000);
    swarm->reorders = choose(choices, 3) == 2;
    swarm->corruption = sometimes(world, 20000);
    swarm->slow_flush = sometimes(world, 50000);
    swarm->fault_interval_ns = choose_between(choices, 30, 1000) * MILLISECOND_NS;
    if (choose(choices, 4) == 3) // very frequent faults
        swarm->fault_interval_ns /= 20;
    for (unsigned i = 0; i < FAULT_COUNT; i++) {
        if (choose(choices, 2) == 1)
            add_fault(swarm, (enum fault_kind)i, 1);
    }
    swarm->replays = sometimes(world, 1000000);
    swarm->forced_catch_ups = sometimes(world, 1000000);
    draw_theme(world);
    trigger_draw(world);
    draw_large(world);
}

// Adds lock clients, unless the seed is strained, because their timeouts are only seconds. Half of
// these seeds execute slowly, so that a node may still show the next entry in the queue after it
// has ended.
static void draw_locks(struct world *world)
{
    struct swarm *swarm = &world->swarm;

    if (swarm->strain_ns > 0)
        return;
    swarm->lock_clients = 3;
    if (world->seed % 16 == 5)
        return;
    swarm->apply_ns = 20 * MILLISECOND_NS;
    swarm->notify_ns = 100 * MICROSECOND_NS;
}

// Tenants send many requests. Kept histories are short, and quotas are counted in small steps, so
// that other commands run between the steps.
static void draw_tenants(struct world *world)
{
    static const uint32_t lengths[] = {PAST_CHANGES_MAX, 1, 5, 20};
    struct swarm *swarm = &world->swarm;

    swarm->tenants = 800000;
    swarm->sessions /= 4;
    swarm->clients = 8;
    swarm->faults_ns += 2 * SECOND_NS;
    if (swarm->think_ns > 3 * MILLISECOND_NS)
        swarm->think_ns = 3 * MILLISECOND_NS;
    swarm->past_changes = lengths[world->seed / 8 % 4];
    swarm->quota_step = 1 + (uint32_t)(world->seed / 32 % 4);
}

void swarm_draw(struct world *world, size_t nodes)
{
    draw_limits(world, nodes);
    if (world->mode == MODE_QUIET) {
        world->swarm.faults_ns += 2 * SECOND_NS;
        world->swarm.request_timeout_ns += 2 * SECOND_NS;
        // A lagging node must catch up before requests time out.
        if (world->swarm.bulk_ns > 10 * MILLISECOND_NS)
            world->swarm.bulk_ns = 10 * MILLISECOND_NS;
        draw_full_links(world);
    }
    if (world->mode == MODE_SAFETY || world->mode == MODE_LIVENESS)
        draw_faults(world);
    if (world->mode != MODE_POWER)
        draw_slow_disks(world);
    if (world->swarm.change_ns > 0)
        world->swarm.uses_voter_rules = choose(&world->choices, 4) == 3;
    if (world->mode == MODE_POWER)
        world->swarm.power_interval_ns = choose_between(&world->choices, 3, 200) * MILLISECOND_NS;
    // These depend on the seed's number and consume no choice, so they do not affect other seeds.
    if ((world->mode == MODE_SAFETY || world->mode == MODE_LIVENESS) && world->seed % 8 == 7) {
        world->swarm.user_requests = 300000;
        world->swarm.watchers += 2;
    }
    if ((world->mode == MODE_SAFETY || world->mode == MODE_LIVENESS) &&
        (world->seed % 8 == 5 || world->locks))
        draw_locks(world);
    if (world->mode != MODE_QUIET && world->seed % 4 == 2 && world->swarm.floods == 0 &&
        world->swarm.large == 0)
        world->swarm.segment_bytes = SMALL_SEGMENT_BYTES;
    world->swarm.past_changes = PAST_CHANGES_MAX;
    world->swarm.quota_step = QUOTA_STEP_NODES;
    if (world->mode != MODE_QUIET && world->seed % 8 == 3)
        draw_tenants(world);
    distance_draw(world);
    world_log(world, NULL,
              "heartbeat_us=%" PRIu64 " large=%u uplink_bytes_per_ms=%" PRIu64
              " narrow_bytes_per_ms=%" PRIu64 " flush_least_ms=%" PRIu64,
              world->swarm.heartbeat_us, world->swarm.large, world->swarm.uplink_bytes_per_ms,
              world->swarm.narrow_bytes_per_ms, world->swarm.flush_least_ns / MILLISECOND_NS);
}
