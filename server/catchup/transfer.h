// SPDX-License-Identifier: Apache-2.0
// Brings a lagging peer up to date: with decided entries from the journal, or with a checkpoint if
// the journal does not reach back far enough. Implements both ends without a thread or clock, so
// the daemon's catch-up thread and the simulator run the same code.
//
// For each peer, the sender keeps little more than an open journal reader and the entries that it
// sent last. The receiver requests each range of a checkpoint (WANT) and gets it (RANGE). So a lost
// frame is requested again, and a restarted receiver resumes at the end of its file.
//
// Thread: one at a time.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"
#include "paxos/types.h"
#include "server/catchup/piece.h"
#include "storage/durable/checkpoint_transfer.h"
#include "storage/durable/journal_read.h"

struct transfer;

struct transfer_ports {
    void *context;
    // Sends a frame to a peer on the bulk channel; it may be lost. `again`: its content was sent
    // before, so it does not count as progress of the peer (server/replication/bulk/pace.h).
    void (*send)(void *context, uint16_t to, const void *data, size_t length, bool again);
    // Passes a received checkpoint on to the core (replica_install). It is complete, verified and
    // durable, and was decided in `ballot` or earlier. The core may refuse it, so the call is
    // repeated while it is not installed and peers keep offering it.
    void (*install)(void *context, const struct checkpoint_info *info, struct ballot ballot);
    // Returns the slot of the newest durable checkpoint to offer to peers, or 0 if there is none.
    paxos_slot (*newest_checkpoint)(void *context);
    // Reports that data which a peer needs is or may be damaged here. The callee must write a new
    // checkpoint unless the newest one covers `slot` and verifies. Repeated while peers need the
    // data.
    void (*renew)(void *context, paxos_slot slot);
    // Gets the free bytes of the file system on which a received checkpoint is loaded into a
    // database. That may also be the file system that holds the checkpoint.
    enum error (*database_space)(void *context, uint64_t *bytes);
};

struct transfer_settings {
    struct disk *disk;
    const struct identity *identity; // borrowed
    struct journal *journal;
    // A peer that lags the newest checkpoint by this many slots gets the checkpoint, even if the
    // journal reaches back far enough. 0: no limit.
    uint64_t entries_max;
    uint64_t silence_ns;    // timeout before a range is requested again
    uint64_t reserve_bytes; // free space that a received checkpoint must not use
};

struct transfer *transfer_new(const struct transfer_settings *settings,
                              const struct transfer_ports *ports);
// Frees the transfer. A partly received checkpoint stays on disk. NULL is allowed.
void transfer_free(struct transfer *transfer);

// Notes the state of the bulk connection to a peer. Call it before each of the next two functions.
void transfer_note_link(struct transfer *transfer, uint16_t node, struct bulk_link link,
                        uint64_t now_ns);
// Handles the core's report that a peer needs the entries starting at `from` (struct
// paxos_lagging). Sends at most one LEARN (piece.h), or offers the newest checkpoint if that helps.
// `ballot`: the one in which this node leads. `executed`: its last executed slot. A read error is
// not fatal: the peer gets a checkpoint instead, once there is one that covers `from`.
void transfer_lagging(struct transfer *transfer, uint16_t to, paxos_slot from, struct ballot ballot,
                      paxos_slot executed);
// Handles a frame from a peer (FRAME_OFFER, FRAME_WANT, FRAME_RANGE). Malformed frames are dropped
// and counted. `executed`: this node's last executed slot; offers up to it are ignored. Errors:
// only fatal ones, from writing.
enum error transfer_receive(struct transfer *transfer, uint16_t from, const void *data,
                            size_t length, paxos_slot executed, uint64_t now_ns);
// Handles timeouts; call it a few times a second. Repeats unanswered requests, abandons a silent
// sender so that another offer can be accepted, and closes readers that have been idle for a few
// seconds.
enum error transfer_tick(struct transfer *transfer, uint64_t now_ns);
// Returns whether a checkpoint is being received, and sets its received and total bytes.
bool transfer_receiving(const struct transfer *transfer, uint64_t *received, uint64_t *total);
// Returns the number of bytes sent to peers.
uint64_t transfer_sent_bytes(const struct transfer *transfer);
// Returns the number of malformed frames that were dropped.
uint64_t transfer_malformed(const struct transfer *transfer);
