// SPDX-License-Identifier: Apache-2.0
// Tests of ZooKeeper write requests: their bytes, the commands that they become, and their replies.
#include "zookeeper/write.h"

#include <string.h>

#include "storage/command/acl.h"
#include "tests/unit/cmocka_test.h"

static const uint8_t proof[SESSION_PROOF_BYTES] = {1, 2, 3};
static const struct principal principal = {.requester = {.kind = REQUESTER_OPEN}};
static const struct zk_writer writer = {.principal = &principal,
                                        .session = 7,
                                        .tenure = 3,
                                        .proof = proof,
                                        .work_max = 100,
                                        .container_ms = 60000};

static void put_text(struct buffer *frame, const char *text)
{
    jute_put_bytes(frame, text, strlen(text));
}

static void put_acl(struct buffer *frame, int32_t permissions, const char *scheme, const char *id)
{
    jute_put_int(frame, 1);
    jute_put_int(frame, permissions);
    put_text(frame, scheme);
    put_text(frame, id);
}

static void put_create(struct buffer *frame, const char *path, const char *data, int32_t mode)
{
    put_text(frame, path);
    if (data != NULL)
        put_text(frame, data);
    else
        jute_put_null(frame);
    put_acl(frame, 31, "world", "anyone");
    jute_put_int(frame, mode);
}

static void put_header(struct buffer *frame, int32_t type)
{
    jute_put_int(frame, 1);
    jute_put_int(frame, type);
}

static void put_multi_header(struct buffer *frame, int32_t type)
{
    jute_put_int(frame, type);
    jute_put_bool(frame, type == -1);
    jute_put_int(frame, -1);
}

// The result of translating a frame: the error, and the command and its first op if there is one.
struct written {
    enum zk_error error;
    struct buffer bytes;
    struct command command;
    struct op op;
    struct zk_written written;
};

static struct written write_frame(struct buffer *frame)
{
    struct written written = {0};
    struct zk_call call;

    written.error = zk_call_read(frame->data, frame->length, &call);
    if (written.error == ZK_OK)
        written.error = zk_write(&call, &writer, &written.bytes, &written.written);
    if (written.error == ZK_OK && written.bytes.length > 0) {
        assert_int_equal(command_decode(written.bytes.data, written.bytes.length, &written.command),
                         ERROR_OK);
        struct command rest = written.command;
        command_next_op(&rest, &written.op);
        assert_int_equal(written.command.actor, 7);
        assert_int_equal(written.command.tenure, 3);
    }
    return written;
}

static void forget(struct written *written, struct buffer *frame)
{
    zk_written_deinit(&written->written);
    buffer_deinit(&written->bytes);
    buffer_deinit(frame);
}

static enum zk_error create_error(int32_t type, int32_t mode, int64_t ttl_ms)
{
    struct buffer frame = {0};

    put_header(&frame, type);
    put_create(&frame, "/a", "", mode);
    if (type == ZK_CREATE_TTL)
        jute_put_long(&frame, ttl_ms);
    struct written written = write_frame(&frame);
    enum zk_error error = written.error;
    forget(&written, &frame);
    return error;
}

static void create_modes_map_to_znode_kinds(void **state)
{
    static const struct {
        int32_t type, mode;
        uint8_t kind;
        bool sequential;
    } cases[] = {
        {ZK_CREATE, 0, ZNODE_PERSISTENT, false},
        {ZK_CREATE, 1, ZNODE_EPHEMERAL, false},
        {ZK_CREATE2, 2, ZNODE_PERSISTENT, true},
        {ZK_CREATE2, 3, ZNODE_EPHEMERAL, true},
        {ZK_CREATE_CONTAINER, 4, ZNODE_CONTAINER, false},
        {ZK_CREATE_TTL, 5, ZNODE_TTL, false},
        {ZK_CREATE_TTL, 6, ZNODE_TTL, true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buffer frame = {0};
        put_header(&frame, cases[i].type);
        put_create(&frame, "/a", NULL, cases[i].mode);
        jute_put_long(&frame, 1234);
        struct written written = write_frame(&frame);
        assert_int_equal(written.error, ZK_OK);
        assert_int_equal(written.op.type, OP_CREATE);
        assert_int_equal(written.op.kind, cases[i].kind);
        assert_int_equal((written.op.flags & OP_SEQUENTIAL) != 0, cases[i].sequential);
        assert_int_not_equal(written.op.flags & OP_NULL_DATA, 0);
        if (cases[i].kind == ZNODE_TTL)
            assert_int_equal(written.op.ttl_ms, 1234);
        forget(&written, &frame);
    }
}

static void invalid_modes_and_ttls_are_refused(void **state)
{
    (void)state;
    assert_int_equal(create_error(ZK_CREATE, 7, 0), ZK_BAD_ARGUMENTS);
    assert_int_equal(create_error(ZK_CREATE, -1, 0), ZK_BAD_ARGUMENTS);
    assert_int_equal(create_error(ZK_CREATE, 5, 0), ZK_BAD_ARGUMENTS);
    assert_int_equal(create_error(ZK_CREATE_TTL, 0, 10), ZK_BAD_ARGUMENTS);
    assert_int_equal(create_error(ZK_CREATE_TTL, 5, 0), ZK_BAD_ARGUMENTS);
    assert_int_equal(create_error(ZK_CREATE_TTL, 5, -1), ZK_BAD_ARGUMENTS);
    assert_int_equal(create_error(ZK_CREATE_TTL, 5, INT64_C(1) << 40), ZK_BAD_ARGUMENTS);
    assert_int_equal(create_error(ZK_CREATE_TTL, 5, (INT64_C(1) << 40) - 1), ZK_OK);
}

static void empty_or_invalid_acls_are_refused(void **state)
{
    static const struct {
        int32_t permissions;
        const char *scheme, *id;
    } cases[] = {{31, "world", "somebody"}, {31, "auth", ""},  {31, "digest", "a"},
                 {31, "ip", "127.0.0"},     {31, "super", ""}, {31, "", ""}};

    (void)state;
    for (size_t i = 0; i <= sizeof cases / sizeof cases[0]; i++) {
        struct buffer frame = {0};
        put_header(&frame, ZK_CREATE);
        put_text(&frame, "/a");
        put_text(&frame, "");
        if (i == 0)
            jute_put_int(&frame, 0); // an empty list
        else
            put_acl(&frame, cases[i - 1].permissions, cases[i - 1].scheme, cases[i - 1].id);
        jute_put_int(&frame, 0);
        struct written written = write_frame(&frame);
        assert_int_equal(written.error, ZK_INVALID_ACL);
        forget(&written, &frame);
    }
}

static void acls_are_passed_on_unchanged(void **state)
{
    struct buffer frame = {0};
    struct acl_entry entry;

    (void)state;
    put_header(&frame, ZK_SET_ACL);
    put_text(&frame, "/a");
    put_acl(&frame, 63, "digest", "a:b");
    jute_put_int(&frame, 5);
    struct written written = write_frame(&frame);
    assert_int_equal(written.error, ZK_OK);
    assert_int_equal(written.op.type, OP_SET_ACL);
    assert_int_equal(written.op.version, 5);
    assert_true(acl_next(&written.op.acl, &entry));
    assert_int_equal(entry.permissions, 63);
    assert_int_equal(entry.scheme, SCHEME_DIGEST);
    assert_int_equal(written.op.acl.length, 0);
    forget(&written, &frame);
}

// Each frame ends too early, or has an invalid length field.
static void truncated_requests_are_refused(void **state)
{
    struct buffer whole = {0};
    struct zk_call call;

    (void)state;
    put_header(&whole, ZK_CREATE);
    put_create(&whole, "/a", "data", 0);
    for (size_t length = 0; length < whole.length; length++) {
        struct buffer part = {0};
        buffer_append(&part, whole.data, length);
        assert_int_equal(zk_call_read(part.data, part.length, &call),
                         length < 8 ? ZK_UNIMPLEMENTED : ZK_MARSHALLING_ERROR);
        buffer_deinit(&part);
    }
    jute_set_int(&whole, 8, INT32_MAX);
    assert_int_equal(zk_call_read(whole.data, whole.length, &call), ZK_MARSHALLING_ERROR);
    jute_set_int(&whole, 8, -2);
    assert_int_equal(zk_call_read(whole.data, whole.length, &call), ZK_MARSHALLING_ERROR);
    buffer_deinit(&whole);
}

static void put_multi(struct buffer *frame, const char *second)
{
    put_header(frame, ZK_MULTI);
    put_multi_header(frame, ZK_CREATE2);
    put_create(frame, "/a", "", 0);
    put_multi_header(frame, ZK_DELETE);
    put_text(frame, second);
    jute_put_int(frame, -1);
    put_multi_header(frame, ZK_CHECK);
    put_text(frame, "/c");
    jute_put_int(frame, 5);
    put_multi_header(frame, -1);
}

static struct result result_of(struct buffer *bytes, enum error error, uint32_t count)
{
    struct result result = {
        .error = (uint8_t)error, .multi = true, .zxid = 9, .failed_op = 1, .op_count = count};
    struct result decoded;

    result_encode_begin(bytes, &result);
    for (uint32_t i = 0; i < count; i++) {
        struct op_result op = {.type = OP_CHECK, .error = (uint8_t)(i == 1 ? error : ERROR_OK)};
        result_encode_op(bytes, &op);
    }
    assert_int_equal(result_decode(bytes->data, bytes->length, &decoded), ERROR_OK);
    return decoded;
}

// An invalid op fails only when execution reaches it, because an earlier op may fail first.
static void invalid_op_of_a_multi_fails_at_its_position(void **state)
{
    static const int32_t expected[] = {0, ZK_BAD_ARGUMENTS, ZK_RUNTIME_INCONSISTENCY};
    struct buffer frame = {0}, bytes = {0}, body = {0};
    struct reader reader;

    (void)state;
    put_multi(&frame, "no-slash");
    struct written written = write_frame(&frame);
    assert_int_equal(written.error, ZK_OK);
    assert_int_equal(written.command.op_count, 2);
    struct result result = result_of(&bytes, ERROR_BAD_ARGUMENTS, 2);
    assert_int_equal(zk_write_reply(&written.written, &result, &body), ZK_OK);
    reader_init(&reader, body.data, body.length);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(jute_int(&reader), ZK_ERROR);
        assert_false(jute_bool(&reader));
        assert_int_equal(jute_int(&reader), expected[i]);
        assert_int_equal(jute_int(&reader), expected[i]);
    }
    assert_int_equal(jute_int(&reader), -1);
    assert_true(jute_bool(&reader));
    assert_int_equal(jute_int(&reader), -1);
    assert_true(reader_done(&reader));
    buffer_deinit(&bytes);
    buffer_deinit(&body);
    forget(&written, &frame);
}

static void reads_are_refused_in_a_write_multi(void **state)
{
    struct buffer frame = {0};

    (void)state;
    put_header(&frame, ZK_MULTI);
    put_multi_header(&frame, ZK_GET_DATA);
    put_text(&frame, "/a");
    jute_put_bool(&frame, false);
    put_multi_header(&frame, -1);
    struct written written = write_frame(&frame);
    assert_int_equal(written.error, ZK_MARSHALLING_ERROR);
    forget(&written, &frame);
}

static void hello_is_parsed_with_or_without_the_read_only_flag(void **state)
{
    struct buffer frame = {0};
    struct zk_hello hello;

    (void)state;
    jute_put_int(&frame, 0);
    jute_put_long(&frame, 99);
    jute_put_int(&frame, 30000);
    jute_put_long(&frame, 5);
    jute_put_bytes(&frame, proof, ZK_PASSWORD_BYTES);
    assert_true(zk_hello_read(frame.data, frame.length, &hello));
    assert_false(hello.has_read_only);
    assert_int_equal(hello.last_zxid, 99);
    assert_int_equal(hello.timeout_ms, 30000);
    assert_int_equal(hello.session, 5);
    assert_int_equal(hello.password.length, ZK_PASSWORD_BYTES);
    for (size_t length = 0; length < frame.length; length++)
        assert_false(zk_hello_read(frame.data, length, &hello));
    jute_put_bool(&frame, true);
    assert_true(zk_hello_read(frame.data, frame.length, &hello));
    assert_true(hello.has_read_only);
    buffer_deinit(&frame);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(create_modes_map_to_znode_kinds),
        cmocka_unit_test(invalid_modes_and_ttls_are_refused),
        cmocka_unit_test(empty_or_invalid_acls_are_refused),
        cmocka_unit_test(acls_are_passed_on_unchanged),
        cmocka_unit_test(truncated_requests_are_refused),
        cmocka_unit_test(invalid_op_of_a_multi_fails_at_its_position),
        cmocka_unit_test(reads_are_refused_in_a_write_multi),
        cmocka_unit_test(hello_is_parsed_with_or_without_the_read_only_flag),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
