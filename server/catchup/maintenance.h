// SPDX-License-Identifier: Apache-2.0
// The storage maintenance thread: keeps spare journal segments ready, writes
// checkpoints when they are due, trims the journal before them, and watches the free space and the
// memory. It also checks the part of the journal that the start has skipped. Nothing urgent waits
// for it.
#pragma once

#include "base/metrics.h"
#include "server/host/kills.h"
#include "server/room/rules.h"
#include "storage/durable/checkpoint.h"
#include "storage/durable/journal.h"
#include "storage/view/live.h"
#include "storage/durable/download.h"

struct maintenance;

enum { SHRUNK_BYTES = 1 << 20 }; // a member needs three times the size of a checkpoint to load it

struct maintenance_settings {
    uint64_t checkpoint_journal_bytes; // journal growth that makes a checkpoint due
    uint64_t checkpoint_changes;       // fewer changes never make a checkpoint due early
    uint64_t disk_reserve_bytes;       // see struct room_facts
    bool tree_on_disk;                 // the database and the checkpoints share a file system
    // Neither the database nor the newest checkpoint has been verified. Another checkpoint is
    // written soon, which checks the rows.
    bool unverified;
};

struct maintenance_ports {
    struct disk *disk;
    struct identity identity;
    struct journal *journal;
    struct live *live;
    struct kills *kills;           // may be NULL
    struct summary *checkpoint_us; // receives the duration of each checkpoint; may be NULL
    void *context;
    // Called after every check of the free space.
    void (*room)(void *context, const struct room *room);
    // Asks the cluster to drop the oldest changes of the histories, until they have this size.
    void (*drop_old)(void *context, uint64_t kept_bytes);
};

// Starts the thread. `newest`: the checkpoint that recovery loaded, with slot 0 if there is none.
// `older`: the slot of the one before it.
struct maintenance *maintenance_start(const struct maintenance_settings *settings,
                                      const struct maintenance_ports *ports,
                                      const struct checkpoint_info *newest, paxos_slot older);
// Protects a checkpoint received from another node against removal, until a later one is protected
// or both of this node's own are later. Waits for any removal in progress. Thread: any except the
// core loop.
void maintenance_keep(struct maintenance *maintenance, paxos_slot slot);
// Call maintenance_begin_install before asking the core to install a received checkpoint. It
// returns whether that checkpoint is still the protected one; if so, maintenance_end_install must
// follow. A checkpoint that the core accepts is not removed before maintenance_installed, even if
// others arrive. Neither function waits for file I/O. Thread: any, the same for both.
bool maintenance_begin_install(struct maintenance *maintenance, paxos_slot slot);
void maintenance_end_install(struct maintenance *maintenance, bool accepted);
// Reports that a received checkpoint has replaced the state, so older checkpoints and the journal
// before it can be removed. Thread: any.
void maintenance_installed(struct maintenance *maintenance, const struct checkpoint_info *info);
// Waits while a checkpoint's view holds the pages that writes need, until the thread has cancelled
// it. That thread may be busy with the disk, and a transaction that has taken the last page waits
// for ever. Call it before each transaction. Thread: the database's writer.
void maintenance_await_pages(struct maintenance *maintenance);
// Sets whether another member is catching up from this node. While it is, the number of changes
// (`checkpoint_changes`) makes no checkpoint due. Thread: any.
void maintenance_note_lagging(struct maintenance *maintenance, bool has_lagging);
// Returns the slot of the newest checkpoint, or 0 if there is none. Thread: any.
paxos_slot maintenance_newest(struct maintenance *maintenance);
// Reports damage that a checkpoint at `slot` or later would cover. The thread writes a new
// checkpoint unless the newest one covers `slot` and verifies. Thread: any.
void maintenance_renew(struct maintenance *maintenance, paxos_slot slot);
// Returns whether a damaged file was found on this disk. Thread: any.
bool maintenance_has_seen_damage(const struct maintenance *maintenance);
// Returns whether `bytes` fit into the data directory with a good margin above its reserve. Thread:
// any.
bool maintenance_has_room(const struct maintenance *maintenance, uint64_t bytes);
// Opens a checkpoint for a download, and first writes one if none is as new as `wait` requires. At
// most one file is open for downloads at a time. It is revoked after an hour, or when the disk is
// full and a newer checkpoint exists. Owns `wait` until it is completed. Thread: any.
void maintenance_request_download(struct maintenance *maintenance, struct download_wait *wait);
// Cancels a checkpoint in progress and starts no more downloads: waiting requests get DRAINING.
// Thread: any.
void maintenance_drain(struct maintenance *maintenance);
// Stops the thread and frees everything. NULL is allowed.
void maintenance_stop(struct maintenance *maintenance);
