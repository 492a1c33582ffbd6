// SPDX-License-Identifier: Apache-2.0
// How changes come into the history: noted one by one while a command is executed, kept as rows when
// it has succeeded, and dropped when they are too many. Private to storage/.
//
// A row is keyed by zxid (8 bytes, big-endian) and part (4, big-endian): what one zxid changed is one
// sequence of bytes, in parts that are small enough for LMDB to put several on a page.
#pragma once

#include "storage/state/history.h"
#include "storage/state/tables.h"

enum {
    HISTORY_KEY_BYTES = 12,
    HISTORY_PART_BYTES = 1980,
};

// The changes of the command that is being executed.
struct changes {
    struct buffer
        row; // u32 length of what follows, u64 time, user, the changes; empty when there are none
    struct buffer path; // of the last one: a path is kept as what differs from the one before
    const char *user;   // who asks; borrowed. NULL: nobody that has a name
    bool too_long;      // for the history
};

// All but zxid and last are noted.
void changes_note(struct changes *changes, const struct change *change);
void changes_forget(struct changes *changes);
void changes_deinit(struct changes *changes);

// Keeps what was noted as the changes of zxid, which is above all others, and forgets it.
enum error history_keep(struct transaction *transaction, struct state_position *position,
                        struct changes *changes, uint64_t zxid, uint64_t time_ms);
// Drops the oldest changes until the rest is within the bounds. It runs after each batch, so all
// nodes keep the same changes.
enum error history_trim(struct transaction *transaction, struct state_position *position);

// One step of HISTORY_ERASE (erase.h).
struct erasure {
    const struct op *op;
    uint64_t rows;    // rewritten or removed so far
    uint32_t changes; // erased so far; in the history of watchers, a transaction counts once
    bool more;        // the step has stopped before the end
};
// Call this before erasing a change. The first call always returns true, so each step makes progress.
static inline bool erasure_continues(struct erasure *erasure)
{
    erasure->more = erasure->rows > erasure->op->limit;
    erasure->changes += !erasure->more;
    return !erasure->more;
}
enum error history_erase(struct transaction *transaction, struct state_position *position,
                         struct erasure *erasure);

// Checks rows that are loaded, in order. Zeroed before the first.
struct history_load {
    uint64_t zxid;
    uint32_t part;
    uint64_t missing; // bytes of the zxid that are still to come
};
enum error history_check_row(struct history_load *load, struct bytes key, struct bytes value);
