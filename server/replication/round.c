// SPDX-License-Identifier: Apache-2.0
// The leader's goal is seven eighths of the last round, so rounds shrink again when commands arrive
// slowly. A higher goal saves a little more, but it delays clients that pause between their writes.
//
// A client that sends a burst and waits for all its replies does not fill the next round. Gathering
// then fails again and again, so the leader pauses it for more and more rounds.
#include "server/replication/round.h"

#include "base/numbers.h"

static bool is_busy(const struct round *round)
{
    return round->near_rounds > 0 && round->commands >= ROUND_LARGE;
}

void round_begin(struct round *round, const struct paxos_status *status, size_t commands,
                 uint64_t now_ns)
{
    if (status->last != round->last) {
        round->commands_before = round->commands;
        round->commands = 0;
    }
    round->commands += commands;
    round->near_rounds =
        status->role == PAXOS_LEADER && round->near_rounds > 0 ? round->near_rounds - 1 : 0;
    round->phase = ROUND_OPEN;
    round->began_ns = now_ns;
    round->end_ns = now_ns + round->timeout_ns * (is_busy(round) ? ROUND_BUSY_TIMEOUTS : 1);
    round->last = status->last;
    round->decided = status->decided;
}

static void note_decided(struct round *round, uint64_t now_ns)
{
    if (now_ns - round->began_ns < round->timeout_ns)
        round->near_rounds = ROUND_NEAR_ROUNDS;
    round->phase = is_busy(round) && round->pause_left == 0 ? ROUND_GATHERS : ROUND_OVER;
    round->end_ns = now_ns + round->timeout_ns * ROUND_GATHER_TIMEOUTS;
    if (is_busy(round) && round->pause_left > 0)
        round->pause_left--;
}

// A timeout counts as a failure only if it has delayed a command.
static size_t gather(struct round *round, size_t waiting, uint64_t now_ns)
{
    size_t goal = smaller(round->commands * 7 / 8, ROUND_GOAL_MAX);

    if (waiting >= goal)
        round->pause = round->pause * 3 / 4;
    else if (now_ns < round->end_ns)
        return goal - waiting;
    else if (waiting > 0)
        round->pause_left = round->pause = (unsigned)smaller(2 * round->pause + 2, ROUND_PAUSE_MAX);
    return 0;
}

static size_t leader_awaits(struct round *round, const struct paxos_status *status, size_t waiting,
                            uint64_t now_ns)
{
    if (round->phase == ROUND_OPEN && status->last == status->decided)
        note_decided(round, now_ns);
    if (round->phase == ROUND_GATHERS)
        return gather(round, waiting, now_ns);
    return round->phase == ROUND_OPEN && now_ns < round->end_ns ? SIZE_MAX : 0;
}

// A follower's round ends when the log changes. But the leader may be gathering, so the follower
// waits only until it has its share: seven eighths of what it forwarded in the previous round. The
// share is rounded up, so that all shares together reach the leader's goal.
static size_t follower_awaits(const struct round *round, const struct paxos_status *status,
                              uint64_t now_ns)
{
    size_t share = round->commands_before - round->commands_before / 8;

    if (round->phase != ROUND_OPEN || now_ns >= round->end_ns || status->leader == 0 ||
        status->last != round->last || status->decided != round->decided)
        return 0;
    return round->commands < share ? share - round->commands : SIZE_MAX;
}

size_t round_awaits(struct round *round, const struct paxos_status *status, size_t waiting,
                    uint64_t now_ns)
{
    size_t awaited = status->role == PAXOS_LEADER ? leader_awaits(round, status, waiting, now_ns)
                                                  : follower_awaits(round, status, now_ns);

    if (awaited == 0)
        round->phase = ROUND_OVER;
    return awaited;
}

uint64_t round_end_ns(const struct round *round)
{
    return round->phase == ROUND_OVER ? UINT64_MAX : round->end_ns;
}
