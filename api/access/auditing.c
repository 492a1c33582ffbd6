// SPDX-License-Identifier: Apache-2.0
// A change is a request that submitted a command, whatever its outcome, or an operator's action
// that needs no command. GET and HEAD never count as changes, but a backup is recorded too.
#include "api/access/auditing.h"

#include <string.h>

#include "api/access/access.h"

static bool is_change(const struct request *request)
{
    const struct route *route = request->route;

    if (route == NULL || route->method == METHOD_GET || route->method == METHOD_HEAD)
        return false;
    return request->submission.command != NULL || route->needs == NEEDS_OPERATOR;
}

// Each part of a resumed download counts, because a client could ask for nothing but parts.
static uint64_t backup_bytes(const struct request *request)
{
    const struct reply *reply = &request->reply;

    return reply->download != NULL && request->method != METHOD_HEAD ? reply->download_length : 0;
}

static const char *forwarded_for(const struct headers *headers)
{
    const char *usual = headers->value[HEADER_FORWARDED_FOR];

    return usual != NULL ? usual : headers->value[HEADER_FORWARDED];
}

static bool is_refusal(int status, enum error error)
{
    return status == 401 || (status == 403 && error != ERROR_QUOTA_EXCEEDED);
}

// `status` is 0 if the client got no reply.
static void note(const struct request *request, int status, enum error error, uint64_t zxid)
{
    static const struct principal no_user;
    const struct principal *principal = access_principal(request);
    bool znode = request->path_length > 0 && request_path(request)[0] == '/';
    const struct audit_entry entry = {
        .operation = request->route != NULL ? request->route->operation : "",
        .principal = principal != NULL ? principal : &no_user,
        .client = request->client,
        .forwarded = forwarded_for(&request->headers),
        .command = request->submission.command,
        .path = znode ? request_path(request) : NULL,
        .path_length = znode ? request->path_length : 0,
        .status = status,
        .error = error,
        .zxid = zxid,
        .session = request->session.id,
        .request_id = request->id,
        .refused = is_refusal(error_entry(error)->status, error),
        .backup_bytes = backup_bytes(request),
    };

    audit_note(&request->service->frontend->audit, &entry);
}

// Without an audit file, only changes of access rules and quotas are logged. /v1/znodes makes none.
static bool is_logged(const struct request *request)
{
    return request->service->frontend->audit.file != NULL ||
           strncmp(request->route->pattern, "/v1/znodes", strlen("/v1/znodes")) != 0;
}

void auditing_replied(const struct request *request)
{
    const struct reply *reply = &request->reply;

    if (is_refusal(reply->status, reply->error) || backup_bytes(request) > 0 ||
        (is_change(request) && is_logged(request)))
        note(request, reply->status, reply->status >= 400 ? reply->error : ERROR_OK,
             reply->has_zxid ? reply->zxid : 0);
}

// Audits a change whose client got no reply. A submitted command has its outcome by now, because a
// parked request ends only after it is completed. The outcome of an action without a command, such
// as a leadership handover, is unknown here.
static void note_unanswered(const struct request *request)
{
    const struct blob *blob = request->result;
    enum error error = request->outcome;
    struct result result = {0};

    if (request->submission.command == NULL)
        error = ERROR_OUTCOME_UNKNOWN;
    else if (blob != NULL && result_decode(blob->data, blob->length, &result) != ERROR_OK)
        error = ERROR_CORRUPT;
    else if (blob != NULL)
        error = (enum error)result.error;
    note(request, 0, error, result.zxid);
}

void auditing_ended(const struct request *request)
{
    if (request->timing.replied_ns != 0)
        return;
    if (request->reply.status != STATUS_NONE)
        auditing_replied(request);
    else if (request->timing.completed_ns != 0 && is_change(request))
        note_unanswered(request);
}
