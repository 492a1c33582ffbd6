// SPDX-License-Identifier: Apache-2.0
// See the header. A step records its event, and then starts or cancels the requests that are due.
#include "cli/jobs/holder.h"

#include "base/numbers.h"
#include "storage/state/lock_entries.h"

enum {
    STREAMS_PER_NODE = 3,
    ANSWER_MS = 1700,          // for the reply to a stream, and as much again for each older one
    SILENCE_MS = 12000,        // for a holder; a node with many sessions sends few heartbeats
    WAITING_SILENCE_MS = 7000, // a waiting client gets a line about every 5 s
    NO_STREAM_MS = 30000,      // how long a waiting entry is renewed without a stream
    REFUSED_MS = 30000,        // a member's pause after a refusal
    REMOVAL_PAUSE_MS = 1000,   // before an unanswered removal is repeated
    PAUSE_MS = 100,
    YIELD_FACTOR = 8, // a new stream waits so many times as long as the renewal before it has taken
    RENEWALS = 4,     // per timeout
    ROUND_TRIPS = 4,  // a new connection with TLS needs as many for its first reply
};

uint64_t holder_timeout_ms(const struct holder *holder)
{
    return smaller(holder->rules.timeout_ms,
                   holder->state == HOLDER_HELD ? HOLDER_NEVER : LOCK_ENTRY_WAITING_MS);
}

bool holder_has_lease(const struct holder *holder)
{
    return !holder->rules.member &&
           (holder->state == HOLDER_GRANTED || holder->state == HOLDER_HELD);
}

// Returns how long a holder puts a new stream off, and then waits for it.
static uint64_t stream_patience_ms(const struct holder *holder)
{
    return smaller(holder->rules.timeout_ms, LOCK_ENTRY_WAITING_MS) / 3;
}

static bool is_wanted(const struct holder_request *request)
{
    return request->work != HOLDER_IDLE && !request->cancelled;
}

// Returns when all wanted requests will be silent, apart from that at the index `except`.
static uint64_t all_silent_ms(const struct holder *holder, unsigned except)
{
    uint64_t last_ms = 0;

    for (unsigned i = 0; i < HOLDER_RENEWAL; i++) {
        const struct holder_request *request = &holder->requests[i];
        if (i != except && !request->cancelled && request->silent_ms > last_ms)
            last_ms = request->silent_ms;
    }
    return last_ms;
}

static unsigned count_open(const struct holder *holder, unsigned below)
{
    unsigned count = 0;

    for (unsigned i = 0; i < below; i++)
        count += holder->requests[i].work != HOLDER_IDLE;
    return count;
}

bool holder_is_done(const struct holder *holder)
{
    return holder->leaving && holder->remove_ms == HOLDER_NEVER && holder->stray_ms == 0 &&
           count_open(holder, HOLDER_REQUESTS) == 0;
}

// Cancels the requests for the entry with this token, or all if it is 0. A removal stays.
static void cancel(struct holder *holder, uint64_t token)
{
    for (unsigned i = 0; i < HOLDER_REMOVAL; i++) {
        if (token == 0 || holder->requests[i].token == token)
            holder->requests[i].cancelled = true;
    }
}

// ---- Events -------------------------------------------------------------------------------------

static void enter_again(struct holder *holder, uint64_t at_ms)
{
    cancel(holder, 0);
    holder->missed_grant |= holder->state == HOLDER_GRANTED;
    holder->state = HOLDER_ASKING;
    holder->key++;
    holder->token = 0;
    holder->streamless = false;
    holder->defer_ms = 0;
    holder->open_ms = at_ms;
}

// An entry that ends right after its grant gets one more chance, because this process may have
// been suspended while it waited.
static void end_entry(struct holder *holder, uint64_t now_ms)
{
    bool held = holder->state == HOLDER_HELD && !holder->rules.member;

    if (held || holder->rules.keep_ms != 0 || (holder_has_lease(holder) && holder->missed_grant))
        holder->state = HOLDER_LOST;
    else
        enter_again(holder, now_ms + PAUSE_MS);
}

// Renewals alone keep the lock from here on. The next one shows whether it still exists.
static void drop_streams(struct holder *holder)
{
    holder->streamless = true;
    holder->renew_ms = 0;
}

static void take_refusal(struct holder *holder, enum holder_state state, uint64_t now_ms)
{
    if (holder_has_lease(holder))
        drop_streams(holder);
    else if (holder->rules.member)
        enter_again(holder, now_ms + REFUSED_MS); // the refusal may be stored under the old key
    else
        holder->state = state;
}

// A stream makes a second entry if its Idempotency-Key has expired, or belongs to another user. A
// lease must keep its token. Other clients need their stream, so they continue with the new entry.
static void take_token(struct holder *holder, uint64_t token)
{
    if (holder_has_lease(holder)) {
        holder->stray = token;
        drop_streams(holder);
    } else {
        if (holder->token != 0)
            holder->stray = holder->token;
        holder->token = token;
        holder->outdated = false; // that was said of another entry
        holder->renew_ms = HOLDER_NEVER;
    }
    if (holder->stray == holder->token) // the cluster has lost its data, and counts again
        holder->stray = holder->stray_ms = 0;
    if (holder->stray != 0)
        cancel(holder, holder->stray);
}

static void take_line(struct holder *holder, const struct holder_event *event, uint64_t now_ms)
{
    struct holder_request *stream = &holder->requests[event->index];

    if (event->kind == HOLDER_HEARD) {
        stream->token = event->token;
        if (event->token != holder->token)
            take_token(holder, event->token);
    } else {
        holder->node = event->node;
    }
    if (event->kind == HOLDER_GRANT)
        holder->revise_ms = 0;
    if (event->kind == HOLDER_QUEUED && holder->state == HOLDER_ASKING)
        holder->state = HOLDER_WAITING;
    if (event->kind == HOLDER_GRANT && holder->state < HOLDER_GRANTED) {
        holder->state = holder->rules.member ? HOLDER_HELD : HOLDER_GRANTED;
        holder->granted_ms = now_ms;
        holder->ttl_ms = stream->began_ms;
        holder->renew_ms = 0;
        holder->streamless = holder->rules.keep_ms != 0;
    }
    stream->silent_ms = now_ms + (holder->state < HOLDER_GRANTED
                                      ? WAITING_SILENCE_MS
                                      : smaller(holder->rules.timeout_ms / 2, SILENCE_MS));
    holder->heard_ms = now_ms;
    // The node renews a member, so its own renewals begin only when the heartbeats stop.
    uint64_t due_ms = now_ms + holder_timeout_ms(holder) / RENEWALS;
    holder->renew_ms = holder->rules.member ? due_ms : smaller(holder->renew_ms, due_ms);
}

static void take_attempt(struct holder *holder, unsigned index, unsigned node, uint64_t now_ms)
{
    struct holder_request *stream = &holder->requests[index];

    stream->cancelled |= all_silent_ms(holder, index) > now_ms; // another stream does the work
    if (stream->cancelled)
        return;
    holder->node = holder->stream_node = node;
    stream->silent_ms = now_ms + (uint64_t)ANSWER_MS * count_open(holder, HOLDER_RENEWAL);
    if (stream->patient && stream->silent_ms < now_ms + stream_patience_ms(holder))
        stream->silent_ms = now_ms + stream_patience_ms(holder);
}

static void avoid(struct holder *holder, unsigned node)
{
    unsigned stride = holder->rules.stride != 0 ? holder->rules.stride : 1;

    if (holder->node == node)
        holder->node = (node + stride) % holder->rules.nodes;
}

static void end_stream(struct holder *holder, const struct holder_request *stream,
                       const struct holder_event *event, uint64_t now_ms)
{
    if (event->kind == HOLDER_ENDED && (stream->token != 0 || !holder_has_lease(holder))) {
        end_entry(holder, now_ms);
    } else if (event->kind == HOLDER_ENDED) { // the reply may be about another entry
        drop_streams(holder);
    } else if (event->kind == HOLDER_BUSY || event->kind == HOLDER_REFUSED) {
        take_refusal(holder, event->kind == HOLDER_BUSY ? HOLDER_TAKEN : HOLDER_FAILED, now_ms);
    } else if (event->kind == HOLDER_UNKNOWN && all_silent_ms(holder, event->index) <= now_ms) {
        avoid(holder, event->node);
        holder->open_ms = now_ms + event->pause_ms;
        if (holder->state == HOLDER_HELD && stream->token != 0) { // a renewal comes first (rule 5)
            holder->defer_ms = now_ms + stream_patience_ms(holder);
            if (!is_wanted(&holder->requests[HOLDER_RENEWAL]) &&
                !is_wanted(&holder->requests[HOLDER_OTHER_RENEWAL]))
                holder->renew_ms = 0;
        }
    }
}

static void take_confirmation(struct holder *holder, const struct holder_request *renewal,
                              unsigned index, uint64_t now_ms)
{
    struct holder_request *other =
        &holder->requests[index == HOLDER_RENEWAL ? HOLDER_OTHER_RENEWAL : HOLDER_RENEWAL];

    other->cancelled |= renewal->proves || !other->proves;
    holder->prefers_other = index == HOLDER_OTHER_RENEWAL;
    holder->took_ms = 1 + now_ms - renewal->began_ms;
    if (!renewal->proves)
        return;
    holder->state = HOLDER_HELD;
    holder->proven_ms = renewal->began_ms;
    if (renewal->work == HOLDER_RENEW)
        holder->ttl_ms = renewal->began_ms;
}

static void end_renewal(struct holder *holder, const struct holder_request *renewal,
                        const struct holder_event *event, uint64_t now_ms)
{
    bool overdue = now_ms >= holder->granted_ms + holder->rules.timeout_ms;
    uint64_t due_ms = HOLDER_NEVER; // after a refusal, the stream's next line resumes them

    holder->node = event->node;
    if (event->kind != HOLDER_UNKNOWN) // if it was slow, other holders still wait for theirs
        holder->defer_ms =
            smaller(holder->defer_ms, now_ms + YIELD_FACTOR * (now_ms - renewal->began_ms));
    if (event->kind == HOLDER_ENDED) {
        end_entry(holder, now_ms);
    } else if (event->kind == HOLDER_DONE) {
        take_confirmation(holder, renewal, event->index, now_ms);
        due_ms = renewal->began_ms + holder_timeout_ms(holder) / RENEWALS;
    } else if (holder->state == HOLDER_GRANTED && overdue) {
        holder->state = HOLDER_LOST;
    } else if (holder_has_lease(holder)) {
        due_ms = now_ms + PAUSE_MS;
    } else if (event->kind == HOLDER_UNKNOWN) {
        due_ms = renewal->began_ms + smaller(holder->rules.timeout_ms, LOCK_ENTRY_WAITING_MS) / 8;
    }
    holder->renew_ms = smaller(holder->renew_ms, due_ms);
}

// An entry does not time out during an outage, so an unanswered removal is repeated (rule 8). A
// lock that leaves does not wait for that, because the program is about to exit.
static void end_removal(struct holder *holder, uint64_t token, enum holder_event_kind kind,
                        uint64_t now_ms)
{
    bool is_own = token == holder->token;

    if (is_own)
        holder->removal = kind == HOLDER_UNKNOWN   ? HOLDER_UNANSWERED
                          : kind == HOLDER_REFUSED ? HOLDER_LEFT_BEHIND
                                                   : HOLDER_GONE;
    bool repeats =
        holder->leaving ? holder->rules.member && (is_own || holder->token == 0) : !is_own;
    if (kind != HOLDER_UNKNOWN || !repeats || holder->stray != 0)
        return;
    if (is_own) // it may be another client's token by the time that a node answers
        holder->token = 0;
    holder->stray = token;
    holder->stray_ms = now_ms + REMOVAL_PAUSE_MS;
}

static void end_request(struct holder *holder, const struct holder_event *event, uint64_t now_ms)
{
    const struct holder_request request = holder->requests[event->index];

    holder->requests[event->index] = (struct holder_request){0};
    if (request.work == HOLDER_REMOVE) {
        end_removal(holder, request.token, event->kind, now_ms);
    } else if (request.cancelled) {
        return;
    } else if (request.work == HOLDER_POLL) {
        holder->open_ms = now_ms + event->pause_ms;
        if (event->kind == HOLDER_DONE)
            holder->renew_ms = 0;
    } else if (request.work == HOLDER_ENTER) {
        end_stream(holder, &request, event, now_ms);
    } else if (request.work == HOLDER_REVISE) { // the stream shows whether the entry has ended
        if (event->kind != HOLDER_DONE)
            holder->revise_ms =
                now_ms + (event->kind == HOLDER_UNKNOWN ? event->pause_ms : REFUSED_MS);
    } else {
        end_renewal(holder, &request, event, now_ms);
    }
}

// A kept lock stays. If a renewal has extended its ttl, it is removed when it would have expired.
static void leave(struct holder *holder, bool reached)
{
    holder->leaving = true;
    if (holder->stray_ms != 0) // it must not delay the removal of the present entry
        holder->stray = holder->stray_ms = 0;
    holder->remove_ms = HOLDER_NEVER;
    if (holder->rules.keep_ms == 0 && reached && holder->state <= HOLDER_TAKEN)
        holder->remove_ms = 0;
    if (holder->rules.keep_ms != 0 && holder->renewed && holder->state == HOLDER_HELD)
        holder->remove_ms = holder->granted_ms + holder->rules.keep_ms;
}

// ---- Requests -----------------------------------------------------------------------------------

// Returns whether the time has come. If not, asks for a step at that time.
static bool is_due(struct holder *holder, uint64_t due_ms, uint64_t now_ms)
{
    if (due_ms > now_ms)
        holder->wake_ms = smaller(holder->wake_ms, due_ms);
    return due_ms <= now_ms;
}

static void start(struct holder *holder, unsigned index, enum holder_work work, uint64_t token,
                  uint64_t now_ms)
{
    holder->requests[index] = (struct holder_request){
        .work = work,
        .token = token,
        .began_ms = now_ms,
        .proves = holder_has_lease(holder),
        .patient = work == HOLDER_ENTER && holder->state == HOLDER_HELD && holder->rules.nodes > 1};
}

// Returns the index for a new stream, or HOLDER_RENEWAL if there are too many. The oldest is then
// cancelled, unless it may be a member's: a node that wakes up would end the entry (rule 6).
static unsigned make_room(struct holder *holder)
{
    unsigned most = (unsigned)smaller(STREAMS_PER_NODE * holder->rules.nodes, HOLDER_RENEWAL);
    struct holder_request *oldest = &holder->requests[0];

    for (unsigned i = 0; i < most; i++) {
        if (holder->requests[i].work == HOLDER_IDLE)
            return i;
        if (holder->requests[i].began_ms < oldest->began_ms)
            oldest = &holder->requests[i];
    }
    oldest->cancelled |= !holder->rules.member || holder->token == 0;
    return HOLDER_RENEWAL;
}

static void keep_stream(struct holder *holder, uint64_t now_ms)
{
    unsigned index;

    while (is_due(holder, all_silent_ms(holder, HOLDER_RENEWAL), now_ms) &&
           is_due(holder, holder->open_ms, now_ms) && is_due(holder, holder->defer_ms, now_ms) &&
           (index = make_room(holder)) < HOLDER_RENEWAL) {
        if (count_open(holder, HOLDER_RENEWAL) > 0)
            avoid(holder, holder->stream_node);
        start(holder, index, holder->streamless ? HOLDER_POLL : HOLDER_ENTER, 0, now_ms);
        if (holder->streamless || holder->rules.keep_ms != 0)
            holder->requests[index].silent_ms = HOLDER_NEVER; // these have their own limits
        else
            take_attempt(holder, index, holder->node, now_ms);
    }
}

// Returns when the second renewal must begin. The only address may be a proxy, which sends each
// attempt to any node, even one that hangs. The first renewal of all shows how long one takes.
static uint64_t plan_renewal(struct holder *holder, uint64_t now_ms)
{
    uint64_t timeout_ms = holder_timeout_ms(holder), sixth_ms = timeout_ms / 6;
    bool is_first = holder->took_ms == 0;

    holder->renewal_node = holder->node;
    holder->short_ms =
        (timeout_ms / 50 > PAUSE_MS ? timeout_ms / 50 : PAUSE_MS) + ROUND_TRIPS * holder->took_ms;
    holder->haste_ms = now_ms + (is_first ? 2 * sixth_ms : sixth_ms);
    return now_ms +
           (is_first || holder->rules.nodes > 1 ? sixth_ms : smaller(holder->short_ms, sixth_ms));
}

// Returns the index for a renewal that is due, or HOLDER_REMOVAL. *slow is the one that is open.
static unsigned find_due_renewal(struct holder *holder, struct holder_request **slow,
                                 uint64_t now_ms)
{
    unsigned index = holder->prefers_other ? HOLDER_OTHER_RENEWAL : HOLDER_RENEWAL;

    if (holder->requests[index].work != HOLDER_IDLE)
        index = HOLDER_RENEWAL + HOLDER_OTHER_RENEWAL - index;
    struct holder_request *other = &holder->requests[HOLDER_RENEWAL + HOLDER_OTHER_RENEWAL - index];
    *slow = is_wanted(other) ? other : NULL;
    if (holder->requests[index].work != HOLDER_IDLE || (*slow != NULL && !other->patient))
        return HOLDER_REMOVAL;
    // While the open one is not silent yet, a renewal that is due waits for it.
    uint64_t due_ms = *slow != NULL && other->silent_ms != 0 ? other->silent_ms : holder->renew_ms;
    return is_due(holder, due_ms, now_ms) ? index : HOLDER_REMOVAL;
}

static void keep_renewing(struct holder *holder, uint64_t now_ms)
{
    const struct holder_rules *rules = &holder->rules;
    // Without a stream, a waiting client would never learn that it holds the lock.
    bool deaf = holder->state < HOLDER_GRANTED && now_ms >= holder->heard_ms + NO_STREAM_MS;
    // The guards have ended the command, so a renewal would only delay the next client.
    bool late = holder->state == HOLDER_HELD && !rules->member &&
                now_ms >= holder->proven_ms + HOLDER_LEASE(rules->timeout_ms);
    bool ttl_suffices = now_ms + rules->timeout_ms < holder->ttl_ms + rules->keep_ms;
    struct holder_request *slow;
    unsigned index;

    if (holder->token == 0 || deaf || late ||
        (index = find_due_renewal(holder, &slow, now_ms)) == HOLDER_REMOVAL)
        return;
    start(holder, index, ttl_suffices ? HOLDER_CHECK : HOLDER_RENEW, holder->token, now_ms);
    holder->renewed |= !ttl_suffices;
    holder->renew_ms = HOLDER_NEVER;
    if (slow != NULL) {
        slow->silent_ms = 0;
        avoid(holder, holder->renewal_node);
        return;
    }
    holder->requests[index].patient = true;
    holder->requests[index].silent_ms = plan_renewal(holder, now_ms);
    is_due(holder, holder->requests[index].silent_ms, now_ms);
}

// A new value waits until a stream is heard, so that it adds no requests to an outage.
static void keep_value(struct holder *holder, uint64_t now_ms)
{
    bool is_heard = false;

    for (unsigned i = 0; i < HOLDER_RENEWAL; i++) {
        const struct holder_request *stream = &holder->requests[i];
        is_heard |= is_wanted(stream) && stream->token != 0 && stream->silent_ms > now_ms;
    }
    if (holder->outdated && is_heard && holder->requests[HOLDER_REVISION].work == HOLDER_IDLE &&
        is_due(holder, holder->revise_ms, now_ms))
        start(holder, HOLDER_REVISION, HOLDER_REVISE, holder->token, now_ms);
}

// A stream that is under way first reveals the token. A member needs none, because it ends with
// its stream.
static void keep_leaving(struct holder *holder, uint64_t now_ms)
{
    if (holder->token == 0 && holder->remove_ms == 0 && !holder->rules.member &&
        !is_due(holder, all_silent_ms(holder, HOLDER_RENEWAL), now_ms))
        return;
    cancel(holder, 0);
    if (holder->token == 0)
        holder->remove_ms = HOLDER_NEVER;
    if (holder->requests[HOLDER_REMOVAL].work == HOLDER_IDLE &&
        is_due(holder, holder->remove_ms, now_ms)) {
        start(holder, HOLDER_REMOVAL, HOLDER_REMOVE, holder->token, now_ms);
        holder->remove_ms = HOLDER_NEVER;
    }
}

void holder_step(struct holder *holder, struct holder_event event, uint64_t now_ms)
{
    if (event.kind == HOLDER_LEAVE || event.kind == HOLDER_ABANDON)
        leave(holder, event.kind == HOLDER_LEAVE);
    else if (event.kind == HOLDER_GIVE_UP)
        take_refusal(holder, HOLDER_FAILED, now_ms);
    else if (event.kind >= HOLDER_DONE)
        end_request(holder, &event, now_ms);
    else if (event.kind == HOLDER_ATTEMPT)
        take_attempt(holder, event.index, event.node, now_ms);
    else if (event.kind != HOLDER_TIME && !holder->requests[event.index].cancelled)
        take_line(holder, &event, now_ms);

    holder->wake_ms = HOLDER_NEVER;
    if (holder->state == HOLDER_WAITING && is_due(holder, holder->rules.until_ms, now_ms))
        holder->state = HOLDER_TAKEN;
    if (holder->stray != 0 && (holder->token != 0 || (holder->leaving && holder->stray_ms != 0)) &&
        holder->requests[HOLDER_REMOVAL].work == HOLDER_IDLE &&
        is_due(holder, holder->stray_ms, now_ms)) {
        start(holder, HOLDER_REMOVAL, HOLDER_REMOVE, holder->stray, now_ms);
        holder->stray = holder->stray_ms = 0;
    }
    if (holder->leaving) {
        keep_leaving(holder, now_ms);
    } else if (holder->state > HOLDER_HELD) {
        cancel(holder, 0);
    } else {
        keep_stream(holder, now_ms);
        keep_renewing(holder, now_ms);
        keep_value(holder, now_ms);
    }
}
