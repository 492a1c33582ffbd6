// SPDX-License-Identifier: Apache-2.0
// GET /v1/snapshot: a backup. After a read barrier, it sends a checkpoint that includes everything
// up to that barrier. So on any node, the backup contains every write that was acknowledged before
// the request. With ?consistency=local, or when a download is resumed, it can be older.
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/handlers.h"
#include "api/read.h"
#include "api/reply.h"

// Returns the tag of the file whose download the client resumes, from the strong entity tag in
// If-Range. Returns 0 if the client does not resume one.
static uint64_t tag_of(const struct request *request)
{
    const char *etag = request->headers.value[HEADER_IF_RANGE];
    char *end;

    if (request->headers.value[HEADER_RANGE] == NULL || etag == NULL || etag[0] != '"' ||
        !isxdigit((unsigned char)etag[1]))
        return 0;
    uint64_t tag = strtoull(etag + 1, &end, 16);
    return strcmp(end, "\"") == 0 ? tag : 0;
}

// Supports a single range, "bytes=N-M" or "bytes=N-". For any other Range header the client gets
// the whole file.
static bool wants_part(const struct request *request, uint64_t bytes, uint64_t *from, uint64_t *to)
{
    const char *range = request->headers.value[HEADER_RANGE];
    char *end;

    if (range == NULL || strncmp(range, "bytes=", 6) != 0 || !isdigit((unsigned char)range[6]))
        return false;
    *from = strtoull(range + 6, &end, 10);
    if (*end++ != '-')
        return false;
    *to = isdigit((unsigned char)*end) ? strtoull(end, &end, 10) : bytes - 1;
    if (*to >= bytes)
        *to = bytes - 1;
    return *end == '\0' && *from <= *to;
}

// A range applies only to the file that the client began to download, because parts of two backups
// do not make a valid one.
static void reply_download(struct request *request)
{
    struct reply *reply = &request->reply;
    const struct checkpoint_file *file = download_file(reply->download);
    uint64_t from = 0, to = file->bytes - 1;
    bool part = request->borrowing.tag == file->tag && wants_part(request, file->bytes, &from, &to);

    reply->status = part ? 206 : 200;
    reply->content_type = "application/octet-stream";
    reply->no_store = true;
    reply->download_offset = part ? from : 0;
    reply->download_length = part ? to - from + 1 : file->bytes;
    snprintf(reply->etag, sizeof reply->etag, "\"%016" PRIx64 "\"", file->tag);
    reply_set_zxid(request, download_zxid(reply->download));
}

static const char *reason_of(enum error error)
{
    switch (error) {
    case ERROR_OVERLOADED:
        return "another client is still downloading an older backup; try again later";
    case ERROR_DISK_FULL:
        return "this node has not enough disk space for a checkpoint beside its writes; ask "
               "another node, or try again later";
    default:
        return "no checkpoint is available for download at the moment";
    }
}

static void finish(struct request *request)
{
    struct problem problem = {0};

    if (request->outcome == ERROR_OK) {
        reply_download(request);
        return;
    }
    problem_set(&problem, request->outcome, "%s", reason_of(request->outcome));
    reply_problem(request, &problem);
}

static void complete(struct download_wait *wait, enum error error, struct download *download)
{
    struct request *request = CONTAINER_OF(wait, struct request, borrowing);

    request->outcome = error;
    request->reply.download = download;
    request->carrier->unpark(request);
}

static void request_checkpoint(struct request *request, struct view *view)
{
    struct service *service = request->service;
    struct problem problem = {0};
    uint64_t deadline_ns;

    if (request_deadline(request, &deadline_ns, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    request->borrowing = (struct download_wait){.applied = view_position(view)->applied,
                                                .tag = tag_of(request),
                                                .deadline_ns = deadline_ns,
                                                .complete = complete};
    request->finish = finish;
    if (request->carrier->park(request)) {
        service->backend.open_download(service->backend.context, &request->borrowing);
        return;
    }
    problem_set(&problem, ERROR_DRAINING, "the server is shutting down");
    reply_problem(request, &problem);
}

void snapshot_get(struct request *request)
{
    read_then(request, request_checkpoint);
}
