// SPDX-License-Identifier: Apache-2.0
// Other threads add to three collections under the lock, which the core loop empties. The members
// after them belong to the loop.
#include "server/sessions/session_expiry.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/map.h"
#include "base/memory.h"
#include "server/replication/forward.h"
#include "server/sessions/renewals.h"
#include "server/sessions/session_clock.h"
#include "server/sessions/touch_frame.h"
#include "server/sessions/touches.h"
#include "storage/view/sessions.h"

enum {
    HEARD_MAX = 65536,        // most sessions reported in one tick
    ASK_AGAIN_NS = 200000000, // an unanswered renewal is resent after this time, if nodes are near
};

// The number of a frame with touches is this bit and the time. Renewals count theirs from 1.
#define REPORT_BIT (UINT64_C(1) << 63)
#define NO_SESSION UINT64_MAX

// The end of a session, either proposed or waiting to be proposed.
struct ending {
    struct fifo_link link;
    struct session_expiry *expiry;
    struct submission submission;
    struct ballot ballot; // of the leader that found the session expired
    struct session_info session;
};

struct session_expiry {
    struct session_expiry_settings settings;
    struct session_expiry_ports ports;
    struct session_clock *clock;
    atomic_bool leading; // the clock runs on this node
    atomic_bool draining;
    atomic_bool retired;
    atomic_uint_fast64_t unconfirmed_ns; // of `touches`, as of the last tick

    pthread_mutex_t lock;    // protects the next three
    struct map heard;        // ids of touched sessions, to report to the leader
    struct fifo renewals_in; // from session_expiry_renew
    struct fifo ended;       // proposals that were answered

    struct ballot ballot;  // the newest ballot seen
    uint64_t confirmed_us; // the last confirmation with which the clock ran in that ballot; 0: none
    uint64_t passed_ns;    // as of the last session_expiry_advance
    struct renewals renewals;
    struct touches touches;
    struct map endings; // by id
    struct fifo due;    // endings that are not proposed yet
    size_t proposed;
    struct buffer frame; // scratch
};

struct session_expiry *session_expiry_new(const struct session_expiry_settings *settings,
                                          const struct session_expiry_ports *ports)
{
    struct session_expiry *expiry = memory_zalloc(sizeof *expiry);

    expiry->settings = *settings;
    expiry->ports = *ports;
    expiry->clock = session_clock_new(settings->heard);
    atomic_init(&expiry->unconfirmed_ns, UINT64_MAX);
    pthread_mutex_init(&expiry->lock, NULL);
    return expiry;
}

// ---- The sessions of the state ------------------------------------------------------------------

static bool load_one(void *context, const struct session_info *info)
{
    struct session_expiry *expiry = context;

    session_clock_set(expiry->clock, info);
    return true;
}

enum error session_expiry_load(struct session_expiry *expiry, struct live *live)
{
    struct live_view view;

    session_clock_clear(expiry->clock);
    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return error;
    error = view_sessions(view.view, 0, load_one, expiry);
    live_release(live, &view);
    return error;
}

static enum error reload_one(struct session_expiry *expiry, struct view *view, uint64_t id)
{
    struct session_info info;

    enum error error = view_session(view, id, &info);
    if (error == ERROR_OK)
        session_clock_set(expiry->clock, &info);
    else if (error == ERROR_SESSION_EXPIRED)
        session_clock_remove(expiry->clock, id);
    return error == ERROR_SESSION_EXPIRED ? ERROR_OK : error;
}

enum error session_expiry_changed(struct session_expiry *expiry, struct live *live,
                                  const struct state *changed)
{
    struct live_view view;

    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return error;
    for (size_t i = 0; i < state_changed_sessions(changed) && error == ERROR_OK; i++)
        error = reload_one(expiry, view.view, state_changed_session(changed, i));
    live_release(live, &view);
    return error;
}

// ---- Clients ------------------------------------------------------------------------------------

static void note_heard(struct session_expiry *expiry, uint64_t id)
{
    pthread_mutex_lock(&expiry->lock);
    if (expiry->heard.count < HEARD_MAX)
        map_put(&expiry->heard, id, expiry);
    pthread_mutex_unlock(&expiry->lock);
}

bool session_expiry_touch(struct session_expiry *expiry, uint64_t id, const uint8_t *proof)
{
    if (!session_clock_proves(expiry->clock, id, proof))
        return false;
    if (atomic_load(&expiry->leading))
        session_clock_touch(expiry->clock, id);
    else
        note_heard(expiry, id);
    return true;
}

uint64_t session_expiry_unconfirmed_ns(const struct session_expiry *expiry)
{
    return atomic_load(&expiry->unconfirmed_ns);
}

static void answer(struct renewal *renewal, enum error error)
{
    struct read_wait *wait = renewal->wait;

    free(renewal);
    wait->complete(wait, error);
}

static void answer_all(struct fifo *renewals, enum error error)
{
    struct fifo_link *link;

    while ((link = fifo_pop(renewals)) != NULL)
        answer(CONTAINER_OF(link, struct renewal, link), error);
}

void session_expiry_renew(struct session_expiry *expiry, struct read_wait *wait)
{
    struct renewal *renewal = memory_zalloc(sizeof *renewal);

    ASSERT(wait->barrier && wait->renew != 0);
    renewal->wait = wait;
    renewal->expiry = expiry;
    pthread_mutex_lock(&expiry->lock);
    fifo_push(&expiry->renewals_in, &renewal->link);
    pthread_mutex_unlock(&expiry->lock);
    expiry->ports.wake(expiry->ports.context);
}

void session_expiry_drain(struct session_expiry *expiry)
{
    atomic_store(&expiry->draining, true);
    expiry->ports.wake(expiry->ports.context);
}

void session_expiry_retire(struct session_expiry *expiry)
{
    atomic_store(&expiry->retired, true);
}

// ---- Renewals -----------------------------------------------------------------------------------

// If the ballot has changed since the renewal was recorded, the barrier proves nothing: the new
// leader may have started its clock before the renewal. So the renewal is sent again.
static void barrier_passed(struct read_wait *read, enum error error)
{
    struct renewal *renewal = CONTAINER_OF(read, struct renewal, read);
    struct session_expiry *expiry = renewal->expiry;
    struct paxos_status status;

    if (error != ERROR_OK) {
        answer(renewal, error);
        return;
    }
    expiry->ports.get_status(expiry->ports.context, &status);
    if (ballot_compare(status.ballot, renewal->ballot) == 0) {
        renewal->wait->zxid = read->zxid;
        answer(renewal, ERROR_OK);
        return;
    }
    fifo_push(&expiry->renewals.fresh, &renewal->link);
    expiry->ports.wake(expiry->ports.context);
}

static void begin_barrier(struct session_expiry *expiry, struct renewal *renewal)
{
    const struct read_wait *wait = renewal->wait;

    renewal->read =
        (struct read_wait){.deadline_ns = wait->deadline_ns, .complete = barrier_passed};
    memcpy(renewal->read.ids, wait->ids, sizeof wait->ids);
    expiry->ports.barrier(expiry->ports.context, &renewal->read);
}

static void begin_barriers(struct session_expiry *expiry, struct fifo *noted)
{
    struct fifo_link *link;

    while ((link = fifo_pop(noted)) != NULL)
        begin_barrier(expiry, CONTAINER_OF(link, struct renewal, link));
}

// Records a touch on the leader. Returns false if this leader is ending the session, because that
// outcome must be known first. An ending from an earlier ballot does not matter: its outcome is
// known after this ballot's first entry, and so after every barrier.
static bool record_touch(struct session_expiry *expiry, uint64_t id)
{
    const struct ending *ending = map_get(&expiry->endings, id);

    if (ending != NULL && ballot_compare(ending->ballot, expiry->ballot) == 0)
        return false;
    session_clock_touch(expiry->clock, id);
    return true;
}

static void renew_here(struct session_expiry *expiry, struct ballot ballot)
{
    struct fifo all = fifo_take(&expiry->renewals.fresh);
    struct fifo_link *link;

    while ((link = fifo_pop(&all)) != NULL) {
        struct renewal *renewal = CONTAINER_OF(link, struct renewal, link);
        renewal->ballot = ballot;
        if (record_touch(expiry, renewal->wait->renew))
            begin_barrier(expiry, renewal);
        else
            fifo_push(&expiry->renewals.fresh, &renewal->link);
    }
}

static bool has_leader(const struct paxos_status *status)
{
    return status->leader != 0 && status->role != PAXOS_LEADER;
}

static void send_touches(struct session_expiry *expiry, const struct paxos_status *status,
                         uint64_t number, const uint64_t *ids, uint32_t count)
{
    struct touch_frame frame = {
        .kind = FRAME_TOUCH, .ballot = status->ballot, .number = number, .count = count};

    touch_frame_encode(&expiry->frame, &frame, ids);
    expiry->ports.send(expiry->ports.context, status->leader, expiry->frame.data,
                       expiry->frame.length);
}

static void ask_leader(struct session_expiry *expiry, const struct paxos_status *status,
                       uint64_t now_ns)
{
    uint64_t ids[TOUCH_IDS_MAX];
    uint64_t number;

    while (!fifo_empty(&expiry->renewals.fresh)) {
        uint32_t count = renewals_ask(&expiry->renewals, ids, TOUCH_IDS_MAX, now_ns, &number);
        send_touches(expiry, status, number, ids, count);
    }
}

// ---- The end of silent sessions -----------------------------------------------------------------

static void report_ending(const struct ending *ending, const struct blob *encoded)
{
    const struct session_expiry_ports *ports = &ending->expiry->ports;
    struct op_result op = {.flags = RESULT_NO_EFFECT};
    struct result result;

    if (result_decode(encoded->data, encoded->length, &result) == ERROR_OK && result.op_count > 0)
        result_next_op(&result, &op);
    if (op.error == ERROR_OK && (op.flags & RESULT_NO_EFFECT) == 0)
        ports->expired(ports->context, &ending->session, op.deleted, result.zxid);
}

static void ending_answered(struct submission *submission, enum error error, struct blob *result)
{
    struct ending *ending = CONTAINER_OF(submission, struct ending, submission);
    struct session_expiry *expiry = ending->expiry;

    // If the proposal failed, the session expires again after another timeout.
    if (error == ERROR_OK && expiry->ports.expired != NULL)
        report_ending(ending, result);
    blob_unref(result);
    pthread_mutex_lock(&expiry->lock);
    fifo_push(&expiry->ended, &ending->link);
    pthread_mutex_unlock(&expiry->lock);
    expiry->ports.wake(expiry->ports.context);
}

static void forget_ending(struct session_expiry *expiry, struct ending *ending)
{
    map_remove(&expiry->endings, ending->session.id);
    blob_unref(ending->submission.command);
    free(ending);
}

static void forget_all(struct session_expiry *expiry, struct fifo *endings)
{
    struct fifo_link *link;

    while ((link = fifo_pop(endings)) != NULL)
        forget_ending(expiry, CONTAINER_OF(link, struct ending, link));
}

static void take_ended(struct session_expiry *expiry)
{
    struct fifo_link *link;

    pthread_mutex_lock(&expiry->lock);
    struct fifo ended = fifo_take(&expiry->ended);
    pthread_mutex_unlock(&expiry->lock);
    while ((link = fifo_pop(&ended)) != NULL) {
        ASSERT(expiry->proposed > 0);
        forget_ending(expiry, CONTAINER_OF(link, struct ending, link));
        expiry->proposed--;
    }
}

// The command contains the ballot. A leader knows which sessions were heard from only while it
// leads, so a proposal that outlives its leadership must have no effect.
static struct blob *encode_ending(const struct ending *ending, struct ballot ballot)
{
    struct op op = {.type = OP_SESSION_EXPIRE,
                    .session = {.id = ending->session.id,
                                .generation = ending->session.generation,
                                .leader = ballot}};

    return submission_encode(&op);
}

// The proposals have no deadline: while one may still be decided, no renewal of its session may
// succeed.
static void propose_endings(struct session_expiry *expiry, struct ballot ballot, uint64_t now_ns)
{
    struct fifo_link *link;

    while (expiry->proposed < SESSION_ENDS_MAX && (link = fifo_pop(&expiry->due)) != NULL) {
        struct ending *ending = CONTAINER_OF(link, struct ending, link);
        // follow_role has dropped the endings of earlier ballots, because another leader may have
        // renewed their sessions since.
        ASSERT(ballot_compare(ending->ballot, ballot) == 0);
        ending->submission = (struct submission){.command = encode_ending(ending, ballot),
                                                 .deadline_ns = UINT64_MAX,
                                                 .received_ns = now_ns,
                                                 .complete = ending_answered};
        expiry->proposed++;
        expiry->ports.submit(expiry->ports.context, &ending->submission);
    }
}

static void on_session_expired(void *context, const struct session_info *session)
{
    struct session_expiry *expiry = context;

    if (map_get(&expiry->endings, session->id) != NULL)
        return;
    ASSERT(atomic_load(&expiry->leading));
    struct ending *ending = memory_zalloc(sizeof *ending);
    ending->expiry = expiry;
    ending->ballot = expiry->ballot;
    ending->session = *session;
    map_put(&expiry->endings, session->id, ending);
    fifo_push(&expiry->due, &ending->link);
}

// ---- The loop -----------------------------------------------------------------------------------

static bool in_contact(const struct session_expiry *expiry, const struct paxos_status *status,
                       uint64_t now_ns)
{
    uint64_t age_us = now_ns / 1000 - status->confirmed_us;

    return status->confirmed_us != 0 &&
           age_us < status->distance_us + expiry->settings.contact_ns / 1000;
}

// A new leader does not know which sessions the old one heard from.
static void resume_clock(struct session_expiry *expiry, uint64_t now_ns)
{
    bool same = expiry->confirmed_us != 0;
    uint64_t stall_ms = same ? (now_ns / 1000 - expiry->confirmed_us) / 1000 : UINT64_MAX;
    uint32_t below_s = session_clock_resume(expiry->clock, stall_ms);

    if (session_clock_count(expiry->clock) == 0)
        return;
    if (below_s == UINT32_MAX)
        log_write(LOG_INFO, "all sessions get their full timeout again", "reason=\"%s\"",
                  same ? "a long stall" : "an election");
    else
        log_write(LOG_INFO, "a stall has paused the timeouts of sessions",
                  "stall_ms=%" PRIu64 " restarted_below_s=%" PRIu32, stall_ms, below_s);
}

// Starts or stops the clock according to the node's role.
static void follow_role(struct session_expiry *expiry, const struct paxos_status *status,
                        uint64_t now_ns)
{
    bool other = ballot_compare(status->ballot, expiry->ballot) != 0;
    bool leads = status->serving && in_contact(expiry, status, now_ns);
    bool led = atomic_load(&expiry->leading) && !other;

    // With a new ballot, unproposed endings are dropped, and renewals are resent.
    expiry->ballot = status->ballot;
    if (other) {
        renewals_rewind(&expiry->renewals, UINT64_MAX);
        expiry->confirmed_us = 0;
    }
    if (leads && !led)
        resume_clock(expiry, now_ns);
    if (leads)
        expiry->confirmed_us = status->confirmed_us;
    if (!leads || other)
        forget_all(expiry, &expiry->due);
    atomic_store(&expiry->leading, leads);
}

static void take_renewals(struct session_expiry *expiry)
{
    pthread_mutex_lock(&expiry->lock);
    fifo_append(&expiry->renewals.fresh, &expiry->renewals_in);
    pthread_mutex_unlock(&expiry->lock);
}

static void end_renewals(struct session_expiry *expiry)
{
    answer_all(&expiry->renewals.fresh, ERROR_DRAINING);
    answer_all(&expiry->renewals.asked, ERROR_DRAINING);
}

void session_expiry_run(struct session_expiry *expiry, uint64_t now_ns)
{
    struct paxos_status status;

    expiry->ports.get_status(expiry->ports.context, &status);
    follow_role(expiry, &status, now_ns);
    take_ended(expiry);
    take_renewals(expiry);
    if (atomic_load(&expiry->draining)) {
        forget_all(expiry, &expiry->due);
        end_renewals(expiry);
    } else if (atomic_load(&expiry->leading)) {
        renew_here(expiry, status.ballot);
        propose_endings(expiry, status.ballot, now_ns);
    } else if (has_leader(&status)) {
        ask_leader(expiry, &status, now_ns);
    }
}

static void take_heard(struct session_expiry *expiry, uint64_t now_ns)
{
    uint64_t id;
    void *value;

    pthread_mutex_lock(&expiry->lock);
    struct map heard = expiry->heard;
    expiry->heard = (struct map){0};
    pthread_mutex_unlock(&expiry->lock);
    for (size_t at = 0; map_next(&heard, &at, &id, &value);)
        touches_add(&expiry->touches, id, now_ns);
    map_deinit(&heard);
}

static void touch_here(struct session_expiry *expiry)
{
    uint64_t id;
    void *value;

    for (size_t at = 0; map_next(&expiry->touches.sessions, &at, &id, &value);)
        session_clock_touch(expiry->clock, id);
    touches_clear(&expiry->touches);
}

// If no touch is due, the frame names no real session. Its answer shows that earlier ones are lost.
static void report_touches(struct session_expiry *expiry, const struct paxos_status *status,
                           uint64_t now_ns)
{
    uint64_t ids[TOUCH_IDS_MAX];
    size_t at = 0;
    uint32_t count = touches_take_due(&expiry->touches, &at, ids, TOUCH_IDS_MAX, now_ns);

    if (count == 0 && expiry->touches.sessions.count > 0)
        ids[count++] = NO_SESSION;
    while (count > 0) {
        send_touches(expiry, status, REPORT_BIT | now_ns, ids, count);
        count = touches_take_due(&expiry->touches, &at, ids, TOUCH_IDS_MAX, now_ns);
    }
}

// Without a leader the touches wait, because its clock may only have paused.
static void pass_on_heard(struct session_expiry *expiry, const struct paxos_status *status,
                          uint64_t now_ns)
{
    take_heard(expiry, now_ns);
    if (atomic_load(&expiry->leading))
        touch_here(expiry);
    else if (has_leader(status))
        report_touches(expiry, status, now_ns);
    atomic_store(&expiry->unconfirmed_ns, touches_oldest_ns(&expiry->touches));
}

void session_expiry_tick(struct session_expiry *expiry, uint64_t now_ns)
{
    struct paxos_status status;
    struct fifo expired = {0};

    expiry->ports.get_status(expiry->ports.context, &status);
    follow_role(expiry, &status, now_ns);
    pass_on_heard(expiry, &status, now_ns);
    uint64_t again_ns = ASK_AGAIN_NS + status.distance_us * 1000;
    renewals_rewind(&expiry->renewals, now_ns > again_ns ? now_ns - again_ns : 0);
    renewals_expire(&expiry->renewals, atomic_load(&expiry->retired) ? UINT64_MAX : now_ns,
                    &expired);
    answer_all(&expired, ERROR_NO_LEADER);
}

void session_expiry_advance(struct session_expiry *expiry, uint64_t passed_ns, uint64_t now_ns)
{
    ASSERT(passed_ns >= expiry->passed_ns); // otherwise the difference below would wrap around
    uint64_t elapsed_ns = expiry->passed_ns > 0 ? passed_ns - expiry->passed_ns : 0;

    expiry->passed_ns = passed_ns;
    if (!atomic_load(&expiry->leading) || atomic_load(&expiry->draining))
        return;
    session_clock_advance(expiry->clock, elapsed_ns, on_session_expired, expiry);
    propose_endings(expiry, expiry->ballot, now_ns);
}

// ---- Frames -------------------------------------------------------------------------------------

static void take_touches(struct session_expiry *expiry, uint16_t from, struct touch_frame *frame,
                         uint64_t *ids)
{
    uint32_t noted = 0;

    for (uint32_t i = 0; i < frame->count; i++) {
        if (record_touch(expiry, ids[i]))
            ids[noted++] = ids[i];
    }
    if (!atomic_load(&expiry->leading) || frame->number == 0 || noted == 0 ||
        ballot_compare(frame->ballot, expiry->ballot) != 0)
        return;
    frame->kind = FRAME_TOUCHED;
    frame->count = noted;
    touch_frame_encode(&expiry->frame, frame, ids);
    expiry->ports.send(expiry->ports.context, from, expiry->frame.data, expiry->frame.length);
}

void session_expiry_receive(struct session_expiry *expiry, uint16_t from, const void *data,
                            size_t length)
{
    uint64_t ids[TOUCH_IDS_MAX];
    struct paxos_status status;
    struct touch_frame frame;
    struct fifo noted = {0};

    if (touch_frame_decode(data, length, &frame, ids) != ERROR_OK)
        return;
    expiry->ports.get_status(expiry->ports.context, &status);
    if (ballot_compare(status.ballot, expiry->ballot) != 0)
        return; // session_expiry_run adopts the new ballot; renewals are resent
    if (frame.kind == FRAME_TOUCH) {
        take_touches(expiry, from, &frame, ids);
    } else if (from == status.leader && ballot_compare(frame.ballot, status.ballot) == 0) {
        if ((frame.number & REPORT_BIT) != 0)
            touches_confirm(&expiry->touches, frame.number & ~REPORT_BIT, ids, frame.count);
        else
            renewals_noted(&expiry->renewals, frame.number, frame.ballot, ids, frame.count, &noted);
        begin_barriers(expiry, &noted);
    }
}

void session_expiry_free(struct session_expiry *expiry)
{
    if (expiry == NULL)
        return;
    take_ended(expiry);
    take_renewals(expiry);
    forget_all(expiry, &expiry->due);
    end_renewals(expiry);
    ASSERT(expiry->proposed == 0);
    ASSERT(expiry->endings.count == 0);
    session_clock_free(expiry->clock);
    map_deinit(&expiry->heard);
    touches_clear(&expiry->touches);
    map_deinit(&expiry->endings);
    buffer_deinit(&expiry->frame);
    pthread_mutex_destroy(&expiry->lock);
    free(expiry);
}
