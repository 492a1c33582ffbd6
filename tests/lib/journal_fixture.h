// SPDX-License-Identifier: Apache-2.0
// A small acceptor for journal tests. It builds valid records, appends them, and remembers them for
// comparison with what recovery reports.
#pragma once

#include "storage/durable/journal_format.h"
#include "tests/lib/disk_fake.h"

enum {
    FIXTURE_SEGMENT_BYTES = 64 << 10,
    FIXTURE_SLOTS_MAX = 4096,
    FIXTURE_GROUP_MAX = 512, // records
};

// A list of flush groups, as written or as recovered.
struct history_group {
    struct paxos_record *records; // holds a reference to each value
    size_t count;
    paxos_slot decided;
};
struct history {
    struct paxos_scalars start;
    struct history_group *groups;
    size_t count;
    struct paxos_record *open; // records since the last group_end
    size_t open_count;
    unsigned starts; // calls of handler.start
};
void history_deinit(struct history *history);
// Returns whether `part` equals the groups [from, from + part->count) of `whole`, record by record.
bool history_is_part(const struct history *whole, size_t from, const struct history *part);
// Returns a handler that collects recovered groups in `history`, which must be zeroed.
struct journal_handler history_handler(struct history *history);

struct fixture {
    struct disk *disk; // owned
    struct identity identity;
    uint32_t segment_bytes;
    struct journal *journal; // owned
    struct failure failure;
    struct history written;   // every group that journal_append acknowledged
    struct history recovered; // the groups that the last fixture_open recovered
    struct paxos_scalars scalars;
    struct hash128 hashes[FIXTURE_SLOTS_MAX]; // entry hashes, indexed by slot
    uint64_t salt;                            // +1 per value, so that values differ
    struct paxos_record group[FIXTURE_GROUP_MAX];
    size_t group_count;
    struct paxos_scalars group_before;
};

void fixture_init(struct fixture *fixture);
void fixture_deinit(struct fixture *fixture);
// Initializes `clone` as a closed fixture on a copy of the disk, which a test can damage or crash
// separately. Its `written` starts empty.
void fixture_clone(struct fixture *clone, const struct fixture *original);
// Closes the journal if it is open, then opens it with the next boot_count.
enum error fixture_open(struct fixture *fixture);
void fixture_close(struct fixture *fixture);
// Closes the journal and replaces the disk. Takes ownership of `disk`.
void fixture_use_disk(struct fixture *fixture, struct disk *disk);

// This function and the next three each add one record to the current group.
void fixture_promise(struct fixture *fixture, uint64_t round, uint16_t node);
void fixture_entry(struct fixture *fixture, size_t length);
// Adds a SYNC that keeps the log up to slot `keep`. `count` entries must follow in the same group.
void fixture_sync(struct fixture *fixture, uint64_t round, paxos_slot keep, uint32_t count);
// Adds an INSTALL: the log restarts after `slot`, which gets a made-up hash.
void fixture_install(struct fixture *fixture, uint64_t round, paxos_slot slot);
// Appends the current group to the journal, and on success adds it to `written`.
enum error fixture_flush(struct fixture *fixture);
// Removes the last group from `written`, after a crash has lost it. Pass the `scalars` from before
// that group.
void fixture_drop_last(struct fixture *fixture, const struct paxos_scalars *scalars);
// Appends a promise, then `groups` groups that each have one entry of `length` bytes.
void fixture_fill(struct fixture *fixture, unsigned groups, size_t length);
