// SPDX-License-Identifier: Apache-2.0
// All lines of an export come from one view. A subtree that fits into one piece is an ordinary
// reply. Otherwise a thread begins again and writes the export to an unnamed file, and the stream
// follows that file. So a slow client holds a file open, never a view.
#include "api/resources/znodes/znode_export.h"

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "api/access/access.h"
#include "api/access/visible.h"
#include "api/wire/accept.h"
#include "api/long_read.h"
#include "api/read.h"
#include "api/reply.h"
#include "base/memory.h"
#include "storage/command/path.h"
#include "storage/view/access.h"

#define LINES "application/x-ndjson"

enum {
    PIECE_BYTES = 1 << 20,
    EXPORTS_MAX = 8, // concurrent exports that use a file
};

// Turns one view into lines, piece by piece.
struct lines {
    struct principal reader; // with the grants of that view
    struct buffer top;       // path of the subtree
    struct buffer last;      // the last path visited; initially empty
    uint32_t depth;
    enum encoding_kind encoding;
    struct buffer piece;
    bool more; // more znodes follow this piece
};

struct spool {
    struct service *service;
    struct request *request; // the stream's request; it outlives the stream
    struct stream *stream;
    struct lines lines;    // owned by the thread
    struct live_view view; // of `lines`; the same
    pthread_t thread;
    int file;
    atomic_uint_fast64_t written; // bytes in the file
    atomic_int end;               // STREAM_IDLE while the thread writes, then END or BROKEN
    atomic_bool closed;           // the stream was closed
    uint64_t sent;
};

bool znode_export_wanted(const struct request *request)
{
    const struct query *query = &request->query;

    return query->value[QUERY_VIEW] == VIEW_TREE && query->value[QUERY_DETAIL] == DETAIL_DATA &&
           accept_prefers_lines(request->headers.value[HEADER_ACCEPT]);
}

bool znode_is_exported(const char *top, size_t top_length, const struct znode *node)
{
    return !path_is_reserved(node->name, node->name_length) || path_is_reserved(top, top_length);
}

// ---- Lines -------------------------------------------------------------------------------------

static bool write_line(void *context, const struct znode *node, bool denied)
{
    struct lines *lines = context;
    struct json_writer json = {.into = &lines->piece};

    if (lines->piece.length >= PIECE_BYTES)
        return false;
    if (znode_is_exported((const char *)lines->top.data, lines->top.length, node)) {
        if (denied)
            reply_write_denied(&json, node->name, node->name_length);
        else
            reply_write_export(&json, node, lines->encoding);
        json_end(&json);
    }
    buffer_clear(&lines->last);
    buffer_append(&lines->last, node->name, node->name_length);
    return true;
}

static enum error next_piece(struct lines *lines, struct view *view)
{
    const struct visible_tree tree = {.principal = &lines->reader,
                                      .top = (const char *)lines->top.data,
                                      .top_length = lines->top.length,
                                      .depth = lines->depth,
                                      .with_data = true,
                                      .visit = write_line,
                                      .context = lines};

    buffer_clear(&lines->piece);
    view_read_for(view, &lines->reader);
    return visible_list(&tree, view, &lines->last, &lines->more);
}

static enum error lines_init(struct lines *lines, const struct request *request, struct view *view,
                             struct problem *problem)
{
    const struct query *query = &request->query;
    struct znode top;

    buffer_append(&lines->top, request_path(request), request->path_length);
    lines->depth = query_has(query, QUERY_DEPTH) ? (uint32_t)query->value[QUERY_DEPTH] : UINT32_MAX;
    lines->encoding = (enum encoding_kind)query->value[QUERY_ENCODING];
    enum error error = view_get(view, request_path(request), request->path_length, false, &top);
    if (error == ERROR_NO_NODE)
        return problem_set(problem, error, "%.400s does not exist", request_path(request));
    return error != ERROR_OK
               ? error
               : view_principal(view, &request->auth.principal.requester, &lines->reader);
}

static void lines_deinit(struct lines *lines)
{
    principal_deinit(&lines->reader);
    buffer_deinit(&lines->top);
    buffer_deinit(&lines->last);
    buffer_deinit(&lines->piece);
}

// ---- The thread --------------------------------------------------------------------------------

static bool store_piece(struct spool *spool)
{
    const struct backend *backend = &spool->service->backend;
    const struct buffer *piece = &spool->lines.piece;

    if (!backend->has_room(backend->context, piece->length) ||
        write(spool->file, piece->data, piece->length) != (ssize_t)piece->length) {
        log_event(LOG_WARNING, "an export was cut off: the disk has no room for it");
        return false;
    }
    atomic_fetch_add(&spool->written, piece->length);
    stream_wake(spool->stream);
    return true;
}

static void *write_file(void *context)
{
    struct spool *spool = context;
    struct service *service = spool->service;

    pthread_setname_np(pthread_self(), "export");
    bool whole;
    do
        whole = !atomic_load(&spool->closed) && !atomic_load(&service->frontend->draining) &&
                next_piece(&spool->lines, spool->view.view) == ERROR_OK && store_piece(spool);
    while (whole && spool->lines.more);
    live_release(service_live(service), &spool->view);
    lines_deinit(&spool->lines);
    atomic_store(&spool->end, whole ? STREAM_END : STREAM_BROKEN);
    stream_wake(spool->stream);
    return NULL;
}

// ---- The stream --------------------------------------------------------------------------------

static bool may_continue(struct spool *spool)
{
    struct service *service = spool->service;
    struct problem problem = {0}; // the client sees only that the stream is cut
    struct live_view now;

    if (atomic_load(&service->frontend->draining) ||
        live_acquire(service_live(service), &now) != ERROR_OK)
        return false;
    enum error error = access_renew(spool->request, now.view, &problem);
    live_release(service_live(service), &now);
    return error == ERROR_OK;
}

static enum stream_step fill(void *context, struct buffer *into)
{
    struct spool *spool = context;
    // Read before `written`, or the stream could end without the thread's last piece.
    enum stream_step end = (enum stream_step)atomic_load(&spool->end);
    uint64_t left = atomic_load(&spool->written) - spool->sent;
    size_t length = left < STREAM_PIECE_BYTES ? (size_t)left : STREAM_PIECE_BYTES;

    if (end == STREAM_BROKEN || !may_continue(spool))
        return STREAM_BROKEN;
    if (length == 0)
        return end;
    if (pread(spool->file, buffer_reserve(into, length), length, (off_t)spool->sent) !=
        (ssize_t)length)
        return STREAM_BROKEN;
    into->length += length;
    spool->sent += length;
    return STREAM_MORE;
}

// Waits for the thread, which stops after its current piece.
static void close_spool(void *context)
{
    struct spool *spool = context;

    atomic_store(&spool->closed, true);
    if (spool->file >= 0) {
        pthread_join(spool->thread, NULL);
        close(spool->file);
    }
    atomic_fetch_sub(&spool->service->exports, 1);
    free(spool);
}

static const struct stream_source source = {.fill = fill, .close = close_spool};

// ---- The request -------------------------------------------------------------------------------

static enum error start_thread(struct spool *spool, struct problem *problem)
{
    const struct backend *backend = &spool->service->backend;

    if (atomic_fetch_add(&spool->service->exports, 1) >= EXPORTS_MAX)
        return problem_set(problem, ERROR_OVERLOADED,
                           "%d large exports are already running; try again later", EXPORTS_MAX);
    if (!backend->has_room(backend->context, 2 * PIECE_BYTES))
        return problem_set(problem, ERROR_DISK_FULL,
                           "this node has no room for an export of more than 1 MiB; ask another "
                           "node, or export smaller subtrees");
    int file = spool->file = backend->open_scratch(backend->context);
    if (file >= 0 && pthread_create(&spool->thread, NULL, write_file, spool) == 0)
        return ERROR_OK;
    if (file >= 0)
        close(file);
    spool->file = -1;
    return problem_set(problem, ERROR_OVERLOADED,
                       "this node could not open a file or start a thread for the export");
}

// On success the thread owns `lines` and `view`.
static enum error begin_stream(struct request *request, const struct lines *lines,
                               struct live_view view, struct problem *problem)
{
    struct spool *spool = memory_alloc(sizeof *spool);

    *spool = (struct spool){.service = request->service,
                            .request = request,
                            .stream = stream_new(&source, spool),
                            .lines = *lines,
                            .view = view,
                            .file = -1,
                            .end = STREAM_IDLE};
    enum error error = start_thread(spool, problem);
    if (error == ERROR_OK)
        request->reply.stream = spool->stream;
    else
        stream_free(spool->stream);
    return error;
}

static void answer_large(struct request *request, struct view *view)
{
    struct live_view taken = read_take_view(request);
    struct problem problem = {0};
    struct lines lines = {0};

    request->reply.status = 200;
    request->reply.content_type = LINES;
    problem.error = lines_init(&lines, request, view, &problem);
    if (problem.error == ERROR_OK && begin_stream(request, &lines, taken, &problem) == ERROR_OK)
        return;
    reply_problem(request, &problem);
    live_release(service_live(request->service), &taken);
    lines_deinit(&lines);
}

static void begin_large(struct request *request)
{
    read_again(request, answer_large);
}

// Sets no reply if the subtree needs more than one piece.
static void try_small(struct request *request, struct view *view)
{
    struct problem problem = {0};
    struct lines lines = {0};

    problem.error = lines_init(&lines, request, view, &problem);
    if (problem.error == ERROR_OK)
        problem.error = next_piece(&lines, view);
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
    } else if (!lines.more) {
        request->reply.status = 200;
        request->reply.content_type = LINES;
        buffer_append(&request->reply.body, lines.piece.data, lines.piece.length);
    }
    view_read_for(view, &request->auth.principal);
    lines_deinit(&lines);
}

void znode_export(struct request *request, struct view *view)
{
    long_read(request, view, try_small, begin_large);
}
