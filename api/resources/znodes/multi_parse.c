// SPDX-License-Identifier: Apache-2.0
// Each part of an operation has its own function, so that every error can name the operation and
// the member.
#include "api/resources/znodes/multi_parse.h"

#include <gnutls/gnutls.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/wire/acl_json.h"
#include "api/resources/znodes/lifetime.h"
#include "base/assert.h"
#include "base/memory.h"

enum {
    WHERE_MAX = 32,
    KINDS = 10,
    MEMBERS_MAX = 12,
    STAT_MEMBERS = 11,
    LISTED_MAX = 4, // access list entries allowed per operation, on average
};

struct kind {
    const char *name;
    enum op_type type; // only for writes
    bool read;
    const char *members[MEMBERS_MAX + 1]; // NULL-terminated
};

static const struct kind kinds[KINDS] = {
    [MULTI_CHECK] = {"check", OP_CHECK, false, {"op", "path", "version", "mzxid"}},
    [MULTI_CREATE] = {"create",
                      OP_CREATE,
                      false,
                      {"op", "path", "data", "encoding", "parents", "sequential", "next_sequence",
                       "ephemeral", "container", "ttl_ms", "acl",
                       "stat"}}, // ignored; the lines of an export contain it
    [MULTI_SET] = {"set",
                   OP_SET,
                   false,
                   {"op", "path", "data", "encoding", "version", "mzxid", "next_sequence"}},
    [MULTI_PUT] = {"put",
                   OP_PUT,
                   false,
                   {"op", "path", "data", "encoding", "parents", "version", "mzxid"}},
    [MULTI_DELETE] = {"delete", OP_DELETE, false, {"op", "path", "version", "mzxid"}},
    [MULTI_SET_ACL] = {"set_acl", OP_SET_ACL, false, {"op", "path", "acl", "version"}},
    [MULTI_MARK_UNFINISHED] = {"mark_unfinished",
                               OP_MARK_UNFINISHED,
                               false,
                               {"op", "path", "name", "mzxid"}},
    [MULTI_MARK_FINISHED] = {"mark_finished", OP_MARK_FINISHED, false, {"op", "path", "mzxid"}},
    [MULTI_GET] = {"get", 0, true, {"op", "path"}},
    [MULTI_CHILDREN] = {"children", 0, true, {"op", "path"}},
};

const char *multi_op_name(enum multi_op_type type)
{
    return kinds[type].name;
}

const char *multi_write_name(uint8_t type)
{
    for (unsigned i = 0; i < KINDS; i++) {
        if (kinds[i].type == type)
            return kinds[i].name;
    }
    UNREACHABLE();
}

static enum error parse_kind(struct json_object *object, const char *where,
                             enum multi_op_type *type, struct problem *problem)
{
    struct json_string_value name = {.text = ""};
    enum json_presence presence;

    enum error error = json_get_string(object, "op", false, where, &name, &presence, problem);
    if (error != ERROR_OK)
        return error;
    for (unsigned i = 0; i < KINDS; i++) {
        if (json_string_is(&name, kinds[i].name)) {
            *type = (enum multi_op_type)i;
            return ERROR_OK;
        }
    }
    return problem_set(
        problem, ERROR_BAD_JSON,
        "\"op\" of %s must be check, create, set, put, delete, set_acl, mark_unfinished, "
        "mark_finished, get or children",
        where);
}

static enum error parse_path(struct json_object *object, const char *where, struct op *op,
                             struct problem *problem)
{
    struct json_string_value path = {0};
    enum json_presence presence;

    enum error error = json_get_string(object, "path", false, where, &path, &presence, problem);
    if (error != ERROR_OK)
        return error;
    if (presence == JSON_ABSENT)
        return problem_set(problem, ERROR_BAD_JSON, "%s has no \"path\"", where);
    op->path = path.text;
    op->path_length = path.length;
    return ERROR_OK;
}

// Accepts only strict base64: no white space, no missing padding.
static bool is_base64(const char *text, size_t length)
{
    static const char alphabet[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    size_t digits = strspn(text, alphabet);

    return length % 4 == 0 && length - digits <= 2 && strspn(text + digits, "=") == length - digits;
}

static enum error decode_base64(const struct json_string_value *text, const char *where,
                                struct buffer *into, struct problem *problem)
{
    gnutls_datum_t source = {.data = (unsigned char *)(uintptr_t)text->text,
                             .size = (unsigned)text->length};
    gnutls_datum_t bytes = {0};

    if (text->length == 0)
        return ERROR_OK;
    if (!is_base64(text->text, text->length) || gnutls_base64_decode2(&source, &bytes) != 0)
        return problem_set(problem, ERROR_BAD_JSON, "\"data\" of %s is not base64", where);
    buffer_append(into, bytes.data, bytes.size);
    gnutls_free(bytes.data);
    return ERROR_OK;
}

static enum error parse_encoding(struct json_object *object, const char *where, bool *base64,
                                 struct problem *problem)
{
    struct json_string_value name = {0};
    enum json_presence presence;

    *base64 = false;
    enum error error = json_get_string(object, "encoding", false, where, &name, &presence, problem);
    if (error != ERROR_OK || presence == JSON_ABSENT)
        return error;
    *base64 = json_string_is(&name, "base64");
    if (*base64 || json_string_is(&name, "utf8"))
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_JSON, "\"encoding\" of %s must be utf8 or base64", where);
}

static enum error parse_data(struct json_object *object, const char *where, bool required,
                             struct op *op, struct buffer *decoded, struct problem *problem)
{
    struct json_string_value text = {0};
    enum json_presence presence;
    bool base64;

    enum error error = parse_encoding(object, where, &base64, problem);
    if (error == ERROR_OK)
        error = json_get_string(object, "data", true, where, &text, &presence, problem);
    if (error != ERROR_OK)
        return error;
    if (presence == JSON_ABSENT && required)
        return problem_set(problem, ERROR_BAD_JSON, "%s has no \"data\"", where);
    if (presence == JSON_NULL)
        op->flags |= OP_NULL_DATA;
    if (base64) {
        error = decode_base64(&text, where, decoded, problem);
        text.text = (const char *)decoded->data;
        text.length = decoded->length;
    }
    op->data = text.length > 0 ? (const uint8_t *)text.text : NULL;
    op->data_length = text.length;
    return error;
}

static enum error parse_name(struct json_object *object, const char *where, struct op *op,
                             struct problem *problem)
{
    struct json_string_value name = {0};
    enum json_presence presence;

    enum error error = json_get_string(object, "name", false, where, &name, &presence, problem);
    if (error == ERROR_OK && (name.length == 0 || name.length > CHANGE_NAME_MAX))
        return problem_set(problem, ERROR_BAD_JSON, "%s needs a \"name\" of 1 to %d bytes", where,
                           CHANGE_NAME_MAX);
    op->data = (const uint8_t *)name.text;
    op->data_length = name.length;
    return error;
}

static enum error parse_flag(struct json_object *object, const char *name, enum op_flag flag,
                             const char *where, struct op *op, struct problem *problem)
{
    bool on = false;
    enum error error = json_get_bool(object, name, where, &on, problem);

    if (on)
        op->flags = (uint16_t)(op->flags | flag);
    return error;
}

static enum error parse_next_sequence(struct json_object *object, const char *where, struct op *op,
                                      struct problem *problem)
{
    enum json_presence presence;
    int64_t next = 0;

    enum error error = json_get_int64(object, "next_sequence", where, &next, &presence, problem);
    if (error != ERROR_OK || presence == JSON_ABSENT)
        return error;
    if (next < 0 || next > INT32_MAX)
        return problem_set(problem, ERROR_BAD_JSON,
                           "\"next_sequence\" of %s must be from 0 to 2147483647", where);
    op->flags |= OP_NUMBERED;
    op->next_sequence = (int32_t)next;
    return ERROR_OK;
}

// "mzxid" is the same condition as If-Match. Unlike a version, it never matches a znode that was
// deleted and created again. 0 means "absent", except for the root, which begins with that mzxid.
static enum error parse_mzxid(struct json_object *object, const char *where, struct op *op,
                              struct problem *problem)
{
    enum json_presence presence;
    int64_t mzxid = 0;

    enum error error = json_get_int64(object, "mzxid", where, &mzxid, &presence, problem);
    if (error != ERROR_OK || presence == JSON_ABSENT)
        return error;
    if (mzxid < 0)
        return problem_set(problem, ERROR_BAD_JSON, "\"mzxid\" of %s is negative", where);
    if (mzxid == 0 && op->path_length > 1)
        op->flags |= OP_MUST_NOT_EXIST;
    else
        op->match[op->match_count++] = (uint64_t)mzxid;
    return ERROR_OK;
}

// A put with a version needs an existing znode, even if the version is -1, as for PUT with
// ?version.
static enum error parse_version(struct json_object *object, const char *where, struct op *op,
                                struct problem *problem)
{
    enum json_presence presence = JSON_ABSENT;
    int64_t wide;

    enum error error = json_get_int32(object, "version", where, &op->version, problem);
    if (error == ERROR_OK && op->type == OP_PUT)
        error = json_get_int64(object, "version", where, &wide, &presence, problem);
    if (presence == JSON_VALUE)
        op->flags |= OP_HAS_VERSION;
    return error;
}

static enum error parse_lifetime(struct json_object *object, const char *where,
                                 const struct multi_limits *limits, struct op *op,
                                 struct problem *problem)
{
    struct lifetime lifetime = {.retention_ms = limits->container_retention_ms};
    enum json_presence presence;

    enum error error = json_get_bool(object, "ephemeral", where, &lifetime.ephemeral, problem);
    if (error == ERROR_OK)
        error = json_get_bool(object, "container", where, &lifetime.container, problem);
    if (error == ERROR_OK)
        error = json_get_int64(object, "ttl_ms", where, &lifetime.ttl_ms, &presence, problem);
    if (error != ERROR_OK)
        return error;
    lifetime.has_ttl = presence == JSON_VALUE;
    return lifetime_apply(&lifetime, ERROR_BAD_JSON, where, op, problem);
}

static enum error parse_op(struct json_object *object, const char *where,
                           const struct multi_limits *limits, struct multi_op *into,
                           struct problem *problem)
{
    static const char *const any[] = {"op",        "path",       "data",          "encoding",
                                      "parents",   "sequential", "next_sequence", "ephemeral",
                                      "container", "ttl_ms",     "version",       "acl",
                                      "mzxid",     "stat",       "name",          NULL};
    enum json_presence presence;

    into->op = (struct op){.version = -1};
    enum error error = json_check_object(object, any, where, problem);
    if (error == ERROR_OK)
        error = parse_kind(object, where, &into->type, problem);
    if (error != ERROR_OK)
        return error;
    const struct kind *kind = &kinds[into->type];
    into->op.type = (uint8_t)kind->type;
    error = json_check_object(object, kind->members, where, problem);
    if (error == ERROR_OK)
        error = parse_path(object, where, &into->op, problem);
    if (error == ERROR_OK)
        error = parse_version(object, where, &into->op, problem);
    if (error == ERROR_OK)
        error = parse_mzxid(object, where, &into->op, problem);
    if (error == ERROR_OK)
        error = parse_flag(object, "sequential", OP_SEQUENTIAL, where, &into->op, problem);
    if (error == ERROR_OK)
        error = parse_flag(object, "parents", OP_PARENTS, where, &into->op, problem);
    if (error == ERROR_OK)
        error = parse_next_sequence(object, where, &into->op, problem);
    if (error == ERROR_OK && into->type == MULTI_CREATE)
        error = parse_lifetime(object, where, limits, &into->op, problem);
    if (error == ERROR_OK)
        error = acl_json_read(object, where, limits->principal, &into->list, &into->op.acl,
                              &presence, problem);
    if (error == ERROR_OK && into->type == MULTI_SET_ACL && presence == JSON_ABSENT)
        error = problem_set(problem, ERROR_BAD_JSON, "%s has no \"acl\"", where);
    if (error == ERROR_OK && into->type == MULTI_MARK_UNFINISHED)
        return parse_name(object, where, &into->op, problem);
    if (error == ERROR_OK && op_entry(into->op.type)->takes_data)
        error = parse_data(object, where, into->type != MULTI_CREATE, &into->op, &into->decoded,
                           problem);
    if (error == ERROR_OK && into->op.data_length > limits->value_bytes)
        error = problem_set(problem, ERROR_BODY_TOO_LARGE,
                            "the value of %s has %zu bytes, the limit is %u (--max-body-bytes)",
                            where, into->op.data_length, limits->value_bytes);
    return error;
}

static enum error parse_ops(struct json_object *array, const struct multi_limits *limits,
                            struct multi *multi, struct problem *problem)
{
    char where[WHERE_MAX];
    enum error error = ERROR_OK;

    multi->ops = memory_zalloc(multi->count * sizeof *multi->ops);
    for (size_t i = 0; i < multi->count && error == ERROR_OK; i++) {
        struct multi_op *op = &multi->ops[i];
        snprintf(where, sizeof where, "ops[%zu]", i);
        error = parse_op(json_array_at(array, i), where, limits, op, problem);
        if (i == 0)
            multi->reads = kinds[op->type].read;
        if (error == ERROR_OK && multi->reads != kinds[op->type].read)
            error =
                problem_set(problem, ERROR_BAD_ARGUMENTS,
                            "%s: a multi either only reads (get, children) or only writes", where);
    }
    return error;
}

// A mark at the end does not count, so that a part of a change can be as large as a whole one.
static bool has_too_many(struct json_object *array, const struct multi_limits *limits)
{
    size_t count = json_length(array);
    enum multi_op_type last = MULTI_CHECK;

    if (count == limits->ops + 1 && count <= COMMAND_OPS_MAX &&
        json_check_object(json_array_at(array, count - 1), kinds[MULTI_MARK_UNFINISHED].members, "",
                          &(struct problem){0}) == ERROR_OK)
        parse_kind(json_array_at(array, count - 1), "", &last, &(struct problem){0});
    return count > limits->ops && last != MULTI_MARK_UNFINISHED;
}

enum error multi_parse(const void *text, size_t length, const struct multi_limits *limits,
                       struct multi *multi, struct problem *problem)
{
    static const char *const members[] = {"ops", NULL};
    struct json_object *array = NULL;

    *multi = (struct multi){0};
    // Allow twice the limit on operations here, so that the usual mistake, too many operations,
    // gets the error below that states both numbers.
    const struct json_limits bounds = {
        .depth = limits->json_depth,
        .containers = 4 * limits->ops + 2,
        .scalars = 2 * (MEMBERS_MAX + STAT_MEMBERS + LISTED_MAX) * (limits->ops + 1),
        .too_many =
            "the body is larger than the allowed number of operations can need (--max-multi-ops)"};
    enum error error = json_parse(text, length, &bounds, &multi->document, problem);
    if (error != ERROR_OK)
        return error;
    struct json_object *root = json_root(multi->document);
    error = json_check_object(root, members, "the body", problem);
    if (error == ERROR_OK)
        error = json_get_array(root, "ops", "the body", &array, problem);
    if (error != ERROR_OK)
        return error;
    size_t count = json_length(array);
    if (count == 0 || has_too_many(array, limits))
        return problem_set(problem, ERROR_BAD_JSON,
                           "\"ops\" has %zu operations; it must have 1 to %u", count, limits->ops);
    multi->count = count;
    return parse_ops(array, limits, multi, problem);
}

void multi_free(struct multi *multi)
{
    for (size_t i = 0; i < multi->count; i++) {
        buffer_deinit(&multi->ops[i].decoded);
        buffer_deinit(&multi->ops[i].list);
    }
    free(multi->ops);
    json_free(multi->document);
    *multi = (struct multi){0};
}
