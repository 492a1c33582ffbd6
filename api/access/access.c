// SPDX-License-Identifier: Apache-2.0
// For most requests, access_check only compares the credential with the previous one and scans a
// few grants. It opens a view only for a new credential, or before a refusal.
#include "api/access/access.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/access/cookie.h"
#include "base/host_port.h"
#include "base/log.h"
#include "storage/view/sessions.h"

enum { SHOWN_BYTES = 200 };

// Returns the client's credential: the Authorization header, or else a browser's cookie.
static const char *credential_of(const struct request *request)
{
    const char *authorization = request->headers.value[HEADER_AUTHORIZATION];

    if (authorization == NULL && request->cookie.length > 0)
        return (const char *)request->cookie.data;
    return authorization;
}

static const struct principal *principal_of(const struct request *request)
{
    return &request->auth.principal;
}

// The user cached on the connection may belong to an earlier request.
const struct principal *access_principal(const struct request *request)
{
    return auth_belongs_to(&request->auth, credential_of(request)) ? principal_of(request) : NULL;
}

enum level access_level(const struct request *request, const char *path, size_t length)
{
    return request->auth.found ? principal_level(principal_of(request), path, length, NULL)
                               : LEVEL_NONE;
}

bool access_reads_child(const struct request *request, const char *parent, size_t parent_length,
                        const struct znode *child, struct buffer *path)
{
    buffer_clear(path);
    buffer_append(path, parent, parent_length);
    buffer_u8(path, '/');
    buffer_append(path, child->name, child->name_length);
    return !child->denied &&
           access_level(request, (const char *)path->data, path->length) >= LEVEL_READ;
}

bool access_is_admin(const struct request *request)
{
    return access_level(request, "/", 1) == LEVEL_ADMIN;
}

// A client of an open node has no name.
static const char *user_name(const struct principal *principal)
{
    return principal->name[0] != '\0' ? principal->name : USER_ANONYMOUS;
}

bool access_is_other_user(const struct request *request)
{
    const char *expected = request->headers.value[HEADER_CURLEW_USER];
    const struct principal *principal = expected != NULL ? access_principal(request) : NULL;

    return principal != NULL && strcmp(expected, user_name(principal)) != 0;
}

// ---- Refusals -----------------------------------------------------------------------------------

// Returns how to send a token. Browsers send Origin, or Sec-Fetch-Site, or both.
static const char *how_to_send(const struct request *request)
{
    const struct headers *headers = &request->headers;
    bool browser = headers->count[HEADER_ORIGIN] > 0 || headers->count[HEADER_FETCH_SITE] > 0;

    return browser ? "the header Authorization: Bearer TOKEN, with fetch or /curlew.js"
                   : "curl -u NAME:TOKEN";
}

// Refuses a client on another machine when the port is published only for the node's own machine.
static enum error refuse_other_machine(const struct request *request, struct problem *problem)
{
    char address[INET6_ADDRSTRLEN];

    client_address_write(request->client, address);
    return problem_set(
        problem, ERROR_UNAUTHENTICATED,
        "this node needs no token from clients on its own machine or its own networks, but %s is "
        "not one of them; send a token (%s), or start the node with --access open "
        "if every client that reaches it may write",
        address, how_to_send(request));
}

static enum error refuse_unauthenticated(const struct request *request, struct problem *problem)
{
    const struct access_mode *access_mode = request->service->access_mode;

    if (!request->auth.closed)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "managing users and tokens needs admin on /; send a token (%s). "
                           "`curlewd token` on this machine prints the root token",
                           how_to_send(request));
    if (!access_mode->closed)
        return refuse_other_machine(request, problem);
    return problem_set(problem, ERROR_UNAUTHENTICATED,
                       "this node needs a token; send one (%s). `curlewd token` on "
                       "the node's machine prints the root token%s",
                       how_to_send(request),
                       access_mode->how_to_open != NULL ? access_mode->how_to_open : "");
}

static const char *verb_of(enum level level)
{
    static const char *const verbs[LEVEL_COUNT] = {
        [LEVEL_READ] = "read", [LEVEL_WRITE] = "write", [LEVEL_ADMIN] = "administer"};

    return verbs[level];
}

enum error access_refuse(const struct request *request, const char *path, size_t length,
                         enum level needed, struct problem *problem)
{
    const char *name = principal_of(request)->name;
    struct grant because;

    if (request->auth.anonymous)
        return refuse_unauthenticated(request, problem);
    enum level has = principal_level(principal_of(request), path, length, &because);
    int shown = (int)(length < SHOWN_BYTES ? length : SHOWN_BYTES);
    int granted = (int)(because.path_length < SHOWN_BYTES ? because.path_length : SHOWN_BYTES);
    problem->path = path;
    problem->path_length = length;
    problem->user = name;
    problem->has = level_name(has);
    problem->needs = level_name(needed);
    if (because.path == NULL)
        return problem_set(problem, ERROR_NO_AUTH, "%s may not %s %.*s: no grant covers it", name,
                           verb_of(needed), shown, path);
    if (has == LEVEL_NONE)
        return problem_set(problem, ERROR_NO_AUTH, "%s may not %s %.*s (grant on %.*s)", name,
                           verb_of(needed), shown, path, granted, because.path);
    return problem_set(problem, ERROR_NO_AUTH, "%s may %s %.*s but not %s it (grant on %.*s)", name,
                       verb_of(has), shown, path, verb_of(needed), granted, because.path);
}

// ---- What a route needs -------------------------------------------------------------------------

// A client with several paths can go on without the one that is named. An anonymous client without
// a user can read none of them, so none is named.
static enum error refuse_read(const struct request *request, const char *path,
                              struct problem *problem)
{
    enum error error = access_refuse(request, path, strlen(path), LEVEL_READ, problem);

    if (query_has(&request->query, QUERY_PATH) && request->auth.found)
        problem_name_path(problem, path);
    return error;
}

static enum error check_read(const struct request *request, struct problem *problem)
{
    const struct query *query = &request->query;
    bool many = query_has(query, QUERY_PATH);
    const char *at = many ? (const char *)query->paths.data : request_path(request);
    int64_t count = many ? query->value[QUERY_PATH] : 1;

    if (!many && request->path_length == 0)
        at = "/";
    for (; count > 0; count--) {
        if (access_level(request, at, strlen(at)) < LEVEL_READ)
            return refuse_read(request, at, problem);
        at += strlen(at) + 1;
    }
    return ERROR_OK;
}

// Refuses a recursive delete when the user may write the top znode, but not all its descendants.
static enum error refuse_tree(const struct request *request, struct problem *problem)
{
    const struct principal *principal = principal_of(request);
    const char *path = request_path(request);
    struct grant because;

    enum level has = principal_lowest(principal, path, request->path_length, &because);
    int shown = (int)(request->path_length < SHOWN_BYTES ? request->path_length : SHOWN_BYTES);
    int granted = (int)(because.path_length < SHOWN_BYTES ? because.path_length : SHOWN_BYTES);
    problem->path = path;
    problem->path_length = request->path_length;
    problem->user = principal->name;
    problem->has = level_name(has);
    problem->needs = level_name(LEVEL_WRITE);
    return problem_set(problem, ERROR_NO_AUTH,
                       "%s may not write everything below %.*s (\"%s\" is granted on %.*s)",
                       principal->name, shown, path, level_name(has), granted, because.path);
}

// Checks the grants as the execution of the operation will. Access lists are not checked here.
static enum error check_write(const struct request *request, struct problem *problem)
{
    const struct query *query = &request->query;
    bool tree = query->value[QUERY_RECURSIVE] != 0;
    struct op op = {.path = request_path(request), .path_length = request->path_length};

    op.type = OP_PUT;
    if (request->method == METHOD_POST)
        op.type = OP_CREATE;
    if (request->method == METHOD_DELETE)
        op.type = tree ? OP_DELETE_TREE : OP_DELETE;
    if (query->value[QUERY_SEQUENTIAL])
        op.flags |= OP_SEQUENTIAL;
    if (request->auth.found && principal_permits(principal_of(request), &op) == ERROR_OK)
        return ERROR_OK;
    if (tree && access_level(request, op.path, op.path_length) >= LEVEL_WRITE)
        return refuse_tree(request, problem);
    return access_refuse(request, op.path, op.path_length, LEVEL_WRITE, problem);
}

static enum error check_writer(const struct request *request, struct problem *problem)
{
    if (request->auth.found && principal_writes(principal_of(request)))
        return ERROR_OK;
    if (request->auth.anonymous)
        return refuse_unauthenticated(request, problem);
    return problem_set(
        problem, ERROR_NO_AUTH,
        "user %s cannot use sessions: this needs write permission for at least one path",
        principal_of(request)->name);
}

static bool is_address_of_network(const char *host)
{
    struct in6_addr address;

    return !host_is_loopback(host) && strcmp(host, "0.0.0.0") != 0 && strcmp(host, "::") != 0 &&
           (inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1);
}

// A request that arrives over loopback and has a network address in Host has been forwarded too.
// X-Forwarded-Host may say localhost for any client, because proxies copy it from the request.
static bool seems_forwarded(const struct request *request)
{
    const struct headers *headers = &request->headers;
    const char *host = headers->value[HEADER_HOST];
    struct host_port asked;

    return headers_hint_at_proxy(headers) ||
           (host != NULL && client_address_is_local(request->client) &&
            host_port_parse(host, strlen(host), 1, &asked) && is_address_of_network(asked.host));
}

// A proxy on this machine makes every remote client look local.
static enum error refuse_forwarded(const struct request *request, struct problem *problem)
{
    const struct access_mode *access_mode = request->service->access_mode;

    if (!request->auth.anonymous || request->auth.closed || !access_mode->by_default ||
        !seems_forwarded(request))
        return ERROR_OK;
    return problem_set(problem, ERROR_UNAUTHENTICATED,
                       "this request came through a proxy, but the node needs no tokens only "
                       "because other machines should not reach it; restart it with --access "
                       "closed, or with --access open if every client of the proxy may write");
}

// A browser sends its client certificate automatically, like a cookie, but does so for the pages of
// any site.
static enum error refuse_another_site(const struct request *request, struct problem *problem)
{
    const struct auth *auth = &request->auth;

    if (!auth->silent || auth->anonymous || auth->subject == NULL || cookie_counts(request))
        return ERROR_OK;
    return problem_set(
        problem, ERROR_CROSS_ORIGIN,
        "this request comes from a page of another site, or of an origin in --cors-token-origin, "
        "and has only a client certificate; such pages must send a token");
}

static enum error decide(const struct request *request, struct problem *problem)
{
    bool found = request->auth.found;

    enum error error = refuse_another_site(request, problem);
    if (error == ERROR_OK)
        error = refuse_forwarded(request, problem);
    if (error != ERROR_OK)
        return error;
    if (access_is_other_user(request))
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "this request comes from the user %s, but Curlew-User names another "
                           "one; log in as that user",
                           user_name(principal_of(request)));
    switch (request->route->needs) {
    case NEEDS_NOTHING:
    case NEEDS_ANYBODY:
        return ERROR_OK;
    case NEEDS_USER:
        return found ? ERROR_OK : refuse_unauthenticated(request, problem);
    case NEEDS_READ:
        return check_read(request, problem);
    case NEEDS_WRITE:
        return check_write(request, problem);
    case NEEDS_WRITER:
        return check_writer(request, problem);
    case NEEDS_OPERATOR:
        if (found && principal_operates(principal_of(request)))
            return ERROR_OK;
        break;
    case NEEDS_ADMIN:
        if (access_is_admin(request))
            return ERROR_OK;
        break;
    }
    return access_refuse(request, "/", 1, LEVEL_ADMIN, problem);
}

static enum error check_needs(struct request *request, struct problem *problem)
{
    enum error error = decide(request, problem);

    if (error == ERROR_OK)
        request->access_changes = request->auth.changes;
    return error;
}

// ---- Checking a request -------------------------------------------------------------------------

static enum error find(struct request *request, struct view *view, struct problem *problem)
{
    const struct access_mode *access_mode = request->service->access_mode;
    const char *authorization = credential_of(request);
    struct auth *auth = &request->auth;
    struct requester *requester = &auth->principal.requester;

    requester->address_length = client_address_bytes(request->client, requester->address);
    if (auth_matches(auth, access_mode, authorization) && view != NULL)
        return auth_renew(auth, access_mode, view, problem);
    return auth_find(auth, access_mode, authorization, request->client, view, problem);
}

static enum error identify(struct request *request, struct view *view, struct problem *problem)
{
    enum error error = find(request, view, problem);

    return error == ERROR_OK ? check_needs(request, problem) : error;
}

static enum error identify_in_new_view(struct request *request, struct problem *problem)
{
    struct live_view view;

    if (!atomic_load(&request->service->open))
        return identify(request, NULL, problem);
    if (credential_of(request) == NULL && cookie_read(request, problem) != ERROR_OK)
        return problem->error; // the cookie's name is unknown until api_open
    struct live *live = service_live(request->service);
    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return problem->error = error;
    error = identify(request, view.view, problem);
    live_release(live, &view);
    return error;
}

// The cached user may be older than the change of rights that made the command fail.
void access_explain(struct request *request, struct problem *problem)
{
    const char *path = problem->path;
    size_t length = problem->path_length;
    struct problem fresh = {0};

    if (!problem_is_refusal(problem->error))
        return;
    if (identify_in_new_view(request, &fresh) != ERROR_OK)
        *problem = fresh;
    else if (path != NULL && access_level(request, path, length) < LEVEL_WRITE)
        access_refuse(request, path, length, LEVEL_WRITE, problem);
}

static bool has_no_credential(const struct request *request)
{
    return request->auth.anonymous && request->auth.subject == NULL;
}

// Returns whether a newer state could admit the client. Without a credential, that takes a grant to
// `anonymous` on a closed node. But such a client is refused immediately where it asks about the
// service, because an operator must learn during an outage that /v1/cluster needs a token.
static bool may_gain_rights(const struct request *request)
{
    return !has_no_credential(request) ||
           (request->auth.closed && request->route->kind != KIND_SERVICE);
}

bool access_is_in_doubt(const struct request *request, enum error error)
{
    const struct backend *backend = &request->service->backend;

    return problem_is_refusal(error) && may_gain_rights(request) && !request->rights_asked &&
           !access_is_other_user(request) && atomic_load(&request->service->open) &&
           !backend->read_at_once(backend->context);
}

// Refuses a body that is too large to keep for a client that may have no rights. `problem` is the
// doubtful refusal. It becomes final only on a node that is up to date.
static enum error refuse_large_body(const struct request *request, struct problem *problem)
{
    const struct backend *backend = &request->service->backend;
    enum error error = problem->error;

    if (error != ERROR_STARTING)
        error = backend->in_contact(backend->context) ? ERROR_UNAUTHENTICATED : ERROR_BEHIND;
    if (error == ERROR_UNAUTHENTICATED && has_no_credential(request))
        return error;
    return problem_set(
        problem, error,
        "this node must first check the credential with other nodes; until then a body needs "
        "Content-Length and at most %d bytes. Send a small request first",
        ACCESS_BODY_MAX);
}

static enum error postpone(struct request *request, struct problem *problem)
{
    const char *length = request->headers.value[HEADER_CONTENT_LENGTH];

    if (request->has_body && (length == NULL || strtoull(length, NULL, 10) > ACCESS_BODY_MAX))
        return refuse_large_body(request, problem);
    problem->error = ERROR_OK;
    request->postponed = true;
    return ERROR_OK;
}

// The rate limit must not make a client lose a session or lock, or keep it from releasing one.
static bool is_rate_limited(const struct route *route)
{
    bool is_lock = strncmp(route->pattern, "/v1/locks/", 10) == 0 ||
                   strncmp(route->pattern, "/v1/groups/", 11) == 0;

    return strncmp(route->pattern, "/v1/sessions/", 13) != 0 &&
           !(is_lock && (route->method == METHOD_PUT || route->method == METHOD_DELETE));
}

static bool is_within_rate(const struct request *request)
{
    const struct principal *principal = principal_of(request);

    return principal->requests_per_s == 0 ||
           rates_take(&request->service->frontend->rates, principal->requester.user,
                      principal->requests_per_s);
}

// Counts a permitted request against the user's rate limit, once. Before refusing, looks the user
// up again, because the limit may have changed. Errors: as for access_admit.
static enum error check_rate(struct request *request, struct problem *problem)
{
    const struct principal *principal = principal_of(request);

    if (principal->requests_per_s == 0 || !is_rate_limited(request->route) ||
        is_within_rate(request))
        return ERROR_OK;
    enum error error = identify_in_new_view(request, problem);
    if (error != ERROR_OK || is_within_rate(request))
        return error;
    return problem_set(problem, ERROR_RATE_LIMITED,
                       "user %s may make at most %" PRIu32 " requests per second on this node",
                       principal->name, principal->requests_per_s);
}

enum error access_check(struct request *request, struct problem *problem)
{
    if (request->route->needs == NEEDS_NOTHING)
        return ERROR_OK;
    if (request->headers.value[HEADER_AUTHORIZATION] == NULL &&
        cookie_read(request, problem) != ERROR_OK)
        return problem->error;
    if (auth_matches(&request->auth, request->service->access_mode, credential_of(request)) &&
        check_needs(request, problem) == ERROR_OK)
        return check_rate(request, problem);
    *problem = (struct problem){0};
    enum error error = identify_in_new_view(request, problem);
    if (error == ERROR_OK)
        return check_rate(request, problem);
    bool undecided = error == ERROR_STARTING || access_is_in_doubt(request, error);
    return undecided ? postpone(request, problem) : error;
}

// Reads are checked again in the view that they use, and writes when they are executed. Execution
// does not look for the user of a certificate or JWT, which can change or end while a body arrives.
bool access_is_settled(const struct request *request)
{
    enum need needs = request->route->needs;

    if (request->postponed)
        return false;
    if (needs == NEEDS_NOTHING || needs == NEEDS_READ)
        return true;
    return !(request->auth.silent && request->auth.subject != NULL) &&
           !auth_has_jwt(&request->auth) &&
           (needs == NEEDS_WRITE || principal_of(request)->requester.kind == REQUESTER_OPEN);
}

enum error access_admit(struct request *request, struct problem *problem)
{
    enum error error = identify_in_new_view(request, problem);

    if (error != ERROR_OK || !request->postponed)
        return error;
    request->postponed = false;
    return check_rate(request, problem);
}

enum error access_renew(struct request *request, struct view *view, struct problem *problem)
{
    struct auth *auth = &request->auth;

    if (request->route->needs == NEEDS_NOTHING)
        return ERROR_OK;
    view_read_for(view, &auth->principal);
    enum error error = auth_renew(auth, request->service->access_mode, view, problem);
    bool other = request->access_changes != auth->changes;
    return error == ERROR_OK && other ? check_needs(request, problem) : error;
}

// Returns whether the client is a known user in `view`, even if the route needs no user.
static bool is_known(struct request *request, struct view *view)
{
    struct problem problem = {0};

    if (request->headers.value[HEADER_AUTHORIZATION] == NULL &&
        cookie_read(request, &problem) != ERROR_OK)
        return false;
    return find(request, view, &problem) == ERROR_OK && request->auth.found;
}

// Returns true for a session that this node does not know, because the backend will not keep it
// alive anyway.
bool access_may_keep_alive(struct request *request)
{
    struct live *live = service_live(request->service);
    struct session_info info;
    struct live_view view;

    if (live_acquire(live, &view) != ERROR_OK)
        return false;
    bool may = view_session(view.view, request->session.id, &info) != ERROR_OK ||
               (is_known(request, view.view) && session_belongs(&info, principal_of(request)));
    live_release(live, &view);
    return may;
}
