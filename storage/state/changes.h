// SPDX-License-Identifier: Apache-2.0
// The rows of the history. Changes are collected while a command executes, and stored as rows if it
// succeeds. The oldest rows are dropped when the history is full. Private to storage/.
//
// A row's key is the zxid (8 bytes, big-endian) and a part number (4, big-endian). The changes of
// one zxid are one byte sequence, split into parts small enough for LMDB to put several on a page.
#pragma once

#include "storage/state/history.h"
#include "storage/db/tables.h"

enum {
    HISTORY_KEY_BYTES = 12,
    HISTORY_PART_BYTES = 1980,
};

// The changes of the command that is being executed.
struct changes {
    struct buffer
        row; // u32 length of what follows, u64 time, user, the changes; empty when there are none
    struct buffer path; // the previous change's path; a path is stored as the difference to it
    const char *user;   // the requester's user name, borrowed; NULL or empty if there is none
    uint64_t zxid;      // not 0: changes_spill may store parts of `row` under this zxid
    uint32_t spilled;   // the number of such parts, which `row` no longer has
    bool too_long;      // the changes exceed HISTORY_BYTES_MAX
};

// Collects a change. Its `zxid`, `time_ms`, `user` and `last` are ignored.
void changes_note(struct changes *changes, const struct change *change);
// Stores the whole parts of a long record now, so that it takes little memory. If the command fails
// after that, it needs a rollback.
enum error changes_spill(struct transaction *transaction, struct changes *changes);
void changes_forget(struct changes *changes);
void changes_deinit(struct changes *changes);

// Stores the collected changes under `zxid`, which must be the highest so far, and clears them.
enum error history_keep(struct transaction *transaction, struct state_position *position,
                        struct changes *changes, uint64_t zxid, uint64_t time_ms);
// Drops the oldest changes until the rest is within the bounds. It runs after each batch, so all
// nodes keep the same changes.
enum error history_trim(struct transaction *transaction, struct state_position *position);

struct bytes history_key(uint8_t key[HISTORY_KEY_BYTES], uint64_t zxid, uint32_t part);

// Reads the record of one zxid. A record can have 32 MiB, so only a window of it is in memory.
struct history_record {
    struct transaction *transaction;
    struct buffer *window;
    struct reader reader; // in `window`, or in the row if there is only one
    uint64_t zxid;
    uint64_t bytes, loaded; // of the whole record, and of its parts that were read so far
    uint64_t time_ms;
    uint8_t user_length;
    char user[UINT8_MAX];
};

// Reads the header of the record that begins with this row. Errors: CORRUPT.
enum error history_record_open(struct history_record *record, struct transaction *transaction,
                               struct buffer *window, const struct row *first);
// Reads the next change. `path` holds the path of the previous one, and receives the new one.
// Errors: MISSING (the record has ended), CORRUPT.
enum error history_record_next(struct history_record *record, struct buffer *path,
                               struct change *change);
// Finds the first row of the next record. Requires that the table was not changed since
// the record was opened, if it has only one part. Errors: MISSING.
enum error history_record_skip(const struct history_record *record, struct row *row);
// Reads only the time of the record that begins with this row. Errors: CORRUPT.
enum error history_record_time(const struct row *first, uint64_t *time_ms);

// One step of HISTORY_ERASE (erase.h).
struct erasure {
    const struct op *op;
    uint64_t rows;    // rewritten or removed so far
    uint32_t changes; // erased so far; in the history of watchers, a transaction counts once
    bool more;        // the step has stopped before the end
};
// Call this before erasing a change. Returns false if the step has exceeded its limit and must
// stop. The first call always returns true, so each step makes progress.
static inline bool erasure_continues(struct erasure *erasure)
{
    erasure->more = erasure->rows > erasure->op->limit;
    erasure->changes += !erasure->more;
    return !erasure->more;
}
enum error history_erase(struct transaction *transaction, struct state_position *position,
                         struct erasure *erasure);

// Validates the history rows of a checkpoint, in order. Zero it before the first row.
struct history_load {
    uint64_t zxid;
    uint32_t part;
    uint64_t missing; // bytes of the zxid that are still to come
};
enum error history_check_row(struct history_load *load, struct bytes key, struct bytes value);
