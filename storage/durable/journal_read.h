// SPDX-License-Identifier: Apache-2.0
// Reads entries back from the journal for a lagging peer, while the journal is being written and
// trimmed.
//
// A later record (SYNC, LEARN, INSTALL) may replace a slot's entry. So a reader returns an entry
// only when it is final. That is so once the reader has passed a flush group whose decided mark
// covers the slot, or has read everything that was durable when the caller said that the slot is
// executed here.
//
// Thread: one per reader. Other threads may run journal_append and journal_trim concurrently.
#pragma once

#include "storage/durable/journal.h"

struct journal_reader;

// Opens a reader that starts at slot `from`. The journal must outlive it. Errors: MISSING (the
// journal does not reach back that far).
enum error journal_reader_open(struct journal *journal, paxos_slot from,
                               struct journal_reader **reader);
// NULL is allowed.
void journal_reader_close(struct journal_reader *reader);
// Reads the next consecutive entries: at most `capacity`, and at most `bytes_max` of values,
// although the first entry may exceed that. None is above `executed`, a slot that this node has
// executed, so everything up to it is durable. The caller gets a reference to each value. *count is
// 0 if the reader is already past `executed`.
//
// Errors: MISSING (trimmed in the meantime, or never written here because a checkpoint was
// installed instead), IO, CORRUPT (data does not read back as written; the location is logged).
// After an error the reader can only be closed.
enum error journal_reader_next(struct journal_reader *reader, paxos_slot executed,
                               struct entry *entries, size_t capacity, size_t bytes_max,
                               size_t *count);
// Returns the slot of the next entry.
paxos_slot journal_reader_slot(const struct journal_reader *reader);

// Reads one more of the segments that recovery has skipped. Errors: MISSING (none is left), CORRUPT
// (it is damaged, which is logged; a new checkpoint is due). Thread: that of journal_trim.
enum error journal_check_skipped(struct journal *journal);
