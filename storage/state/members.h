// SPDX-License-Identifier: Apache-2.0
// The members of the cluster in the replicated state: who belongs to it, under which number and address, and
// which addresses are invited.
//
// A disk that was lost is another member. A blank disk at the address of a member is to take
// its place, and both are members until the leader has seen that it is there (server/members/steward.h). Whoever has left
// has no row any more; what a node of his number says later has no effect. The founders come in by a command like everybody else, so there
// are no rows in the first moment of a cluster. A change of members takes no zxid.
//
// New numbers count up to 65535, where format 18 ends. Format 19 continues with the numbers below the
// highest founder's that no member had, and then with those of former spares, the earliest departure
// first. The number of a member that may have voted is never given again: a new node replays old
// epochs, and would take itself for that voter.
//
// The start number (`boot`) separates the holders of one number. A node that joins with format 19
// counts its starts from members_first_boot. So its commands and session bindings differ from those
// of earlier holders, and it recognises a state that is older than its membership.
//
// Who votes is not in the rows: the position of the state says it, which follows the epochs of consensus.
#pragma once

#include "storage/state/state.h"

enum {
    MEMBER_INVITATIONS_MAX = 16, // one more, and the one that ends first is forgotten
    MEMBER_INVITATION_MS = 3600 * 1000,
    MEMBER_NUMBER_MAX = UINT16_MAX,
};

enum member_role {
    MEMBER_VOTER = 1, // decides with the others
    MEMBER_SPARE = 2, // is told what was decided, and serves
};

struct member {
    uint16_t node;
    uint8_t incarnation[16];
    uint8_t role;      // enum member_role; in the epoch that decides what follows this state
    uint8_t wish;      // enum member_wish
    uint16_t replaces; // who was at its address when it joined; 0: nobody. See members_replaced
    uint64_t epoch;    // in which it joined; 0 for a founder, and if it joined with format 18
    char address
        [MEMBER_ADDRESS_MAX]; // where other nodes reach it, "host:port"; empty in a cluster of one
};

struct invitation {
    uint64_t until_ms; // wall clock of the log
    char address[MEMBER_ADDRESS_MAX];
};

// All of it, as a value.
struct members {
    size_t count;                       // 0: the founders are not in yet
    struct member row[PAXOS_NODES_MAX]; // in ascending order of node
    size_t invited_count;
    struct invitation invited[MEMBER_INVITATIONS_MAX];
    uint8_t given;       // which of the numbers 1 to 7 were: bit 0 is number 1
    uint16_t last;       // the highest that was given
    uint32_t departures; // how many have left
    uint16_t filled;   // the highest number given after `last` reached its end, without reuse; or 0
    uint16_t freed;    // the number that is given again next; 0: none
    uint32_t freed_at; // `departures` when its holder had left
    uint32_t format;   // the active one
};

// Errors: CORRUPT.
enum error view_members(struct view *view, struct members *members);
// The row of a number, or of a disk; NULL when there is none.
const struct member *members_find(const struct members *members, uint16_t node);
const struct member *members_of(const struct members *members, const uint8_t incarnation[16]);
// Whether the number has no member, although it is not above those that were given.
bool members_has_left(const struct members *members, uint16_t node);
// Whether this directory has left the cluster. False in a state that is older than its membership.
bool members_is_former(const struct members *members, uint16_t node, const uint8_t incarnation[16],
                       uint64_t boot);
// What a new member adds to its start number. `departures` is that of any state that has its row.
static inline uint64_t members_first_boot(uint32_t departures)
{
    return (uint64_t)departures << 32;
}
// The next number below the highest founder's that no member had; 0: none. The rows do not keep the
// founders, so the node that proposes a join names this number (JOIN_UNUSED_NUMBER).
uint16_t members_unused(const struct members *members, const struct paxos_members *founders);
// Whose place the member is to take: who was at its address, and has not moved since; NULL: nobody's.
const struct member *members_replaced(const struct members *members, const struct member *member);
// Whether there is no room for a new disk at this address. For who is to take a place there may be one spare more.
bool members_full(const struct members *members, const char *address);
bool members_invites(const struct members *members, const char *address, uint64_t wall_ms);
