// SPDX-License-Identifier: Apache-2.0
// curlew unlock: frees a stuck lock. It removes entries by their tokens, so it never removes a
// later holder. It finds them in the lock's queue, which does not list the members of a group.
#include <inttypes.h>

#include "cli/client/target.h"
#include "cli/subcommands/who.h"
#include "cli/subcommands/subcommands.h"

#define ALL_HOLDERS INT64_MIN

// Keeps only the entries with this token in the array `name` of the list. Returns whether any
// remain.
static bool keep_token(struct json_object *list, const char *name, int64_t token)
{
    struct json_object *entries = json_member(list, name);

    for (size_t i = json_length(entries); i-- > 0;) {
        if (json_number(json_object_array_get_idx(entries, i), "token") != token)
            json_object_array_del_idx(entries, i, 1);
    }
    return json_length(entries) > 0;
}

// Reduces the list to the entries that are to be removed, and returns them.
static struct json_object *choose(struct json_object *list, int64_t token)
{
    bool waits = keep_token(list, "waiting", token);

    if (token != ALL_HOLDERS)
        keep_token(list, "held", token);
    return json_member(list, waits ? "waiting" : "held");
}

// Reports that there was nothing to remove, and whether another client holds the lock.
static enum status report_absence(struct call *call, const char *path)
{
    struct json_object *list;

    enum status status = who_read(call, "/v1/locks", path, &list);
    bool held = json_length(json_member(list, "held")) > 0;
    if (status == STATUS_DONE && !held && json_member(list, "denied") != NULL)
        status =
            complain(STATUS_DENIED, "you may not see the holder of %s; nothing was changed", path);
    json_object_put(list);
    if (status != STATUS_DONE)
        return status;
    return held ? complain(STATUS_CONFLICT, "another client holds %s; nothing was changed", path)
                : complain(STATUS_NO, "no client holds %s", path);
}

// Returns STATUS_CONFLICT if the entry had already ended.
static enum status remove_entry(struct call *call, const char *path, int64_t token)
{
    struct buffer target = {0};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    target_path(&target, "/v1/locks", path);
    buffer_printf(&target, "?token=%" PRId64, token);
    const struct request request = {.method = "DELETE", .target = target_text(&target)};
    if (!client_send(&call->client, &request, &reply))
        status = reply.status == 412 ? STATUS_CONFLICT : call_fail(call, &request, &reply);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

static enum status remove_entries(struct call *call, const char *path, struct json_object *entries,
                                  bool waiting)
{
    bool removed = false;

    for (size_t i = 0; i < json_length(entries); i++) {
        int64_t token = json_number(json_object_array_get_idx(entries, i), "token");
        enum status status = remove_entry(call, path, token);
        if (status != STATUS_DONE && status != STATUS_CONFLICT)
            return status;
        removed |= status == STATUS_DONE;
    }
    if (!removed)
        return report_absence(call, path);
    return complain(STATUS_DONE, "removed; %s",
                    waiting ? "a waiting `curlew` queues again until you end its process"
                            : "a holder's command ends only when its client notices");
}

// Returns false, with a message, if an entry has no token. Such a znode is a ZooKeeper client's
// lock, or a group member that such a client has named like a lock entry.
static bool all_have_tokens(struct json_object *entries)
{
    for (size_t i = 0; i < json_length(entries); i++) {
        struct json_object *entry = json_object_array_get_idx(entries, i);
        if (json_number(entry, "token") != 0)
            continue;
        // Such a client does not notice if only its entry is deleted.
        if (!json_is_null(entry, "session"))
            return complain(false,
                            "a ZooKeeper client holds this lock; nothing was changed. End its "
                            "session, which deletes all its ephemeral znodes: "
                            "curlew api DELETE /v1/sessions/%s",
                            json_text(entry, "session"));
        return complain(false,
                        "a holder has no token, as with ZooKeeper clients; nothing was changed. "
                        "End that client, and delete its znode with `curlew rm`: %s",
                        json_text(entry, "path"));
    }
    return true;
}

static enum status unlock(struct call *call, const char *path, struct json_object *list,
                          int64_t token)
{
    struct json_object *entries = choose(list, token);
    size_t count = json_length(entries);

    if (count == 0)
        return report_absence(call, path);
    who_print(call, list);
    if (!output_flush())
        return STATUS_OUTPUT;
    if (!all_have_tokens(entries))
        return STATUS_NO;
    if (!call_permits(call, true, "remove %zu %s from the lock %s", count,
                      count == 1 ? "entry" : "entries", path))
        return call_declined(call);
    return remove_entries(call, path, entries, entries == json_member(list, "waiting"));
}

enum status subcommand_unlock(struct call *call)
{
    int64_t token = ALL_HOLDERS;
    const struct argument rows[] = {
        {0, "token", ARGUMENT_NUMBER, &token, "N", "remove only this entry, holding or waiting"},
        {0},
    };
    struct json_object *list;
    enum status status;

    if (!call_begin(call, rows, 1, 1, &status))
        return status;
    if (token != ALL_HOLDERS && token < 1)
        return complain(STATUS_USAGE, "--token must be at least 1");
    status = who_read(call, "/v1/locks", call->operands.at[0], &list);
    if (status == STATUS_DONE)
        status = unlock(call, call->operands.at[0], list, token);
    json_object_put(list);
    return status;
}
