// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/overdue.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/memory.h"
#include "cli/client/long_path.h"
#include "cli/client/target.h"

void overdue_mark(struct json_object *value, int64_t keep_ms)
{
    json_add_number(value, "time", (int64_t)clock_wall_ms());
    json_add_number(value, "keep_ms", keep_ms);
}

// Returns the reply as JSON, or NULL after a failure.
static struct json_object *fetch(struct client *client, const struct request *request)
{
    struct reply reply = {0};

    bool done = client_send(client, request, &reply);
    struct json_object *answer = done ? json_read(reply.body.data, reply.body.length) : NULL;
    reply_deinit(&reply);
    return answer;
}

static struct json_object *get(struct client *client, const char *resource, const char *path,
                               const char *query)
{
    struct buffer target = {0};

    target_path(&target, resource, path);
    buffer_text(&target, query);
    struct json_object *answer =
        fetch(client, &(struct request){.method = "GET", .target = target_text(&target)});
    buffer_deinit(&target);
    return answer;
}

// Returns the time of the clock that stamps the entries, or 0 after a failure. Only a write shows
// it, so this creates and deletes a znode in one transaction.
static int64_t read_cluster_clock(struct client *client, const char *entry)
{
    char *path = memory_format("%s.clock", entry);
    struct buffer body = {0};

    buffer_text(&body, "{\"ops\":[");
    json_append(&body, long_path_op("create", path), ",");
    json_append(&body, long_path_op("delete", path), "]}");
    const struct request request = {
        .method = "POST", .target = "/v1/multi", .body = body.data, .length = body.length};
    struct json_object *answer = fetch(client, &request), *results = json_member(answer, "results");
    struct json_object *created =
        json_length(results) > 0 ? json_object_array_get_idx(results, 0) : NULL;
    int64_t now_ms = json_number(json_member(created, "stat"), "ctime");
    json_object_put(answer);
    buffer_deinit(&body);
    free(path);
    return now_ms;
}

// A renewal restarts the time, and changes mtime and mzxid. So a job that still runs keeps its
// entry, even if it renews between the read and the deletion.
static void remove_if_unused(struct client *client, const char *path, int64_t age_ms,
                             int64_t keep_ms)
{
    struct json_object *znode = get(client, "/v1/znodes", path, "?view=stat");
    struct json_object *stat = json_member(znode, "stat");
    int64_t renewed_ms = json_number(stat, "mtime");

    if (stat != NULL && age_ms - (renewed_ms - json_number(stat, "ctime")) > keep_ms &&
        read_cluster_clock(client, path) - renewed_ms > keep_ms) {
        struct json_object *op = long_path_op("delete", path);
        struct reply reply = {0};
        json_add_number(op, "mzxid", json_number(stat, "mzxid"));
        long_path_send(client, op, &reply);
        reply_deinit(&reply);
    }
    json_object_put(znode);
}

void overdue_remove(struct client *client, const char *lock)
{
    struct json_object *list = get(client, "/v1/locks", lock, "");
    struct json_object *held = json_member(list, "held");

    for (size_t i = 0; i < json_length(held); i++) {
        struct json_object *entry = json_object_array_get_idx(held, i);
        const char *text = json_text(entry, "value");
        struct json_object *value = json_read(text, strlen(text));
        int64_t taken_ms = json_number(value, "time"), keep_ms = json_number(value, "keep_ms");
        int64_t age_ms = taken_ms > 0 ? (int64_t)clock_wall_ms() - taken_ms : 0;
        if (keep_ms > 0 && age_ms > keep_ms)
            remove_if_unused(client, json_text(entry, "path"), age_ms, keep_ms);
        json_object_put(value);
    }
    json_object_put(list);
}
