// SPDX-License-Identifier: Apache-2.0
// Wakes the streams and requests that wait for a change. The hub stores no events, because the
// state keeps them in its history (storage/state/history.h). The hub's thread, the notifier, reads
// each new row once and wakes the waits that match it. Their owners then read the changes
// themselves.
//
// No change is lost between reading and waiting: the owner passes the zxid up to which it has read,
// and the wait is refused (HUB_LATE) if the hub has already read further.
#pragma once

#include <sys/queue.h>

#include "base/map.h"
#include "edge/hub/deadlines.h"
#include "edge/clients/busy.h"
#include "storage/view/live.h"

struct hub;
struct hub_wait;

// The changes that a key matches. A new access list counts as a change of its znode.
enum hub_kind {
    HUB_NODE,         // the znode was created, changed or deleted
    HUB_PRESENCE,     // the znode was created or deleted
    HUB_CHILDREN,     // a child of the znode was created or deleted
    HUB_CHILD_VALUES, // a child of the znode was changed
    HUB_TREE,         // the znode or a descendant was created, changed or deleted
    // The session was bound or closed; `path` points to its id (a uint64_t). This is not in the
    // history, so the owner reads the state. It must be the only key of a lasting wait.
    HUB_SESSION,
};

struct hub_key {
    // Set by the owner:
    const char *path; // borrowed while the wait is in the hub
    size_t length;
    enum hub_kind kind;
    // Private to the hub:
    struct hub_wait *wait;
    struct map_link link;
    uint64_t hash;
};

// Why `wake` was called.
enum hub_reason {
    HUB_CHANGED = 1,  // a change matched a key
    HUB_DEADLINE = 2, // the deadline has passed
    HUB_DRAINING = 4, // the server is stopping or removed, and accepts no more waits
    HUB_GONE = 8,     // hub_end was called
};

// A range of zxids that contains matches: at `first`, at `last`, and perhaps between them.
struct hub_range {
    uint64_t first;
    uint64_t last;
};

enum { HUB_RANGES = 8 }; // ranges per wait; further matches extend the last one

// A waiting stream or request. Zero it, then set the owner's members. A lasting wait stays until
// hub_remove. Any other is a single wait, which is removed just before its only wake.
struct hub_wait {
    // Set by the owner:
    struct hub_key *keys; // borrowed while added; without keys, it waits for hub_open
    size_t key_count;
    bool lasting;
    uint64_t deadline_ns; // when to wake; for a lasting wait, the first deadline
    uint64_t period_ns;   // for a lasting wait: approximate time between deadlines
    // `reasons` are bits of enum hub_reason. It runs with the hub locked, so it must not call the
    // hub. Thread: the hub's, or the caller of hub_end, hub_open or hub_drain.
    void (*wake)(struct hub_wait *wait, unsigned reasons);
    // Set by the hub:
    bool added;
    bool timer;     // added by hub_add_timer
    bool ended;     // hub_end was called
    uint64_t clear; // once a single wait is woken: nothing up to this zxid has matched
    struct hub_range ranges[HUB_RANGES]; // matches not yet taken, in order
    size_t range_count;
    struct deadline deadline;
    LIST_ENTRY(hub_wait) link;
};

enum hub_added {
    HUB_ADDED,
    // The hub has read past `looked`, so read again. Also returned for a wait without keys if the
    // hub is open.
    HUB_LATE,
    HUB_ENDED,  // hub_end was already called
    HUB_CLOSED, // the hub is draining
};

// Starts the thread, which records its busy time in `timer`. Until hub_open, no change of a znode
// wakes a wait.
struct hub *hub_start(struct busy_timer *timer);
// Gives the hub the database, which must outlive it, and its current zxid. Wakes all waits with
// HUB_CHANGED. Call it once.
void hub_open(struct hub *hub, struct live *live, uint64_t zxid);
// Ends the thread and frees the hub. Requires that no wait is left.
void hub_stop(struct hub *hub);
// Reports that the database is visible up to `zxid`. Call it after every commit that changed
// something. Cheap while there are no waits. Calls before hub_open are ignored, so call it once
// afterwards. Thread: any.
void hub_changed(struct hub *hub, uint64_t zxid);
// Returns the highest zxid that was reported. Thread: any.
uint64_t hub_newest(struct hub *hub);
// Reports that a session was bound or closed (0: any session may have been). Call it once the
// database shows the change. Cheap while nothing waits for a session. Thread: any.
void hub_session_changed(struct hub *hub, uint64_t session);
// Wakes all waits with HUB_DRAINING, and refuses new ones. Thread: any.
void hub_drain(struct hub *hub);
// Drains the hub of a node that was removed from its cluster, and so learns of no further change.
void hub_retire(struct hub *hub);
// Returns whether hub_retire was called. Thread: any.
bool hub_is_retired(struct hub *hub);

// Adds a single wait, whose owner has read all changes up to the zxid `looked`. Thread: any.
enum hub_added hub_add(struct hub *hub, struct hub_wait *wait, uint64_t looked);
// Adds a lasting wait whose owner has not read anything yet. Returns false while draining.
bool hub_add_lasting(struct hub *hub, struct hub_wait *wait);
// Adds a single wait without keys. Only its deadline and hub_end wake it, even while the hub
// drains. Returns false if hub_end was already called. Thread: any.
bool hub_add_timer(struct hub *hub, struct hub_wait *wait);
// Removes a wait, and returns whether it was still in the hub. After this returns, `wake` is not
// running and will not be called.
bool hub_remove(struct hub *hub, struct hub_wait *wait);
// Wakes the wait with HUB_GONE if it is in the hub, and makes any later hub_add of it fail. Thread:
// any.
void hub_end(struct hub *hub, struct hub_wait *wait);

// Takes the first range of matches of a lasting wait above *looked, the zxid up to which its owner
// has read. Advances *looked over the zxids that have no match. Returns false if there is no range;
// the next match then wakes the wait. `range->last` is UINT64_MAX if the owner must read to the end
// of the history.
bool hub_take(struct hub *hub, struct hub_wait *wait, uint64_t *looked, struct hub_range *range);

struct hub_counts {
    size_t polls;    // single waits
    size_t streams;  // lasting waits for changes
    size_t sessions; // lasting waits for sessions
};
void hub_count(struct hub *hub, struct hub_counts *counts);
