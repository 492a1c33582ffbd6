// SPDX-License-Identifier: Apache-2.0
// Predicts whether planned changes push older ones out of a history.
#pragma once

#include "storage/view/history.h"

// The lengths that decide how much room a change takes.
struct planned_change {
    uint8_t kind; // enum change_kind
    bool first;   // of its transaction
    size_t user_length;
    size_t path_length;
    size_t shared_length; // of the path, with the previous change of the transaction
    size_t list_bytes, parent_list_bytes;
    size_t old_bytes, new_bytes; // of the value
};

// The room that changes take. Zero it first.
struct history_need {
    uint64_t changes, kept_bytes;         // in a kept history
    uint64_t transactions, watched_bytes; // in the history of watchers, without the keys of rows
};

void history_need_add(struct history_need *need, const struct planned_change *change);
// Sets *room to whether the history has all changes after the zxid `after`, and keeps them when
// `need` is added. Errors: OVERLOADED, CORRUPT.
enum error history_has_room(struct view *view, const struct history_info *history, uint64_t after,
                            const struct history_need *need, bool *room);
