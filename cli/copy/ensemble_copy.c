// SPDX-License-Identifier: Apache-2.0
// Reads a subtree from ZooKeeper, parents first. Each znode takes three requests: for its children,
// its value and its access list. The requests for several znodes are in flight at the same time.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/copy/acl.h"
#include "cli/text/progress.h"
#include "cli/copy/ensemble.h"

enum {
    IN_FLIGHT_MAX = 48, // znodes; the server may have to keep their values in memory
    OP_GET_DATA = 4,
    OP_GET_ACL = 6,
    OP_SYNC = 9,
    OP_GET_CHILDREN = 12, // with the stat
    TEXT_BYTES = 4,       // minimum size of a string: its length field
};

struct walk {
    struct ensemble ensemble;
    char *top;
    struct copy *copy;
    struct buffer path;
    size_t denied; // number of unreadable znodes
};

static void ask(struct walk *walk, int32_t type, const char *path)
{
    path = copy_path(&walk->path, walk->top, path);
    ensemble_begin(&walk->ensemble, type);
    jute_put_bytes(&walk->ensemble.out, path, strlen(path));
    if (type == OP_GET_CHILDREN || type == OP_GET_DATA)
        jute_put_bool(&walk->ensemble.out, false); // no watch
    ensemble_end(&walk->ensemble);
}

static void read_stat(struct reader *body, struct item *item)
{
    reader_bytes(body, 4 * 8); // zxids and times
    item->stamp = jute_int(body);
    int64_t cversion = jute_int(body);
    item->aversion = jute_int(body);
    item->live = jute_long(body) != 0;
    item->left_out = item->live ? "it is ephemeral" : NULL;
    jute_int(body);
    item->sequence = (cversion + jute_int(body)) / 2;
    jute_long(body);
}

static void read_children(struct walk *walk, const char *parent, struct reader *body)
{
    for (size_t left = jute_count(body, TEXT_BYTES); left > 0 && !body->failed; left--) {
        struct jute_bytes name = jute_bytes(body);
        buffer_clear(&walk->path);
        buffer_printf(&walk->path, "%s/%.*s", parent, (int)name.length, (const char *)name.data);
        const char *path = (const char *)walk->path.data;
        if (!copy_is_safe_path(path))
            reader_fail(body);
        if (walk->top[0] != '\0' || strcmp(path, "/zookeeper") != 0)
            copy_append(walk->copy, path);
    }
}

// Uses only the stat that comes with the value, so that a later change is conditional on the value
// that was compared.
static void read_reply(struct walk *walk, size_t at, int32_t type, struct reader *body)
{
    struct item *item = &walk->copy->items[at];

    if (type == OP_GET_DATA) {
        struct jute_bytes data = jute_bytes(body);
        buffer_append(&item->value, data.data, data.length);
        item->null = data.null;
    } else if (type == OP_GET_ACL) {
        item->acl = acl_read(body);
    } else {
        read_children(walk, item->path, body);
    }
    read_stat(body, type == OP_GET_DATA ? item : &(struct item){0});
}

// A znode stays `valued` only if all three requests succeed. Without its access list, its copy
// would be open to all clients.
static enum status take_reply(struct walk *walk, size_t at, int32_t type)
{
    struct item *item = &walk->copy->items[at];
    struct reader body;
    int32_t error;

    enum status status = ensemble_reply(&walk->ensemble, &error, &body);
    if (status != STATUS_DONE || !item->valued)
        return status;
    if (error == ENSEMBLE_OK) {
        read_reply(walk, at, type, &body);
        return reader_done(&body)
                   ? STATUS_DONE
                   : complain(STATUS_UNAVAILABLE, "%s sent a malformed reply", walk->ensemble.name);
    }
    item->valued = false;
    const char *path = copy_path(&walk->path, walk->top, item->path);
    if (error == ENSEMBLE_NO_AUTH && walk->denied++ < COPY_SHOWN_MAX)
        notify("%s: no permission to read %s or its subtree", walk->ensemble.name,
               brief(path).text);
    if (error == ENSEMBLE_NO_AUTH || error == ENSEMBLE_NO_NODE)
        return STATUS_DONE;
    return complain(STATUS_NO, "%s: %s cannot be read (error %" PRId32 ")", walk->ensemble.name,
                    brief(path).text, error);
}

// Sends requests in batches, because each would otherwise cost a wake-up of both processes.
static enum status walk_tree(struct walk *walk)
{
    static const int32_t types[] = {OP_GET_CHILDREN, OP_GET_DATA, OP_GET_ACL};
    struct copy *copy = walk->copy;

    ask(walk, OP_SYNC, ""); // this server may lag behind the others
    enum status status = ensemble_reply(&walk->ensemble, &(int32_t){0}, &(struct reader){0});
    copy_append(copy, "");
    for (size_t at = 0, sent = 0; at < copy->count && status == STATUS_DONE; at++) {
        size_t end = sent - at < IN_FLIGHT_MAX / 2 ? at + IN_FLIGHT_MAX : 0;
        for (; sent < copy->count && sent < end; sent++) {
            for (size_t i = 0; i < 3; i++)
                ask(walk, types[i], copy->items[sent].path);
        }
        progress_show("reading: %zu znodes", at);
        copy->items[at].valued = copy->items[at].exact = true;
        for (size_t i = 0; i < 3 && status == STATUS_DONE; i++)
            status = take_reply(walk, at, types[i]);
    }
    return status;
}

static bool is_valued(const struct item *item)
{
    return item->valued;
}

enum status ensemble_load(const char *url, struct copy *copy)
{
    struct walk walk = {.top = copy_top(ensemble_path(url)), .copy = copy};

    enum status status = ensemble_open(&walk.ensemble, url);
    if (status == STATUS_DONE)
        status = walk_tree(&walk);
    if (status == STATUS_DONE && walk.denied > 0)
        status = complain(STATUS_DENIED,
                          "nothing was copied: no permission to read %zu znodes; "
                          "set CURLEW_ZOOKEEPER_AUTH to one NAME:PASSWORD line per user",
                          walk.denied);
    ensemble_close(&walk.ensemble);
    copy_keep_only(copy, is_valued);
    copy_sort(copy);
    copy->has_lists = copy->all_lists = true;
    buffer_deinit(&walk.path);
    free(walk.top);
    return status;
}
