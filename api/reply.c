// SPDX-License-Identifier: Apache-2.0
// JSON members have no order, but these are written in the order that is easiest to read.
#include "api/reply.h"

#include <gnutls/gnutls.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/access/access.h"
#include "api/access/cookie.h"
#include "api/wire/acl_json.h"
#include "api/wire/decimal.h"
#include "base/assert.h"
#include "base/utf8.h"
#include "storage/command/format.h"

enum { RETRY_AFTER_S = 1 };

struct json_writer reply_json(struct request *request, int status)
{
    request->reply.status = status;
    request->reply.content_type = "application/json";
    return (struct json_writer){.into = &request->reply.body};
}

void reply_set_zxid(struct request *request, uint64_t zxid)
{
    request->reply.has_zxid = true;
    request->reply.zxid = zxid;
}

// Almost every reply and event has a stat, so it is written in one piece.
void reply_write_stat(struct json_writer *json, const struct stat_fields *stat)
{
    enum { STAT_MAX = 384 }; // enough for the largest numbers
    char text[STAT_MAX], owner[SESSION_ID_MAX], *at = text;

    at = decimal_put(stpcpy(at, "{\"czxid\":"), stat->czxid);
    at = decimal_put(stpcpy(at, ",\"mzxid\":"), stat->mzxid);
    at = decimal_put(stpcpy(at, ",\"pzxid\":"), stat->pzxid);
    at = decimal_put(stpcpy(at, ",\"ctime\":"), stat->ctime);
    at = decimal_put(stpcpy(at, ",\"mtime\":"), stat->mtime);
    at = decimal_put_signed(stpcpy(at, ",\"version\":"), stat->version);
    at = decimal_put_signed(stpcpy(at, ",\"cversion\":"), stat->cversion);
    at = decimal_put_signed(stpcpy(at, ",\"aversion\":"), stat->aversion);
    at = stpcpy(at, ",\"ephemeralOwner\":");
    if (stat->owner != 0) {
        session_id_write(owner, stat->owner);
        at = stpcpy(stpcpy(stpcpy(at, "\""), owner), "\"");
    } else {
        at = stpcpy(at, "null");
    }
    at = decimal_put(stpcpy(at, ",\"dataLength\":"), stat->data_length);
    at = decimal_put(stpcpy(at, ",\"numChildren\":"), stat->num_children);
    stpcpy(at, "}");
    json_key(json, "stat");
    json_put_literal(json, text);
}

static void write_base64(struct json_writer *json, const uint8_t *data, size_t length)
{
    gnutls_datum_t bytes = {.data = (unsigned char *)(uintptr_t)data, .size = (unsigned)length};
    gnutls_datum_t text = {0};

    if (length > 0)
        ASSERT(gnutls_base64_encode2(&bytes, &text) == 0);
    json_put_text(json, text.data, text.size);
    gnutls_free(text.data);
}

void reply_write_data(struct json_writer *json, const struct znode *node,
                      enum encoding_kind encoding)
{
    size_t length = node->stat.data_length;
    bool text = encoding != ENCODING_BASE64 && utf8_valid(node->data, length);

    json_key(json, "data");
    if (node->null_data)
        json_put_null(json);
    else if (text)
        json_put_text(json, node->data, length);
    else
        write_base64(json, node->data, length);
    json_member_string(json, "encoding", text ? "utf8" : "base64");
}

// Uses base64 for a large text that escaping would make longer than base64, so that every exported
// value fits into a multi.
static void write_exported_data(struct json_writer *json, const struct znode *node,
                                enum encoding_kind encoding)
{
    const struct json_writer before = *json;
    size_t start = json->into->length, length = node->stat.data_length;

    reply_write_data(json, node, encoding);
    if (length < STREAM_PIECE_BYTES || json->into->length - start <= length + length / 3)
        return;
    *json = before;
    json->into->length = start;
    reply_write_data(json, node, ENCODING_BASE64);
}

void reply_write_origin(struct json_writer *json, const struct znode *node)
{
    if (node->kind == ZNODE_EPHEMERAL || node->lock_entry || node->kind == ZNODE_CONTAINER) {
        json_member_boolean(json, node->kind == ZNODE_CONTAINER ? "container" : "ephemeral", true);
    }
    if (node->kind == ZNODE_TTL)
        json_member_number(json, "ttl_ms", node->ttl_ms);
    if (node->next_sequence > 0)
        json_member_number(json, "next_sequence", (uint64_t)node->next_sequence);
    if (node->acl.length > 0)
        acl_json_write(json, node->acl, node->administered);
}

void reply_write_export_members(struct json_writer *json, const struct znode *node,
                                enum encoding_kind encoding)
{
    json_member_text(json, "path", node->name, node->name_length);
    write_exported_data(json, node, encoding);
    reply_write_origin(json, node);
    reply_write_stat(json, &node->stat);
}

void reply_write_export(struct json_writer *json, const struct znode *node,
                        enum encoding_kind encoding)
{
    json_open(json, '{');
    reply_write_export_members(json, node, encoding);
    json_close(json, '}');
}

void reply_write_denied(struct json_writer *json, const char *path, size_t length)
{
    json_open(json, '{');
    json_member_text(json, "path", path, length);
    json_member_boolean(json, "denied", true);
    json_close(json, '}');
}

static char *put_name(char *at, const char *separator, const char *name)
{
    at = stpcpy(at, separator);
    at = stpcpy(at, name);
    *at++ = '=';
    return at;
}

enum { OWNER_MAX = 40 }; // space for ephemeralowner in Curlew-Stat

void reply_set_curlew_stat(struct request *request, const struct stat_fields *stat)
{
    char *at = request->reply.curlew_stat;

    at = decimal_put(put_name(at, "", "czxid"), stat->czxid);
    at = decimal_put(put_name(at, ", ", "mzxid"), stat->mzxid);
    at = decimal_put(put_name(at, ", ", "pzxid"), stat->pzxid);
    at = decimal_put(put_name(at, ", ", "ctime"), stat->ctime);
    at = decimal_put(put_name(at, ", ", "mtime"), stat->mtime);
    at = decimal_put_signed(put_name(at, ", ", "version"), stat->version);
    at = decimal_put_signed(put_name(at, ", ", "cversion"), stat->cversion);
    at = decimal_put_signed(put_name(at, ", ", "aversion"), stat->aversion);
    if (stat->owner != 0)
        at += snprintf(at, OWNER_MAX, ", ephemeralowner=\"0x%" PRIx64 "\"", stat->owner);
    at = decimal_put(put_name(at, ", ", "datalength"), stat->data_length);
    at = decimal_put(put_name(at, ", ", "numchildren"), stat->num_children);
    *at = '\0';
}

void reply_check_unchanged(struct request *request)
{
    const char *none_match = request->headers.value[HEADER_IF_NONE_MATCH];

    if (none_match == NULL || !etag_list_has(none_match, request->reply.etag))
        return;
    request->reply.status = 304;
    request->reply.content_type = NULL;
    request->reply.raw = false;
    request->reply.curlew_stat[0] = '\0';
}

static uint64_t zxid_of(struct request *request)
{
    struct node_status status = {0};

    if (!request->reply.has_zxid) {
        request->service->backend.status(request->service->backend.context, &status);
        reply_set_zxid(request, status.zxid);
    }
    return request->reply.zxid;
}

void reply_discard(struct request *request)
{
    struct reply *reply = &request->reply;

    buffer_deinit(&reply->body);
    reply->fixed = NULL;
    reply->status = STATUS_NONE;
    reply->error = ERROR_OK;
    reply->content_type = NULL;
    reply->retry_after_s = 0;
    reply->raw = reply->denied = reply->hang_up = false;
    reply->etag[0] = reply->curlew_stat[0] = '\0';
}

// Returns whether a change may have been applied despite this refusal. A proxy repeats a request
// when a node fails, and a node that cannot serve does not look for the outcome of the first one.
static bool may_be_repeated(const struct request *request, int status)
{
    bool changes = request->method == METHOD_PUT || request->method == METHOD_POST ||
                   request->method == METHOD_PATCH || request->method == METHOD_DELETE;

    return changes && (status == 429 || status == 503 || status == 507) &&
           headers_of_proxy(&request->headers);
}

struct json_writer reply_problem_open(struct request *request, const struct problem *problem)
{
    const struct error_entry *entry = error_entry(problem->error);
    struct reply *reply = &request->reply;

    buffer_clear(&reply->body);
    buffer_clear(&reply->location);
    reply->fixed = NULL;
    reply->raw = reply->denied = reply->gzip = false;
    reply->etag[0] = reply->curlew_stat[0] = '\0';
    reply->status = entry->status;
    reply->error = problem->error;
    reply->content_type = "application/problem+json";
    reply->retry_after_s = entry->status == 429 || entry->status == 503 ? RETRY_AFTER_S : 0;
    reply->hang_up = request->for_event_source && entry->retryable;
    // Delete the cookie, or a stale one would lock the browser out of an open node.
    if (problem->error == ERROR_UNAUTHENTICATED && request->cookie.length > 0 &&
        !access_is_other_user(request))
        cookie_write(request, "", 0);
    struct json_writer json = {.into = &reply->body};
    struct problem written = *problem;
    written.in_doubt = may_be_repeated(request, entry->status);
    json_open(&json, '{');
    problem_write(&json, &written, zxid_of(request), request->id);
    return json;
}

// Adds the reason for NO_LEADER or BEHIND, if this node knows it. The status also gives the reply
// its zxid, so that it is built only once.
static void explain_unavailable(struct request *request, struct problem *problem)
{
    const struct backend *backend = &request->service->backend;
    bool is_behind = problem->error == ERROR_BEHIND;
    struct node_status status = {0};

    backend->status(backend->context, &status);
    if (!request->reply.has_zxid)
        reply_set_zxid(request, status.zxid);
    if (status.reason[0] != '\0' && (is_behind ? status.format < format_served() : !status.serving))
        problem_set(problem, problem->error, "%s", status.reason);
    else if (is_behind)
        problem_set(problem, ERROR_BEHIND,
                    "this node has not executed the latest writes, because its disk or its link "
                    "is too slow, or the disk is full; send the request to another node");
}

// Returns whether the request takes a lock or joins a group. A shell script then reads one line and
// proceeds as the holder, so a problem must not end with a newline.
static bool is_read_by_shell(const struct request *request)
{
    const struct target *parts = &request->parts;
    static const char *const prefixes[] = {"/v1/locks/", "/v1/groups/"};

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        size_t length = strlen(prefixes[i]);
        if (request->method == METHOD_POST && parts->path_length >= length &&
            memcmp(parts->path, prefixes[i], length) == 0)
            return true;
    }
    return false;
}

// Explains a NO_AUTH without a detail. It comes from an access list, because grants are checked
// first and set their own detail. A client without a credential gets UNAUTHENTICATED if logging in
// might help.
static void explain_list(const struct request *request, struct problem *problem)
{
    problem_set(problem, principal_refusal(&request->auth.principal),
                "an access list does not permit it; GET /v1/acl/... shows a znode's list to users "
                "who may read it");
}

// Returns whether a local read is refused by a state that may be old, as by an access list that has
// been changed since.
static bool is_refused_by_old_state(const struct request *request, const struct problem *problem)
{
    if (!problem_is_refusal(problem->error) || !request->reply.local || request->rights_asked)
        return false;
    const struct backend *backend = &request->service->backend;
    return !backend->in_contact(backend->context);
}

// A watch with ?path has the URL of the root, but is not about it.
static bool is_about_one_znode(const struct request *request)
{
    return request->path_length > 0 && request_path(request)[0] == '/' &&
           !query_has(&request->query, QUERY_PATH);
}

void reply_problem(struct request *request, struct problem *problem)
{
    if (request->partly_done > 0 && error_entry(problem->error)->outcome == OUTCOME_NOT_APPLIED)
        problem_set(problem, ERROR_OUTCOME_UNKNOWN,
                    "the request was only partly done before the error %s; send it again",
                    error_entry(problem->error)->slug);
    if (is_refused_by_old_state(request, problem)) {
        *problem = (struct problem){0};
        problem_set(problem, ERROR_BEHIND,
                    "this node's state does not permit the read, but may be out of date; send the "
                    "request to another node");
    }
    if ((problem->error == ERROR_NO_LEADER || problem->error == ERROR_BEHIND) &&
        problem->detail[0] == '\0')
        explain_unavailable(request, problem);
    if (problem->error == ERROR_NO_AUTH && problem->detail[0] == '\0')
        explain_list(request, problem);
    if (problem->path == NULL && is_about_one_znode(request)) {
        problem->path = request_path(request);
        problem->path_length = request->path_length;
    }
    struct json_writer json = reply_problem_open(request, problem);
    json_close(&json, '}');
    if (!is_read_by_shell(request))
        json_end(&json);
}
