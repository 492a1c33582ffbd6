// SPDX-License-Identifier: Apache-2.0
// Pages of what has changed.
#pragma once

#include "api/json_writer.h"
#include "api/request.h"
#include "storage/state/history.h"

// A change: its zxid, and its index among those of the zxid.
struct history_place {
    uint64_t zxid;
    uint32_t index;
};

struct history_page {
    struct request *request;
    struct history_place before; // only what stands before this
    uint64_t first;              // no change up to here
    uint64_t since_ms;           // nor one before that time
    uint32_t most;
    uint32_t count;
    uint32_t looked;
    bool more;
    bool complete; // whatever was asked for is still known
};

// Of a change, before and after.
struct history_item {
    uint64_t zxid;
    uint64_t time_ms;
    const char *user;
    size_t user_length;
    uint8_t kind; // enum change_kind
    const char *path;
    size_t path_length;
    int32_t version;
};

// The name of an enum change_kind in replies.
const char *history_event(uint8_t kind);
// Opens an object with what every change tells; close it with json_close.
void history_open_item(struct json_writer *json, const struct history_item *item);
// Appends the changes of a kept history, newest first, with what they replaced. Errors: CORRUPT.
enum error history_list_kept(struct history_page *page, struct view *view,
                             const struct kept_history *history);
// Whether the client may see the tree as it was at that zxid. Errors: HISTORY_GONE.
enum error history_check_at(const struct request *request, struct view *view, uint64_t at,
                            struct problem *problem);
// Says that the old value of a znode is not known. Returns HISTORY_GONE.
enum error history_explain_gone(const char *path, size_t length, struct problem *problem);
