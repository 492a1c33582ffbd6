// SPDX-License-Identifier: Apache-2.0
// The limit is decided once per window. Later windows are compared with the last one that had no
// limit.
#include "server/replication/bulk/pace.h"

#include "base/clock.h"
#include "base/numbers.h"
#include "paxos/types.h"

enum {
    WINDOW_MS = 1000,
    LAG_MS = 2500,     // see is_behind
    WAITING_SHARE = 4, // a limit needs queued bytes in at least 1/4 of a window's samples
    // The limit, in percent of the rate at which a member receives, if it is far behind.
    FAR_PERCENT = 33,
    NEAR_PERCENT = 80, // the same if it has nearly caught up
    LEAST_SHARE = 4,   // the limit is at least 1/4 of the earlier write rate
    // A limit must have helped after this time. It is long because earlier proposals are sent
    // first: up to one window of the core for each member.
    TRIAL_MS = 15000,
    // A limit helps if the member gets more than this share of its earlier rate.
    HELPS_PERCENT = 105,
    PAUSE_MS = 180000, // time without a limit after one that did not help
};

// The backlog up to which a member counts as caught up, and the smaller one at which a limit ends.
#define CAUGHT_UP_BYTES (2 * (uint64_t)PAXOS_WINDOW_BYTES_MAX)
#define SMALL_BYTES     ((uint64_t)PAXOS_WINDOW_BYTES_MAX / 2)
// A limit is also at least a quarter of the rate that any link is assumed to carry, because clients
// that were idle may start to write.
#define LEAST_PER_MS    ((uint64_t)PAXOS_BYTES_PER_US * 1000 / 4)

// A total falls while a repeated piece is queued.
static uint64_t gain(uint64_t before, uint64_t after)
{
    return after > before ? after - before : 0;
}

// On a slow link, a small backlog takes so long that bulk_window.h does not wait for the member. It
// would then keep that backlog for ever.
static bool is_behind(const struct pace *pace, const struct pace_sample *sample,
                      uint64_t given_per_ms, uint64_t now_ns)
{
    bool lags = sample->owed > CAUGHT_UP_BYTES || sample->owed > given_per_ms * LAG_MS;

    return sample->owed > SMALL_BYTES && (lags || pace->bytes_per_ms != 0) &&
           pace->waiting * WAITING_SHARE >= pace->samples && now_ns >= pace->paused_until_ns;
}

// Estimates the write rate from the bytes sent to the other members, since each gets every write.
// Proposals are a worse measure: they come in bursts and wait in queues.
static uint64_t written_per_ms(const struct pace *pace, const struct pace_sample *sample,
                               uint64_t passed_ms)
{
    uint64_t given = sample->given - pace->given;

    if (sample->members == 1)
        return given / passed_ms;
    return gain(pace->carried + given, sample->carried) / (sample->members - 1) / passed_ms;
}

static void begin_limit(struct pace *pace, const struct pace_sample *sample, uint64_t passed_ms,
                        uint64_t now_ns)
{
    pace->free_written_per_ms = written_per_ms(pace, sample, passed_ms);
    pace->free_given_per_ms = (sample->given - pace->given) / passed_ms;
    pace->limited_ns = now_ns;
    pace->limited_given = sample->given;
}

// The member's rate must have grown, not just held. Otherwise a member that only small packets
// reach, with a rate of 0 before and after, would slow the clients down for ever.
static bool has_helped(const struct pace *pace, const struct pace_sample *sample, uint64_t now_ns)
{
    uint64_t passed_ms = (now_ns - pace->limited_ns) / NS_PER_MS;

    return passed_ms < TRIAL_MS || (sample->given - pace->limited_given) / passed_ms * 100 >
                                       pace->free_given_per_ms * HELPS_PERCENT;
}

static void decide(struct pace *pace, const struct pace_sample *sample, uint64_t now_ns)
{
    uint64_t passed_ms = (now_ns - pace->began_ns) / NS_PER_MS;
    uint64_t given_per_ms = (sample->given - pace->given) / passed_ms;
    bool far = sample->owed > CAUGHT_UP_BYTES;

    if (!is_behind(pace, sample, given_per_ms, now_ns)) {
        pace->bytes_per_ms = 0;
        return;
    }
    if (pace->bytes_per_ms == 0)
        begin_limit(pace, sample, passed_ms, now_ns);
    if (far && !has_helped(pace, sample, now_ns)) {
        pace->bytes_per_ms = 0;
        pace->paused_until_ns = now_ns + PAUSE_MS * NS_PER_MS;
        return;
    }
    uint64_t share = given_per_ms * (far ? FAR_PERCENT : NEAR_PERCENT) / 100;
    uint64_t least = larger(pace->free_written_per_ms / LEAST_SHARE, LEAST_PER_MS);
    pace->bytes_per_ms = larger(share, least);
}

void pace_add_link(struct pace_sample *sample, const struct pace_link *link)
{
    uint64_t given = gain(link->queued, link->handed);
    uint64_t owed = larger(link->owed, link->queued); // the core counts only what it still holds

    sample->members++;
    sample->carried += given;
    if (owed <= sample->owed)
        return;
    sample->node = link->node;
    sample->owed = owed;
    sample->given = given;
    sample->waiting = link->queued > 0;
}

void pace_update(struct pace *pace, const struct pace_sample *sample, uint64_t now_ns)
{
    bool same = sample->node == pace->node && sample->members == pace->members &&
                sample->given >= pace->given && sample->carried >= pace->carried;

    pace->samples++;
    pace->waiting += sample->waiting;
    if (same && now_ns < pace->began_ns + WINDOW_MS * NS_PER_MS)
        return;
    if (same)
        decide(pace, sample, now_ns);
    else if (sample->owed <= SMALL_BYTES)
        pace->bytes_per_ms = 0;
    pace->began_ns = now_ns;
    pace->node = sample->node;
    pace->members = sample->members;
    pace->carried = sample->carried;
    pace->given = sample->given;
    pace->samples = pace->waiting = 0;
}
