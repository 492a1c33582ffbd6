// SPDX-License-Identifier: Apache-2.0
// The bulk thread: keeps spare journal segments ready, writes checkpoints when they are due, trims
// the journal behind them, and watches the room of the disk and of the live tree. Nothing urgent waits for it.
#pragma once

#include "base/metrics.h"
#include "storage/durable/checkpoint.h"
#include "storage/durable/journal.h"
#include "storage/state/live.h"
#include "storage/durable/loan.h"

struct keeper;

struct keeper_settings {
    uint64_t checkpoint_journal_bytes; // journal since the last checkpoint that makes one due
    uint64_t checkpoint_changes;       // fewer changes never bring a checkpoint forward
    uint64_t disk_reserve_bytes;       // free space that is never used, beside what is known to be
                                       // needed; for the live tree at most a quarter of its room
    bool tree_on_disk;                 // the live tree lies on the file system of the checkpoints
    // Nothing has verified the live tree or the newest checkpoint. Another checkpoint is written soon,
    // which checks the rows.
    bool unverified;
};

struct keeper_ports {
    struct disk *disk;
    struct identity identity;
    struct journal *journal;
    struct live *live;
    struct summary *checkpoint_us; // gets the duration of each one that is written; may be NULL
    void *context;
    // Called at every check.
    void (*room)(void *context, bool full, uint64_t disk_free_bytes);
};

enum { JOURNAL_SPARES = 2 };

// newest: the checkpoint that recovery loaded, slot 0 if none; older: the one before it.
struct keeper *keeper_start(const struct keeper_settings *settings,
                            const struct keeper_ports *ports, const struct checkpoint_info *newest,
                            paxos_slot older);
// A checkpoint of another node has been received: it is not removed from now on, until a later one is
// kept or both own ones are later. Waits for files that are being removed. Thread: any but the core loop.
void keeper_keep(struct keeper *keeper, paxos_slot slot);
// The core is about to be asked to go on from a checkpoint that was received. Returns whether it is still the
// one that is kept; then keeper_answer must follow. One that the core goes on from is not removed before
// keeper_installed, whatever is received meanwhile. Neither waits for a file. Thread: any, the same for both.
bool keeper_ask(struct keeper *keeper, paxos_slot slot);
void keeper_answer(struct keeper *keeper, bool accepted);
// A checkpoint of another node took the place of the state: older ones and the journal before it are of no
// use any more. Thread: any.
void keeper_installed(struct keeper *keeper, const struct checkpoint_info *info);
// Whether another member is catching up from this node. No checkpoint is brought forward then. Thread: any.
void keeper_note_lagging(struct keeper *keeper, bool has_lagging);
// Slot of the newest checkpoint; 0: none. Thread: any.
paxos_slot keeper_newest(struct keeper *keeper);
// Something is damaged that a checkpoint stands for: the newest one is looked at, and another one written unless it is
// whole and holds the slot. Thread: any.
void keeper_renew(struct keeper *keeper, paxos_slot slot);
// Whether a file of this disk has turned out to be damaged. Thread: any.
bool keeper_has_seen_damage(const struct keeper *keeper);
// Whether so many bytes can be written to the data directory now, well above its reserve. Thread: any.
bool keeper_has_room(const struct keeper *keeper, uint64_t bytes);
// Lends a checkpoint that is as new as the wait says, and writes one if there is none. One file at most is lent
// at a time. It is called back when the disk is full and there is a newer one, or after an hour. Takes the wait
// until it is completed. Thread: any.
void keeper_lend(struct keeper *keeper, struct loan_wait *wait);
// Gives up a checkpoint that is being written and lends nothing any more: who waits is told DRAINING. Thread: any.
void keeper_drain(struct keeper *keeper);
// Ends the thread and frees. NULL is allowed.
void keeper_stop(struct keeper *keeper);
