// SPDX-License-Identifier: Apache-2.0
// The stream of an entry in a lock's queue or in a group. It is in one of four states:
//
//   WAITING  Other entries are ahead. The session has a timeout of at most PLACE_WAITING_MS.
//   FIRST    No entry is ahead. The stream raises the timeout to the one the client asked for.
//   PROVING  The session has that timeout. The stream waits until a majority confirms a renewal,
//            because the session may have ended without this node knowing it. A raised timeout
//            counts as such a renewal.
//   HOLDING  The token was sent. If no renewal is confirmed for two thirds of the timeout, the
//            stream is cut, before another client can get the lock.
//
// Each check of the queue chooses one of the first three states. A check after the confirmation
// leads from PROVING to HOLDING, which is final. In every state, the stream ends normally if the
// entry has ended or another stream has taken over. It is cut if the entry may still exist, so that
// the client can reconnect.
//
// The stream belongs to its connection's thread. A renewal completes on another thread, perhaps
// after the stream was closed. Whichever finishes last frees the memory.
#include "api/resources/place_stream.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "api/http/accept.h"
#include "api/resources/tether.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/memory.h"
#include "storage/state/places.h"

enum {
    HEARTBEATS = 6,    // minimum number of heartbeats per timeout
    RENEWALS = 4,      // per timeout, in the state HOLDING
    SILENCE_MS = 5000, // time between the heartbeats sent to a waiting client
    HEARD_MS = 8000,   // SILENCE_MS plus one heartbeat interval, with a margin
    PROOF_MS = 5000,   // how long FIRST and PROVING may last beyond the client's ?wait
    AHEAD_REPORTED_MAX = 1000,
};

static const uint64_t ns_per_ms = 1000000;
static const char freed[] = "freed";

enum place_state { WAITING, FIRST, PROVING, HOLDING };

struct place {
    struct tether tether;
    struct place_settings settings;
    _Atomic enum place_state state;
    struct buffer path;     // the entry's path; set by the first check
    struct place_name name; // the last component of that path
    uint64_t heartbeat_ns;  // when the last heartbeat was written
    uint32_t written_ahead; // `ahead` in the last `waiting` event

    struct buffer blocker; // path that must change before this entry holds; empty: none
    struct hub_key keys[2];
    struct hub_wait changes;
    atomic_bool watching; // `changes` is registered and has not fired

    struct read_wait renewal;
    struct submission extension;
    uint64_t sent_ns;                  // when the renewal in flight began
    atomic_uint_fast64_t confirmed_ns; // when the newest confirmed renewal began; 0: none
    pthread_mutex_t lock;              // protects the fields below
    bool in_flight;                    // `renewal` or `extension` is in flight
    bool closed;
};

static struct place *place_of(struct tether *tether)
{
    return CONTAINER_OF(tether, struct place, tether);
}

static void place_free(struct place *place)
{
    buffer_deinit(&place->path);
    buffer_deinit(&place->blocker);
    pthread_mutex_destroy(&place->lock);
    free(place);
}

static uint64_t timeout_ns(const struct place *place)
{
    return atomic_load(&place->tether.timeout_ms) * ns_per_ms;
}

// ---- Confirmed renewals -------------------------------------------------------------------------

// Returns false if another renewal is in flight.
static bool begin_renewal(struct place *place)
{
    pthread_mutex_lock(&place->lock);
    bool idle = !place->in_flight;
    place->in_flight = true;
    pthread_mutex_unlock(&place->lock);
    if (idle)
        place->sent_ns = clock_monotonic_ns();
    return idle;
}

// A failed renewal leaves `confirmed_ns` unchanged, so the next heartbeat retries it. Without that
// retry, the holder could lose the lock even if the majority returns in time. Not tested: it needs
// a long timeout and an outage of more than a quarter of it.
static void end_renewal(struct place *place, enum error error)
{
    pthread_mutex_lock(&place->lock);
    bool closed = place->closed;
    place->in_flight = false;
    if (error == ERROR_OK && !closed) {
        atomic_store(&place->confirmed_ns, place->sent_ns);
        if (atomic_load(&place->state) != HOLDING)
            stream_wake(place->tether.stream);
    }
    pthread_mutex_unlock(&place->lock);
    if (closed)
        place_free(place);
}

static void renewed(struct read_wait *wait, enum error error)
{
    end_renewal(CONTAINER_OF(wait, struct place, renewal), error);
}

static void renew(struct place *place)
{
    const struct backend *backend = &place->tether.request->service->backend;
    uint64_t within_ns = timeout_ns(place);

    if (!begin_renewal(place))
        return;
    if (within_ns > PLACE_WAITING_MS * ns_per_ms)
        within_ns = PLACE_WAITING_MS * ns_per_ms;
    place->renewal = (struct read_wait){.barrier = true,
                                        .renew = place->settings.token,
                                        .deadline_ns = place->sent_ns + within_ns / 3,
                                        .complete = renewed};
    backend->read(backend->context, &place->renewal);
}

// The next check of the queue shows whether the session still existed. If so, it has its full
// timeout again.
static void extended(struct submission *submission, enum error error, struct blob *result)
{
    blob_unref(result);
    blob_unref(submission->command);
    end_renewal(CONTAINER_OF(submission, struct place, extension), error);
}

static void extend(struct place *place)
{
    const struct backend *backend = &place->tether.request->service->backend;
    const struct op op = {.type = OP_SESSION_EXTEND,
                          .session = {.id = place->settings.token,
                                      .binding = place->tether.current,
                                      .timeout_ms = place->settings.timeout_ms}};

    if (!begin_renewal(place))
        return;
    place->extension =
        (struct submission){.command = submission_encode(&op),
                            .received_ns = place->sent_ns,
                            .deadline_ns = place->sent_ns + PLACE_WAITING_MS * ns_per_ms / 3,
                            .shrinks = true, // needs no space
                            .complete = extended};
    backend->submit(backend->context, &place->extension);
}

// Only a holder needs its renewals confirmed.
static void keep_alive(struct tether *tether)
{
    struct place *place = place_of(tether);
    uint64_t due_ns = atomic_load(&place->confirmed_ns) + timeout_ns(place) / RENEWALS;

    if (atomic_load(&place->state) != HOLDING)
        tether_touch(tether);
    else if (clock_monotonic_ns() >= due_ns)
        renew(place);
}

// Returns whether a renewal that began within the last third of the timeout is confirmed. No
// renewal begins in the state WAITING.
static bool has_proof(const struct place *place, uint64_t confirmed_ns)
{
    return confirmed_ns > 0 && clock_monotonic_ns() < confirmed_ns + timeout_ns(place) / 3;
}

static uint64_t renewed_until_ns(const struct place *place)
{
    return atomic_load(&place->confirmed_ns) + timeout_ns(place) * 2 / 3;
}

// ---- Writing to the client ----------------------------------------------------------------------

static void write_event(struct place *place, const char *kind, const char *key, uint64_t number)
{
    struct event_writer *writer = &place->tether.writer;
    const char *path = (const char *)place->path.data;

    event_open(writer, kind, path, path_parent_length(path, place->path.length),
               place->tether.zxid);
    event_number(writer, key, number);
    event_close(writer, false);
}

static void write_token(struct place *place)
{
    if (place->tether.text)
        buffer_printf(place->tether.writer.into, "%" PRIu64 "\n", place->settings.token);
    else
        write_event(place, "held", "token", place->settings.token);
}

static void write_ahead(struct place *place, uint32_t ahead)
{
    if (place->tether.text || place->written_ahead == ahead)
        return;
    place->written_ahead = ahead;
    write_event(place, "waiting", "ahead", ahead);
}

static void write_lost(struct tether *tether)
{
    if (tether->text)
        return;
    event_open(&tether->writer, "lost", NULL, 0, tether->zxid);
    event_text(&tether->writer, "reason", tether->ended);
    event_close(&tether->writer, false);
}

static void write_heartbeat(struct place *place)
{
    struct tether *tether = &place->tether;
    uint64_t now_ns = clock_monotonic_ns();
    bool holds = atomic_load(&place->state) == HOLDING;

    if ((!holds && now_ns - place->heartbeat_ns < SILENCE_MS * ns_per_ms) ||
        !tether->request->service->has_room(tether->request))
        return;
    place->heartbeat_ns = now_ns;
    if (tether->text)
        buffer_text(tether->writer.into, holds ? "\n" : " ");
    else
        event_comment(&tether->writer);
}

// ---- Checking the queue -------------------------------------------------------------------------

static enum error find_entry(struct place *place, struct view *view)
{
    struct place_info info;

    enum error error = view_place(view, place->settings.token, &info);
    if (error != ERROR_OK || place->path.length > 0)
        return error;
    buffer_append(&place->path, info.path, info.path_length);
    size_t start = path_parent_length(info.path, info.path_length) + 1;
    bool named = place_name_read(info.path + start, info.path_length - start, &place->name);
    return named ? ERROR_OK : ERROR_CORRUPT;
}

static enum error choose_state(struct place *place, struct view *view, struct place_ahead *ahead)
{
    uint32_t least = place->name.sort == PLACE_SLOT ? place->name.slots : 1;
    uint32_t most = place->tether.text ? least : AHEAD_REPORTED_MAX;

    enum error error =
        view_place_ahead(view, (const char *)place->path.data, place->path.length, most, ahead);
    if (error != ERROR_OK)
        return error;
    if (!place_holds(&place->name, ahead))
        atomic_store(&place->state, WAITING);
    else if (atomic_load(&place->tether.timeout_ms) < place->settings.timeout_ms)
        atomic_store(&place->state, FIRST);
    else
        atomic_store(&place->state, PROVING);
    return ERROR_OK;
}

static enum error examine(struct place *place, struct view *view, struct place_ahead *ahead)
{
    struct problem problem = {0}; // never sent: on an error the stream is cut

    enum error error = tether_look(&place->tether, view, &problem);
    if (error != ERROR_OK || place->tether.ended != NULL)
        return error;
    error = find_entry(place, view);
    if (error == ERROR_LOCK_LOST) {
        place->tether.ended = freed;
        return ERROR_OK;
    }
    if (error != ERROR_OK || atomic_load(&place->state) == HOLDING)
        return error;
    return choose_state(place, view, ahead);
}

static enum error check_queue(struct place *place, struct place_ahead *ahead)
{
    struct live *live = place->tether.request->service->live;
    struct live_view view;

    enum error error = live_acquire(live, &view);
    if (error != ERROR_OK)
        return error;
    error = examine(place, view.view, ahead);
    live_release(live, &view);
    return error;
}

// ---- Waiting for changes ------------------------------------------------------------------------

static void changed(struct hub_wait *wait, unsigned reasons)
{
    struct place *place = CONTAINER_OF(wait, struct place, changes);

    (void)reasons;
    atomic_store(&place->watching, false);
    stream_wake(place->tether.stream);
}

// Appends the path to watch: the nearest entry ahead. For a semaphore it is the queue itself,
// because the end of any entry can free a slot.
static void find_blocker(const struct place *place, const struct place_ahead *ahead,
                         struct buffer *blocker)
{
    const char *path = (const char *)place->path.data;

    if (atomic_load(&place->state) == HOLDING)
        return;
    buffer_append(blocker, path, path_parent_length(path, place->path.length));
    if (place->name.sort == PLACE_SLOT)
        return;
    buffer_u8(blocker, '/');
    buffer_append(blocker, ahead->name, ahead->name_length);
}

// Waits until the entry ends, its blocker changes, or `until_ns` is reached.
static enum stream_step await(struct place *place, const struct place_ahead *ahead,
                              uint64_t until_ns)
{
    struct hub *hub = place->tether.request->service->lobby->hub;
    struct buffer blocker = {0};

    find_blocker(place, ahead, &blocker);
    if (atomic_load(&place->watching) && buffer_equal(&blocker, &place->blocker)) {
        buffer_deinit(&blocker);
        return STREAM_IDLE;
    }
    hub_remove(hub, &place->changes);
    buffer_deinit(&place->blocker);
    place->blocker = blocker;
    place->keys[0] = (struct hub_key){
        .path = (const char *)place->path.data, .length = place->path.length, .kind = HUB_PRESENCE};
    place->keys[1] =
        (struct hub_key){.path = (const char *)blocker.data,
                         .length = blocker.length,
                         .kind = place->name.sort == PLACE_SLOT ? HUB_CHILDREN : HUB_PRESENCE};
    place->changes = (struct hub_wait){.keys = place->keys,
                                       .key_count = blocker.length > 0 ? 2 : 1,
                                       .deadline_ns = until_ns,
                                       .wake = changed};
    atomic_store(&place->watching, true); // set first, because the wait can fire immediately
    enum hub_added added = hub_add(hub, &place->changes, place->tether.zxid);
    if (added == HUB_ADDED)
        return STREAM_IDLE;
    atomic_store(&place->watching, false);
    return added == HUB_LATE ? STREAM_MORE : STREAM_BROKEN;
}

// ---- The stream ---------------------------------------------------------------------------------

// Ends the session, even if a renewal by PUT has detached it from this stream.
static enum stream_step leave(struct place *place)
{
    const struct backend *backend = &place->tether.request->service->backend;

    backend->depart(backend->context, place->settings.token, &place->tether.current, 0);
    return STREAM_END;
}

// Acts on the current state. The next check follows a change, a confirmation or a heartbeat.
// `confirmed_ns` must be read before the check, because a renewal is confirmed even if the session
// has ended, and only a later check shows that.
static enum stream_step advance(struct place *place, const struct place_ahead *ahead,
                                uint64_t confirmed_ns)
{
    struct request *request = place->tether.request;
    enum place_state state = atomic_load(&place->state);
    uint64_t now_ns = clock_monotonic_ns(), give_up_ns = place->settings.give_up_ns;

    if (state == HOLDING)
        return await(place, ahead, renewed_until_ns(place));
    if (state == WAITING) {
        if (now_ns >= give_up_ns)
            return leave(place);
        write_ahead(place, ahead->count);
        return await(place, ahead, give_up_ns);
    }
    // A client that has reconnected may already hold the lock, so keep its entry. Not tested: the
    // majority would have to fail in the millisecond between the reconnect and its renewal.
    if (give_up_ns < UINT64_MAX && now_ns >= give_up_ns + PROOF_MS * ns_per_ms)
        return place->settings.reconnected ? STREAM_BROKEN : leave(place);
    if (state == FIRST) {
        // Raise the timeout only if the client's machine still answers. A dead one would block the
        // lock for the whole timeout. Not tested: it needs a machine that loses power.
        if (request->service->is_acknowledged(request, HEARD_MS))
            extend(place);
        return STREAM_IDLE;
    }
    if (!has_proof(place, confirmed_ns)) {
        renew(place);
        return STREAM_IDLE;
    }
    request->service->set_ack_timeout(request, atomic_load(&place->tether.timeout_ms));
    write_token(place);
    atomic_store(&place->state, HOLDING);
    return await(place, ahead, renewed_until_ns(place));
}

static enum stream_step fill(void *context, struct buffer *into)
{
    struct tether *tether = context;
    struct place *place = place_of(tether);
    bool held = atomic_load(&place->state) == HOLDING;
    struct place_ahead ahead;

    if (!tether_resume(tether, into))
        return STREAM_BROKEN;
    if (held && clock_monotonic_ns() >= renewed_until_ns(place))
        return STREAM_BROKEN;
    uint64_t confirmed_ns = atomic_load(&place->confirmed_ns);
    if (check_queue(place, &ahead) != ERROR_OK)
        return STREAM_BROKEN;
    if (tether->ended != NULL) {
        write_lost(tether);
        return tether->ended == freed ? leave(place) : STREAM_END;
    }
    enum stream_step step = advance(place, &ahead, confirmed_ns);
    if (step == STREAM_IDLE && tether->heartbeat_due)
        write_heartbeat(place);
    return step;
}

// The grace period applies only if it is shorter than the timeout. Otherwise the timeout ends the
// session, and it takes renewals into account.
static void gone(void *context, bool left)
{
    struct tether *tether = context;

    tether_gone(tether, left, tether->grace_ms < atomic_load(&tether->timeout_ms));
}

static void close_stream(void *context)
{
    struct place *place = place_of(context);

    tether_close(&place->tether);
    hub_remove(place->tether.request->service->lobby->hub, &place->changes);
    pthread_mutex_lock(&place->lock);
    bool in_flight = place->in_flight;
    place->closed = true;
    pthread_mutex_unlock(&place->lock);
    if (!in_flight)
        place_free(place);
}

static const struct stream_source source = {
    .cut = true, .fill = fill, .gone = gone, .close = close_stream};

void place_stream_open(struct request *request, const struct place_settings *settings)
{
    const char *accept = request->headers.value[HEADER_ACCEPT];
    struct place *place = memory_zalloc(sizeof *place);
    uint32_t timeout_ms = settings->timeout_ms;

    place->tether =
        (struct tether){.request = request,
                        .session = settings->token,
                        .binding = settings->binding,
                        .grace_ms = settings->grace_ms,
                        .timeout_ms = timeout_ms < PLACE_WAITING_MS ? timeout_ms : PLACE_WAITING_MS,
                        .heartbeats = HEARTBEATS,
                        .text = !accept_prefers_lines(accept) && !accept_prefers_events(accept),
                        .renew = keep_alive};
    place->settings = *settings;
    place->written_ahead = UINT32_MAX;
    place->heartbeat_ns = clock_monotonic_ns();
    pthread_mutex_init(&place->lock, NULL);
    request->reply.no_store = true;
    tether_open(&place->tether, &source);
}
