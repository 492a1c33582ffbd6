// SPDX-License-Identifier: Apache-2.0
// The identity file records which cluster and node a data directory belongs to, how often the node
// was started, the other members, and the last run of each that this node has seen.
//
// The file holds two checksummed copies, which are written alternately, so a crash during a write
// leaves one intact. If the file is missing or damaged, it is restored from a second file.
#pragma once

#include "base/failure.h"
#include "paxos/types.h"
#include "storage/durable/disk.h"

// Writes a durable identity into an empty directory: a random incarnation, no cluster yet,
// boot_count 0. If `node` is 0, the node gets its number when it joins a cluster (identity_join).
// Errors: those of identity_require_none, and DISK_FULL.
enum error identity_format(struct disk *disk, uint16_t node, struct identity *identity,
                           struct failure *failure);
// Checks that the directory holds no identity, journal or checkpoint. Errors: FOREIGN if there is
// an identity, CORRUPT if there are journal or checkpoint files but no identity, IO.
enum error identity_require_none(struct disk *disk, struct failure *failure);
// Reads the identity, increases boot_count, and makes that durable before returning. `node` is the
// number that the operator gave, or 0. For a node that joined the cluster later it is ignored,
// because the cluster assigned the number. Otherwise it must match the stored number, if there is
// one.
//
// Errors: MISSING (empty directory), CORRUPT (both files are damaged or lost), FOREIGN (another
// format version or node), DISK_FULL, IO.
enum error identity_boot(struct disk *disk, uint16_t node, struct identity *identity,
                         struct failure *failure);
// Reads the identity without changing it. Returns false unless both of its copies are intact.
bool identity_peek(struct disk *disk, struct identity *identity);
// Durably makes the node an initial member of a new cluster. `members` must be in ascending order
// of node. It must include this node with its incarnation (asserted). The identity must come from
// identity_boot. It must belong to no cluster yet (asserted).
enum error identity_bootstrap(struct disk *disk, struct identity *identity,
                              const uint8_t cluster[16], const struct cluster_member *members,
                              size_t count, struct failure *failure);
// Like identity_bootstrap, for a node that an existing cluster has admitted, so the initial members
// are passed separately. If the node received its number with the admission, set identity->node
// first.
enum error identity_join(struct disk *disk, struct identity *identity, const uint8_t cluster[16],
                         const uint16_t *initial_members, size_t initial_member_count,
                         const struct cluster_member *members, size_t count,
                         struct failure *failure);
// Durably stores the identity after the caller has changed its members.
enum error identity_note_members(struct disk *disk, const struct identity *identity,
                                 struct failure *failure);
// Returns whether the node voted in the first epoch. The current voters are in the state's position
// and in paxos_status.
bool identity_is_initial_member(const struct identity *identity, uint16_t node);
// Returns the member with that number, or NULL if there is none.
const struct cluster_member *identity_member(const struct identity *identity, uint16_t node);
// Returns the voters of the first epoch.
struct paxos_members identity_initial_members(const struct identity *identity);
// Checks the identity that another member presents, and durably records its boot_count if that is
// new. Call it before trusting any message from that member. Errors, described in `failure`: those
// of the disk, and FOREIGN if the node
// - is not another member;
// - has another incarnation, so its disk was wiped;
// - has an older boot_count, or does not know the run last seen here, so its disk was rolled back.
enum error identity_meet(struct disk *disk, struct identity *identity, const struct node_met *met,
                         struct failure *failure);
// Returns whether `met` is one of the earlier runs that `newest` remembers (see PAXOS_RUNS_KEPT),
// which proves that its process has ended. A run from an older copy of the directory does not
// match, because each start draws a new random number.
bool identity_ran_before(const struct node_met *met, const struct node_met *newest);
// Durably records that the journal was created. The identity must come from identity_boot.
enum error identity_note_journal(struct disk *disk, struct identity *identity,
                                 struct failure *failure);
// Durably records that the log is decided and durable up to `end`, unless a later slot is recorded.
enum error identity_note_log_end(struct disk *disk, struct identity *identity, paxos_slot end,
                                 struct failure *failure);
