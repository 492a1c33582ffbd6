// SPDX-License-Identifier: Apache-2.0
// Fuzz target: requests of ZooKeeper clients. For any input, the resulting command must be one that
// every node can decode, and both its success and its failure must have a reply.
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
    if (zk_call_read(data, size, &call) != ZK_OK || !zk_write_is(call.type))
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
