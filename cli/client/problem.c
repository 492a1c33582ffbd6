// SPDX-License-Identifier: Apache-2.0
// See the header. Slugs are looked up in base/errors.h. For an unknown slug, the HTTP status
// decides.
#include "cli/client/problem.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/client/target.h"
#include "cli/text/json.h"

struct problem_slug problem_slug(const struct reply *reply)
{
    struct json_object *problem = json_read(reply->body.data, reply->body.length);
    const char *slug = strrchr(json_text(problem, "type"), '/');
    struct problem_slug found = {""};

    if (slug != NULL)
        snprintf(found.text, sizeof found.text, "%s", slug + 1);
    json_object_put(problem);
    return found;
}

enum error problem_error(const struct reply *reply)
{
    return error_by_slug(problem_slug(reply).text);
}

bool problem_is_denial(const struct reply *reply)
{
    return reply->status == 401 || reply->status == 403;
}

bool problem_is_temporary(const struct reply *reply)
{
    return reply->status < 300 || reply->status >= 500 || reply->status == 408 ||
           reply->status == 429;
}

static enum status status_of_http(long status)
{
    switch (status) {
    case 401:
    case 403:
        return STATUS_DENIED;
    case 404:
    case 410:
        return STATUS_NO;
    case 409:
    case 412:
        return STATUS_CONFLICT;
    case 408:
    case 429:
        return STATUS_UNAVAILABLE;
    default:
        return status >= 400 && status < 500 ? STATUS_USAGE : STATUS_UNAVAILABLE;
    }
}

enum status problem_status(const struct client *client, const struct request *request,
                           const struct reply *reply)
{
    enum error error = problem_error(reply);

    if (request_changes(request) && (client->in_doubt || reply->delivered))
        return STATUS_UNKNOWN;
    if (error == ERROR_UNFINISHED_CHANGE)
        return STATUS_CONFLICT;
    return status_of_http(error < ERROR_COUNT ? error_entry(error)->status : reply->status);
}

// ---- Messages -----------------------------------------------------------------------------------

// Sends the dry run of `curlew undo --to`. It does not retry, because the change may just have
// failed for lack of a cluster.
static bool try_undo(struct client *client, int64_t at, const char *path, struct reply *reply)
{
    struct buffer target = {0};

    target_path(&target, "/v1/history", path);
    buffer_printf(&target, "?at=%" PRId64 "&dry&inexact&limit=1000", at);
    const struct request request = {.method = "POST", .target = target_text(&target)};
    bool possible = client_send_to(client, client->at, &request, reply);
    buffer_deinit(&target);
    return possible;
}

void problem_report_undo(struct client *client, int64_t first_zxid, const char *path)
{
    const char *top = path[0] != '\0' ? path : "/";
    struct reply reply = {0};

    bool possible = try_undo(client, first_zxid - 1, top, &reply);
    if (strcmp(problem_slug(&reply).text, "history-gone") == 0)
        notify(
            "this took several transactions and cannot be undone, because the history does not "
            "have all old values; older changes of other subtrees may be gone from it too");
    else if (isatty(STDERR_FILENO) == 1)
        notify("this took several transactions; %s --to %" PRId64 " %s",
               possible ? "to undo all: curlew undo"
                        : "to see if it can be undone: curlew undo --dry-run",
               first_zxid - 1, shell_word(top).text);
    reply_deinit(&reply);
}

void problem_report_not_kept(const struct reply *reply)
{
    if (reply->not_kept[0] != '\0')
        notify("this change is too large for the history and cannot be undone%s",
               strcmp(reply->not_kept, "all") == 0
                   ? "; the older history of other subtrees is gone too, unless it is recorded"
                   : "");
}

// Prints why the request has failed, followed by `end`.
static void report_cause(const struct settings *settings, const struct reply *reply,
                         struct json_object *problem, const char *end)
{
    const char *detail = json_text(problem, "detail");
    const char *node = reply->node != NULL ? reply->node : settings->nodes[0];

    if (reply->delivered)
        fprintf(stderr, "curlew: the reply was cut off: %s%s\n", reply->trouble, end);
    else if (reply->foreign != 0 && (reply->status != 0 || settings->node_count == 1))
        fprintf(stderr, "curlew: %s: %s; check the URL and the proxy%s\n", node, reply->trouble,
                end);
    else if (reply->status == 0 && settings->node_count == 1)
        fprintf(stderr, "curlew: %s does not answer: %s%s\n", node, reply->trouble, end);
    else if (reply->status == 0)
        fprintf(stderr, "curlew: none of %u nodes answers; %s: %s%s\n", settings->node_count, node,
                reply->trouble, end);
    else if (detail[0] == '\0')
        fprintf(stderr, "curlew: %s has ended its reply with HTTP status %ld and no result%s\n",
                node, reply->status, end);
    else
        fprintf(stderr, "curlew: %s%s\n", detail, end);
}

// Prints hints about settings that may be the cause.
static void report_settings(const struct settings *settings, const struct reply *reply,
                            struct json_object *problem)
{
    const char *proxy = exchange_proxy(reply->node != NULL ? reply->node : settings->nodes[0]);

    if (problem == NULL && proxy != NULL)
        notify("requests go through the proxy in $%s, unless $no_proxy names the node", proxy);
    if (reply->status == 401 && settings->source == NULL)
        fputs("curlew: set CURLEW_TOKEN_FILE to the file that contains your token\n", stderr);
    if (reply->status == 401 && settings->source != NULL) {
        const struct failure failure = token_source_failure(settings->source);
        if (failure.text[0] != '\0')
            notify("%s", failure.text);
    }
}

// Returns the end of the message about a failure that is retried.
static const char *retry_notice(const struct reply *reply)
{
    if (!problem_is_denial(reply))
        return "; trying again until the cluster answers";
    if (problem_error(reply) == ERROR_TLS_REQUIRED)
        return "; trying again until the cluster answers differently";
    return "; this is a refusal, not an outage: check the token and its grants; trying again "
           "until the cluster answers differently";
}

void problem_report_retry(const struct settings *settings, const struct reply *reply)
{
    struct json_object *problem = json_read(reply->body.data, reply->body.length);

    report_cause(settings, reply, problem, retry_notice(reply));
    report_settings(settings, reply, problem);
    json_object_put(problem);
}

enum status problem_report(const struct client *client, const struct request *request,
                           const struct reply *reply, bool json, bool verbose)
{
    enum status status = problem_status(client, request, reply);
    struct json_object *problem = json_read(reply->body.data, reply->body.length);
    bool answered = reply->status != 0 && !reply->delivered && reply->foreign == 0;

    if (answered && json && problem != NULL) {
        fprintf(stderr, "%.*s\n", (int)reply->body.length, (const char *)reply->body.data);
    } else {
        report_cause(client->settings, reply, problem, "");
        if (answered && verbose)
            fprintf(stderr, "curlew: %s, HTTP status %ld, outcome %s, request %s\n",
                    json_text(problem, "code"), reply->status,
                    status == STATUS_UNKNOWN ? "unknown" : json_text(problem, "outcome"),
                    json_text(problem, "request_id"));
    }
    report_settings(client->settings, reply, problem);
    if (status == STATUS_UNKNOWN && client->key[0] != '\0')
        fprintf(stderr,
                "curlew: the change may have been applied, or may still be; to find out without "
                "applying it twice, repeat the request with the header `Idempotency-Key: %s`\n",
                client->key);
    else if (status == STATUS_UNKNOWN)
        notify("the change may have been applied, or may still be");
    if (strcmp(problem_slug(reply).text, "lock-lost") == 0 && getenv("CURLEW_FENCE") != NULL)
        fputs("curlew: this command runs under a lock, whose token is in $CURLEW_FENCE\n", stderr);
    json_object_put(problem);
    return status;
}
