// SPDX-License-Identifier: Apache-2.0
// Takes back a failed command whose undo log has overflowed. Private to storage/.
//
// One command can replace hundreds of megabytes of rows, so the undo log has a limit. If a command
// exceeds it and then fails, execution aborts the whole transaction and executes its entries again.
// This time the command only gets its failure. This file remembers the entries and the failures.
#pragma once

#include "storage/state/state.h"

// How a command has failed.
struct failed_run {
    uint64_t number; // counts the commands that the transaction has run
    uint8_t error;
    uint32_t op;
    struct op_result result; // of that op
};

// A zeroed struct is empty.
struct redo {
    struct buffer entries;  // struct entry, each with a reference to its value
    uint64_t entry_bytes;   // of their values
    struct buffer failures; // struct failed_run, in order
    size_t passed;          // the failures that this attempt has passed
    uint64_t runs;          // the commands that this attempt has run
};

void redo_keep_entry(struct redo *redo, const struct entry *entry);
size_t redo_entry_count(const struct redo *redo);
const struct entry *redo_entry(const struct redo *redo, size_t index);

// Counts a command that is about to run. Returns its failure if an earlier attempt has noted one,
// or else NULL.
const struct failed_run *redo_next_run(struct redo *redo);
// Notes the failure of the last command that was counted, and begins the next attempt.
void redo_note_failure(struct redo *redo, struct failed_run failure);

// Forgets everything, at the end of the transaction.
void redo_clear(struct redo *redo);
void redo_deinit(struct redo *redo);
