// SPDX-License-Identifier: Apache-2.0
// Every header costs the library three allocations. So a reply has only the headers that it needs,
// and responses are cached with the headers that many replies share (kept_replies.h).
#include "api/http/http_reply.h"

#include <stdio.h>
#include <string.h>

#include "api/precondition.h"
#include "api/wire/decimal.h"

enum { ASKED_HEADERS_MAX = 1024 }; // bytes of Access-Control-Request-Headers
enum { ROUTE_TEXT_MAX = 64 };

static void add(struct MHD_Response *response, const char *name, const char *value)
{
    MHD_add_response_header(response, name, value);
}

static void add_number(struct MHD_Response *response, const char *name, uint64_t number)
{
    char text[DECIMAL_MAX + 1];

    *decimal_put(text, number) = '\0';
    add(response, name, text);
}

// Adds a header, or replaces its value in a cached response. A value of the same length overwrites
// the response's own copy in place, which is safe because no other request uses the response. This
// saves a fifth of the cost of a reply.
static void set(struct MHD_Response *response, const char *name, const char *value)
{
    const char *before = MHD_get_response_header(response, name);

    if (before != NULL && strlen(before) == strlen(value)) {
        memcpy((char *)(uintptr_t)before, value, strlen(value));
        return;
    }
    if (before != NULL)
        MHD_del_response_header(response, name, before);
    add(response, name, value);
}

static uint64_t current_position(const struct request *request)
{
    const struct backend *backend = &request->service->backend;
    struct node_status status = {0};

    backend->status(backend->context, &status);
    return status.zxid;
}

// Omits the header if the staleness is unknown.
static void set_staleness(struct MHD_Response *response, uint64_t staleness_ms)
{
    const char *before = MHD_get_response_header(response, "X-Staleness-Ms");
    char text[DECIMAL_MAX + 1];

    if (staleness_ms != UINT64_MAX) {
        *decimal_put(text, staleness_ms) = '\0';
        set(response, "X-Staleness-Ms", text);
    } else if (before != NULL) {
        MHD_del_response_header(response, "X-Staleness-Ms", before);
    }
}

// Names the method and the first two components of the route. A client can so notice a proxy that
// has turned its request into another, as nginx does for an error page.
static void set_route(struct MHD_Response *response, const struct request *request)
{
    const char *pattern = request->route != NULL ? request->route->pattern : "";
    const char *second = pattern[0] != '\0' ? strchr(pattern + 1, '/') : NULL;
    size_t length = second != NULL ? (size_t)(second + 1 - pattern) + strcspn(second + 1, "/")
                                   : strlen(pattern);
    char text[ROUTE_TEXT_MAX];

    snprintf(text, sizeof text, "%s%s%.*s", method_name(request->method), length > 0 ? " " : "",
             (int)length, pattern);
    set(response, "Curlew-Route", text);
}

static bool wants_route(const struct request *request)
{
    return request->method != METHOD_OTHER && prefer_has(&request->headers, "route");
}

// Sets the headers that differ between replies of one shape.
static void set_changing(struct MHD_Response *response, const struct request *request)
{
    const struct reply *reply = &request->reply;
    uint64_t position = reply->has_zxid ? reply->zxid : current_position(request);
    char zxid[DECIMAL_MAX + 1];
    char timing[TIMING_MAX];

    *decimal_put(zxid, position) = '\0';
    set(response, "X-Zxid", zxid);
    set(response, "X-Request-Id", request->id);
    if (reply->etag[0] != '\0')
        set(response, MHD_HTTP_HEADER_ETAG, reply->etag);
    if (reply->curlew_stat[0] != '\0')
        set(response, "Curlew-Stat", reply->curlew_stat);
    if (reply->local)
        set_staleness(response, reply->staleness_ms);
    if (timing_header(request, timing))
        set(response, "Server-Timing", timing);
    if (wants_route(request))
        set_route(response, request);
}

// Returns whether the reply is about sessions, and so may contain a credential.
static bool is_private(const struct request *request)
{
    const struct target *parts = &request->parts;

    return parts->path_length >= 12 && memcmp(parts->path, "/v1/sessions", 12) == 0;
}

// Adds the headers that all replies of one shape have in common.
static void add_common(struct MHD_Response *response, const struct reply_shape *shape,
                       const struct request *request)
{
    if (shape->content_type != NULL)
        add(response, MHD_HTTP_HEADER_CONTENT_TYPE, shape->content_type);
    add_number(response, "X-Node", atomic_load(&request->service->node));
    if (shape->v1) {
        add(response, MHD_HTTP_HEADER_CACHE_CONTROL,
            request->reply.no_store || is_private(request) ? "no-store" : "no-cache");
        add(response, MHD_HTTP_HEADER_VARY, "Accept, Curlew-Session, Authorization, Origin");
    }
    if (!shape->v1 && request->reply.no_store)
        add(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    if (!shape->v1 && guard_names_origins(&request->service->rules))
        add(response, MHD_HTTP_HEADER_VARY, "Origin");
    if (shape->raw) {
        add(response, "X-Content-Type-Options", "nosniff");
        add(response, "Content-Security-Policy", "sandbox");
    }
}

static enum origin_kind origin_of(const struct request *request)
{
    return guard_origin(&request->service->rules, &request->headers);
}

// Allows the headers of the API, and those that the page asks for: libraries add their own, such as
// Cache-Control. A longer list is ignored, because the head of the reply has a fixed size.
static void allow_headers(struct MHD_Response *response, const struct request *request)
{
    static const char own[] =
        "Accept, Content-Type, If-Match, If-None-Match, Idempotency-Key, "
        "Prefer, Curlew-Session, Curlew-Lock, Last-Event-ID, Authorization";
    const char *asked = request->headers.value[HEADER_REQUEST_HEADERS];
    bool more = asked != NULL && asked[0] != '\0' && strlen(asked) <= ASKED_HEADERS_MAX;
    char all[sizeof own + 2 + ASKED_HEADERS_MAX];

    snprintf(all, sizeof all, "%s%s%s", own, more ? ", " : "", more ? asked : "");
    add(response, "Access-Control-Allow-Headers", all);
}

// Adds the CORS headers that let the page read the reply (Fetch standard, section 3.2).
static void add_cors(struct MHD_Response *response, const struct request *request)
{
    char methods[ALLOW_MAX];

    add(response, MHD_HTTP_HEADER_ACCESS_CONTROL_ALLOW_ORIGIN,
        request->headers.value[HEADER_ORIGIN]);
    if (origin_of(request) == ORIGIN_ALLOWED)
        add(response, "Access-Control-Allow-Credentials", "true");
    add(response, "Access-Control-Expose-Headers",
        "ETag, X-Zxid, X-Node, X-Request-Id, X-Staleness-Ms, Location, Retry-After, Curlew-Stat, "
        "Idempotency-Replayed, Server-Timing, Curlew-Not-Kept, Curlew-Route");
    if (request->method != METHOD_OPTIONS ||
        request->headers.value[HEADER_REQUEST_METHOD] == NULL || request->reply.allow == 0)
        return;
    route_allow(request->reply.allow, methods);
    add(response, "Access-Control-Allow-Methods", methods);
    allow_headers(response, request);
    add(response, "Access-Control-Max-Age", "600");
}

static bool is_draining(const struct request *request)
{
    return atomic_load_explicit(&request->service->frontend->draining, memory_order_relaxed);
}

// Adds the headers of a page or script. Browsers revalidate it, so that an upgrade shows.
static void add_for_file(struct MHD_Response *response, const struct reply *reply)
{
    if (reply->policy != NULL)
        add(response, "Content-Security-Policy", reply->policy);
    add(response, "X-Content-Type-Options", "nosniff");
    if (reply->no_store)
        return;
    add(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-cache");
    add(response, MHD_HTTP_HEADER_VARY, "Accept-Encoding");
}

static void add_rare(struct MHD_Response *response, const struct request *request)
{
    const struct reply *reply = &request->reply;
    char allow[ALLOW_MAX];

    if (reply->for_all_origins)
        add(response, MHD_HTTP_HEADER_ACCESS_CONTROL_ALLOW_ORIGIN, "*");
    else if (origin_of(request) != ORIGIN_UNNAMED)
        add_cors(response, request);
    // Not Basic, which browsers prompt for, store and resend automatically.
    if (reply->status == MHD_HTTP_UNAUTHORIZED)
        add(response, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer");
    if (reply->set_cookie.length > 0)
        add(response, MHD_HTTP_HEADER_SET_COOKIE, (const char *)reply->set_cookie.data);
    if (request->cookie.length >
        0) // keeps pages of other origins from loading it as a script or image
        add(response, "Cross-Origin-Resource-Policy", "same-origin");
    if (request->cookie.length > 0 && !reply->raw && reply->policy == NULL)
        add(response, "X-Content-Type-Options", "nosniff");
    if (reply->location.length > 0)
        add(response, MHD_HTTP_HEADER_LOCATION, (const char *)reply->location.data);
    if (reply->retry_after_s > 0)
        add_number(response, MHD_HTTP_HEADER_RETRY_AFTER, reply->retry_after_s);
    if (reply->allow != 0) {
        route_allow(reply->allow, allow);
        add(response, MHD_HTTP_HEADER_ALLOW, allow);
    }
    if (reply->policy != NULL || reply->for_all_origins)
        add_for_file(response, reply);
    if (reply->gzip)
        add(response, MHD_HTTP_HEADER_CONTENT_ENCODING, "gzip");
    if (reply->replayed)
        add(response, "Idempotency-Replayed", "true");
    if (reply->not_kept != NULL)
        add(response, "Curlew-Not-Kept", reply->not_kept);
    if (is_draining(request))
        add(response, MHD_HTTP_HEADER_CONNECTION, "close");
}

// Returns whether the reply can use a cached response. None can until the node has its number,
// because cached responses contain X-Node.
static bool can_be_kept(const struct reply_shape *shape, const struct request *request)
{
    const struct reply *reply = &request->reply;

    return shape->length <= KEPT_REPLY_BYTES_MAX && reply->fixed == NULL &&
           reply->status != MHD_HTTP_UNAUTHORIZED && reply->set_cookie.length == 0 &&
           request->cookie.length == 0 && reply->location.length == 0 &&
           reply->retry_after_s == 0 && reply->allow == 0 && !reply->replayed && !reply->no_store &&
           reply->not_kept == NULL && !is_private(request) &&
           origin_of(request) == ORIGIN_UNNAMED && !is_draining(request) &&
           atomic_load(&request->service->node) != 0;
}

static struct reply_shape shape_of(const struct request *request)
{
    const struct reply *reply = &request->reply;
    const struct target *parts = &request->parts;
    bool no_body = reply->content_type == NULL && reply->status != MHD_HTTP_NOT_MODIFIED;
    size_t length = reply->fixed != NULL ? reply->fixed_length : reply->body.length;

    return (struct reply_shape){
        .length = no_body ? 0 : length,
        .content_type = reply->content_type,
        .etag = reply->etag[0] != '\0',
        .curlew_stat = reply->curlew_stat[0] != '\0',
        .raw = reply->raw,
        .local = reply->local,
        .timed = request->timing.completed_ns != 0,
        .route = wants_route(request),
        .v1 = parts->path_length >= 4 && memcmp(parts->path, "/v1/", 4) == 0,
    };
}

static enum MHD_Result queue_kept(struct MHD_Connection *connection, const struct request *request,
                                  const struct reply_shape *shape, struct kept_replies *kept,
                                  struct kept_reply **used)
{
    bool fresh;
    struct kept_reply *reply = kept_replies_take(kept, shape, &fresh);

    if (reply == NULL)
        return MHD_NO;
    if (shape->length > 0)
        memcpy(reply->body, request->reply.body.data, shape->length);
    if (fresh)
        add_common(reply->response, shape, request);
    set_changing(reply->response, request);
    *used = reply;
    return MHD_queue_response(connection, (unsigned)request->reply.status, reply->response);
}

static enum MHD_Result queue_once(struct MHD_Connection *connection, const struct request *request,
                                  const struct reply_shape *shape)
{
    const struct reply *reply = &request->reply;
    void *body = reply->fixed != NULL ? (void *)(uintptr_t)reply->fixed : reply->body.data;
    struct MHD_Response *response =
        MHD_create_response_from_buffer(shape->length, body, MHD_RESPMEM_PERSISTENT);

    if (response == NULL)
        return MHD_NO;
    add_common(response, shape, request);
    set_changing(response, request);
    add_rare(response, request);
    enum MHD_Result queued = MHD_queue_response(connection, (unsigned)reply->status, response);
    MHD_destroy_response(response);
    return queued;
}

static ssize_t read_nothing(void *context, uint64_t position, char *into, size_t room)
{
    (void)context;
    (void)position;
    (void)into;
    (void)room;
    return MHD_CONTENT_READER_END_OF_STREAM;
}

// Answers HEAD of a stream. Closes the connection, because on a persistent one the library would
// send the final chunk of a body, which HEAD must not have.
static enum MHD_Result queue_endless(struct MHD_Connection *connection,
                                     const struct request *request)
{
    struct MHD_Response *response =
        MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 1, read_nothing, NULL, NULL);

    if (response == NULL)
        return MHD_NO;
    add(response, MHD_HTTP_HEADER_CONNECTION, "close");
    return http_reply_queue_stream(connection, request, response);
}

enum MHD_Result http_reply_queue(struct MHD_Connection *connection, const struct request *request,
                                 struct kept_replies *kept, struct kept_reply **used)
{
    struct reply_shape shape = shape_of(request);

    *used = NULL;
    if (request->reply.endless)
        return queue_endless(connection, request);
    if (can_be_kept(&shape, request))
        return queue_kept(connection, request, &shape, kept, used);
    return queue_once(connection, request, &shape);
}

enum MHD_Result http_reply_queue_stream(struct MHD_Connection *connection,
                                        const struct request *request,
                                        struct MHD_Response *response)
{
    struct reply_shape shape = shape_of(request);

    add_common(response, &shape, request);
    add(response, "X-Accel-Buffering", "no");
    set_changing(response, request);
    add_rare(response, request);
    enum MHD_Result queued =
        MHD_queue_response(connection, (unsigned)request->reply.status, response);
    MHD_destroy_response(response);
    return queued;
}
