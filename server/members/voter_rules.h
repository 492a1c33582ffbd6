// SPDX-License-Identifier: Apache-2.0
// The voter rules: computes one safe step from the current voters towards the wanted ones. Pure
// functions.
//
// 1. A member starts to vote only when it is caught up: reachable, with little lag and able to
//    work, continuously for CAUGHT_UP_NS.
// 2. Spares are added one or two at a time, so that the number of voters is odd. An even number
//    would add risk and no safety. Only a spare with MEMBER_ALWAYS_VOTES is added regardless.
// 3. A voter leaves and its replacement starts to vote in one step, so that three voters do not
//    become two or four on the way. The step waits for a spare that is about to be caught up.
// 4. A voter that has not been caught up for a long time swaps roles with a spare that is.
// 5. A new node at the address of a member replaces that member as soon as it is caught up, because
//    the old member cannot be there too. The old member is then removed. If it returns before that,
//    the new node is removed instead.
// 6. No step is taken after which fewer than a majority of the voters would be caught up. A full
//    node is not caught up, but counts here if the cluster is full already.
// 7. The caller must delay the next step until the voters of this one have decided an entry.
#pragma once

#include "storage/state/members.h"

enum { VOTER_RULES_REASON_MAX = 200 };

// ---- Observing the members ----------------------------------------------------------------------

struct voter_rules_observation {
    uint16_t node;
    bool caught_up; // caught up at this moment
    bool suffices;  // it works in a full cluster: see rule 6
};

// The observations so far. They start again from zero after a long gap between two of them, because
// the leader itself may have stalled.
struct voter_rules_watch {
    uint64_t seen_ns; // time of the last observation; 0: none yet
    size_t count;
    struct voter_rules_seen {
        uint16_t node;
        uint64_t caught_up_ns; // how long it has been continuously fit to vote
        uint64_t lost_ns;      // how long it has not been caught up; reset once it is
        bool suffices;
    } seen[PAXOS_NODES_MAX];
};

// Records one observation of all members, including this node. Call it a few times a second. A
// zeroed `watch` starts afresh.
void voter_rules_observe(struct voter_rules_watch *watch,
                         const struct voter_rules_observation *sights, size_t count,
                         uint64_t now_ns);
// Returns the observations of `node`, or NULL if there are none.
const struct voter_rules_seen *voter_rules_seen(const struct voter_rules_watch *watch,
                                                uint16_t node);
bool voter_rules_is_caught_up(const struct voter_rules_seen *seen);

// ---- Choosing the next step ---------------------------------------------------------------------

struct voter_rules_member {
    uint16_t node;
    uint8_t wish; // its preferred role: enum preferred_role
    bool votes;
    bool caught_up;    // caught up, by voter_rules_is_caught_up
    bool coming;       // will be caught up soon, unless it fails
    bool suffices;     // counts for rule 6 although it is full
    uint16_t replaces; // rule 5: the member that it replaces; 0: none
    uint64_t lost_ns;
};

struct voter_rules_view {
    uint64_t replace_after_ns; // rule 4; 0: never
    size_t count;
    struct voter_rules_member member[PAXOS_NODES_MAX]; // in ascending order of node
};

// Fills an empty `view` with the members and their observations.
void voter_rules_compare(const struct voter_rules_watch *watch, const struct members *members,
                         struct voter_rules_view *view);

enum voter_rules_verdict {
    VOTER_RULES_IDLE,      // the voters are as wanted
    VOTER_RULES_WAITS,     // a wanted change is not possible yet; see `reason`
    VOTER_RULES_CHANGES,   // `next` becomes the set of voters
    VOTER_RULES_DISMISSES, // `node` no longer votes and must be removed
};

struct voter_rules_step {
    enum voter_rules_verdict verdict;
    struct paxos_members next; // without an epoch
    uint16_t node;             // DISMISSES: the node to remove; WAITS: the node waited for
    char reason[VOTER_RULES_REASON_MAX];
};

// Sets `step` to the first step that applies.
void voter_rules_decide(const struct voter_rules_view *view, struct voter_rules_step *step);
