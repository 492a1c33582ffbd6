// SPDX-License-Identifier: Apache-2.0
// GET /console/: the files of the web console. They are static: the console reads and writes
// through the same API as any other client. GET /curlew.js: the JavaScript client.
// GET /openapi.json and /reference: the contract for programs and for people.
#include <string.h>

#include "api/console_files.h"
#include "api/wire/accept.h"
#include "api/openapi.h"
#include "api/resources/cluster/console.h"
#include "api/handlers.h"
#include "api/reply.h"

// Trusted Types keep displayed values from becoming markup. The only policy, "worker", supplies the
// worker's URL.
static const char policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types worker";
// Appended to the page with --console read-only. app.js looks for this tag when it starts.
static const char read_only_mark[] = "<meta name=\"console\" content=\"read-only\">\n";

static const struct console_file *find_file(const char *name)
{
    for (size_t i = 0; i < console_file_count; i++) {
        if (strcmp(console_files[i].name, name) == 0)
            return &console_files[i];
    }
    return NULL;
}

static void reply_file(struct request *request, const struct console_file *file)
{
    struct reply *reply = &request->reply;
    bool gzip = accept_prefers_gzip(request->headers.value[HEADER_ACCEPT_ENCODING]);
    const struct console_text *text = gzip ? &file->gzip : &file->plain;

    reply->status = 200;
    reply->content_type = file->content_type;
    reply->gzip = gzip;
    reply->fixed = text->bytes;
    reply->fixed_length = text->length;
    memcpy(reply->etag, text->etag, strlen(text->etag) + 1);
    reply_check_unchanged(request);
}

static void reply_console_file(struct request *request, const struct console_file *file)
{
    struct reply *reply = &request->reply;

    reply->policy = policy;
    if (file != console_files || request->service->console != CONSOLE_READ_ONLY) {
        reply_file(request, file);
        return;
    }
    reply->status = 200;
    reply->content_type = file->content_type;
    buffer_append(&reply->body, file->plain.bytes, file->plain.length);
    buffer_text(&reply->body, read_only_mark);
    reply->no_store = true;
}

// The URL is relative, so that it also works behind a proxy that adds a path prefix.
void console_redirect(struct request *request)
{
    request->reply.status = 302;
    buffer_append(&request->reply.location, "console/", sizeof "console/");
    request->reply.no_store = true;
}

static void refuse(struct request *request)
{
    struct problem problem = {0};

    problem_set(&problem, ERROR_NOT_FOUND, "%s",
                request->service->console == CONSOLE_OFF
                    ? "this node was started with --console off"
                    : "the console has no such file");
    reply_problem(request, &problem);
}

void console_get(struct request *request)
{
    if (request->service->console == CONSOLE_OFF)
        refuse(request);
    else
        console_redirect(request);
}

void console_page_get(struct request *request)
{
    if (request->service->console == CONSOLE_OFF)
        refuse(request);
    else
        reply_console_file(request, console_files);
}

void console_file_get(struct request *request)
{
    const struct console_file *file = find_file(request_path(request));

    if (file == NULL || request->service->console == CONSOLE_OFF)
        refuse(request);
    else
        reply_console_file(request, file);
}

// A browser loads a module of another origin only with CORS. The script is the same for all clients
// and contains no data, so any page may have it.
void client_script_get(struct request *request)
{
    request->reply.for_all_origins = true;
    reply_file(request, &client_script);
}

// The policy also gives the reply the other headers of a file, such as Cache-Control.
void openapi_json_get(struct request *request)
{
    request->reply.policy = "default-src 'none'";
    reply_file(request, &openapi_json);
}

void reference_get(struct request *request)
{
    request->reply.policy = reference_policy;
    reply_file(request, &reference_page);
}
