// SPDX-License-Identifier: Apache-2.0
// Rules 5 to 8 of docs/writing-a-client.md for one entry of a lock or group, as a pure state
// machine. It gets events and the time, and decides which requests are open. cli/jobs/lock_entry.c
// sends them. The deadline of rule 7 belongs to the guards of the command (cli/jobs/guarded.h).
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define HOLDER_NEVER          UINT64_MAX
// The age of a proof at which the command is killed. A process needs some time to die.
#define HOLDER_LEASE(timeout) ((timeout) / 8 * 7)

// Indexes of holder.requests. Those below HOLDER_RENEWAL are streams or the poll. A renewal stays
// open while it can succeed. If it is slow, a second one tries the other nodes.
enum { HOLDER_RENEWAL = 9, HOLDER_OTHER_RENEWAL, HOLDER_REVISION, HOLDER_REMOVAL, HOLDER_REQUESTS };

struct holder_rules {
    uint64_t timeout_ms; // how long the entry survives without contact
    uint64_t until_ms;   // when to stop waiting for the lock, or HOLDER_NEVER
    uint64_t keep_ms;    // the ttl of a "kept" lock, which has no stream; 0: none
    unsigned nodes;      // the number of addresses
    unsigned stride;     // after a failure, go so many addresses further; 0: one
    bool member;         // of a group: it needs no proof, and joins again if its entry ends
};

enum holder_state {
    HOLDER_ASKING,
    HOLDER_WAITING, // a node has said that other clients come first
    HOLDER_GRANTED, // a node has said `held`, perhaps long ago
    HOLDER_HELD,    // a renewal has confirmed that
    // The following states are final.
    HOLDER_TAKEN,  // other clients hold the lock, and the wait is over
    HOLDER_LOST,   // the entry had the lock, but has ended or was never confirmed
    HOLDER_FAILED, // the request for the entry has failed
};

enum holder_work {
    HOLDER_IDLE,
    HOLDER_ENTER,  // POST: creates the entry, or finds it again by its Idempotency-Key
    HOLDER_POLL,   // waits for a change of the lock, if the holder can have no stream
    HOLDER_RENEW,  // PUT
    HOLDER_CHECK,  // GET, because a renewal would restart the ttl of a kept lock
    HOLDER_REVISE, // PUT with a new value
    HOLDER_REMOVE, // DELETE
};

enum holder_removal {
    HOLDER_GONE,        // the entry is removed, or no removal was sent
    HOLDER_LEFT_BEHIND, // a node or proxy has refused the removal
    HOLDER_UNANSWERED,
};

struct holder_request {
    enum holder_work work;
    bool cancelled; // close it; it stays here until its last event
    uint64_t token; // of the entry that it is about; 0: not known yet
    uint64_t began_ms;
    uint64_t silent_ms; // when a stream or renewal counts as silent
    bool proves;        // a renewal that began after the grant
    bool patient;       // its attempts have no limits of their own, because the holder has one
};

enum holder_event_kind {
    HOLDER_TIME,
    HOLDER_LEAVE,   // remove the entry
    HOLDER_ABANDON, // let it expire, because the cluster does not answer
    HOLDER_GIVE_UP, // no node has answered for too long
    // These concern an open HOLDER_ENTER:
    HOLDER_ATTEMPT, // it is about to go to `node`, unless this event cancels it
    HOLDER_HEARD,   // a part of its reply has arrived, which is about `token`
    HOLDER_QUEUED,  // the line `waiting`
    HOLDER_GRANT,   // the line `held`
    // The last event of a request:
    HOLDER_DONE,    // a poll has seen a change; any other request has had its effect
    HOLDER_UNKNOWN, // it has no result, and may be repeated after `pause_ms`
    HOLDER_ENDED,   // the entry does not exist
    HOLDER_BUSY,    // other clients hold the lock, and the request does not wait
    HOLDER_REFUSED, // repeating it is of no use
};

struct holder_event {
    enum holder_event_kind kind;
    unsigned index; // of the request
    unsigned node;  // where the request has gone last
    uint64_t token;
    uint64_t pause_ms;
};

// Starts zeroed, except for `rules`, `node` and `stray`.
struct holder {
    struct holder_rules rules;
    bool outdated; // the entry needs another value; the caller sets this before a step

    // Results:
    enum holder_state state;
    struct holder_request requests[HOLDER_REQUESTS];
    unsigned node;      // where new requests begin
    unsigned key;       // the Idempotency-Key must change with this number
    uint64_t token;     // 0: not known
    uint64_t proven_ms; // when the last renewal of a held lock was sent that a node has confirmed
    uint64_t wake_ms;   // the next event must come by then
    // With one address, a second renewal makes attempts of `short_ms` until `haste_ms` (rule 7).
    uint64_t short_ms, haste_ms;
    bool leaving;
    enum holder_removal removal;

    uint64_t open_ms, renew_ms, revise_ms, remove_ms; // when the next request of each kind is due
    uint64_t heard_ms, granted_ms;
    uint64_t defer_ms;  // until then, a new stream waits for a renewal
    uint64_t took_ms;   // of the last renewal that a node has confirmed, plus 1; 0: there is none
    bool prefers_other; // HOLDER_OTHER_RENEWAL has sent that one, and so has the connection
    unsigned renewal_node; // where the last patient renewal has begun
    unsigned stream_node;  // where a stream has gone last
    uint64_t ttl_ms;       // the ttl of a kept lock has last started after this time
    uint64_t stray;        // the token of a second or earlier entry, which must be removed; 0: none
    uint64_t stray_ms;     // when its unanswered removal is repeated; 0: there was none
    bool streamless;       // no stream can hold this entry
    bool renewed;          // the ttl may have been restarted
    bool missed_grant;     // an earlier entry has ended between its grant and its first renewal
};

void holder_step(struct holder *holder, struct holder_event event, uint64_t now_ms);
// Returns whether the entry has been granted a lock, and so must keep its token.
bool holder_has_lease(const struct holder *holder);
// Returns the time for which a renewal is sure to keep the entry.
uint64_t holder_timeout_ms(const struct holder *holder);
// Returns whether the holder has left, and has no request open.
bool holder_is_done(const struct holder *holder);
