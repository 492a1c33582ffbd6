// SPDX-License-Identifier: Apache-2.0
// Stores the values that changes replace: for chosen subtrees, and since format 19 for the whole
// tree. Private to storage/; history.h has the functions that read them.
//
// TABLE_PAST: history id (8 bytes, big-endian) -> the history's record; history id, zxid (8), index
// (4), part (4) -> what a change replaced, in parts as in changes.h. A full history drops its
// oldest changes.
#pragma once

#include "storage/state/history.h"
#include "storage/state/tree.h"

// Executes HISTORY_KEEP or HISTORY_FORGET; like operation_execute.
enum error past_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                        struct op_result *result);
// Erases values or changes in all kept histories (erase.h). They continue to record.
enum error past_erase(struct tree *tree, struct erasure *erasure);
// Records a znode before it changes; for a create, *spot is the new znode. Ignores ephemerals and
// lock entries. Invalidates all pointers into the tables.
enum error past_note(struct tree *tree, enum change_kind kind, const char *path, size_t length,
                     const struct spot *spot, const struct stamp *stamp);
// Drops the cached records of the histories, for example because their rows were rolled back.
void past_forget(struct past_lines *lines);
void past_deinit(struct past_lines *lines);

// Validates a row from a checkpoint.
bool past_row_plausible(struct bytes key, struct bytes value);
