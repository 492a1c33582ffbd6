// SPDX-License-Identifier: Apache-2.0
// This node's submissions that have a sequence and are not executed yet. The core loop adds them.
// The apply thread removes one when its result arrives, or the core loop when it times out. The
// thread that removes a submission answers it, so each is answered exactly once.
//
// A command stays until it is executed, even if its submission has timed out. It may have to be
// resent, because execution allows no gaps in a node's sequences.
#pragma once

#include "edge/submission.h"

struct pending;

enum { PENDING_CAPACITY = 16384 };

struct pending *pending_new(void);
// Requires that all submissions have been removed.
void pending_free(struct pending *pending);
// Returns the sequence that the next submission will get.
uint64_t pending_next(struct pending *pending);
// Returns the lowest sequence that is not executed, or pending_next if all are.
uint64_t pending_oldest(struct pending *pending);
// Returns whether `count` more submissions fit. Only the core loop adds submissions, so no other
// thread can use up the room.
bool pending_has_room(struct pending *pending, size_t count);
// Adds the submission under the next sequence. Requires pending_has_room.
void pending_put(struct pending *pending, struct submission *submission);
// Returns the length of the command with this sequence, or 0 if it was executed.
size_t pending_command_length(struct pending *pending, uint64_t sequence);
// Stores a new reference to each command of [*first, end) in `commands`, and returns their number.
// First advances *first past the commands that were executed.
uint32_t pending_commands(struct pending *pending, uint64_t *first, uint64_t end,
                          struct blob **commands);
// Records that the command with this sequence was executed. Returns its submission, or NULL if that
// was already answered or the sequence is not pending.
struct submission *pending_execute(struct pending *pending, uint64_t sequence);
// Removes and returns the submissions whose deadline has passed.
struct fifo pending_take_expired(struct pending *pending, uint64_t now_ns);
