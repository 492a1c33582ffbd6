// SPDX-License-Identifier: Apache-2.0
// A reply has only the headers that it needs, because each one costs time in both versions of HTTP.
#include "api/http/reply_head.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/precondition.h"
#include "api/wire/decimal.h"

enum { ASKED_HEADERS_MAX = 1024 }; // bytes of Access-Control-Request-Headers
enum { ROUTE_TEXT_MAX = 64, DOWNLOAD_TEXT_MAX = 96 };

static void add(struct reply_head head, const char *name, const char *value)
{
    head.put(head.context, name, value);
}

static void add_number(struct reply_head head, const char *name, uint64_t number)
{
    char text[DECIMAL_MAX + 1];

    *decimal_put(text, number) = '\0';
    add(head, name, text);
}

static uint64_t current_position(const struct request *request)
{
    const struct backend *backend = &request->service->backend;
    struct node_status status = {0};

    backend->status(backend->context, &status);
    return status.zxid;
}

// Names the method and the first two components of the route. A client can so notice a proxy that
// has turned its request into another, as nginx does for an error page.
static void add_route(struct reply_head head, const struct request *request)
{
    const char *pattern = request->route != NULL ? request->route->pattern : "";
    const char *second = pattern[0] != '\0' ? strchr(pattern + 1, '/') : NULL;
    size_t length = second != NULL ? (size_t)(second + 1 - pattern) + strcspn(second + 1, "/")
                                   : strlen(pattern);
    char text[ROUTE_TEXT_MAX];

    snprintf(text, sizeof text, "%s%s%.*s", method_name(request->method), length > 0 ? " " : "",
             (int)length, pattern);
    add(head, "Curlew-Route", text);
}

static bool wants_route(const struct request *request)
{
    return request->method != METHOD_OTHER && prefer_has(&request->headers, "route");
}

void reply_head_changing(struct reply_head head, const struct request *request)
{
    const struct reply *reply = &request->reply;
    uint64_t position = reply->has_zxid ? reply->zxid : current_position(request);
    char timing[TIMING_MAX];

    add_number(head, "X-Zxid", position);
    add(head, "X-Request-Id", request->id);
    if (reply->etag[0] != '\0')
        add(head, "ETag", reply->etag);
    if (reply->curlew_stat[0] != '\0')
        add(head, "Curlew-Stat", reply->curlew_stat);
    if (reply->local && reply->staleness_ms != UINT64_MAX)
        add_number(head, "X-Staleness-Ms", reply->staleness_ms);
    else if (reply->local)
        add(head, "X-Staleness-Ms", NULL);
    if (timing_header(request, timing))
        add(head, "Server-Timing", timing);
    if (wants_route(request))
        add_route(head, request);
}

// Returns whether the reply is about sessions, and so may contain a credential.
static bool is_private(const struct request *request)
{
    const struct target *parts = &request->parts;

    return parts->path_length >= 12 && memcmp(parts->path, "/v1/sessions", 12) == 0;
}

static bool is_never_stored(const struct request *request)
{
    return request->reply.no_store || is_private(request);
}

// Returns whether the reply is a stream whose lines must not wait in a proxy's compressor. An
// export may be compressed, because it ends.
static bool is_live(const struct request *request)
{
    return (request->reply.stream != NULL || request->reply.endless) && is_never_stored(request);
}

void reply_head_common(struct reply_head head, const struct reply_shape *shape,
                       const struct request *request)
{
    if (shape->content_type != NULL)
        add(head, "Content-Type", shape->content_type);
    add_number(head, "X-Node", atomic_load(&request->service->node));
    if (shape->v1) {
        add(head, "Cache-Control",
            is_live(request)           ? "no-store, no-transform"
            : is_never_stored(request) ? "no-store"
                                       : "no-cache");
        add(head, "Vary", "Accept, Curlew-Session, Authorization, Origin");
    }
    if (!shape->v1 && request->reply.no_store)
        add(head, "Cache-Control", "no-store");
    if (!shape->v1 && guard_names_origins(&request->service->rules))
        add(head, "Vary", "Origin");
    if (shape->raw) {
        add(head, "X-Content-Type-Options", "nosniff");
        add(head, "Content-Security-Policy", "sandbox");
    }
}

static enum origin_kind origin_of(const struct request *request)
{
    return guard_origin(&request->service->rules, &request->headers);
}

// Allows the headers of the API, and those that the page asks for: libraries add their own, such as
// Cache-Control. A longer list is ignored, because the head of the reply has a fixed size.
static void allow_headers(struct reply_head head, const struct request *request)
{
    static const char own[] =
        "Accept, Content-Type, If-Match, If-None-Match, Idempotency-Key, "
        "Prefer, Curlew-Session, Curlew-Lock, Last-Event-ID, Authorization";
    const char *asked = request->headers.value[HEADER_REQUEST_HEADERS];
    bool more = asked != NULL && asked[0] != '\0' && strlen(asked) <= ASKED_HEADERS_MAX;
    char all[sizeof own + 2 + ASKED_HEADERS_MAX];

    snprintf(all, sizeof all, "%s%s%s", own, more ? ", " : "", more ? asked : "");
    add(head, "Access-Control-Allow-Headers", all);
}

// Adds the CORS headers that let the page read the reply (Fetch standard, section 3.2).
static void add_cors(struct reply_head head, const struct request *request)
{
    char methods[ALLOW_MAX];

    add(head, "Access-Control-Allow-Origin", request->headers.value[HEADER_ORIGIN]);
    if (origin_of(request) == ORIGIN_ALLOWED)
        add(head, "Access-Control-Allow-Credentials", "true");
    add(head, "Access-Control-Expose-Headers",
        "ETag, X-Zxid, X-Node, X-Request-Id, X-Staleness-Ms, Location, Retry-After, Curlew-Stat, "
        "Idempotency-Replayed, Server-Timing, Curlew-Not-Kept, Curlew-Route, "
        "Curlew-Denied");
    if (request->method != METHOD_OPTIONS ||
        request->headers.value[HEADER_REQUEST_METHOD] == NULL || request->reply.allow == 0)
        return;
    route_allow(request->reply.allow, methods);
    add(head, "Access-Control-Allow-Methods", methods);
    allow_headers(head, request);
    add(head, "Access-Control-Max-Age", "600");
}

// Adds the headers of a page or script. Browsers revalidate it, so that an upgrade shows.
static void add_for_file(struct reply_head head, const struct reply *reply)
{
    if (reply->policy != NULL)
        add(head, "Content-Security-Policy", reply->policy);
    add(head, "X-Content-Type-Options", "nosniff");
    if (reply->no_store)
        return;
    add(head, "Cache-Control", "no-cache");
    add(head, "Vary", "Accept-Encoding");
}

static void add_rare(struct reply_head head, const struct request *request)
{
    const struct reply *reply = &request->reply;
    char allow[ALLOW_MAX];

    if (reply->for_all_origins)
        add(head, "Access-Control-Allow-Origin", "*");
    else if (origin_of(request) != ORIGIN_UNNAMED)
        add_cors(head, request);
    // Not Basic, which browsers prompt for, store and resend automatically.
    if (reply->status == 401)
        add(head, "WWW-Authenticate", "Bearer");
    if (reply->set_cookie.length > 0)
        add(head, "Set-Cookie", (const char *)reply->set_cookie.data);
    if (request->cookie.length >
        0) // keeps pages of other origins from loading it as a script or image
        add(head, "Cross-Origin-Resource-Policy", "same-origin");
    if (request->cookie.length > 0 && !reply->raw && reply->policy == NULL)
        add(head, "X-Content-Type-Options", "nosniff");
    if (reply->location.length > 0)
        add(head, "Location", (const char *)reply->location.data);
    if (reply->retry_after_s > 0)
        add_number(head, "Retry-After", reply->retry_after_s);
    if (reply->allow != 0) {
        route_allow(reply->allow, allow);
        add(head, "Allow", allow);
    }
    if (reply->policy != NULL || reply->for_all_origins)
        add_for_file(head, reply);
    if (reply->gzip)
        add(head, "Content-Encoding", "gzip");
    if (reply->replayed)
        add(head, "Idempotency-Replayed", "true");
    if (reply->denied)
        add(head, "Curlew-Denied", "true");
    if (reply->not_kept != NULL)
        add(head, "Curlew-Not-Kept", reply->not_kept);
}

static void add_for_download(struct reply_head head, const struct reply *reply)
{
    uint64_t bytes = download_file(reply->download)->bytes;
    char text[DOWNLOAD_TEXT_MAX];

    add(head, "Accept-Ranges", "bytes");
    snprintf(text, sizeof text, "attachment; filename=\"curlew-%" PRIu64 ".backup\"",
             download_zxid(reply->download));
    add(head, "Content-Disposition", text);
    if (reply->status != 206)
        return;
    snprintf(text, sizeof text, "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, reply->download_offset,
             reply->download_offset + reply->download_length - 1, bytes);
    add(head, "Content-Range", text);
}

void reply_head_all(struct reply_head head, const struct reply_shape *shape,
                    const struct request *request)
{
    const struct reply *reply = &request->reply;

    if (reply->download != NULL)
        add_for_download(head, reply);
    reply_head_common(head, shape, request);
    if (reply->stream != NULL || reply->download != NULL || reply->endless)
        add(head, "X-Accel-Buffering", "no");
    // Caddy 2.6 ignores no-transform, but leaves a reply alone that names a coding.
    if (is_live(request) && headers_of_proxy(&request->headers) &&
        request->headers.count[HEADER_ACCEPT_ENCODING] > 0)
        add(head, "Content-Encoding", "identity");
    reply_head_changing(head, request);
    add_rare(head, request);
}

bool reply_head_is_usual(const struct request *request)
{
    const struct reply *reply = &request->reply;

    return reply->status != 401 && reply->set_cookie.length == 0 && request->cookie.length == 0 &&
           reply->location.length == 0 && reply->retry_after_s == 0 && reply->allow == 0 &&
           !reply->replayed && !reply->denied && reply->not_kept == NULL &&
           !is_never_stored(request) && origin_of(request) == ORIGIN_UNNAMED &&
           atomic_load(&request->service->node) != 0;
}

// A 304 has the length 0, although RFC 9110 wants none or that of the omitted body. libmicrohttpd
// can leave the header out only by closing the connection. Go's proxy passes it on to HTTP/2, where
// Go's client would expect that many bytes.
struct reply_shape reply_shape_of(const struct request *request)
{
    const struct reply *reply = &request->reply;
    const struct target *parts = &request->parts;
    size_t length = reply->fixed != NULL ? reply->fixed_length : reply->body.length;

    return (struct reply_shape){
        .length = reply->content_type != NULL ? length : 0,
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
