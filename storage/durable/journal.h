// SPDX-License-Identifier: Apache-2.0
// The journal is the durable memory of an acceptor: a sequence of flush groups in preallocated,
// zero-filled segment files. Each group takes one write and one flush, and is never rewritten.
//
// Fault model: a 512-byte sector is written whole or not at all. If the last group's flush did not
// return, any subset of its sectors may be missing. Opening discards such a group. Anything else is
// damage. Opening tolerates damage that a checkpoint covers, and some that loses no group, such as
// a bad block in unused space. Otherwise the journal refuses to open, and names the file and what
// is wrong.
//
// The guarantees do not hold if single files of the directory are edited or copied back, if the
// storage lies about flushes, or if two copies of one directory are run.
#pragma once

#include "base/failure.h"
#include "paxos/types.h"
#include "storage/durable/disk.h"

struct journal;

enum {
    JOURNAL_SECTOR = 512,
    JOURNAL_ALIGNMENT = 4096,        // groups start and end at multiples of this
    JOURNAL_SEGMENT_BYTES = 16 << 20 // size of a segment file
};

// The callbacks of recovery, called in journal order. For each group: group_begin, `record` for
// each record, and group_end with the group's decided mark. Pointers are valid during the call;
// take a reference to keep a blob. If a callback returns an error, recovery stops with it.
struct journal_handler {
    void *context;
    // Receives the scalars at the head of the oldest segment that is replayed, before any record.
    // They are all zero for a new journal.
    enum error (*start)(void *context, const struct paxos_scalars *scalars,
                        struct failure *failure);
    // Slots up to `settled` were decided when the group was written, and its records replace none
    // of them. So they may be executed before the records are processed. The acceptor needs that:
    // its window holds only what was undecided when the records were made, not everything written
    // since the previous decided mark. May be NULL.
    enum error (*group_begin)(void *context, paxos_slot settled, struct failure *failure);
    enum error (*record)(void *context, const struct paxos_record *record, struct failure *failure);
    enum error (*group_end)(void *context, paxos_slot decided, struct failure *failure);
    // Returns whether everything up to `slot` is available without the journal. If so, recovery can
    // skip damage and resume at a later group that needs only these slots. It then calls `start`
    // again with that group's scalars, and all earlier calls are void. NULL: nothing is covered.
    bool (*is_covered)(void *context, paxos_slot slot);
    // If set, recovery does not replay the oldest segments that `is_covered` makes unnecessary.
    // They stay readable, and journal_check_skipped finds damage in them.
    bool skips_covered;
    // If set, recovery stops at the first damage that loses data, instead of failing. This salvages
    // the earlier records, but the node must not continue with this journal.
    bool up_to_damage;
};

struct journal_statistics {
    uint64_t segments;       // files in use, spares not counted
    uint64_t spares;         // zero-filled files ready for use
    uint64_t appended_bytes; // written in groups since opening, padding included
    uint64_t flushes;        // groups flushed since opening
};

// Opens the journal of this identity, repairs a torn tail, replays everything through the handler,
// and leaves the journal ready for journal_append. Files are synced before their content is acted
// on. Creates the journal if there is none and identity->journal_made is not set; the caller must
// then call identity_note_journal.
// Errors: CORRUPT, FOREIGN (format version, cluster, node or incarnation differ), IO, DISK_FULL.
enum error journal_open(struct disk *disk, const struct identity *identity,
                        const struct journal_handler *handler, struct journal **journal,
                        struct failure *failure);
// Like journal_open with another segment size, for tests and simulations: a multiple of 4096, at
// least 8192. A group must fit into one segment (asserted by journal_append).
enum error journal_open_sized(struct disk *disk, const struct identity *identity,
                              const struct journal_handler *handler, uint32_t segment_bytes,
                              struct journal **journal, struct failure *failure);
// NULL is allowed.
void journal_close(struct journal *journal);
// Returns whether recovery skipped damage that a checkpoint covered. A new checkpoint is then due,
// because the journal may not reach back to the older one.
bool journal_is_damaged(const struct journal *journal);

// Writes the records as one flush group and returns when it is durable. `scalars` is the acceptor's
// state before these records, and is stored in the group's head; scalars->decided is the group's
// decided mark. A group has at most JOURNAL_GROUP_RECORDS_MAX records and JOURNAL_GROUP_BYTES_MAX
// bytes of values (asserted). If the current segment is full and there is no spare, the call
// creates one, which is slow.
// Any error is final: the journal refuses everything afterwards. Thread: the journal thread.
enum error journal_append(struct journal *journal, const struct paxos_record *records, size_t count,
                          const struct paxos_scalars *scalars);
enum {
    JOURNAL_GROUP_RECORDS_MAX = 2 * PAXOS_WINDOW,
    JOURNAL_GROUP_BYTES_MAX = PAXOS_WINDOW_BYTES_MAX + PAXOS_VALUE_MAX
};

// Makes journal_append call `wait` when the disk has no space for a segment or a write, and try
// again if it returns true. A failed flush is still final.
void journal_wait_when_full(struct journal *journal, bool (*wait)(void));

// Creates zero-filled spare segments until there are `wanted`. Thread: any except the journal
// thread; may run concurrently with journal_append.
enum error journal_make_spares(struct journal *journal, unsigned wanted);
// Removes the oldest segments, as long as they hold nothing above `slot`. The newest one in use
// stays. Thread: as journal_make_spares.
enum error journal_trim(struct journal *journal, paxos_slot slot);
// Returns the size of the groups that hold entries above `slot`, counted by whole segments. Thread:
// any.
uint64_t journal_bytes_since(struct journal *journal, paxos_slot slot);
void journal_statistics(struct journal *journal, struct journal_statistics *statistics);

// Reads the cluster, node and incarnation from the journal into `identity`, for a directory whose
// identity file is lost. Errors, described in `failure`: MISSING (no journal), CORRUPT, FOREIGN
// (format version), IO.
enum error journal_owner(struct disk *disk, struct identity *identity, struct failure *failure);
