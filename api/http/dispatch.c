// SPDX-License-Identifier: Apache-2.0
// Errors that make the connection unusable are checked first, then those that affect only this
// request.
#include "api/http/dispatch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "api/access/access.h"
#include "api/body_turn.h"
#include "api/http/early.h"
#include "api/read.h"
#include "api/handlers.h"
#include "api/reply.h"
#include "api/routes.h"
#include "base/clock.h"

static const uint64_t origin_warning_period_ns = 60000000000;

static const request_step handlers[] = {
#define HANDLER_ROW(method_, pattern_, operation_, handler_, queries_, body_, needs_, kind_)       \
    handler_,
    ROUTE_TABLE(HANDLER_ROW)
#undef HANDLER_ROW
};

static bool is_mutation(enum method method)
{
    return method != METHOD_GET && method != METHOD_HEAD && method != METHOD_OPTIONS;
}

static enum error refuse_route(struct request *request, const struct route_match *match,
                               const char *method, struct problem *problem)
{
    const struct target *parts = &request->parts;
    char allow[ALLOW_MAX];

    if (match->methods == 0)
        return problem_set(problem, ERROR_NOT_FOUND,
                           "there is no resource \"%.*s\"; GET / lists the resources",
                           (int)(parts->path_length > 200 ? 200 : parts->path_length), parts->path);
    request->reply.allow = match->methods;
    route_allow(match->methods, allow);
    return problem_set(problem, ERROR_METHOD_NOT_ALLOWED,
                       "the method %.32s is not allowed here; use one of: %s", method, allow);
}

static enum error decode_variable(struct request *request, const struct route_match *match,
                                  struct problem *problem)
{
    enum error error = ERROR_OK;

    if (match->znode)
        error = target_decode_path(match->rest, match->rest_length, &request->path,
                                   &request->trailing_slash, problem);
    else
        buffer_append(&request->path, match->rest, match->rest_length);
    if (error != ERROR_OK) {
        buffer_clear(&request->path);
        return error;
    }
    request->path_length = request->path.length;
    buffer_u8(&request->path, '\0');
    return ERROR_OK;
}

static enum error find_resource(struct request *request, const char *method,
                                struct problem *problem)
{
    const struct target *parts = &request->parts;
    struct route_match match;

    route_find(request->method, parts->path, parts->path_length, &match);
    bool options = request->method == METHOD_OPTIONS;
    bool server = parts->path[0] == '*';
    if (options && (match.methods != 0 || server)) {
        request->reply.status = 204;
        request->reply.allow = server ? (1u << METHOD_OPTIONS) - 1 : match.methods;
        return ERROR_OK;
    }
    if (match.route == NULL)
        return refuse_route(request, &match, method, problem);
    request->route = match.route;
    request->for_event_source = strncmp(match.route->pattern, "/v1/watch", 9) == 0;
    enum error error = decode_variable(request, &match, problem);
    if (error == ERROR_OK)
        error = query_parse(&request->query, parts->query, parts->query_length,
                            match.route->queries, problem);
    return error;
}

enum error dispatch_allow_body(const struct request *request, struct problem *problem)
{
    if (request->route->body)
        return ERROR_OK;
    return problem_set(
        problem, ERROR_BAD_REQUEST,
        "%s takes no body here; put its arguments in the URL, for example ?version=3",
        method_name(request->method));
}

// Returns whether a forgotten body would erase data. On other routes, an empty body keeps the label
// or address, or is refused because it is not JSON.
static bool replaces_value(const struct request *request)
{
    return request->method == METHOD_PUT && strncmp(request->route->pattern, "/v1/znodes", 10) == 0;
}

static enum error check_body(const struct request *request, struct problem *problem)
{
    const char *text = request->headers.value[HEADER_CONTENT_LENGTH];
    const char *type = request->headers.value[HEADER_CONTENT_TYPE];
    uint64_t length = text != NULL ? strtoull(text, NULL, 10) : 0;

    if (length > 0 && dispatch_allow_body(request, problem) != ERROR_OK)
        return problem->error;
    if (type != NULL && strncasecmp(type, "multipart/form-data", 19) == 0)
        return problem_set(problem, ERROR_BAD_HEADER,
                           "the body is a form (multipart/form-data), as curl -F sends it; send "
                           "only the value: curl --data-binary @FILE");
    if (length > 0 && length > request_body_max(request))
        return problem_set(problem, ERROR_BODY_TOO_LARGE,
                           "the body has %" PRIu64 " bytes, the limit is %" PRIu32
                           " (--max-body-bytes)%s",
                           length, request_body_max(request), request_body_advice(request));
    if (!request->has_body && replaces_value(request))
        return problem_set(problem, ERROR_LENGTH_REQUIRED,
                           "the PUT has neither Content-Length nor Transfer-Encoding; to send an "
                           "empty body, use Content-Length: 0, or in Java "
                           "BodyPublishers.ofInputStream(InputStream::nullInputStream)");
    return ERROR_OK;
}

// A browser shows a page that it has blocked only that the request failed, so the log says why.
static void warn_of_origin(struct request *request)
{
    struct service *service = request->service;
    char quoted[LOG_QUOTED_MAX];

    if (!guard_is_foreign(&service->rules, &request->headers, &request->parts) ||
        (request->route != NULL && strcmp(request->route->pattern, "/curlew.js") == 0))
        return;
    uint64_t now_ns = clock_monotonic_ns();
    uint_fast64_t next_ns = atomic_load(&service->next_origin_warning_ns);
    if (now_ns < next_ns ||
        !atomic_compare_exchange_strong(&service->next_origin_warning_ns, &next_ns,
                                        now_ns + origin_warning_period_ns))
        return;
    log_write(LOG_WARNING, "a web page cannot use this node, because its origin is not allowed",
              "origin=%s action=\"if the page is yours, give its origin in --cors-token-origin\"",
              log_quote(quoted, request->headers.value[HEADER_ORIGIN]));
}

// Checks the head for errors that leave the connection usable.
static enum error check_head(struct request *request, const char *method, struct problem *problem)
{
    const struct service *service = request->service;
    enum error error = ERROR_OK;

    if (service->rules.needs_tls)
        error = guard_transport(request->client, &request->parts, problem);
    if (error == ERROR_OK)
        error = guard_request(&service->rules, &request->headers, &request->parts,
                              is_mutation(request->method), problem);
    if (error == ERROR_OK)
        error = find_resource(request, method, problem);
    if (error == ERROR_OK)
        error = guard_credential(&request->headers, &request->session, problem);
    if (error != ERROR_OK || request->route == NULL)
        return error;
    error = check_body(request, problem);
    return error == ERROR_OK ? access_check(request, problem) : error;
}

static enum error check_connection(struct request *request, const char *http_version,
                                   struct problem *problem)
{
    const struct service *service = request->service;
    size_t length = request->target.length - 1 + request->headers.target_dropped;

    if (length > service->limits.url_bytes)
        return problem_set(problem, ERROR_URI_TOO_LONG,
                           "the request target has %zu bytes, the limit is %u (--max-url-bytes)",
                           length, service->limits.url_bytes);
    enum error error = guard_framing(&service->rules, &request->headers, http_version, problem);
    if (error != ERROR_OK)
        return error;
    return target_split((const char *)request->target.data, length, &request->parts, problem);
}

bool dispatch_head(struct request *request, const char *method, const char *http_version)
{
    struct problem problem = {0};

    request_number(request);
    request->method = method_parse(method);
    request->has_body = request->headers.count[HEADER_CONTENT_LENGTH] > 0 ||
                        request->headers.count[HEADER_TRANSFER_ENCODING] > 0;
    if (check_connection(request, http_version, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return false;
    }
    if (check_head(request, method, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    warn_of_origin(request);
    return true;
}

// A request refreshes its session at most once, because a request that has waited does not prove
// that its client is still alive. If the session is unknown, this is tried again before the handler
// runs. A client that is not admitted yet does not refresh its session.
void dispatch_touch_session(struct request *request)
{
    const struct backend *backend = &request->service->backend;
    const struct credential *session = &request->session;

    bool refused = request->reply.status == error_entry(ERROR_UNAUTHENTICATED)->status;
    if (session->id == 0 || request->session_known || !atomic_load(&request->service->open) ||
        refused || request->postponed)
        return;
    request->session_known = access_may_keep_alive(request) &&
                             backend->touch(backend->context, session->id, session->proof);
}

bool dispatch_is_renewal(const struct request *request)
{
    const char *pattern = request->route != NULL ? request->route->pattern : "";

    return request->method == METHOD_PUT &&
           (strncmp(pattern, "/v1/locks/", 10) == 0 || strncmp(pattern, "/v1/groups/", 11) == 0 ||
            strncmp(pattern, "/v1/sessions/", 13) == 0);
}

bool dispatch_is_urgent(const struct request *request)
{
    const char *pattern = request->route != NULL ? request->route->pattern : "";

    return dispatch_is_renewal(request) || strncmp(pattern, "/v1/", 4) != 0 ||
           strncmp(pattern, "/v1/sessions", 12) == 0;
}

static void run_handler(struct request *request)
{
    dispatch_touch_session(request);
    handlers[request->route - route_at(0)](request);
}

static void admit(struct request *request)
{
    struct problem problem = {0};
    enum error error = access_admit(request, &problem);

    if (error == ERROR_OK)
        run_handler(request);
    else if (!access_is_in_doubt(request, error) || !read_ask_rights(request, run_handler))
        reply_problem(request, &problem);
}

void dispatch_run(struct request *request)
{
    body_turn_check_client(request);
    if (request->reply.status != STATUS_NONE)
        return;
    if (early_is(request))
        early_hold(request, dispatch_run);
    else if (access_is_settled(request))
        run_handler(request);
    else
        admit(request);
}
