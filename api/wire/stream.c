// SPDX-License-Identifier: Apache-2.0
// One atomic state decides which thread resumes the connection. If a stream is woken while it is
// awake, it asks its source once more before it sleeps.
#include "api/wire/stream.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

enum { AWAKE, WOKEN, ASLEEP };

struct stream {
    const struct stream_source *source;
    void *context;
    atomic_int state;
    atomic_bool gone;
    void (*resume)(void *context);
    void *resume_context;
    struct buffer piece; // being sent
    size_t sent;         // bytes of `piece` already sent
    bool idle;           // the source has nothing after `piece`, unless the stream was woken
    bool ended;          // `piece` is the last one
    bool broken;         // the stream ended with a failure
};

struct stream *stream_new(const struct stream_source *source, void *context)
{
    struct stream *stream = memory_zalloc(sizeof *stream);

    stream->source = source;
    stream->context = context;
    return stream;
}

void stream_free(struct stream *stream)
{
    if (stream == NULL)
        return;
    stream->source->close(stream->context);
    buffer_deinit(&stream->piece);
    free(stream);
}

bool stream_is_cut(const struct stream *stream)
{
    return stream->source->cut;
}

void stream_attach(struct stream *stream, void (*resume)(void *context), void *context)
{
    stream->resume = resume;
    stream->resume_context = context;
}

void stream_wake(struct stream *stream)
{
    int state = atomic_load(&stream->state);
    int next;

    do {
        next = state == ASLEEP ? AWAKE : WOKEN;
    } while (!atomic_compare_exchange_weak(&stream->state, &state, next));
    if (state == ASLEEP)
        stream->resume(stream->resume_context);
}

bool stream_sleep(struct stream *stream)
{
    int awake = AWAKE;

    return atomic_compare_exchange_strong(&stream->state, &awake, ASLEEP);
}

void stream_hang_up(struct stream *stream, bool left)
{
    atomic_store(&stream->gone, true);
    if (stream->source->gone != NULL)
        stream->source->gone(stream->context, left);
    stream_wake(stream);
}

// Frees the buffer each time, so that idle streams hold no memory for pieces.
static void next_piece(struct stream *stream)
{
    buffer_deinit(&stream->piece);
    stream->piece = (struct buffer){0};
    stream->sent = 0;
    enum stream_step step;

    if (stream->idle && atomic_load(&stream->state) == AWAKE)
        return;
    atomic_store(&stream->state, AWAKE);
    do {
        step = stream->source->fill(stream->context, &stream->piece);
    } while (step == STREAM_MORE && stream->piece.length == 0);
    stream->idle = step == STREAM_IDLE;
    stream->broken = step == STREAM_BROKEN;
    stream->ended = step == STREAM_END || stream->broken;
}

size_t stream_held(const struct stream *stream)
{
    return stream->piece.length;
}

ssize_t stream_read(struct stream *stream, void *into, size_t room)
{
    if (atomic_load(&stream->gone))
        return STREAM_AT_END;
    if (stream->sent == stream->piece.length && !stream->ended)
        next_piece(stream);
    size_t left = stream->piece.length - stream->sent;
    size_t length = left < room ? left : room;
    if (length == 0 && stream->broken)
        return STREAM_BROKEN_OFF;
    if (length == 0) {
        stream->idle = false;
        return stream->ended ? STREAM_AT_END : 0;
    }
    memcpy(into, stream->piece.data + stream->sent, length);
    stream->sent += length;
    return (ssize_t)length;
}
