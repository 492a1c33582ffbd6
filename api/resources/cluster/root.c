// SPDX-License-Identifier: Apache-2.0
// GET /: a JSON description of the service, with examples that can be pasted into a shell. A
// browser (a client that prefers HTML) is redirected to the console. With --console off it gets a
// page that loads nothing and has no scripts.
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "api/wire/accept.h"
#include "api/resources/cluster/console.h"
#include "api/handlers.h"
#include "api/reply.h"

enum { EXAMPLE_HOST_MAX = 300 };

#define ABOUT "a coordination service that you talk to with curl"
#define STYLE                                                                                      \
    "body{max-width:46em;margin:3em auto;padding:0 1em;font:1em/1.6 system-ui,sans-serif;"         \
    "color-scheme:light dark}pre{padding:1em;overflow:auto;border:1px solid #8888;"                \
    "border-radius:4px}"

static const struct {
    const char *name;
    const char *command; // the part before the host
    const char *target;  // the part after the host
} examples[] = {
    {"write", "curl -X PUT -d hello http://", "/v1/znodes/greeting"},
    {"read", "curl http://", "/v1/znodes/greeting"},
    {"list", "curl 'http://", "/v1/znodes?view=children'"},
    {"follow", "curl -N 'http://", "/v1/watch?recursive'"},
};

static const struct {
    const char *name;
    const char *path;
    const char *about;
} resources[] = {
    {"znodes", "/v1/znodes", "the root of the tree; all of it with ?view=tree"},
    {"multi", "/v1/multi", "several changes in one transaction, by POST"},
    {"watch", "/v1/watch", "a stream of changes"},
    {"locks", "/v1/locks", "the locks and their holders"},
    {"groups", "/v1/groups", "the groups and their sizes"},
    {"sessions", "/v1/sessions", "the open sessions"},
    {"cluster", "/v1/cluster", "the nodes"},
    {"live", "/livez", "whether the process is alive"},
    {"ready", "/readyz?verbose", "whether this node is ready, and if not, why"},
    {"metrics", "/metrics", "for Prometheus"},
    {"zookeeper", "/commands/monitor", "for ZooKeeper's monitoring tools"},
    {"contract", "/openapi.yaml", "the full API description, for people and for code generators"},
    {"contract_json", "/openapi.json", "the same as JSON"},
    {"reference", "/reference", "the same as a page, with a curl line for each operation"},
};
enum {
    EXAMPLE_COUNT = sizeof examples / sizeof examples[0],
    RESOURCE_COUNT = sizeof resources / sizeof resources[0]
};

// Gets the host that the request names, for the examples. If the node accepts any host, the name
// may contain characters that are special in a shell or in HTML. In that case it uses the
// placeholder "HOST".
static void find_host(const struct request *request, char example_host[EXAMPLE_HOST_MAX])
{
    static const char safe[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]";
    const struct target *parts = &request->parts;
    const char *host = request->headers.value[HEADER_HOST];
    size_t length = host != NULL ? strlen(host) : 0;

    if (parts->authority != NULL) {
        host = parts->authority;
        length = parts->authority_length;
    }
    snprintf(example_host, EXAMPLE_HOST_MAX, "HOST");
    if (length > 0 && length < EXAMPLE_HOST_MAX && strspn(host, safe) >= length)
        snprintf(example_host, EXAMPLE_HOST_MAX, "%.*s", (int)length, host);
}

// ---- For programs and terminals -----------------------------------------------------------------

static void write_json(struct request *request, const char *example_host)
{
    struct json_writer json = reply_json(request, 200);
    struct buffer example = {0};

    json_open(&json, '{');
    json_member_string(&json, "name", "curlew");
    json_member_string(&json, "version", PACKAGE_VERSION);
    json_member_string(&json, "about", ABOUT);
    for (size_t i = 0; i < EXAMPLE_COUNT; i++) {
        buffer_clear(&example);
        buffer_printf(&example, "%s%s%s", examples[i].command, example_host, examples[i].target);
        json_member_text(&json, examples[i].name, example.data, example.length);
    }
    buffer_deinit(&example);
    json_key(&json, "resources");
    json_open(&json, '{');
    for (size_t i = 0; i < RESOURCE_COUNT; i++)
        json_member_string(&json, resources[i].name, resources[i].path);
    json_close(&json, '}');
    json_close(&json, '}');
    json_end(&json);
}

// ---- For browsers -------------------------------------------------------------------------------

static void write_escaped(struct buffer *into, const char *text)
{
    for (; *text != '\0'; text++) {
        if (strchr("<>&\"'", *text) != NULL)
            buffer_printf(into, "&#%d;", *text);
        else
            buffer_u8(into, (uint8_t)*text);
    }
}

static void write_state(struct buffer *into, const struct request *request)
{
    struct node_status status = {0};

    request->service->backend.status(request->service->backend.context, &status);
    buffer_text(into, "<p>");
    if (status.node != 0)
        buffer_printf(into, "This is node %u. ", status.node);
    if (status.serving) {
        buffer_text(into, "It is ready.\n");
        return;
    }
    buffer_text(into, "It is <strong>not ready</strong>: ");
    write_escaped(into, status.reason);
    buffer_text(into, ".\n");
}

// Links are relative, so that they also work behind a proxy that adds a path prefix.
static void write_page(struct request *request, const char *example_host)
{
    struct buffer *body = &request->reply.body;

    buffer_text(body,
                "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
                "<meta name=\"viewport\" content=\"width=device-width\">\n"
                "<title>Curlew</title>\n<style>" STYLE
                "</style>\n"
                "<h1>Curlew</h1>\n<p>Version " PACKAGE_VERSION ", " ABOUT ".\n");
    write_state(body, request);
    buffer_text(body, "<pre>");
    for (size_t i = 0; i < EXAMPLE_COUNT; i++) {
        write_escaped(body, examples[i].command);
        write_escaped(body, example_host);
        write_escaped(body, examples[i].target);
        buffer_text(body, "\n");
    }
    buffer_text(body, "</pre>\n<ul>\n");
    for (size_t i = 0; i < RESOURCE_COUNT; i++)
        buffer_printf(body, "<li><a href=\"%s\">%s</a>: %s\n", resources[i].path + 1,
                      resources[i].path, resources[i].about);
    buffer_text(body, "</ul>\n");
    request->reply.status = 200;
    request->reply.content_type = "text/html; charset=utf-8";
    request->reply.policy =
        "default-src 'none'; style-src 'sha256-"
        "i9cfQA6Rtv8Apwz1DQTv328N5ib2L3dWNZhlhtCv2oM="
        "'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
}

void root_get(struct request *request)
{
    char example_host[EXAMPLE_HOST_MAX];

    find_host(request, example_host);
    if (!accept_prefers_page(request->headers.value[HEADER_ACCEPT]))
        write_json(request, example_host);
    else if (request->service->console == CONSOLE_OFF)
        write_page(request, example_host);
    else
        console_redirect(request);
    request->reply.no_store = true; // the reply depends on the request's headers
}
