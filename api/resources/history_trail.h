// SPDX-License-Identifier: Apache-2.0
// The trail of a subtree: the znodes that have changed since the moment that a request names, and
// what they were then.
#pragma once

#include "api/request.h"
#include "storage/state/history.h"

// A change of a znode. The fields from `hidden` on are used for the watchers' history only.
struct trail_step {
    size_t path; // offset in the trail's bytes
    size_t path_length;
    uint64_t zxid;
    uint64_t latest; // the zxid of the znode's last change
    uint64_t time_ms;
    uint32_t index;
    uint8_t kind; // enum change_kind
    bool expires; // the znode has a ttl, or is a container
    bool hidden;
    size_t acl;
    size_t acl_length;
    struct trail_value {
        bool known, hidden, null;
        int32_t next_sequence;
        uint32_t length;
        size_t data;
    } written, before;
};

struct trail {
    const struct request *request;
    struct view *view;
    uint64_t at; // the moment: the zxid after which all changes are undone
    // The history that the steps are from. 0 is that of the watchers, which has the values that
    // changes wrote, but not whether a znode had a ttl or was a container.
    uint64_t history;
    struct trail_step *steps; // the first change of each znode after the moment, parents first
    size_t count;
    struct buffer bytes;
    struct buffer storage; // of the steps
};

// Finds the moment by `at`, `time` or `last`. Call trail_deinit in any case.
// Errors: HISTORY_GONE, TOO_MANY_NODES, CORRUPT.
enum error trail_read(struct trail *trail, const struct request *request, struct view *view,
                      struct problem *problem);
void trail_deinit(struct trail *trail);

const char *trail_path(const struct trail *trail, const struct trail_step *step);
// The znode before a step that has not created it. It is borrowed until the next call.
// Errors: HISTORY_GONE (the value is erased or not kept), NO_AUTH, CORRUPT.
enum error trail_before(const struct trail *trail, const struct trail_step *step,
                        struct znode *before);
// Whether the znode of a step has a ttl or is a container, as far as that is known.
bool trail_expires(const struct trail *trail, const struct trail_step *step);
// Whether two znodes, read with their data, have the same value.
bool trail_same_value(const struct znode *now, const struct znode *then);
