// SPDX-License-Identifier: Apache-2.0
// A set of members is a bit mask, indexed by position in the view.
#include "server/members/voter_rules.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/clock.h"

static const uint64_t CAUGHT_UP_NS = 5000000000;
static const uint64_t OBSERVATION_GAP_MAX_NS =
    1000000000; // after a longer gap, observation starts again

// ---- Observing the members ----------------------------------------------------------------------

const struct voter_rules_seen *voter_rules_seen(const struct voter_rules_watch *watch,
                                                uint16_t node)
{
    for (size_t i = 0; i < watch->count; i++) {
        if (watch->seen[i].node == node)
            return &watch->seen[i];
    }
    return NULL;
}

bool voter_rules_is_caught_up(const struct voter_rules_seen *seen)
{
    return seen != NULL && seen->caught_up_ns >= CAUGHT_UP_NS;
}

void voter_rules_observe(struct voter_rules_watch *watch,
                         const struct voter_rules_observation *observations, size_t count,
                         uint64_t now_ns)
{
    struct voter_rules_watch before = *watch;
    uint64_t passed_ns = now_ns - before.seen_ns;

    ASSERT(count <= PAXOS_NODES_MAX);
    if (before.seen_ns == 0 || passed_ns > OBSERVATION_GAP_MAX_NS)
        before.count = 0;
    *watch = (struct voter_rules_watch){.seen_ns = now_ns, .count = count};
    for (size_t i = 0; i < count; i++) {
        const struct voter_rules_seen *known = voter_rules_seen(&before, observations[i].node);
        struct voter_rules_seen *seen = &watch->seen[i];
        seen->node = observations[i].node;
        seen->suffices = observations[i].suffices;
        if (known == NULL)
            continue;
        seen->caught_up_ns = observations[i].caught_up ? known->caught_up_ns + passed_ns : 0;
        seen->lost_ns = voter_rules_is_caught_up(seen) ? 0 : known->lost_ns + passed_ns;
    }
}

void voter_rules_compare(const struct voter_rules_watch *watch, const struct members *members,
                         struct voter_rules_view *view)
{
    for (size_t i = 0; i < members->count; i++) {
        const struct member *row = &members->row[i];
        const struct member *before = members_replaced(members, row);
        const struct voter_rules_seen *seen = voter_rules_seen(watch, row->node);
        view->member[view->count++] = (struct voter_rules_member){
            .node = row->node,
            .wish = row->wish,
            .votes = row->role == MEMBER_VOTER,
            .caught_up = voter_rules_is_caught_up(seen),
            .coming = !voter_rules_is_caught_up(seen) && seen != NULL && seen->caught_up_ns > 0,
            .suffices = seen != NULL && seen->suffices,
            .replaces = before != NULL ? before->node : 0,
            .lost_ns = seen != NULL ? seen->lost_ns : 0};
    }
}

// ---- Sets of members ----------------------------------------------------------------------------

static uint32_t bit(size_t index)
{
    return 1u << index;
}

static size_t size_of(uint32_t set)
{
    return (size_t)__builtin_popcount(set);
}

static const struct voter_rules_member *first_of(const struct voter_rules_view *view, uint32_t set)
{
    return &view->member[__builtin_ctz(set)];
}

static uint32_t voters(const struct voter_rules_view *view)
{
    uint32_t set = 0;

    for (size_t i = 0; i < view->count; i++)
        set |= view->member[i].votes ? bit(i) : 0;
    return set;
}

static uint32_t caught_up(const struct voter_rules_view *view)
{
    uint32_t set = 0;

    for (size_t i = 0; i < view->count; i++)
        set |= view->member[i].caught_up ? bit(i) : 0;
    return set;
}

static uint32_t coming(const struct voter_rules_view *view)
{
    uint32_t set = 0;

    for (size_t i = 0; i < view->count; i++)
        set |= view->member[i].coming ? bit(i) : 0;
    return set;
}

static uint32_t with_preferred_role(const struct voter_rules_view *view, enum preferred_role wish)
{
    uint32_t set = 0;

    for (size_t i = 0; i < view->count; i++)
        set |= view->member[i].wish == wish ? bit(i) : 0;
    return set;
}

// Picks `count` members of the set, or none if it has too few. Prefers those with
// MEMBER_ALWAYS_VOTES.
static uint32_t pick(const struct voter_rules_view *view, uint32_t set, size_t count)
{
    uint32_t preferred = set & with_preferred_role(view, MEMBER_ALWAYS_VOTES);
    uint32_t picked = 0;

    if (size_of(set) < count)
        return 0;
    while (size_of(picked) < count) {
        uint32_t rest = (preferred & ~picked) != 0 ? preferred & ~picked : set & ~picked;
        picked |= rest & -rest;
    }
    return picked;
}

static uint32_t willing_spares(const struct voter_rules_view *view)
{
    return (with_preferred_role(view, MEMBER_AS_NEEDED) |
            with_preferred_role(view, MEMBER_ALWAYS_VOTES)) &
           ~voters(view);
}

// ---- Steps --------------------------------------------------------------------------------------

// Sets the verdict to WAITS. Returns true only the first time, because only the first reason is
// reported.
static bool must_wait(struct voter_rules_step *step)
{
    bool first = step->verdict == VOTER_RULES_IDLE;

    step->verdict = VOTER_RULES_WAITS;
    return first;
}

static uint32_t working(const struct voter_rules_view *view)
{
    uint32_t set = caught_up(view);

    for (size_t i = 0; i < view->count; i++)
        set |= view->member[i].suffices ? bit(i) : 0;
    return set;
}

static void explain_risk(const struct voter_rules_view *view, uint32_t next,
                         struct voter_rules_step *step)
{
    if (!must_wait(step))
        return;
    step->node = first_of(view, next & ~working(view))->node;
    snprintf(step->reason, sizeof step->reason,
             "node %u is not caught up: of the %zu voters after the change only %zu would be "
             "caught up, and %zu are needed",
             (unsigned)step->node, size_of(next), size_of(next & working(view)),
             size_of(next) / 2 + 1);
}

// Changes the voters to `next` if rule 6 allows it.
static bool change_to(const struct voter_rules_view *view, uint32_t next,
                      struct voter_rules_step *step)
{
    ASSERT(next != 0 && size_of(next) <= PAXOS_VOTERS_MAX);
    if (2 * size_of(next & working(view)) <= size_of(next)) {
        explain_risk(view, next, step);
        return false;
    }
    *step = (struct voter_rules_step){.verdict = VOTER_RULES_CHANGES};
    for (size_t i = 0; i < view->count; i++) {
        if ((next & bit(i)) != 0)
            step->next.node[step->next.count++] = view->member[i].node;
    }
    return true;
}

static bool dismiss_one(const struct voter_rules_member *member, struct voter_rules_step *step)
{
    *step = (struct voter_rules_step){.verdict = VOTER_RULES_DISMISSES, .node = member->node};
    return true;
}

static bool dismiss(const struct voter_rules_view *view, struct voter_rules_step *step)
{
    uint32_t gone = with_preferred_role(view, MEMBER_LEAVES) & ~voters(view);

    return gone != 0 && dismiss_one(first_of(view, gone), step);
}

// Removes one of `leaving` from the voters. With an even number of voters no spare replaces it,
// because one fewer is just as good.
static bool demote_one(const struct voter_rules_view *view, uint32_t leaving,
                       struct voter_rules_step *step)
{
    uint32_t present = voters(view);
    uint32_t spare = pick(view, willing_spares(view) & caught_up(view), 1);

    for (; leaving != 0; leaving &= leaving - 1) {
        uint32_t next = present & ~(leaving & -leaving);
        if (size_of(present) % 2 == 1)
            next |= spare;
        if (next != 0 && change_to(view, next, step))
            return true;
        if (next == 0 && must_wait(step))
            snprintf(step->reason, sizeof step->reason,
                     "node %u is the only voter: without it there is no cluster",
                     (unsigned)(step->node = first_of(view, leaving)->node));
    }
    return false;
}

static void explain_replacement(const struct voter_rules_member *member,
                                const struct voter_rules_member *before,
                                struct voter_rules_step *step)
{
    step->node = member->node;
    snprintf(step->reason, sizeof step->reason,
             "node %u replaces node %u as soon as it is caught up", (unsigned)member->node,
             (unsigned)before->node);
}

// Removes voters that are not caught up first, because the quorum needs the others.
static bool demote_leaving(const struct voter_rules_view *view, struct voter_rules_step *step)
{
    uint32_t spares = willing_spares(view);
    uint32_t leaving =
        (with_preferred_role(view, MEMBER_NEVER_VOTES) | with_preferred_role(view, MEMBER_LEAVES)) &
        voters(view);

    if (leaving != 0 && size_of(voters(view)) % 2 == 1 && (spares & caught_up(view)) == 0 &&
        (spares & coming(view)) != 0) {
        must_wait(step);
        explain_replacement(first_of(view, spares & coming(view)), first_of(view, leaving), step);
        return false;
    }
    return demote_one(view, leaving & ~caught_up(view), step) ||
           demote_one(view, leaving & caught_up(view), step);
}

static const struct voter_rules_member *find(const struct voter_rules_view *view, uint16_t node)
{
    for (size_t i = 0; i < view->count; i++) {
        if (view->member[i].node == node)
            return &view->member[i];
    }
    return NULL;
}

// Returns whether the lost member is back at its address, which means that its replacement is not
// there.
static bool is_unneeded_replacement(const struct voter_rules_member *member,
                                    const struct voter_rules_member *before)
{
    return before->caught_up && !member->votes && !member->caught_up && !member->coming &&
           member->lost_ns >= CAUGHT_UP_NS;
}

// Rule 5. A replacement that is caught up was reached at the address, so the old member is not
// there.
static bool replace_at_same_address(const struct voter_rules_view *view,
                                    struct voter_rules_step *step)
{
    for (size_t i = 0; i < view->count; i++) {
        const struct voter_rules_member *member = &view->member[i];
        const struct voter_rules_member *before = find(view, member->replaces);
        if (before != NULL && is_unneeded_replacement(member, before))
            return dismiss_one(member, step);
        if (before == NULL || before->caught_up || before->coming)
            continue;
        if (!before->votes && member->caught_up)
            return dismiss_one(before, step);
        if (!before->votes || (willing_spares(view) & bit(i)) == 0)
            continue;
        uint32_t others = voters(view) & ~bit((size_t)(before - view->member));
        if (member->caught_up && change_to(view, others | bit(i), step))
            return true;
        if (!member->caught_up && must_wait(step))
            explain_replacement(member, before, step);
    }
    return false;
}

// Rule 4.
static bool replace(const struct voter_rules_view *view, struct voter_rules_step *step)
{
    uint32_t spare = pick(view, willing_spares(view) & caught_up(view), 1);
    uint32_t present = voters(view);

    for (size_t i = 0; i < view->count && view->replace_after_ns != 0; i++) {
        const struct voter_rules_member *member = &view->member[i];
        if (!member->votes || member->caught_up || member->lost_ns < view->replace_after_ns)
            continue;
        if (spare != 0 && change_to(view, (present & ~bit(i)) | spare, step))
            return true;
        if (spare == 0 && must_wait(step))
            snprintf(step->reason, sizeof step->reason,
                     "node %u has not been caught up for %" PRIu64
                     " s: it is replaced as soon as a spare is caught up",
                     (unsigned)(step->node = member->node), member->lost_ns / NS_PER_S);
    }
    return false;
}

// Returns which of these spares to add (rule 2).
static uint32_t addition(const struct voter_rules_view *view, uint32_t spares)
{
    size_t present = size_of(voters(view));
    uint32_t added = pick(view, spares, present % 2 == 1 ? 2 : 1);

    if (added == 0)
        added = pick(view, spares & with_preferred_role(view, MEMBER_ALWAYS_VOTES), 1);
    return present + size_of(added) <= PAXOS_VOTERS_MAX ? added : 0;
}

// At the maximum number of voters, a spare with MEMBER_ALWAYS_VOTES replaces a voter with
// MEMBER_AS_NEEDED.
static bool prefer(const struct voter_rules_view *view, struct voter_rules_step *step)
{
    uint32_t present = voters(view);
    uint32_t preferred = pick(
        view,
        willing_spares(view) & caught_up(view) & with_preferred_role(view, MEMBER_ALWAYS_VOTES), 1);
    uint32_t yielding = pick(view, present & with_preferred_role(view, MEMBER_AS_NEEDED), 1);

    return size_of(present) == PAXOS_VOTERS_MAX && preferred != 0 && yielding != 0 &&
           change_to(view, (present & ~yielding) | preferred, step);
}

static bool grow(const struct voter_rules_view *view, struct voter_rules_step *step)
{
    uint32_t spares = willing_spares(view);
    uint32_t added = addition(view, spares & caught_up(view));

    if (added != 0)
        return change_to(view, voters(view) | added, step);
    added = addition(view, spares) & ~caught_up(view);
    if (added != 0 && must_wait(step))
        snprintf(step->reason, sizeof step->reason, "node %u will vote as soon as it is caught up",
                 (unsigned)(step->node = first_of(view, added)->node));
    return false;
}

void voter_rules_decide(const struct voter_rules_view *view, struct voter_rules_step *step)
{
    *step = (struct voter_rules_step){.verdict = VOTER_RULES_IDLE};
    if (voters(view) == 0) // the initial members are not registered yet
        return;
    if (!dismiss(view, step) && !replace_at_same_address(view, step) &&
        !demote_leaving(view, step) && !replace(view, step) && !prefer(view, step))
        grow(view, step);
}
