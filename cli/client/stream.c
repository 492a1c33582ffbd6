// SPDX-License-Identifier: Apache-2.0
// See the header. If a stream breaks, the next one resumes after the last event id.
#include "cli/client/stream.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli/client/outage.h"

enum {
    SILENCE_MS = 12000, // a node in contact with a quorum sends a line at least every 5 s
    PAUSE_MS = 200,
    LINE_MAX_BYTES = 16 << 20, // far above the size of a value in JSON
    POSITION_MAX = 128,
};

struct progress {
    const struct stream *stream;
    struct buffer line;          // the incomplete last line
    char position[POSITION_MAX]; // the Last-Event-ID header; "" before the first id
    struct outage outage;
    bool ended;
};

// Ends an outage. Warns if the stream has no position, because it then misses the changes made
// during the outage.
static void note_answer(struct progress *progress)
{
    if (outage_end(&progress->outage) && progress->position[0] == '\0')
        notify("changes made before now are not shown; `curlew log` lists them");
}

bool stream_split(const struct stream *stream, struct buffer *line, const void *data, size_t length)
{
    const char *at = data, *end = at + length, *newline;
    bool continues = true;

    while (continues && (newline = memchr(at, '\n', (size_t)(end - at))) != NULL) {
        buffer_append(line, at, (size_t)(newline - at));
        struct json_object *event = json_read(line->data, line->length);
        continues = event == NULL || stream->event(stream->context, event);
        json_object_put(event);
        buffer_clear(line);
        at = newline + 1;
    }
    buffer_append(line, at, (size_t)(end - at));
    return continues && line->length <= LINE_MAX_BYTES;
}

static bool take_event(void *context, struct json_object *event)
{
    struct progress *progress = context;
    const char *id = json_text(event, "id");

    if (strcmp(json_text(event, "event"), "problem") != 0)
        note_answer(progress);
    progress->ended = !progress->stream->event(progress->stream->context, event);
    if (id[0] != '\0')
        snprintf(progress->position, POSITION_MAX, "Last-Event-ID: %s", id);
    return !progress->ended;
}

static bool take_bytes(void *context, const void *data, size_t length)
{
    struct progress *progress = context;

    return stream_split(&(struct stream){.event = take_event, .context = progress}, &progress->line,
                        data, length);
}

// Delivers a `reset` event, for a stream that broke before its first id and so must start over.
static void deliver_reset(const struct progress *progress)
{
    struct json_object *event = json_object_new_object();

    json_add_text(event, "event", "reset");
    progress->stream->event(progress->stream->context, event);
    json_object_put(event);
}

enum status stream_follow(struct call *call, const struct stream *stream)
{
    struct progress progress = {.stream = stream};
    struct request request = {.method = "GET",
                              .target = stream->target,
                              .headers = {ACCEPT_LINES},
                              .sink = take_bytes,
                              .context = &progress,
                              .silence_ms = SILENCE_MS,
                              .prompt = true};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    while (!progress.ended) {
        request.headers[1] = progress.position[0] != '\0' ? progress.position : NULL;
        client_send(&call->client, &request, &reply);
        if (progress.ended)
            break;
        int64_t pause_ms = PAUSE_MS;
        if (!reply.delivered)
            pause_ms = stream->lasting ? outage_pause_ms(&progress.outage, call, &reply) : -1;
        if (pause_ms < 0) {
            status = call_fail(call, &request, &reply);
            break;
        }
        buffer_clear(&progress.line);
        if (reply.delivered && progress.position[0] == '\0')
            deliver_reset(&progress);
        client_next_node(&call->client);
        nanosleep(&(struct timespec){pause_ms / 1000, pause_ms % 1000 * 1000000}, NULL);
    }
    buffer_deinit(&progress.line);
    reply_deinit(&reply);
    return status;
}
