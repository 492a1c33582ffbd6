// SPDX-License-Identifier: Apache-2.0
// Who is first in his line holds, and stays first; but his session may have ended meanwhile, and another one holds. So a
// token is written only after a renewal that a majority has confirmed behind the look that found him first, and from
// then on only while renewals go on: a node that gets none confirmed for two thirds of the timeout cuts the connection,
// before anybody else can hold.
//
// A connection is cut, so that the client sees it, when the place lives on: he may come back to it. It ends properly when
// the place has ended.
//
// The stream belongs to its connection's thread. Errands, a renewal or another timeout, come back on others, perhaps
// after its end: hence references, and the lock.
#include "api/resources/place_stream.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "api/access.h"
#include "api/http/accept.h"
#include "api/watching/event.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/memory.h"
#include "base/random.h"
#include "storage/state/places.h"
#include "storage/state/session.h"

enum {
    BEATS = 6,            // per timeout, at least
    RENEWALS = 4,         // likewise, of a place that holds
    BEATS_PER_S = 1000,   // of all sessions of this node together, if that is enough
    SILENCE_MS = 5000,    // while it waits
    HEARD_MS = 8000,      // more than that and a beat
    PROOF_MS = 5000,      // that who is first has beyond the time for which he waits
    RETRY_LEAST_MS = 250, // as of other streams
    RETRY_SPREAD_MS = 1750,
    AHEAD_TOLD_MAX = 1000,
    REASON_ARMED = 1 << 16, // beside those of the hub: the wait for changes is over
};

static const uint64_t ns_per_ms = 1000000;

struct place {
    struct request *request; // that the stream answers, and that outlives it
    struct service *service;
    struct place_settings settings;
    struct session_binding bound; // that the session had when this last looked
    enum place_form form;
    uint8_t proof[SESSION_PROOF_BYTES]; // once it is known
    atomic_bool known;
    struct event_writer writer;
    uint64_t spoke_ns;
    uint32_t told_ahead;
    atomic_uint granted_ms; // the timeout that the session has
    atomic_bool holds;      // and the token was written

    struct hub_key session; // of `beats`
    struct hub_wait beats;
    bool beating; // it was added
    struct buffer path;
    struct buffer ahead; // path of what has to change before this one holds; empty: nothing
    struct hub_key keys[2];
    struct hub_wait changes;
    bool armed;          // it was added, and has not woken
    atomic_uint reasons; // why the hub woke it

    atomic_int references;
    pthread_mutex_t lock;  // of these:
    struct stream *stream; // NULL: closed
    bool busy;             // with one of the errands
    struct read_wait renewal;
    struct submission extension;
    uint64_t began_ns;   // the newest renewal that has not failed
    uint64_t renewed_ns; // the newest that was confirmed began then; 0: none
};

static void place_unref(struct place *place)
{
    if (atomic_fetch_sub(&place->references, 1) > 1)
        return;
    buffer_deinit(&place->path);
    buffer_deinit(&place->ahead);
    pthread_mutex_destroy(&place->lock);
    free(place);
}

// ---- Errands -------------------------------------------------------------------------------------

// One at a time, and a renewal not before `after_ns` has passed since the last.
static bool set_out(struct place *place, uint64_t after_ns)
{
    uint64_t now_ns = clock_monotonic_ns();

    pthread_mutex_lock(&place->lock);
    bool goes = !place->busy && now_ns - place->began_ns >= after_ns;
    if (goes) {
        place->busy = true;
        place->began_ns = now_ns;
    }
    pthread_mutex_unlock(&place->lock);
    if (goes)
        atomic_fetch_add(&place->references, 1);
    return goes;
}

// Who does not hold yet goes on with what it has brought. What has failed is tried again at the next beat.
static void come_back(struct place *place, bool done)
{
    pthread_mutex_lock(&place->lock);
    place->busy = false;
    if (done)
        place->renewed_ns = place->began_ns;
    else
        // Retry at the next heartbeat, or the holder can lose the lock although the majority is
        // back in time. No test: it needs a long timeout and an outage of over a quarter of it.
        place->began_ns = place->renewed_ns;
    if (place->stream != NULL && done && !atomic_load(&place->holds))
        stream_wake(place->stream);
    pthread_mutex_unlock(&place->lock);
    place_unref(place);
}

static void renewed(struct read_wait *wait, enum error error)
{
    come_back(CONTAINER_OF(wait, struct place, renewal), error == ERROR_OK);
}

static void renew(struct place *place, uint64_t after_ns)
{
    const struct backend *backend = &place->service->backend;

    if (!set_out(place, after_ns))
        return;
    uint32_t granted_ms = atomic_load(&place->granted_ms);
    uint64_t within_ns =
        (granted_ms < PLACE_WAITING_MS ? granted_ms : PLACE_WAITING_MS) * ns_per_ms / 3;
    place->renewal = (struct read_wait){.barrier = true,
                                        .renew = place->settings.token,
                                        .deadline_ns = place->began_ns + within_ns,
                                        .complete = renewed};
    backend->read(backend->context, &place->renewal);
}

// Whether there was a session to extend the next look tells. If so it has its full time from then on, as after a renewal.
static void extended(struct submission *submission, enum error error, struct blob *result)
{
    blob_unref(result);
    blob_unref(submission->command);
    come_back(CONTAINER_OF(submission, struct place, extension), error == ERROR_OK);
}

static void extend(struct place *place)
{
    const struct backend *backend = &place->service->backend;
    const struct command command = {.op_count = 1};
    const struct op op = {.type = OP_SESSION_EXTEND,
                          .session = {.id = place->settings.token,
                                      .binding = place->bound,
                                      .timeout_ms = place->settings.timeout_ms}};
    struct buffer encoded = {0};

    if (!set_out(place, 0))
        return;
    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, &op);
    place->extension =
        (struct submission){.command = blob_copy(encoded.data, encoded.length),
                            .received_ns = place->began_ns,
                            .deadline_ns = place->began_ns + PLACE_WAITING_MS * ns_per_ms / 3,
                            .shrinks = true, // it takes no room
                            .complete = extended};
    buffer_deinit(&encoded);
    backend->submit(backend->context, &place->extension);
}

// ---- What the client is told ---------------------------------------------------------------------

static void open_event(struct place *place, const char *kind, uint64_t zxid)
{
    const char *path = (const char *)place->path.data;

    event_open(&place->writer, kind, path, path_parent_length(path, place->path.length), zxid);
}

static void tell_number(struct place *place, const char *kind, const char *key, uint64_t number,
                        uint64_t zxid)
{
    open_event(place, kind, zxid);
    json_key(&place->writer.json, key);
    json_number(&place->writer.json, number);
    event_close(&place->writer, false);
}

static void tell_token(struct place *place, uint64_t zxid)
{
    uint64_t token = place->settings.token;

    if (place->form == PLACE_TEXT)
        buffer_printf(place->writer.into, "%" PRIu64 "\n", token);
    else
        tell_number(place, "held", "token", token, zxid);
}

static void tell_ahead(struct place *place, uint32_t ahead, uint64_t zxid)
{
    if (place->form == PLACE_TEXT || place->told_ahead == ahead)
        return;
    place->told_ahead = ahead;
    tell_number(place, "waiting", "ahead", ahead, zxid);
}

// What is sent again and again, so that whoever is between learns that the client has left.
static void beat(struct place *place)
{
    uint64_t now_ns = clock_monotonic_ns();
    bool holds = atomic_load(&place->holds);

    if ((!holds && now_ns - place->spoke_ns < SILENCE_MS * ns_per_ms) ||
        !place->service->has_room(place->request))
        return;
    place->spoke_ns = now_ns;
    if (place->form == PLACE_TEXT)
        buffer_text(place->writer.into, holds ? "\n" : " ");
    else
        event_comment(&place->writer);
}

// ---- Looking -------------------------------------------------------------------------------------

static const char freed[] = "freed";

struct sight {
    uint64_t zxid;
    const char *lost; // why the place is lost; NULL: it is not
    bool first;
    bool counts; // it waits for any of its line, not for one
    struct place_ahead ahead;
};

// A renewal by PUT binds the session to no stream, which a counter of 0 says: that ends none.
static bool is_replaced(const struct place *place, const struct session_binding *now)
{
    const struct session_binding *own = &place->settings.binding;

    return now->counter != 0 &&
           (now->node != own->node || now->boot != own->boot || now->counter != own->counter);
}

static enum error look_ahead(struct place *place, struct view *view, struct sight *sight)
{
    const char *path = (const char *)place->path.data;
    const char *name = (const char *)memrchr(path, '/', place->path.length) + 1;
    struct place_name own;

    if (!place_name_read(name, place->path.length - (size_t)(name - path), &own))
        return ERROR_CORRUPT;
    uint32_t least = own.sort == PLACE_SLOT ? own.slots : 1;
    uint32_t most = place->form == PLACE_TEXT ? least : AHEAD_TOLD_MAX;
    enum error error = view_place_ahead(view, path, place->path.length, most, &sight->ahead);
    sight->counts = own.sort == PLACE_SLOT;
    sight->first = error == ERROR_OK && place_holds(&own, &sight->ahead);
    return error;
}

static enum error examine(struct place *place, struct view *view, struct sight *sight)
{
    struct session_info session;
    struct problem problem = {0}; // the cut tells it
    struct place_info info;

    sight->zxid = view_position(view)->zxid;
    enum error error = access_renew(place->request, view, &problem);
    if (error != ERROR_OK)
        return error;
    error = view_session(view, place->settings.token, &session);
    if (error == ERROR_SESSION_EXPIRED)
        sight->lost = "expired";
    else if (error == ERROR_OK && is_replaced(place, &session.binding))
        sight->lost = "replaced";
    if (error != ERROR_OK || sight->lost != NULL)
        return sight->lost != NULL ? ERROR_OK : error;
    place->bound = session.binding;
    atomic_store(&place->granted_ms, session.timeout_ms);
    if (!atomic_load(&place->known))
        memcpy(place->proof, session.proof, sizeof place->proof);
    atomic_store(&place->known, true);
    error = view_place(view, place->settings.token, &info);
    if (error == ERROR_LOCK_LOST) {
        sight->lost = freed;
        return ERROR_OK;
    }
    if (error != ERROR_OK)
        return error;
    if (place->path.length == 0) // which is borrowed from then on, and never another
        buffer_append(&place->path, info.path, info.path_length);
    return atomic_load(&place->holds) ? ERROR_OK : look_ahead(place, view, sight);
}

static enum error look(struct place *place, struct sight *sight)
{
    struct live *live = place->service->live;
    struct live_view view;

    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return error;
    error = examine(place, view.view, sight);
    live_release(live, &view);
    return error;
}

// ---- Waiting -------------------------------------------------------------------------------------

static uint64_t renewed_until_ns(struct place *place)
{
    pthread_mutex_lock(&place->lock);
    uint64_t renewed_ns = place->renewed_ns;
    pthread_mutex_unlock(&place->lock);
    return renewed_ns + atomic_load(&place->granted_ms) * ns_per_ms * 2 / 3;
}

static void wake(struct place *place, unsigned reasons)
{
    atomic_fetch_or(&place->reasons, reasons);
    stream_wake(place->stream);
}

static void change(struct hub_wait *wait, unsigned reasons)
{
    wake(CONTAINER_OF(wait, struct place, changes),
         (reasons & HUB_DRAINING) | (unsigned)REASON_ARMED);
}

// The path of what keeps it from holding: the next one in front, or all of the line.
static void point_ahead(const struct place *place, const struct sight *sight, struct buffer *ahead)
{
    const char *path = (const char *)place->path.data;

    if (sight->ahead.name_length == 0)
        return;
    buffer_append(ahead, path, path_parent_length(path, place->path.length));
    if (sight->counts)
        return;
    buffer_u8(ahead, '/');
    buffer_append(ahead, sight->ahead.name, sight->ahead.name_length);
}

// Waits for the end of the place itself, of whoever is in front, or of the time.
static enum stream_step await(struct place *place, const struct sight *sight, uint64_t until_ns)
{
    struct hub *hub = place->service->lobby->hub;
    struct buffer ahead = {0};

    point_ahead(place, sight, &ahead);
    bool same = place->armed && buffer_equal(&ahead, &place->ahead);
    if (same) {
        buffer_deinit(&ahead);
        return STREAM_IDLE;
    }
    hub_remove(hub, &place->changes);
    buffer_deinit(&place->ahead);
    place->ahead = ahead;
    place->keys[0] = (struct hub_key){
        .path = (const char *)place->path.data, .length = place->path.length, .kind = HUB_PRESENCE};
    place->keys[1] = (struct hub_key){.path = (const char *)ahead.data,
                                      .length = ahead.length,
                                      .kind = sight->counts ? HUB_CHILDREN : HUB_PRESENCE};
    place->changes = (struct hub_wait){.keys = place->keys,
                                       .key_count = ahead.length > 0 ? 2 : 1,
                                       .deadline_ns = until_ns,
                                       .wake = change};
    enum hub_added added = hub_add(hub, &place->changes, sight->zxid);
    place->armed = added == HUB_ADDED;
    if (place->armed)
        return STREAM_IDLE;
    return added == HUB_LATE ? STREAM_MORE : STREAM_BROKEN;
}

// ---- The stream ----------------------------------------------------------------------------------

static void touch(struct place *place)
{
    const struct backend *backend = &place->service->backend;

    if (atomic_load(&place->known))
        backend->touch(backend->context, place->settings.token, place->proof);
}

// The place is given up, whatever it hangs on.
static void leave(struct place *place)
{
    const struct backend *backend = &place->service->backend;

    backend->depart(backend->context, place->settings.token, &place->bound, 0);
}

static enum stream_step end(struct place *place, const struct sight *sight)
{
    if (place->form != PLACE_TEXT) {
        event_open(&place->writer, "lost", NULL, 0, sight->zxid);
        event_text(&place->writer, "reason", sight->lost);
        event_close(&place->writer, false);
    }
    if (sight->lost == freed)
        leave(place); // its session is left
    return STREAM_END;
}

static enum stream_step wait_turn(struct place *place, const struct sight *sight)
{
    if (clock_monotonic_ns() >= place->settings.give_up_ns) {
        leave(place);
        return STREAM_END;
    }
    tell_ahead(place, sight->ahead.count, sight->zxid);
    return await(place, sight, place->settings.give_up_ns);
}

// Whether a renewal that is not old was confirmed. None begins before the place is first.
static bool has_proof(struct place *place)
{
    uint64_t third_ns = atomic_load(&place->granted_ms) * ns_per_ms / 3;

    pthread_mutex_lock(&place->lock);
    uint64_t renewed_ns = place->renewed_ns;
    pthread_mutex_unlock(&place->lock);
    return renewed_ns > 0 && clock_monotonic_ns() < renewed_ns + third_ns;
}

// It is first. What is missing is asked for, and the next look follows the answer, or the next beat.
static enum stream_step hold(struct place *place, const struct sight *sight)
{
    uint64_t last_ns = place->settings.give_up_ns;

    if (last_ns < UINT64_MAX && clock_monotonic_ns() >= last_ns + PROOF_MS * ns_per_ms) {
        // A client that has reconnected may already hold the lock, so keep its entry. No test: the
        // majority must fail in the millisecond between the reconnect and its renewal.
        if (place->settings.returned)
            return STREAM_BROKEN;
        leave(place);
        return STREAM_END;
    }
    if (atomic_load(&place->granted_ms) < place->settings.timeout_ms) {
        // A client whose machine died while it waited would block the lock for the whole timeout.
        // No test: it needs a machine that loses power.
        if (place->service->is_answered(place->request, HEARD_MS))
            extend(place);
        return STREAM_IDLE;
    }
    if (!has_proof(place)) {
        renew(place, 0);
        return STREAM_IDLE;
    }
    place->service->set_patience(place->request, atomic_load(&place->granted_ms));
    tell_token(place, sight->zxid);
    atomic_store(&place->holds, true);
    return await(place, &(struct sight){.zxid = sight->zxid}, renewed_until_ns(place));
}

static enum stream_step follow(struct place *place)
{
    struct sight sight = {0};
    bool held = atomic_load(&place->holds);

    if (held && clock_monotonic_ns() >= renewed_until_ns(place))
        return STREAM_BROKEN;
    if (look(place, &sight) != ERROR_OK)
        return STREAM_BROKEN;
    if (sight.lost != NULL)
        return end(place, &sight);
    if (held)
        return await(place, &sight, renewed_until_ns(place));
    return sight.first ? hold(place, &sight) : wait_turn(place, &sight);
}

// Here and not in `fill`, whose turn may come late: what was written at the beat before must have arrived by now, or
// something lately; else the network may be down.
static void beat_wakes(struct hub_wait *wait, unsigned reasons)
{
    struct place *place = CONTAINER_OF(wait, struct place, beats);
    struct service *service = place->service;
    uint32_t timeout_ms = atomic_load(&place->granted_ms);

    if ((reasons & HUB_DEADLINE) != 0 && service->is_answered(place->request, timeout_ms / 3)) {
        if (atomic_load(&place->holds))
            renew(place, timeout_ms * ns_per_ms / RENEWALS);
        else
            touch(place);
    }
    wake(place, reasons);
}

// A second, so that a proxy which learns only from what it cannot send that its client has left learns it soon;
// longer where there are thousands.
static uint64_t beat_ns(const struct place *place)
{
    uint32_t timeout_ms = place->settings.timeout_ms;
    uint64_t longest_ns =
        (timeout_ms < PLACE_WAITING_MS ? timeout_ms : PLACE_WAITING_MS) * ns_per_ms / BEATS;
    struct hub_counts counts;

    hub_count(place->service->lobby->hub, &counts);
    uint64_t period_ns = (1 + counts.sessions / BEATS_PER_S) * 1000 * ns_per_ms;
    return period_ns < longest_ns ? period_ns : longest_ns;
}

static bool begin(struct place *place)
{
    uint64_t period_ns = beat_ns(place);

    place->session = (struct hub_key){.path = (const char *)&place->settings.token,
                                      .length = sizeof place->settings.token,
                                      .kind = HUB_SESSION};
    place->beats = (struct hub_wait){.keys = &place->session,
                                     .key_count = 1,
                                     .lasting = true,
                                     .deadline_ns = clock_monotonic_ns() + period_ns,
                                     .period_ns = period_ns,
                                     .wake = beat_wakes};
    place->beating = hub_add_lasting(place->service->lobby->hub, &place->beats);
    if (place->beating && place->form != PLACE_TEXT)
        event_retry(&place->writer, RETRY_LEAST_MS + (unsigned)(random_u64() % RETRY_SPREAD_MS));
    return place->beating;
}

static enum stream_step fill(void *context, struct buffer *into)
{
    struct place *place = context;
    unsigned reasons = atomic_exchange(&place->reasons, 0);
    struct hub_range range;
    uint64_t looked = 0;

    place->writer.into = into;
    if ((reasons & REASON_ARMED) != 0)
        place->armed = false;
    if ((reasons & HUB_DRAINING) != 0 || (!place->beating && !begin(place)))
        return STREAM_BROKEN;
    while (hub_take(place->service->lobby->hub, &place->beats, &looked, &range))
        continue;
    enum stream_step step = follow(place);
    if (step == STREAM_IDLE && (reasons & HUB_DEADLINE) != 0)
        beat(place);
    return step;
}

// A reset that is noticed only because a write fails ends the stream without this: then the timeout runs. It does so, too, where the
// grace is no shorter: the end of a grace asks for no renewals.
static void gone(void *context, bool left)
{
    struct place *place = context;
    const struct place_settings *settings = &place->settings;
    struct service *service = place->service;

    if (!left || atomic_load(&service->lobby->draining))
        return;
    if (settings->grace_ms > 0)
        touch(place);
    if (settings->grace_ms < atomic_load(&place->granted_ms))
        service->backend.depart(service->backend.context, settings->token, &settings->binding,
                                settings->grace_ms);
}

static void close_place(void *context)
{
    struct place *place = context;

    if (place->beating)
        hub_remove(place->service->lobby->hub, &place->beats);
    hub_remove(place->service->lobby->hub, &place->changes);
    pthread_mutex_lock(&place->lock);
    place->stream = NULL;
    pthread_mutex_unlock(&place->lock);
    place_unref(place);
}

static const struct stream_source sources[] = {
    [PLACE_TEXT] = {.content_type = "text/plain; charset=utf-8",
                    .cut = true,
                    .fill = fill,
                    .gone = gone,
                    .close = close_place},
    [PLACE_EVENTS] = {.content_type = "text/event-stream",
                      .cut = true,
                      .fill = fill,
                      .gone = gone,
                      .close = close_place},
    [PLACE_LINES] = {.content_type = "application/x-ndjson",
                     .cut = true,
                     .fill = fill,
                     .gone = gone,
                     .close = close_place},
};

enum place_form place_form_of(const struct request *request)
{
    const char *accept = request->headers.value[HEADER_ACCEPT];

    if (accept_prefers_lines(accept))
        return PLACE_LINES;
    return accept_prefers_events(accept) ? PLACE_EVENTS : PLACE_TEXT;
}

void place_stream_open(struct request *request, const struct place_settings *settings)
{
    struct place *place = memory_zalloc(sizeof *place);
    uint32_t timeout_ms = settings->timeout_ms;

    place->request = request;
    place->service = request->service;
    place->settings = *settings;
    place->form = place_form_of(request);
    place->writer.lines = place->form == PLACE_LINES;
    place->told_ahead = UINT32_MAX;
    place->spoke_ns = clock_monotonic_ns();
    atomic_init(&place->granted_ms, timeout_ms < PLACE_WAITING_MS ? timeout_ms : PLACE_WAITING_MS);
    atomic_init(&place->references, 1);
    pthread_mutex_init(&place->lock, NULL);
    request->service->set_patience(request, atomic_load(&place->granted_ms));
    request->reply.status = 200;
    request->reply.no_store = true;
    request->reply.content_type = sources[place->form].content_type;
    place->stream = stream_new(&sources[place->form], place);
    request->reply.stream = place->stream;
}
