// SPDX-License-Identifier: Apache-2.0
// What a node knows of itself and of the other members, for whoever asks over any protocol.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "edge/cluster_name.h"
#include "edge/expiry.h"
#include "paxos/types.h"
#include "storage/state/command.h"

enum { NODE_REASON_MAX = 320, NODE_URL_MAX = 280, NODE_VERSION_MAX = 32 };

// Whether clients need a token there (entry.h).
enum member_access { MEMBER_ACCESS_UNKNOWN, MEMBER_OPEN, MEMBER_CLOSED };

// What a member's program can do about formats (storage/state/format.h).
struct release {
    uint32_t newest; // format that it knows; 0: the member has not reported yet
    uint32_t frozen; // its format_frozen()
    uint64_t
        way_back_ms; // until it agrees to a switch that no operator has asked for; UINT64_MAX: never
};

// An operator's request to switch the format.
struct format_wish {
    uint32_t format; // 0: there is no request
    uint8_t without_count;
    uint16_t without[PAXOS_NODES_MAX]; // members that need not respond
};

// A member's state, compared with this node's at the same slot.
enum likeness { LIKENESS_UNKNOWN, LIKENESS_SAME, LIKENESS_DIFFERENT };

// What is known of a member. All but the first three and rtt_us is what it last told, also if it is silent since.
struct member_status {
    uint16_t id;
    bool spare;                     // does not vote
    char peer[MEMBER_ADDRESS_MAX];  // "host:port", empty for a cluster of one
    char client[NODE_URL_MAX];      // where clients reach it; empty: not known
    char version[NODE_VERSION_MAX]; // likewise
    char reason[NODE_REASON_MAX];   // why it does not serve, for a person; empty: it does
    uint64_t zxid;
    uint64_t lag_zxids;       // behind the highest of all
    uint64_t lag_slots;       // behind what this node has executed; UINT64_MAX: not known
    uint64_t heard_ns;        // when this node heard of it last, by its monotonic clock; 0: never
    uint64_t rtt_us;          // there and back; 0: not known, silent, or this node
    uint64_t disk_free_bytes; // UINT64_MAX: not known
    bool disk_full;           // takes only reads and deletes
    uint64_t
        replaced_in_ms; // a spare votes in its place then, if it stays silent; UINT64_MAX: none does
    enum member_access access;
    uint64_t silent_ms; // 0: it is connected and reports, or is this node; UINT64_MAX: it never did
    struct release release;
    struct tls_expiry expiries[CERTIFICATE_USES];
    bool reports_name; // false: it is not heard, or its release has no --cluster-name
    struct cluster_name name;
    struct format_wish wish; // of one of its clients; empty for this node
    enum likeness likeness;
    paxos_slot different_slot; // DIFFERENT: the first slot at which that was seen
};

struct node_status {
    uint8_t cluster[16];
    struct cluster_name name; // of the cluster, by this node's option
    uint16_t node;
    uint16_t leader; // 0 while there is none
    struct ballot ballot;
    uint64_t config_epoch;
    uint32_t format; // the active one; 0 while the node is starting
    uint64_t zxid;   // applied here
    paxos_slot decided;
    paxos_slot applied;
    bool serving;      // in quorum and caught up
    bool lacks_quorum; // it leads, but hears no majority
    bool starting;     // nothing but this is known yet
    bool draining;
    bool alone;     // nobody can join: this node is the cluster, for as long as it runs
    bool disk_full; // writes other than deletes are refused
    bool damaged;   // a file of this node's disk was
    char reason[NODE_REASON_MAX]; // why not serving, for a person; empty when serving
    size_t tolerates;             // voters that may fail now, and the others go on
    size_t voters;
    size_t member_count; // spares included
    struct member_status members[PAXOS_NODES_MAX];
};

enum { CLUSTER_ID_TEXT_MAX = 33 };

static inline void node_status_cluster_id(const struct node_status *status,
                                          char text[CLUSTER_ID_TEXT_MAX])
{
    for (size_t i = 0; i < sizeof status->cluster; i++)
        snprintf(text + 2 * i, 3, "%02x", status->cluster[i]);
}

// NULL if there is no member with this number.
static inline const struct member_status *node_status_member(const struct node_status *status,
                                                             uint16_t node)
{
    for (size_t i = 0; i < status->member_count; i++) {
        if (status->members[i].id == node)
            return &status->members[i];
    }
    return NULL;
}
