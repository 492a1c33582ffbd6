// SPDX-License-Identifier: Apache-2.0
// Keeps a read's view and partial reply between iterations: see long_read.h.
#include "zookeeper/long_read.h"

#include "base/assert.h"

void zk_long_read_begin(struct zk_long_read *read, const struct zk_client *client,
                        const struct jute_reply *reply, const struct zk_reading *reading)
{
    struct buffer *from = reply->into;
    size_t start = reply->start;

    ASSERT(read->client == NULL);
    read->client = client;
    read->reading = *reading;
    read->reading.start -= start;
    read->reading.operation -= reading->operation != 0 ? start : 0;
    read->reading.list -= reading->list != 0 ? start : 0;
    read->reply = (struct jute_reply){.into = &read->answer};
    buffer_append(&read->answer, from->data + start, from->length - start);
    from->length = start;
}

bool zk_long_read_keep(struct zk_long_read *read, const struct live_view *view)
{
    if (read->client == NULL || read->view.view != NULL)
        return false;
    read->view = *view;
    return true;
}

void zk_long_read_deliver(struct zk_long_read *read, struct buffer *into)
{
    if (into->length == 0) { // swap, because a copy could be megabytes
        struct buffer empty = *into;
        *into = read->answer;
        read->answer = empty;
    } else {
        buffer_append(into, read->answer.data, read->answer.length);
    }
    buffer_append(into, read->events.data, read->events.length);
}

size_t zk_long_read_bytes(const struct zk_long_read *read, const struct zk_client *client)
{
    return read->client == client ? read->answer.length + read->events.length : 0;
}

void zk_long_read_end(struct zk_long_read *read, const struct zk_client *client, struct live *live)
{
    if (read->client != client)
        return;
    if (read->view.view != NULL)
        live_release(live, &read->view);
    buffer_deinit(&read->answer);
    buffer_deinit(&read->events);
    *read = (struct zk_long_read){0};
}
