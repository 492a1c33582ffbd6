// SPDX-License-Identifier: Apache-2.0
// The window grows while commands need less than the target time, and shrinks while they need more.
#include "server/replication/bulk/bulk_window.h"

#include "base/clock.h"
#include "base/numbers.h"

enum {
    LEAST_BYTES = 256 << 10, // of the window
    GRANT_BYTES = 64 << 10,  // see joins_newest
    TARGET_MS = 200,
    // A command needs about this many round trips and flushes even if nothing waits before it. They
    // are added to the target.
    TARGET_DELAYS = 3,
    EARLY_WEIGHT = 3, // see free_first
    PAIR_TARGETS = 3, // see allows_pair
    // The estimate of a flush grows by at most this fraction of the time that passes. So a few slow
    // flushes do not lengthen the queues.
    FLUSH_GROWTH = 32,
    // A voter is out of step if it is silent, executes nothing, or lags for so long.
    SILENT_MS = 1000,
    STALLED_MS = 1500,
    LAGGING_MS = 3000,
    // If such a voter was what limited bulk, bulk keeps this share of its rate for a while. At its
    // full speed, a short pause would leave the voter far behind.
    RETURN_PERCENT = 75,
    RETURN_MS = 30000,
    RETURN_BURST_MS = 100,
};

// ---- The other nodes ----------------------------------------------------------------------------

// Returns the node's record, or else the one that is longest unused.
static struct bulk_peer *find_peer(struct bulk_window *window, uint16_t node)
{
    struct bulk_peer *unused = &window->peers[0];

    for (struct bulk_peer *peer = window->peers; peer < window->peers + PAXOS_NODES_MAX; peer++) {
        if (peer->report.node == node)
            return peer;
        unused = peer->heard_ns < unused->heard_ns ? peer : unused;
    }
    return unused;
}

static uint64_t follow_flush(uint64_t before_ns, uint64_t flush_ns, uint64_t passed_ns)
{
    return smaller(flush_ns, before_ns + passed_ns / FLUSH_GROWTH);
}

static bool is_late(const struct bulk_peer *peer, uint64_t now_ns)
{
    return now_ns > peer->heard_ns + SILENT_MS * NS_PER_MS ||
           now_ns > peer->moved_ns + STALLED_MS * NS_PER_MS ||
           now_ns > peer->goal_ns + LAGGING_MS * NS_PER_MS;
}

// Call this when a peer that is in step has reached its goal.
static void measure_peer(const struct bulk_window *window, struct bulk_peer *peer, uint64_t now_ns)
{
    uint64_t passed_ms = (now_ns - peer->second_ns) / NS_PER_MS;

    peer->limits |= now_ns - peer->goal_ns > window->target_ns / 2;
    if (passed_ms < 1000)
        return;
    uint64_t rate = (window->passed - peer->second_passed) / passed_ms;
    peer->bytes_per_ms = peer->limits && rate >= PAXOS_BYTES_PER_US * 1000 ? rate : 0;
    peer->second_ns = now_ns;
    peer->second_passed = window->passed;
    peer->limits = false;
}

// A peer is in step again once it has reached a whole goal in time.
void bulk_window_hear(struct bulk_window *window, const struct bulk_report *report,
                      uint64_t flush_ns, paxos_slot executed, uint64_t now_ns)
{
    struct bulk_peer *peer = find_peer(window, report->node);

    if (peer->report.node != report->node)
        *peer = (struct bulk_peer){.flush_ns = flush_ns, .goal = executed, .goal_ns = now_ns};
    uint64_t shortest_ns = peer->report.round_trip_ns;
    bool late = is_late(peer, now_ns);

    peer->flush_ns = follow_flush(peer->flush_ns, flush_ns, now_ns - peer->heard_ns);
    peer->in_step = !late && (peer->in_step || report->executed >= peer->goal);
    if (report->executed >= peer->goal) {
        if (peer->in_step)
            measure_peer(window, peer, now_ns);
        peer->goal = executed;
        peer->goal_ns = now_ns;
    }
    if (report->executed > peer->report.executed || report->executed >= executed)
        peer->moved_ns = now_ns;
    peer->heard_ns = now_ns;
    peer->report = *report;
    if (shortest_ns != 0 && (report->round_trip_ns == 0 || shortest_ns < report->round_trip_ns))
        peer->report.round_trip_ns = shortest_ns;
}

void bulk_window_forget(struct bulk_window *window, uint16_t node)
{
    struct bulk_peer *peer = find_peer(window, node);

    if (peer->report.node == node)
        *peer = (struct bulk_peer){0};
}

void bulk_window_note_flush(struct bulk_window *window, uint64_t flush_ns, uint64_t now_ns)
{
    window->flush_ns = follow_flush(window->flush_ns, flush_ns, now_ns - window->noted_ns);
    window->noted_ns = now_ns;
}

static void limit_for(struct bulk_window *window, const struct bulk_peer *peer, uint64_t now_ns)
{
    uint64_t rate = peer->bytes_per_ms * RETURN_PERCENT / 100;

    if (rate != 0 && now_ns < peer->second_ns + RETURN_MS * NS_PER_MS)
        window->most_per_ms = window->most_per_ms != 0 ? smaller(window->most_per_ms, rate) : rate;
}

// Sets the target and the limit, and returns the slot that all voters in step have executed.
static paxos_slot survey(struct bulk_window *window, const struct paxos_members *voters,
                         uint64_t now_ns)
{
    paxos_slot slowest = UINT64_MAX;
    uint64_t delay_ns = window->flush_ns;

    window->most_per_ms = 0;
    for (struct bulk_peer *peer = window->peers; peer < window->peers + PAXOS_NODES_MAX; peer++) {
        if (!paxos_members_contain(voters, peer->report.node))
            continue;
        if (!peer->in_step || is_late(peer, now_ns)) {
            limit_for(window, peer, now_ns);
            continue;
        }
        slowest = smaller(slowest, peer->report.executed);
        if (delay_ns < peer->flush_ns + peer->report.round_trip_ns)
            delay_ns = peer->flush_ns + peer->report.round_trip_ns;
    }
    window->target_ns = TARGET_MS * NS_PER_MS + TARGET_DELAYS * delay_ns;
    return slowest;
}

static enum bulk_gate gate_of_leader(struct bulk_window *window, const struct paxos_status *status)
{
    const struct bulk_report *report = &find_peer(window, status->leader)->report;

    if (status->role == PAXOS_LEADER)
        return window->own_gate;
    return report->node == status->leader ? report->gate : BULK_FREE;
}

// ---- Grants -------------------------------------------------------------------------------------

static struct bulk_grant *grant_at(struct bulk_window *window, size_t index)
{
    return &window->grants[(window->first + index) % BULK_GRANTS];
}

// A late grant counts for less, or one large burst would always allow the next. An early one counts
// for more, so that the window of a fast cluster opens within a few reports.
static void free_first(struct bulk_window *window, uint64_t now_ns)
{
    const struct bulk_grant *grant = grant_at(window, 0);
    uint64_t took_ms = (now_ns - grant->began_ns) / NS_PER_MS;
    uint64_t target_ms = window->target_ns / NS_PER_MS;

    window->took_ns = now_ns - grant->began_ns;
    window->used -= grant->bytes;
    window->passed += grant->bytes;
    window->recent +=
        smaller(grant->bytes * target_ms / (took_ms + 1), grant->bytes * EARLY_WEIGHT);
    window->first = (window->first + 1) % BULK_GRANTS;
    window->count--;
}

void bulk_window_update(struct bulk_window *window, const struct paxos_status *status,
                        uint64_t oldest, uint64_t now_ns)
{
    paxos_slot slowest = survey(window, &status->members, now_ns);
    uint64_t passed_ms = (now_ns - window->faded_ns) / NS_PER_MS;
    uint64_t target_ms = window->target_ns / NS_PER_MS;

    window->recent = window->recent * target_ms / (target_ms + passed_ms);
    window->faded_ns += passed_ms * NS_PER_MS;
    window->oldest = oldest;
    window->gate = gate_of_leader(window, status);
    for (size_t i = 0; i < window->count && grant_at(window, i)->end <= oldest; i++) {
        if (grant_at(window, i)->slot == 0)
            grant_at(window, i)->slot = status->decided;
    }
    while (window->count > 0 && grant_at(window, 0)->end <= oldest &&
           grant_at(window, 0)->slot <= slowest)
        free_first(window, now_ns);
}

// One large command leaves the links idle while it is forwarded, flushed and reported. So a second
// one may follow it, unless the commands take so long that this time matters little.
static bool allows_pair(const struct bulk_window *window)
{
    return window->used == window->newest_bytes && window->passed > 0 &&
           window->gate == BULK_FREE && window->took_ns < PAIR_TARGETS * window->target_ns;
}

uint64_t bulk_window_size(const struct bulk_window *window)
{
    return LEAST_BYTES + window->recent;
}

bool bulk_window_admits(const struct bulk_window *window, const struct submission *submission)
{
    if (submission->heavy && window->heavy[window->heavy_count % BULK_HEAVY] > window->oldest)
        return false;
    if (window->has_room_limit && window->used >= window->room_bytes && submission->bulk &&
        submission_stores_data(submission))
        return false;
    return window->gate != BULK_CLOSED &&
           window->next_ns <= window->faded_ns + RETURN_BURST_MS * NS_PER_MS &&
           (window->used < bulk_window_size(window) || allows_pair(window));
}

// Short commands of one millisecond share a grant. So do all commands while the ring is full.
static bool joins_newest(const struct bulk_window *window, const struct bulk_grant *newest)
{
    return window->count == BULK_GRANTS ||
           (newest->began_ns == window->faded_ns && newest->bytes < GRANT_BYTES);
}

void bulk_window_take(struct bulk_window *window, const struct submission *submission,
                      uint64_t sequence)
{
    if (window->count == 0 || !joins_newest(window, grant_at(window, window->count - 1)))
        *grant_at(window, window->count++) = (struct bulk_grant){.began_ns = window->faded_ns};
    struct bulk_grant *grant = grant_at(window, window->count - 1);

    grant->bytes += submission->command->length;
    grant->end = sequence + 1;
    grant->slot = 0;
    window->newest_bytes = submission->command->length;
    window->used += submission->command->length;
    if (window->most_per_ms != 0)
        window->next_ns =
            (window->next_ns > window->faded_ns ? window->next_ns : window->faded_ns) +
            submission->command->length * NS_PER_MS / window->most_per_ms;
    if (submission->heavy)
        window->heavy[window->heavy_count++ % BULK_HEAVY] = sequence + 1;
}
