// SPDX-License-Identifier: Apache-2.0
// Cluster membership in the replicated state: the members with their numbers and addresses, and the
// invited addresses.
//
// A node that lost its disk returns as a new member. A new node at the address of a member replaces
// that member. Both are members until the leader has seen the new one
// (server/members/voter_rules.h). A member that has left has no row, and later commands with its
// number have no effect. The initial members are also added by a command, so a new cluster briefly
// has no rows. A change of members uses no zxid.
//
// New numbers count up to 65535, where format 18 ends. Format 19 continues with the unused numbers
// below that of the highest initial member, and then with those of former spares, the earliest
// departure first. The number of a member that may have voted is never reused: a new node replays
// old epochs, and would mistake itself for that voter.
//
// The start number (`boot`) separates the holders of one number. A node that joins with format 19
// counts its starts from members_first_boot. So its commands and session bindings differ from those
// of earlier holders, and it recognises a state that is older than its membership.
//
// The rows do not say which members vote. The state's position does, and it follows the epochs of
// consensus.
#pragma once

#include "storage/state/state.h"

enum {
    MEMBER_INVITATIONS_MAX = 16, // a further one replaces the one that expires first
    MEMBER_INVITATION_MS = 3600 * 1000,
    MEMBER_NUMBER_MAX = UINT16_MAX,
};

enum member_role {
    MEMBER_VOTER = 1, // takes part in decisions
    MEMBER_SPARE = 2, // learns the decisions and serves clients, but does not vote
};

struct member {
    uint16_t node;
    uint8_t incarnation[16];
    uint8_t role; // enum member_role, in the epoch that decides the next slot
    uint8_t wish; // enum preferred_role
    // The member that had its address when it joined; 0: none. See members_replaced.
    uint16_t replaces;
    uint64_t epoch; // in which it joined; 0 for an initial member, or if it joined with format 18
    char address
        [MEMBER_ADDRESS_MAX]; // where other nodes reach it, "host:port"; a lone node may have none
};

struct invitation {
    uint64_t until_ms; // wall clock of the log
    char address[MEMBER_ADDRESS_MAX];
};

// A copy of the whole membership.
struct members {
    size_t count;                       // 0: the initial members have not been added yet
    struct member row[PAXOS_NODES_MAX]; // in ascending order of node
    size_t invited_count;
    struct invitation invited[MEMBER_INVITATIONS_MAX];
    uint8_t given;       // which of the numbers 1 to 7 were assigned; bit 0 is number 1
    uint16_t last;       // the highest number assigned
    uint32_t departures; // how many members have left
    uint16_t filled;     // the highest unused number assigned after `last` reached 65535, or 0
    uint16_t freed;      // the next number to reuse; 0: none
    uint32_t freed_at;   // `departures` just after the holder of `freed` left
    uint32_t format;     // the active format
};

// These return the member with this number or incarnation, or NULL if there is none.
const struct member *members_find(const struct members *members, uint16_t node);
const struct member *members_of(const struct members *members, const uint8_t incarnation[16]);
// Returns whether the number has no member, although it counts as assigned.
bool members_has_left(const struct members *members, uint16_t node);
// Returns whether this data directory has left the cluster. False in a state that is older than its
// membership.
bool members_is_former(const struct members *members, uint16_t node, const uint8_t incarnation[16],
                       uint64_t boot);
// Returns what a new member adds to its start number. `departures` can come from any state that has
// its row.
static inline uint64_t members_first_boot(uint32_t departures)
{
    return (uint64_t)departures << 32;
}
// Returns the next never-used number below that of the highest initial member, or 0. The rows do
// not record the initial members, so the node that proposes a join names this number
// (JOIN_UNUSED_NUMBER).
uint16_t members_unused(const struct members *members, const struct paxos_members *initial_members);
// Returns the member that `member` is to replace, or NULL. That is the member that had its address
// and has not moved since.
const struct member *members_replaced(const struct members *members, const struct member *member);
// Returns whether the cluster has no room for a new node at this address. The limit on spares does
// not apply to a node that replaces a member; only PAXOS_NODES_MAX does.
bool members_full(const struct members *members, const char *address);
bool members_invites(const struct members *members, const char *address, uint64_t wall_ms);
