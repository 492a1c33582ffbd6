// SPDX-License-Identifier: Apache-2.0
// curlew put: sets the value of a znode. Creates the znode and its parents if they are missing.
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/text/source.h"
#include "cli/client/long_path.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

enum { ANY_VERSION = -1, ATTEMPTS = 100, INPUT_MS = 200 };
enum { ANY_STATE = -1, NEW = -2 }; // conditions in place of an mzxid

// At a terminal, reports whether the znode was created or changed, because a typo in the path
// creates a new znode.
static void report_result(const struct call *call, const struct reply *reply)
{
    struct json_object *written = json_read(reply->body.data, reply->body.length);
    struct json_object *stat = json_member(written, "stat");

    if (call->common.json)
        json_print(written);
    else if (isatty(STDERR_FILENO) && json_number(stat, "czxid") == json_number(stat, "mzxid"))
        fprintf(stderr, "created %s\n", json_text(written, "path"));
    else if (isatty(STDERR_FILENO))
        fprintf(stderr, "changed %s, now at version %" PRId64 "\n", json_text(written, "path"),
                json_number(stat, "version"));
    json_object_put(written);
}

static bool write_in_multi(struct call *call, int64_t version, int64_t mzxid,
                           const struct buffer *value, struct reply *reply)
{
    struct json_object *op = long_path_op(mzxid == NEW ? "create" : "put", call->operands.at[0]);

    json_add_value(op, value);
    json_add_flag(op, "parents");
    if (version != ANY_VERSION)
        json_add_number(op, "version", version);
    if (mzxid >= 0)
        json_add_number(op, "mzxid", mzxid);
    return long_path_send(&call->client, op, reply);
}

// `mzxid` is the one that the znode must have, or ANY_STATE, or NEW.
static bool write_value(struct call *call, int64_t version, int64_t mzxid,
                        const struct buffer *value, struct reply *reply)
{
    char condition[ETAG_MAX] = "If-None-Match: *";
    struct buffer target = {0};

    if (mzxid >= 0)
        snprintf(condition, sizeof condition, "If-Match: \"%" PRId64 "\"", mzxid);
    target_path(&target, "/v1/znodes", call->operands.at[0]);
    buffer_text(&target, "?parents");
    if (version != ANY_VERSION)
        buffer_printf(&target, "&version=%" PRId64, version);
    struct request request = {.method = "PUT",
                              .target = target_text(&target),
                              .body = value->data != NULL ? (const void *)value->data : "",
                              .length = value->length,
                              .headers = {mzxid != ANY_STATE ? condition : NULL}};
    bool written = long_path_try(&call->client, &request, reply);
    buffer_deinit(&target);
    return long_path_is_needed(reply) ? write_in_multi(call, version, mzxid, value, reply)
                                      : written;
}

// For a write without a value: refuses if the znode has a value, and otherwise sets a precondition
// that keeps the write from erasing one.
static enum status find_precondition(struct call *call, int64_t *mzxid)
{
    const char *path = call->operands.at[0];
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    bool exists = long_path_stat(&call->client, path, &reply);
    struct json_object *found = json_read(reply.body.data, reply.body.length);
    struct json_object *stat = json_member(found, "stat");
    if (!exists && reply.status != 404)
        status = call_fail(call, &(struct request){.method = "GET"}, &reply);
    else if (json_number(stat, "dataLength") > 0)
        status = complain(STATUS_USAGE,
                          "the value is missing, and %s has one: is a variable not set? Give '' to "
                          "empty it. Nothing was changed",
                          brief(path).text);
    else
        *mzxid = exists ? json_number(stat, "mzxid") : NEW;
    json_object_put(found);
    reply_deinit(&reply);
    return status;
}

// A write without a value is conditional on the state that was read, and is retried if that has
// changed.
static enum status put(struct call *call, int64_t version, bool create, const struct buffer *value)
{
    bool guarded = call->operands.count == 1 && !create;
    int64_t mzxid = create ? NEW : ANY_STATE;
    struct reply reply = {0};

    enum status status = guarded ? find_precondition(call, &mzxid) : STATUS_DONE;
    if (status != STATUS_DONE)
        return status;
    if (!call_permits(call, false, "set %s to %zu byte%s", call->operands.at[0], value->length,
                      value->length == 1 ? "" : "s"))
        return call_declined(call);
    for (unsigned attempt = 1;
         status == STATUS_DONE && !write_value(call, version, mzxid, value, &reply); attempt++) {
        const struct problem_slug slug = problem_slug(&reply);
        bool changed =
            strcmp(slug.text, "precondition-failed") == 0 || strcmp(slug.text, "node-exists") == 0;
        status = guarded && changed && attempt < ATTEMPTS
                     ? find_precondition(call, &mzxid)
                     : call_fail(call, &(struct request){.method = "PUT"}, &reply);
    }
    if (status == STATUS_DONE)
        report_result(call, &reply);
    reply_deinit(&reply);
    return status;
}

// Returns whether standard input has data. Waits only briefly, because a pipe may stay open without
// ever delivering any.
static bool has_input(void)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    int bytes = 0;

    return !isatty(STDIN_FILENO) && poll(&input, 1, INPUT_MS) > 0 &&
           ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes > 0;
}

enum status subcommand_put(struct call *call)
{
    int64_t version = ANY_VERSION;
    bool create = false;
    const struct argument rows[] = {
        {0, "if-version", ARGUMENT_NUMBER, &version, "N", "write only if the znode has version N"},
        {0, "new", ARGUMENT_FLAG, &create, NULL, "write only if the znode does not exist"},
        {0},
    };
    struct buffer value = {0};
    enum status status;

    if (!call_begin(call, rows, 1, 2, &status))
        return status;
    if (call->operands.count == 1 && has_input())
        return complain(STATUS_USAGE,
                        "the value is missing, and standard input has data: give - to store that, "
                        "or '' for an empty value. Nothing was changed");
    status = source_read(call->operands.at[1], &value) ? put(call, version, create, &value)
                                                       : STATUS_OUTPUT;
    buffer_deinit(&value);
    return status;
}
