// SPDX-License-Identifier: Apache-2.0
// Fuzz target: requests of ZooKeeper clients. For any input, the resulting command must be one that
// every node can decode, and both its success and its failure must have a reply. If the
// request is too large, the pieces in which it arrives must not change what is measured.
#include <stdint.h>

#include "base/assert.h"
#include "zookeeper/write.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

// Builds the reply for a result in which every operation ends with `error`, which may be ERROR_OK.
static void reply(const struct zk_written *written, uint32_t count, enum error error)
{
    struct result result = {.error = (uint8_t)error,
                            .multi = written->type == ZK_MULTI,
                            .failed_op = error != ERROR_OK ? 0 : UINT32_MAX,
                            .op_count = count};
    struct buffer bytes = {0}, body = {0};
    struct result decoded;

    result_encode_begin(&bytes, &result);
    for (uint32_t i = 0; i < count; i++) {
        struct op_result op = {.type = OP_CREATE,
                               .error = (uint8_t)error,
                               .flags = RESULT_HAS_PATH,
                               .path = "/a",
                               .path_length = 2};
        result_encode_op(&bytes, &op);
    }
    ASSERT(result_decode(bytes.data, bytes.length, &decoded) == ERROR_OK);
    enum zk_error told = zk_write_reply(written, &decoded, &body);
    ASSERT(written->type == ZK_MULTI ? told == ZK_OK : told == zk_error_of(error));
    buffer_deinit(&bytes);
    buffer_deinit(&body);
}

// Measures the whole body at once, with all its operations in sight.
static enum zk_split expected_split(int32_t type, const uint8_t *body, size_t size,
                                    size_t frame_max)
{
    enum { MULTI_END_BYTES = 9 };
    enum zk_error error = ZK_OK;
    struct reader rest;
    struct zk_call op;

    if (type != ZK_MULTI && type != ZK_MULTI_READ)
        return ZK_SPLIT_USELESS;
    reader_init(&rest, body, size);
    for (size_t left = size; zk_call_next(&rest, type, &op, &error); left = reader_left(&rest)) {
        if (ZK_HEADER_BYTES + left - reader_left(&rest) + MULTI_END_BYTES > frame_max)
            return ZK_SPLIT_USELESS;
    }
    return reader_done(&rest) ? ZK_SPLIT_HELPS : ZK_SPLIT_USELESS;
}

// The two last bytes of the xid choose the limit and the size of the pieces.
static void measure_in_pieces(const uint8_t *frame, size_t size, int32_t type)
{
    const uint8_t *body = frame + ZK_HEADER_BYTES;
    const size_t length = size - ZK_HEADER_BYTES, piece = 1 + (size_t)frame[3];
    struct zk_measure measure = {.type = type, .frame_max = 26 + (size_t)frame[2], .left = length};
    size_t arrived = 0, taken = 0;

    do {
        arrived = length - arrived < piece ? length : arrived + piece;
        taken += zk_call_measure(&measure, body + taken, arrived - taken);
        ASSERT(taken <= arrived && arrived - taken < measure.frame_max);
    } while (arrived < length);
    ASSERT(taken == length && measure.left == 0);
    ASSERT(measure.split == expected_split(type, body, length, measure.frame_max));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t proof[SESSION_PROOF_BYTES];
    static const struct principal principal = {.requester = {.kind = REQUESTER_OPEN}};
    const struct zk_writer writer = {
        .principal = &principal, .session = 1, .tenure = 1, .proof = proof};
    struct buffer bytes = {0};
    struct zk_written written;
    struct command command;
    struct zk_hello hello;
    struct zk_call call;

    zk_hello_read(data, size, &hello);
    enum zk_error error = zk_call_read(data, size, &call);
    if (size >= ZK_HEADER_BYTES)
        measure_in_pieces(data, size, call.type);
    if (error != ZK_OK || !zk_write_is(call.type))
        return 0;
    if (zk_write(&call, &writer, &bytes, &written) == ZK_OK && bytes.length > 0) {
        ASSERT(command_decode(bytes.data, bytes.length, &command) == ERROR_OK);
        reply(&written, command.op_count, ERROR_OK);
        reply(&written, command.op_count, ERROR_NO_NODE);
    }
    zk_written_deinit(&written);
    buffer_deinit(&bytes);
    return 0;
}
