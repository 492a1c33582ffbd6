// SPDX-License-Identifier: Apache-2.0
// Keeps the values that changes replace: for chosen subtrees, and since format 19 for the whole tree.
// Private to storage/; history.h reads them.
//
// TABLE_PAST: id of a kept history (8 bytes, big-endian) -> its record; the same, zxid (8), index (4), part (4) -> what a
// change replaced, in parts as in changes.h. The oldest go first when there are too many.
#pragma once

#include "storage/state/history.h"
#include "storage/state/tree.h"

// Operations KEEP and FORGET; like operation_execute.
enum error past_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                        struct op_result *result);
// Erases values or changes in all kept histories (erase.h). They continue to record.
enum error past_erase(struct tree *tree, struct erasure *erasure);
// To be called before each change of a znode; for one that is created *spot is what it will be. Ephemerals and places are
// not kept. What was read from the tables before is of no use behind it.
enum error past_note(struct tree *tree, enum change_kind kind, const char *path, size_t length,
                     const struct spot *spot, const struct stamp *stamp);
// What was read of the rows may have been taken back.
void past_forget(struct past_lines *lines);
void past_deinit(struct past_lines *lines);

// Rows that are loaded.
bool past_row_plausible(struct bytes key, struct bytes value);
