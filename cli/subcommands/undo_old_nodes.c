// SPDX-License-Identifier: Apache-2.0
// A large undo whose operations the node does not list. The node plans each part from the history,
// which must therefore hold both the changes to undo and the undo itself. Only a node that knows
// ?ops checks that.
#include <inttypes.h>

#include "cli/client/target.h"
#include "cli/subcommands/undo_parts.h"

enum {
    HISTORY_CHANGES = 100000, // the limits of the default history
    HISTORY_BYTES = 32 << 20,
    CHANGE_BYTES = 150, // a change in the history, without its value
    SAMPLES = 16,
};

// Returns the length of the znode's value after this zxid, or 0 if it is not known.
static int64_t length_at(struct call *call, const char *path, int64_t zxid)
{
    struct buffer target = {0};
    struct reply reply = {0};

    target_path(&target, "/v1/znodes", path);
    buffer_printf(&target, "?at=%" PRId64, zxid);
    client_send(&call->client, &(struct request){.method = "GET", .target = target_text(&target)},
                &reply);
    struct json_object *znode = json_read(reply.body.data, reply.body.length);
    int64_t length = json_number(json_member(znode, "stat"), "dataLength");
    json_object_put(znode);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return length;
}

// Estimates the bytes from a sample of the plan's znodes.
static bool fits_history(struct undo *undo, struct json_object *plan)
{
    struct json_object *paths = json_member(plan, "paths");
    int64_t sampled = 0;

    if (2 * undo_count(plan) > HISTORY_CHANGES)
        return false;
    for (size_t i = 0; i < SAMPLES; i++) {
        const char *path = undo_text_at(paths, json_length(paths) * (2 * i + 1) / SAMPLES / 2);
        sampled += length_at(undo->call, path, undo->at) + length_at(undo->call, path, undo->seen);
    }
    return (sampled / SAMPLES + 2 * CHANGE_BYTES) * undo_count(plan) <= HISTORY_BYTES;
}

enum status undo_on_old_nodes(struct undo *undo, struct json_object *plan)
{
    char limit[CELL_MAX];
    int64_t made = 0, more;
    bool answered;

    if (undo_refused(undo, "bad-query") && !fits_history(undo, plan))
        return complain(STATUS_UNAVAILABLE,
                        "the undo has changed nothing, because these nodes would lose the old "
                        "values before it ends; upgrade the nodes first");
    snprintf(limit, sizeof limit, "&limit=%d", UNDO_STEP);
    do {
        struct json_object *answer = undo_post_planned(undo, limit);
        answered = answer != NULL;
        made += more = undo_count(answer);
        json_object_put(answer);
    } while (more > 0);
    if (answered || made >= undo_count(plan))
        return STATUS_DONE;
    enum status status = undo_fail(undo);
    if (made > 0)
        notify("%" PRId64 " changes were made; `curlew undo --to %" PRId64 " %s` makes the rest",
               made, undo->at, brief(undo->path).text);
    return status;
}
