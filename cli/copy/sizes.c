// SPDX-License-Identifier: Apache-2.0
// A node's limit is an option, which only its refusals tell. So the check sends a multi that the
// node must refuse while parsing: for the size of its first value, or for its second operation.
#include "cli/copy/sizes.h"

#include <stdlib.h>
#include <string.h>

#include "storage/command/command.h"

#define LIMIT_IS "the limit is "

enum {
    LIMIT_LEAST = 1024, // the smallest --max-body-bytes
    FRAME_BYTES = 100,  // more than the multi has around its value
};

_Static_assert((int)SIZES_VALUE_MAX == (int)DATA_MAX, "the limit of the format");

// Returns the limit that a value of this size exceeds, or 0 if the node names none. Sets *of_value
// to whether the limit is that for a value, and not the higher one for a whole multi.
static size_t probe(struct client *client, size_t size, bool *of_value)
{
    struct buffer body = {0};
    struct reply reply = {0};

    buffer_text(&body, "{\"ops\":[{\"op\":\"set\",\"path\":\"/\",\"data\":\"");
    memset(buffer_reserve(&body, size), 'x', size);
    body.length += size;
    buffer_text(&body, "\"},{\"op\":\"only-asks-for-the-limit\"}]}");
    const struct request request = {
        .method = "POST", .target = "/v1/multi", .body = body.data, .length = body.length};
    client_send(client, &request, &reply);
    bool refused = error_by_slug(problem_slug(&reply).text) == ERROR_BODY_TOO_LARGE;
    struct json_object *problem = refused ? json_read(reply.body.data, reply.body.length) : NULL;
    const char *detail = json_text(problem, "detail"), *number = strstr(detail, LIMIT_IS);
    size_t limit = number != NULL ? strtoul(number + strlen(LIMIT_IS), NULL, 10) : 0;
    *of_value = strstr(detail, "ops[0]") != NULL;
    json_object_put(problem);
    reply_deinit(&reply);
    buffer_deinit(&body);
    return limit;
}

// Returns the node's limit for a value if `size` exceeds it. Otherwise, and if the node does not
// tell, returns the limit of all nodes; the trial or the transaction then finds the rest.
static size_t ask_limit(struct client *client, size_t size)
{
    bool of_value = false;
    size_t limit = probe(client, size <= DATA_MAX ? size : DATA_MAX + 1, &of_value);

    if (!of_value && limit > FRAME_BYTES && limit <= DATA_MAX + FRAME_BYTES)
        limit = probe(client, limit - FRAME_BYTES, &of_value);
    return of_value && limit > 0 ? limit : DATA_MAX;
}

// Returns the item with this number if its value would be written, or NULL. The steps come first,
// and then the files that are too large to have been read.
static const struct item *written_at(const struct merge *merge, size_t at)
{
    if (at >= merge->plan.count) {
        const struct item *item = &merge->wanted.items[at - merge->plan.count];
        return item->unread > 0 && item->left_out == NULL ? item : NULL;
    }
    const struct step *step = &merge->plan.steps[at];
    bool writes = step->kind == STEP_CREATE || step->kind == STEP_SET;
    return writes && step->wanted->unread == 0 ? step->wanted : NULL;
}

static size_t size_of(const struct item *item)
{
    return item == NULL ? 0 : item->unread > 0 ? item->unread : item->value.length;
}

enum status sizes_check(struct merge *merge)
{
    size_t total = merge->plan.count + merge->wanted.count, largest = 0, count = 0;

    for (size_t i = 0; i < total; i++) {
        size_t size = size_of(written_at(merge, i));
        largest = size > largest ? size : largest;
    }
    if (largest <= LIMIT_LEAST)
        return STATUS_DONE;
    size_t limit = ask_limit(&merge->call->client, largest);
    for (size_t i = 0; i < total; i++) {
        const struct item *item = written_at(merge, i);
        if (size_of(item) > limit && count++ < COPY_SHOWN_MAX)
            notify("%s%s has %zu bytes, but the limit for a value is %zu",
                   item->file != NULL ? "" : "the value of ",
                   brief(item->file != NULL ? item->file : merge_path(merge, item->path)).text,
                   size_of(item), limit);
    }
    if (count == 0)
        return STATUS_DONE;
    return complain(
        STATUS_USAGE, "values that are too large: %zu. Nothing was changed; remove or split them%s",
        count, largest <= DATA_MAX ? ", or start the nodes with a higher --max-body-bytes" : "");
}
