// SPDX-License-Identifier: Apache-2.0
// A streamed reply. The connection asks the source for the next piece when the previous one is
// sent, and is parked while there is none. So at most one piece is buffered for a slow reader:
// the source keeps a position, not a queue. Independent of the HTTP library.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/bytes.h"

struct stream;

enum stream_step {
    STREAM_MORE,   // something was appended; ask again when it is sent
    STREAM_IDLE,   // nothing more until stream_wake; something may have been appended
    STREAM_END,    // nothing more at all; something may have been appended
    STREAM_BROKEN, // failed: the connection is aborted, so that the client notices
};

struct stream_source {
    // If set, only the source can end the stream cleanly: when the server stops, the connection is
    // aborted.
    bool cut;
    // Appends the next piece, of about STREAM_PIECE_BYTES at most. A single item may be longer.
    // Thread: the connection's.
    enum stream_step (*fill)(void *context, struct buffer *into);
    // Called when the connection ends. `left` means that the client closed or half-closed it.
    // Called at most once, before `close`, and must not block. May be NULL. Thread: any.
    void (*gone)(void *context, bool left);
    // Called last, however the stream ended. Thread: the connection's.
    void (*close)(void *context);
};

enum { STREAM_PIECE_BYTES = 64 << 10 };

// Creates a stream, which the caller owns. `source` must outlive the stream, and `context` must
// stay valid until `close` is called.
struct stream *stream_new(const struct stream_source *source, void *context);
// Calls `close`. NULL is allowed.
void stream_free(struct stream *stream);
// Makes a sleeping stream ask its source again. Do not call it after `close` has returned. Thread:
// any.
void stream_wake(struct stream *stream);
bool stream_is_cut(const struct stream *stream);

// ---- For the HTTP server -----------------------------------------------------------------------

// Sets the callback with which stream_wake resumes a sleeping stream.
void stream_attach(struct stream *stream, void (*resume)(void *context), void *context);
// stream_read copies the next bytes to send. It returns their number, 0 if there are none yet, or
// one of these values.
enum { STREAM_AT_END = -1, STREAM_BROKEN_OFF = -2 };
ssize_t stream_read(struct stream *stream, void *into, size_t room);
// Returns the size of the buffered piece.
size_t stream_held(const struct stream *stream);
// Puts the stream to sleep after stream_read has returned 0. Returns false, and does not sleep, if
// it has been woken since.
bool stream_sleep(struct stream *stream);
// Reports that the connection has ended (hangup.h). Thread: any.
void stream_hang_up(struct stream *stream, bool left);
