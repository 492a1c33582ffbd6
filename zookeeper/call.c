// SPDX-License-Identifier: Apache-2.0
// One function per shape of body. As in ZooKeeper, extra bytes after a body are ignored, because
// newer clients may send more.
#include "zookeeper/call.h"

#include "storage/command/path.h"

enum { ACL_ENTRY_LEAST = 12, MULTI_END_BYTES = 9 };

size_t zk_acl_begin(struct reader *acl)
{
    return jute_count(acl, ACL_ENTRY_LEAST);
}

void zk_acl_next(struct reader *acl, struct zk_acl_entry *entry)
{
    entry->permissions = jute_int(acl);
    entry->scheme = jute_bytes(acl);
    entry->id = jute_bytes(acl);
}

// Skips the access list, and returns a reader at its start.
static struct reader read_acl(struct reader *body)
{
    const struct reader acl = *body;
    struct zk_acl_entry entry;

    for (size_t left = zk_acl_begin(body); left > 0 && !body->failed; left--)
        zk_acl_next(body, &entry);
    return acl;
}

static void read_create(struct reader *body, struct zk_call *call)
{
    call->path = jute_bytes(body);
    call->data = jute_bytes(body);
    call->acl = read_acl(body);
    call->mode = jute_int(body);
    if (call->type == ZK_CREATE_TTL)
        call->ttl_ms = jute_long(body);
}

static void read_path_and_watch(struct reader *body, struct zk_call *call)
{
    call->path = jute_bytes(body);
    call->watch = jute_bool(body);
}

static void read_path_and_version(struct reader *body, struct zk_call *call)
{
    call->path = jute_bytes(body);
    call->version = jute_int(body);
}

// Checks that all lists of watches can be parsed. They are later registered one by one from `rest`,
// so an error must be found beforehand.
static void validate_watches(struct reader *body, int32_t type)
{
    struct reader ahead = *body;

    jute_long(&ahead);
    for (size_t lists = type == ZK_SET_WATCHES2 ? 5 : 3; lists > 0; lists--) {
        for (size_t left = jute_count(&ahead, 4); left > 0 && !ahead.failed; left--)
            jute_bytes(&ahead);
    }
    if (ahead.failed)
        reader_fail(body);
}

// Parses the body, if this type has one. Returns false for an unknown type.
static bool read_body(struct reader *body, struct zk_call *call)
{
    switch (call->type) {
    case ZK_CREATE:
    case ZK_CREATE2:
    case ZK_CREATE_CONTAINER:
    case ZK_CREATE_TTL:
        read_create(body, call);
        return true;
    case ZK_DELETE:
    case ZK_CHECK:
        read_path_and_version(body, call);
        return true;
    case ZK_SET_DATA:
        call->path = jute_bytes(body);
        call->data = jute_bytes(body);
        call->version = jute_int(body);
        return true;
    case ZK_EXISTS:
    case ZK_GET_DATA:
    case ZK_GET_CHILDREN:
    case ZK_GET_CHILDREN2:
        read_path_and_watch(body, call);
        return true;
    case ZK_SET_ACL:
        call->path = jute_bytes(body);
        call->acl = read_acl(body);
        call->version = jute_int(body);
        return true;
    case ZK_ADD_WATCH:
    case ZK_CHECK_WATCHES:
    case ZK_REMOVE_WATCHES:
        call->path = jute_bytes(body);
        call->mode = jute_int(body);
        return true;
    case ZK_GET_EPHEMERALS:
    case ZK_GET_ALL_CHILDREN_NUMBER:
    case ZK_GET_ACL:
    case ZK_SYNC:
        call->path = jute_bytes(body);
        return true;
    case ZK_SET_WATCHES:
    case ZK_SET_WATCHES2:
        validate_watches(body, call->type);
        return true;
    case ZK_AUTH:
    case ZK_SASL:
    case ZK_MULTI:
    case ZK_MULTI_READ:
    case ZK_WHO_AM_I:
    case ZK_RECONFIG:
    case ZK_PING:
    case ZK_CLOSE_SESSION:
        return true;
    default:
        return false;
    }
}

enum zk_error zk_call_read(const uint8_t *frame, size_t length, struct zk_call *call)
{
    struct reader body;

    reader_init(&body, frame, length);
    *call = (struct zk_call){.xid = jute_int(&body)};
    call->type = jute_int(&body);
    if (!read_body(&body, call))
        return ZK_UNIMPLEMENTED;
    call->rest = body;
    return body.failed ? ZK_MARSHALLING_ERROR : ZK_OK;
}

static bool is_for_multi(int32_t type, int32_t multi)
{
    if (multi == ZK_MULTI_READ)
        return type == ZK_GET_DATA || type == ZK_GET_CHILDREN;
    return type == ZK_CREATE || type == ZK_CREATE2 || type == ZK_CREATE_CONTAINER ||
           type == ZK_CREATE_TTL || type == ZK_DELETE || type == ZK_SET_DATA || type == ZK_CHECK;
}

bool zk_call_next(struct reader *rest, int32_t multi, struct zk_call *op, enum zk_error *error)
{
    *op = (struct zk_call){.type = jute_int(rest)};
    bool done = jute_bool(rest);

    jute_int(rest); // an error code, meaningful only in replies
    if (!rest->failed && done)
        return false;
    if (!rest->failed && !is_for_multi(op->type, multi))
        reader_fail(rest);
    if (!rest->failed)
        read_body(rest, op);
    if (rest->failed)
        *error = ZK_MARSHALLING_ERROR;
    return !rest->failed;
}

// Takes the whole operations among the next `length` bytes, and returns their size.
static size_t take_ops(struct zk_measure *measure, const uint8_t *data, size_t length)
{
    enum zk_error error = ZK_OK;
    struct reader rest;
    struct zk_call op;
    size_t taken = 0;

    reader_init(&rest, data, length);
    while (zk_call_next(&rest, measure->type, &op, &error))
        taken = length - reader_left(&rest);
    if (error == ZK_OK) // the end of the multi, which must be that of the frame
        measure->split =
            taken + MULTI_END_BYTES == measure->left ? ZK_SPLIT_HELPS : ZK_SPLIT_USELESS;
    else if (taken == 0)
        measure->split = ZK_SPLIT_USELESS;
    measure->left -= taken;
    return taken;
}

// Waits for as many bytes as the largest operation can have. So a first operation that is cut off
// is too large, and no byte is parsed more than twice, however slowly the request arrives.
size_t zk_call_measure(struct zk_measure *measure, const uint8_t *data, size_t length)
{
    const size_t op_max = measure->frame_max - ZK_HEADER_BYTES - MULTI_END_BYTES;
    size_t taken = 0;

    if (measure->type != ZK_MULTI && measure->type != ZK_MULTI_READ)
        measure->split = ZK_SPLIT_USELESS;
    while (measure->split == ZK_SPLIT_UNKNOWN) {
        size_t wanted = measure->left < op_max ? measure->left : op_max;
        if (length - taken < wanted)
            return taken;
        taken += take_ops(measure, data + taken, wanted);
    }
    size_t rest = length - taken < measure->left ? length - taken : measure->left;
    measure->left -= rest;
    return taken + rest;
}

bool zk_call_within_quotas(const struct zk_call *call)
{
    return call->path.length >= ZK_QUOTAS_LENGTH &&
           path_is_within((const char *)call->path.data, call->path.length, ZK_QUOTAS,
                          ZK_QUOTAS_LENGTH);
}

bool zk_call_below_quotas(const struct zk_call *call)
{
    return call->path.length > ZK_QUOTAS_LENGTH && zk_call_within_quotas(call);
}

bool zk_hello_read(const uint8_t *frame, size_t length, struct zk_hello *hello)
{
    struct reader reader;

    reader_init(&reader, frame, length);
    jute_int(&reader); // the protocol version, always 0
    hello->last_zxid = (uint64_t)jute_long(&reader);
    hello->timeout_ms = jute_int(&reader);
    hello->session = (uint64_t)jute_long(&reader);
    hello->password = jute_bytes(&reader);
    hello->has_read_only = reader_left(&reader) > 0;
    return !reader.failed;
}
