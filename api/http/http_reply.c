// SPDX-License-Identifier: Apache-2.0
// Every header costs the library three allocations. So responses are cached with the headers that
// many replies share (kept_replies.h).
#include "api/http/http_reply.h"

#include <string.h>

#include "api/http/exchange.h"

static void add(void *response, const char *name, const char *value)
{
    if (value != NULL)
        MHD_add_response_header(response, name, value);
}

// Adds a header, or replaces its value in a cached response. A value of the same length overwrites
// the response's own copy in place, which is safe because no other request uses the response. This
// saves a fifth of the cost of a reply.
static void set(void *response, const char *name, const char *value)
{
    const char *before = MHD_get_response_header(response, name);

    if (before != NULL && value != NULL && strlen(before) == strlen(value)) {
        memcpy((char *)(uintptr_t)before, value, strlen(value));
        return;
    }
    if (before != NULL)
        MHD_del_response_header(response, name, before);
    add(response, name, value);
}

static void add_all(struct MHD_Response *response, const struct request *request,
                    const struct reply_shape *shape)
{
    reply_head_all((struct reply_head){add, response}, shape, request);
    if (exchange_ends_connection(request))
        add(response, MHD_HTTP_HEADER_CONNECTION, "close");
}

// Returns whether the reply can use a cached response.
static bool can_be_kept(const struct reply_shape *shape, const struct request *request)
{
    return shape->length <= KEPT_REPLY_BYTES_MAX && request->reply.fixed == NULL &&
           reply_head_is_usual(request) && !exchange_ends_connection(request);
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
        reply_head_common((struct reply_head){add, reply->response}, shape, request);
    reply_head_changing((struct reply_head){set, reply->response}, request);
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
    add_all(response, request, shape);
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
    struct reply_shape shape = reply_shape_of(request);

    *used = NULL;
    if (request->reply.endless || request->reply.stream != NULL)
        return queue_endless(connection, request);
    if (can_be_kept(&shape, request))
        return queue_kept(connection, request, &shape, kept, used);
    return queue_once(connection, request, &shape);
}

enum MHD_Result http_reply_queue_stream(struct MHD_Connection *connection,
                                        const struct request *request,
                                        struct MHD_Response *response)
{
    struct reply_shape shape = reply_shape_of(request);

    add_all(response, request, &shape);
    enum MHD_Result queued =
        MHD_queue_response(connection, (unsigned)request->reply.status, response);
    MHD_destroy_response(response);
    return queued;
}
