// SPDX-License-Identifier: Apache-2.0
// Shared by the two halves of a watch: watch.c manages its lifecycle, and watch_read.c turns the
// history and the tree into events.
//
// A watch has no queue, only a position: all changes up to that zxid have been written. A slow
// reader simply lags, and gets a reset if the history does not reach back to its position.
//
// A snapshot is written page by page, each from its own view. Before each page come the changes to
// the znodes already listed, so at the closing bookmark the client has the state at one zxid.
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "api/access/denied.h"
#include "api/watching/event.h"
#include "api/watching/filter.h"
#include "api/request.h"

// The state of ?sample, which limits events to a rate that people can read and counts the rest. A
// zeroed struct skips nothing.
struct sample {
    uint32_t most;     // events per second; 0: no limit
    uint32_t written;  // events written in the current second
    uint64_t skipped;  // events skipped since the last `skipped` event
    uint64_t begun_ns; // start of the current second
};

enum watch_phase {
    WATCH_START,    // nothing was written yet
    WATCH_SNAPSHOT, // the existing znodes are being listed
    WATCH_FOLLOW,   // changes are written as they come
};

enum barrier_state { BARRIER_NONE, BARRIER_PENDING, BARRIER_PASSED };

// The state of a stream before a reading, for watch_share.
struct watch_mark {
    bool is_simple;
    uint64_t position, checked, events;
    size_t length; // of the piece
};

struct watch {
    struct service *service; // not to be used once `stream` is NULL
    struct request *request; // the request that the stream answers; outlives the stream
    struct hub_wait wait;    // owns its keys
    bool waiting;            // `wait` has been added to the hub
    struct lasting_client lasting;
    atomic_uint reasons; // why the hub woke the watch
    atomic_int references;
    // The parameters of the request.
    struct buffer names; // the filter's paths
    uint64_t held;       // bytes charged to the memory budget for the paths
    struct filter filter;
    bool initial;
    bool with_data;
    bool has_since;
    bool since_unusable; // Last-Event-ID could not be parsed
    struct event_id since;
    uint64_t since_ms; // Unix time in ms to start from; 0 unless ?since is a duration
    struct sample sample;
    // The progress of the stream.
    enum watch_phase phase;
    struct event_writer writer;
    uint64_t position;      // all changes up to this zxid are written or irrelevant
    uint64_t last;          // the last zxid that currently needs to be read
    uint32_t written;       // changes of zxid `position` + 1 that are already handled
    uint64_t checked;       // changes of access lists up to this zxid need no reset
    uint64_t unlogged;      // up to this zxid, lists may have changed without a trace in the log
    uint64_t replayed;      // the client keeps no copy of the changes up to this zxid
    bool behind;            // the last read stopped early, so there may be more changes
    size_t root;            // snapshot: index of the filter path being listed
    struct buffer cursor;   // snapshot: the last znode listed; empty if none
    struct denied denied;   // every bookmark repeats it
    uint32_t passed;        // znodes skipped in this piece because the user may not read them
    uint64_t last_write_ns; // when something was last written
    bool keep_alive_due;    // a bookmark or heartbeat is due
    size_t piece_bytes;     // the piece ends once it reaches this size
    uint64_t events;        // counts the events of changes that it has written itself
    struct watch_mark mark;
    // The barrier. A stream passes it before its first read, or once it has resumed and caught up.
    bool confirmed;           // it has passed: the node's state is not older than the request
    bool confirmation_due;    // the stream has resumed, and has not read on after the barrier
    pthread_mutex_t lock;     // guards `stream`
    struct stream *stream;    // NULL once closed
    struct read_wait barrier; // its deadline is 0 before the first one
    _Atomic enum barrier_state barrier_state;
    uint64_t barrier_ended_ns; // written before `barrier_state`
};

// These read the state and write events: changes, or the next page of a snapshot. They return a
// step for the stream's `fill`.
enum stream_step watch_follow(struct watch *watch);
enum stream_step watch_snapshot(struct watch *watch);
// Chooses the size of the next piece. Call it after `writer.into` is set.
void watch_begin_piece(struct watch *watch);
// Reports that changes up to `zxid` are missing. Writes a `reset` event, on which the client must
// discard its copy, and starts a snapshot. A stream with ?sample gets only a `skipped` event and a
// bookmark.
enum stream_step watch_reset(struct watch *watch, const char *reason, uint64_t zxid);
// Ends the stream with a `problem` event, for a permanent error.
enum stream_step watch_fail(struct watch *watch, enum error error);
// watch_with_view opens a view and calls `read_step` (may be NULL). Instead, it ends the stream if
// the user has lost access, and resets it if the user's grants or a list have changed. It returns a
// step for the stream's `fill`.
typedef enum stream_step (*watch_step)(struct watch *watch, struct view *view);
enum stream_step watch_with_view(struct watch *watch, watch_step read_step);
// Sets *changed if a list has hidden or revealed a watched znode since the stream's position, or
// may have done so. Errors: CORRUPT.
enum error watch_check_lists(struct watch *watch, struct view *view, bool *changed);
// Replaces watch->denied. A snapshot and later changes add to it. Errors: CORRUPT.
enum error watch_search_denied(struct watch *watch, struct view *view);
// Copies the next range from the worker's shared reading (shared_reading.h), if that is possible.
// Otherwise call watch_mark before reading the range, and watch_share in the view that has read it.
bool watch_copy_shared(struct watch *watch);
void watch_mark(struct watch *watch);
void watch_share(const struct watch *watch, struct view *view);
// Returns whether a change below a watched path is hidden, although the client's copy may need it.
struct change;
bool watch_misses(const struct watch *watch, const struct change *change, size_t top_length);
// Returns whether the node's state is not older than the request, and was up to date just now.
bool watch_is_current(const struct watch *watch);
// Writes a bookmark at the current position.
void watch_bookmark(struct watch *watch);
