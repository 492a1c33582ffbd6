// SPDX-License-Identifier: Apache-2.0
// The oracles: checks that observe the cluster from outside. Each failure names its oracle, and
// README.md lists the main ones.
#pragma once

#include "base/blob.h"
#include "paxos/message.h"
#include "storage/command/command.h"
#include "storage/state/state.h"
#include "tests/sim/node/node.h"

void oracle_make(struct world *world);
void oracle_free(struct world *world);

// ---- oracle_log.c: one value per slot, one state per slot --------------------------------------

// Checks an entry that the node considers decided: all nodes agree, and a quorum has it on disk.
void oracle_decided(struct node *node, const struct entry *entry);
// Checks an entry that the node is about to execute: it is decided, and on the node's own disk.
void oracle_executing(struct node *node, const struct entry *entry);
// Checks that all nodes have the same state and results after `slot`. `results` is a hash of the
// results of its commands.
void oracle_executed(struct node *node, paxos_slot slot, const struct state_position *position,
                     uint64_t results);
// Reports that commands of `slot` were skipped, for example as duplicates. Fails the run if the
// cluster was quiet when the slot was decided.
void oracle_skipped(struct node *node, paxos_slot slot);
// Checks the position of a state that came from recovery or from a checkpoint.
void oracle_position(struct node *node, const struct state_position *position);
// Returns whether the node's first undecided entry differs from the one that was decided.
bool oracle_contradicts(const struct node *node);
// Returns the highest slot decided on any node. The next two functions require 1 <= slot <= that.
paxos_slot oracle_last(const struct world *world);
const struct entry *oracle_entry(const struct world *world, paxos_slot slot);
struct hash128 oracle_digest(const struct world *world, paxos_slot slot, bool *known);
// Returns an executed slot after which the state has this zxid, or 0 if there is none.
paxos_slot oracle_slot_of_zxid(const struct world *world, uint64_t zxid);

// ---- oracle_disk.c: disks and votes ------------------------------------------------------------

// Checks after recovery that the disk has everything that was flushed or promised.
void oracle_recovered(struct node *node);
// Checks that the promise, vote or ballot in an outgoing message is on the sender's disk.
void oracle_sent(struct node *node, const struct paxos_message *message);

// ---- oracle_election.c: elections --------------------------------------------------------------

// Records the promises among the frames that a node receives.
void oracle_delivered(struct node *node, const uint8_t *data, size_t length);
// Checks the node's voters after a step and, if it leads, its election and its log.
void oracle_stepped(struct node *node);

// ---- oracle_link.c: repeated entries ------------------------------------------------------------

// Fails the run if, in mode quiet, a leader has repeated more than 1 MiB of entries to one peer.
void oracle_sent_entries(struct node *node, const struct paxos_message *message);
// Fails the run if, in mode quiet, the frames of the catch-up thread repeat too many entries.
void oracle_sent_piece(struct node *node, const uint8_t *data, size_t length);

// ---- oracle_history.c: replies to clients ------------------------------------------------------

// Executes the decided log on an empty state, and compares the replies with it. Call it after all
// clients have finished.
void oracle_check_history(struct world *world);

// ---- oracle_session.c: how sessions end --------------------------------------------------------

// Records a command that a node proposes outside the workload.
void oracle_proposed(struct world *world, const struct blob *command);
bool oracle_was_proposed(const struct world *world, uint64_t command_hash);
// Checks that a session that expired at `slot` did not expire early. Call it after all clients have
// finished.
void oracle_expired(struct world *world, uint64_t session, uint32_t timeout_ms, paxos_slot slot);

// Records that a session ended at `slot`; `silent` if it expired. Call it after all clients have
// finished.
void oracle_ended(struct world *world, uint64_t session, paxos_slot slot, bool silent);

// ---- oracle_watch.c: events sent to watchers ---------------------------------------------------

struct model;
// Checks the events of all watchers. For each zxid up to `last_zxid`, `starts` has the start of the
// history in the state at that zxid, or UINT64_MAX if no state had that zxid.
void oracle_check_watchers(struct world *world, const struct model *model, const uint64_t *starts,
                           uint64_t last_zxid);

// ---- oracle_register.c -------------------------------------------------------------------------

// Checks that the operations on each register (/k0, /k1, ...) are linearizable, unless the search
// is too large. Call it after all clients have finished.
void oracle_check_registers(struct world *world);
