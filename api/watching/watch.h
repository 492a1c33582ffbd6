// SPDX-License-Identifier: Apache-2.0
// What the two halves of a watch share: watch.c has its life, watch_read.c turns the history of changes
// and the tree into events.
//
// A watch has no queue. It has a position: everything up to that zxid was written. A reader that is
// slow is just behind, and gets a reset when the history no longer reaches back to its position.
//
// A snapshot is written page by page, each from its own view. Before each page come the changes to
// the znodes already listed, so at the closing bookmark the client has the state at one zxid.
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "api/watching/event.h"
#include "api/watching/filter.h"
#include "api/request.h"

// A feed for people: no more events than they can read, and how many were left out. A zeroed one leaves out nothing.
struct sample {
    uint32_t most;     // events in a second; 0: all
    uint32_t written;  // in this one
    uint64_t skipped;  // since that was told last
    uint64_t begun_ns; // when the second began
};

enum watch_phase {
    WATCH_START,    // nothing was written yet
    WATCH_SNAPSHOT, // what exists is being listed
    WATCH_FOLLOW,   // changes are written as they come
};

enum barrier_state { BARRIER_NONE, BARRIER_PENDING, BARRIER_PASSED };

struct watch {
    struct service *service; // not to be used once `stream` is NULL
    struct request *request; // that the stream answers, and that outlives it
    struct hub_wait wait;
    struct hub_key *keys; // owned
    bool waiting;         // `wait` was added
    atomic_uint reasons;  // why the hub woke it
    atomic_int references;
    // What was asked for.
    struct buffer names; // the filter's paths
    uint64_t held;       // of the lobby's budget, for them
    struct filter filter;
    bool initial;
    bool with_data;
    bool has_since;
    bool since_unusable; // unreadable
    struct event_id since;
    uint64_t since_ms; // since that time instead, in ms since 1970; 0: a position
    struct sample sample;
    // Where it is.
    enum watch_phase phase;
    struct event_writer writer;
    uint64_t position;    // every change up to here was written, or need not be
    uint64_t last;        // no change above that need be looked at for now
    uint32_t written;     // changes of the zxid behind it that were looked at
    bool behind;          // there may be more changes in the state than were looked at
    size_t root;          // snapshot: the path of the filter that is being listed
    struct buffer cursor; // ... and the last znode listed below it; empty: none
    uint32_t passed;      // znodes that he may not read, for this piece
    uint64_t spoke_ns;    // when something was last written
    bool owes;            // a bookmark, or a comment
    size_t piece_bytes;   // behind which the piece ends
    // The barrier before the first look.
    pthread_mutex_t lock;     // of `stream`
    struct stream *stream;    // NULL once closed
    struct read_wait barrier; // its deadline is 0 before the first one
    _Atomic enum barrier_state barrier_state;
};

// Each looks at the state and writes what it finds. Returns what fill does.
enum stream_step watch_follow(struct watch *watch);
enum stream_step watch_snapshot(struct watch *watch);
// A piece was sent and `writer` is ready for the next one.
void watch_begin_piece(struct watch *watch);
// Changes up to this zxid are missing. The reader must forget what it knows: the event and the beginning of a snapshot.
// Who reads a sample is only told.
enum stream_step watch_reset(struct watch *watch, const char *reason, uint64_t zxid);
// Something that does not pass. The detail may be NULL.
enum stream_step watch_fail(struct watch *watch, enum error error, const char *detail);
// Opens a view and calls `look` (NULL: nothing), unless the user's token has ended or its rights
// have changed. Returns what fill does.
typedef enum stream_step (*watch_step)(struct watch *watch, struct view *view);
enum stream_step watch_look(struct watch *watch, watch_step look);
// A bookmark at the position.
void watch_bookmark(struct watch *watch);
