// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/place.h"

#include <inttypes.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/random.h"
#include "cli/json.h"
#include "cli/target.h"

enum {
    SILENCE_MS = 12000, // the stream sends a line every 5 s while waiting, then every second
    HEARTBEAT_WINDOW_MS =
        10000, // a member gets six heartbeats in this time, or in a shorter timeout
    PAUSE_MS = 100,
    REFUSED_MS = 30000,    // a member's pause after a permanent refusal
    WAIT_MAX_MS = 3600000, // the longest wait that the service accepts
    POLL_MS = 30000,
    DURATION_MAX = 999999999, // the API accepts nine digits
    CHECK_INTERVAL_S = 1,     // longest single wait; its clock stops while the machine sleeps
    PROOFS = 3,               // proofs per timeout
    NODE_PART = 6, // a node gets 1/6 of the timeout, to leave time for others if it hangs
};
#define MS_NS 1000000ull

enum existence { ENTRY_UNKNOWN, ENTRY_EXISTS, ENTRY_ENDED };

struct place {
    struct call *call;
    const struct place_spec *spec;
    pthread_t owner; // the thread that gets PLACE_SIGNAL
    pthread_t line, prover;
    struct client *stream, proofs, own; // for the threads `line`, `prover` and `owner`
    char key[KEY_MAX]; // Idempotency-Key, which finds the same entry after a reconnect
    struct buffer target;
    struct buffer piece; // the incomplete last line of the stream
    struct reply reply;  // the stream's reply
    uint64_t stray;      // token of a second entry that a holder created by accident; 0: none
    bool displaced;      // this holder cannot reopen its stream
    bool proving;
    bool entered;      // the service has accepted the entry
    uint64_t heard_ns; // when the last stream ended; for `lock` also an attempt without a reply
    // With keep_ms: the ttl first started before `taken_ns`, and last started after `ttl_ns`.
    uint64_t ttl_ns, taken_ns;
    bool renewed; // the ttl may have been restarted
    enum status failure;
    bool waiting_reported; // report_waiting has run
    bool replaced;         // a delayed request of this process has replaced the stream
    sem_t left;            // wakes both threads
    atomic_bool leaving;
    atomic_bool asked; // a kept lock was requested, and not refused
    atomic_uint state; // enum place_state
    _Atomic uint64_t token;
    _Atomic uint64_t *proven_ns; // when the last proof was requested; in shared memory
};

enum place_state place_state(const struct place *place)
{
    return (enum place_state)atomic_load(&place->state);
}

uint64_t place_token(const struct place *place)
{
    return atomic_load(&place->token);
}

// Reads the clock last. Otherwise a concurrent proof could be later than the time that was read.
uint64_t place_proof_age_ns(const struct place *place)
{
    uint64_t proven_ns = atomic_load(place->proven_ns);

    return clock_monotonic_ns() - proven_ns;
}

int place_socket(const struct place *place)
{
    return place->spec->keep_ms != 0 ? -1 : exchange_socket(place->stream->exchange);
}

struct client *place_client(struct place *place)
{
    return &place->own;
}

enum status place_failure(const struct place *place)
{
    return place->failure;
}

bool place_may_be_kept(const struct place *place)
{
    return atomic_load(&place->asked);
}

static void change_state(struct place *place, enum place_state state)
{
    atomic_store(&place->state, state);
    pthread_kill(place->owner, PLACE_SIGNAL);
}

// Moves a held entry to PLACE_LOST, and a waiting one to the state `before`.
static void end_place(struct place *place, enum place_state before)
{
    enum place_state now = place_state(place);

    if (now == PLACE_WAITS || now == PLACE_HELD)
        change_state(place, now == PLACE_HELD ? PLACE_LOST : before);
}

static bool is_over(const struct place *place)
{
    enum place_state state = place_state(place);

    return atomic_load(&place->leaving) ||
           (!place->spec->member && state != PLACE_WAITS && state != PLACE_HELD);
}

static void name_entries(const struct place *place, struct buffer *target)
{
    target_path(target, place->spec->member ? "/v1/groups" : "/v1/locks", place->spec->path);
}

// Returns ERROR_COUNT if the reply is not a problem object of the service, such as a proxy's error
// page.
static enum error error_of(const struct reply *reply)
{
    return error_by_slug(problem_slug(reply).text);
}

// Checks the body, because only the service knows whether an entry exists: the status alone may
// come from a proxy.
static enum existence read_existence(const struct reply *reply, uint64_t token)
{
    struct json_object *entry = json_read(reply->body.data, reply->body.length);
    bool shown = reply->status == 200 && (uint64_t)json_number(entry, "token") == token;
    enum error error = error_of(reply);

    json_object_put(entry);
    if (error == ERROR_LOCK_LOST || error == ERROR_SESSION_EXPIRED || error == ERROR_NO_NODE)
        return ENTRY_ENDED;
    return shown ? ENTRY_EXISTS : ENTRY_UNKNOWN;
}

// Sends a request about the entry with this token.
static enum existence ask(struct place *place, struct client *client, const char *method,
                          uint64_t token)
{
    struct buffer target = {0};
    struct reply reply = {0};

    name_entries(place, &target);
    buffer_printf(&target, "?token=%" PRIu64, token);
    const struct request request = {.method = method,
                                    .target = target_text(&target),
                                    .body = strcmp(method, "PUT") == 0 ? "" : NULL};
    client_send(client, &request, &reply);
    bool deleted = reply.status == 204 && strcmp(method, "DELETE") == 0;
    enum existence existence = deleted ? ENTRY_ENDED : read_existence(&reply, token);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return existence;
}

static void remove_stray(struct place *place, struct client *client)
{
    if (place->stray != 0 && ask(place, client, "DELETE", place->stray) == ENTRY_ENDED)
        place->stray = 0;
}

// ---- Proofs -------------------------------------------------------------------------------------

static void wait_to_leave(struct place *place, uint64_t ns)
{
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);
    ns = (ns < CHECK_INTERVAL_S * 1000 * MS_NS ? ns : CHECK_INTERVAL_S * 1000 * MS_NS) +
         (uint64_t)until.tv_nsec;
    until.tv_sec += (time_t)(ns / 1000000000u);
    until.tv_nsec = (long)(ns % 1000000000u);
    sem_clockwait(&place->left, CLOCK_MONOTONIC, &until);
}

static void pause_for(struct place *place, int64_t ms)
{
    uint64_t now = clock_monotonic_ns(), until_ns = now + (uint64_t)ms * MS_NS;

    for (; now < until_ns && !is_over(place); now = clock_monotonic_ns())
        wait_to_leave(place, until_ns - now);
}

// Confirms that the entry exists. Returns PLACE_HELD, PLACE_LOST, or PLACE_WAITS if that is
// unknown. A proof is valid for the whole timeout, counted from when its request was sent. A
// renewal would restart the whole ttl of a kept lock, so such a lock is only read while its ttl
// covers the timeout.
static enum place_state prove(struct place *place)
{
    const struct place_spec *spec = place->spec;
    uint64_t sent_ns = clock_monotonic_ns();
    bool renews = spec->keep_ms == 0 ||
                  sent_ns - place->ttl_ns >= (uint64_t)(spec->keep_ms - spec->timeout_ms) * MS_NS;

    place->renewed |= renews;
    enum existence existence =
        ask(place, &place->proofs, renews ? "PUT" : "GET", place_token(place));
    if (existence == ENTRY_EXISTS) {
        if (renews)
            place->ttl_ns = sent_ns;
        atomic_store(place->proven_ns, sent_ns);
        return PLACE_HELD;
    }
    if (existence == ENTRY_ENDED)
        return PLACE_LOST;
    wait_to_leave(place, PAUSE_MS * MS_NS); // avoids a busy loop if requests fail immediately
    return PLACE_WAITS;
}

static void *run_prover(void *context)
{
    struct place *place = context;
    const uint64_t period_ns = (uint64_t)place->spec->timeout_ms * MS_NS / PROOFS;

    while (!atomic_load(&place->leaving)) {
        uint64_t age_ns = place_proof_age_ns(place);
        if (age_ns < period_ns)
            wait_to_leave(place, period_ns - age_ns);
        else if (prove(place) == PLACE_LOST)
            break;
    }
    if (!atomic_load(&place->leaving))
        end_place(place, PLACE_LOST);
    return NULL;
}

// ---- The entry's stream -------------------------------------------------------------------------

// The lock counts as held only after a first proof, so that the command starts with a full timeout.
static void take_hold(struct place *place, uint64_t token)
{
    if (place_state(place) != PLACE_WAITS)
        return;
    uint64_t until_ns = clock_monotonic_ns() + (uint64_t)place->spec->timeout_ms * MS_NS;
    enum place_state proven;

    atomic_store(&place->token, token);
    do
        proven = prove(place);
    while (proven == PLACE_WAITS && !atomic_load(&place->leaving) &&
           clock_monotonic_ns() < until_ns);
    if (proven != PLACE_HELD) {
        end_place(place, PLACE_LOST);
        return;
    }
    place->proving = pthread_create(&place->prover, NULL, run_prover, place) == 0;
    change_state(place, place->proving ? PLACE_HELD : PLACE_FAILED);
}

// Prints this only once, and only at a terminal, because cron would mail it.
static void report_waiting(struct place *place)
{
    if (!place->waiting_reported && isatty(STDERR_FILENO) == 1)
        fprintf(stderr, "curlew: waiting for %s; `curlew who %s` shows who holds it\n",
                place->spec->path, place->spec->path);
    place->waiting_reported = true;
}

static void take_event(struct place *place, struct json_object *event)
{
    const char *kind = json_text(event, "event");
    uint64_t token = (uint64_t)json_number(event, "token");
    bool held = strcmp(kind, "held") == 0, lost = strcmp(kind, "lost") == 0;

    if (lost && strcmp(json_text(event, "reason"), "replaced") == 0) {
        place->replaced = true;
    } else if (place->spec->member) {
        if (held) {
            atomic_store(&place->token, token);
            change_state(place, PLACE_HELD);
        }
    } else if (held) {
        take_hold(place, token);
    } else if (lost) {
        end_place(place, PLACE_TAKEN);
    } else if (strcmp(kind, "waiting") == 0) {
        report_waiting(place);
    }
}

static bool holds_lock(const struct place *place)
{
    return !place->spec->member && place_state(place) == PLACE_HELD;
}

// Records the token of the stream's entry. Idempotency-Keys are per user, so reconnecting as
// another user creates a second entry. A holder must keep its first entry; the result is then
// false. Other clients continue with the second entry, and the first one expires.
static bool accept_entry(struct place *place)
{
    uint64_t token = strtoull(place->reply.zxid, NULL, 10);

    if (token == 0 || token == place_token(place))
        return true;
    if (holds_lock(place))
        place->stray = token;
    else
        atomic_store(&place->token, token);
    return place->stray == 0;
}

static bool take_bytes(void *context, const void *data, size_t length)
{
    struct place *place = context;
    const char *bytes = data;

    if (place->spec->outage != NULL)
        outage_end(place->spec->outage);
    if (!accept_entry(place))
        return false;
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] != '\n') {
            buffer_u8(&place->piece, (uint8_t)bytes[i]);
            continue;
        }
        struct json_object *event = json_read(place->piece.data, place->piece.length);
        take_event(place, event);
        json_object_put(event);
        buffer_clear(&place->piece);
    }
    return !atomic_load(&place->leaving);
}

static void make_key(struct place *place)
{
    snprintf(place->key, KEY_MAX, "%016" PRIx64 "%016" PRIx64, random_u64(), random_u64());
}

static bool is_denied(const struct reply *reply)
{
    return reply->status == 401 || reply->status == 403;
}

// Returns whether the cluster is unreachable or busy. A proxy's refusal counts only once the entry
// exists; at the start it more likely means a wrong URL.
static bool is_trouble(const struct place *place, const struct reply *reply)
{
    return reply->status < 400 || reply->status >= 500 || reply->status == 408 ||
           reply->status == 429 ||
           (place->entered && !is_denied(reply) && error_of(reply) == ERROR_COUNT);
}

// Returns the pause before the next request in milliseconds, or -1 to stop retrying.
static int64_t pause_after(struct place *place, const struct reply *reply)
{
    const struct place_spec *spec = place->spec;
    uint64_t silent_ms = (clock_monotonic_ns() - place->heard_ns) / MS_NS;
    bool trouble = is_trouble(place, reply);

    if (spec->outage == NULL) {
        // For a holder, only the proofs decide. A waiting client has the time of --wait to get a
        // new access token.
        bool keeps_trying =
            place_state(place) == PLACE_HELD || silent_ms < place->own.options.wait_ms;
        return place->entered && (trouble || (is_denied(reply) && keeps_trying)) ? PAUSE_MS : -1;
    }
    // If a 401 is already being retried, it must not become final when --wait expires.
    bool awaits_token = reply->status == 401 && spec->outage->pause_ms != 0;
    spec->outage->answered |=
        spec->always_retry && !reply->misconfigured && (trouble || awaits_token);
    int64_t pause_ms = outage_pause_ms(spec->outage, place->call, reply);
    // If the entry may still exist, reconnect well within its timeout. That timeout restarts when
    // the cluster is back.
    int64_t most_ms =
        (spec->timeout_ms < HEARTBEAT_WINDOW_MS ? spec->timeout_ms : HEARTBEAT_WINDOW_MS) / 4;
    bool may_exist = place->entered && (trouble || silent_ms < (uint64_t)spec->timeout_ms);
    return may_exist && pause_ms > most_ms ? most_ms : pause_ms;
}

static int64_t handle_failure(struct place *place, const struct request *request,
                              const struct reply *reply)
{
    int64_t pause_ms = pause_after(place, reply);

    if (pause_ms >= 0)
        return pause_ms;
    if (holds_lock(place)) {
        place->displaced = true;
        return 0;
    }
    enum status status = call_fail(place->call, request, reply);
    if (place->failure == STATUS_DONE)
        place->failure = status;
    if (!place->spec->member) {
        end_place(place, PLACE_FAILED);
        return 0;
    }
    if (!place->entered)
        change_state(place, PLACE_FAILED);
    make_key(place); // the refusal may be stored under the old key
    return REFUSED_MS;
}

// Handles the end of the stream, and returns the pause before the next request. A reply that ends
// normally means that the entry has ended, but a holder trusts only an event or a proof. Only this
// process knows the key, so a connection that has replaced this one is its own earlier request,
// which a node has read late.
static int64_t handle_stream_end(struct place *place, const struct request *request,
                                 const struct reply *reply)
{
    bool comes_back =
        place->replaced || (reply->status == 200 && (!reply->whole || holds_lock(place)));
    bool ended = reply->status >= 200 && reply->status < 300;

    place->replaced = false;
    place->displaced = place->stray != 0;
    if (is_over(place) || comes_back || place->displaced)
        return PAUSE_MS;
    if (ended && place->spec->member) {
        notify("the entry in %s has ended; joining again", place->spec->path);
        make_key(place);
    } else if (ended || error_of(reply) == ERROR_LOCK_HELD) {
        place->displaced = holds_lock(place); // the reply may be about another entry
        if (!place->displaced)
            end_place(place, PLACE_TAKEN);
    } else {
        return handle_failure(place, request, reply);
    }
    return PAUSE_MS;
}

// Builds the request that creates the entry. Repeating it finds the same entry.
static struct request make_request(struct place *place)
{
    const struct place_spec *spec = place->spec;
    struct request request = {.method = "POST",
                              .target = target_text(&place->target),
                              .body = spec->value,
                              .length = strlen(spec->value),
                              .key = place->key};

    if (spec->keep_ms != 0)
        return request;
    request.headers[0] = "Accept: application/x-ndjson";
    request.sink = take_bytes;
    request.context = place;
    request.prompt = true;
    // Only the stream renews a member, so it must leave a hanging node within its timeout.
    request.silence_ms = !spec->member                            ? SILENCE_MS
                         : spec->timeout_ms < HEARTBEAT_WINDOW_MS ? (unsigned)spec->timeout_ms / 2
                                                                  : HEARTBEAT_WINDOW_MS / 2;
    return request;
}

// Watches the entry of a holder without a stream. The proofs keep the lock, but a long poll notices
// its removal much sooner.
static void poll_entry(struct place *place)
{
    uint64_t since = place_token(place);
    struct buffer target = {0};
    struct reply reply = {0};
    bool unsure = place->displaced;

    while (!is_over(place)) {
        remove_stray(place, place->stream);
        enum existence existence =
            unsure ? ask(place, place->stream, "GET", place_token(place)) : ENTRY_EXISTS;
        if (existence == ENTRY_ENDED)
            end_place(place, PLACE_LOST);
        if (existence != ENTRY_EXISTS) {
            pause_for(place, CHECK_INTERVAL_S * 1000);
            continue;
        }
        buffer_clear(&target);
        name_entries(place, &target);
        buffer_printf(&target, "?raw&wait=%dms&since=%" PRIu64, POLL_MS, since);
        const struct request request = {
            .method = "GET", .target = target_text(&target), .silence_ms = POLL_MS + SILENCE_MS};
        bool answered = client_send(place->stream, &request, &reply);
        if (answered)
            since = strtoull(reply.zxid, NULL, 10);
        unsure = reply.status == 200;
        pause_for(place, answered ? PAUSE_MS : CHECK_INTERVAL_S * 1000);
    }
    reply_deinit(&reply);
    buffer_deinit(&target);
}

static void *run_stream(void *context)
{
    struct place *place = context;
    const struct request request = make_request(place);
    struct reply *reply = &place->reply;

    while (!is_over(place) && !place->displaced) {
        client_send(place->stream, &request, reply);
        place->entered |= reply->delivered;
        if (reply->delivered || (reply->status == 0 && place->spec->outage == NULL))
            place->heard_ns = clock_monotonic_ns();
        int64_t pause_ms = handle_stream_end(place, &request, reply);
        buffer_clear(&place->piece);
        client_next_node(place->stream);
        pause_for(place, place->displaced ? 0 : pause_ms);
    }
    poll_entry(place);
    return NULL;
}

// ---- Kept locks (--keep) ------------------------------------------------------------------------

// Requests a kept lock; returns false if it is too late. The lock of a machine that started at the
// same time expires after keep_ms. So this process sends requests only in the first half of that
// time, and trusts only a reply that arrives within keep_ms.
static bool ask_for_kept(struct place *place, const struct request *request)
{
    const uint64_t began_ns = place->call->began_ns, keep_ms = (uint64_t)place->spec->keep_ms;
    unsigned *wait_ms = &place->stream->options.wait_ms;

    place->ttl_ns = clock_monotonic_ns();
    uint64_t used_ms = (place->ttl_ns - began_ns) / MS_NS;
    if (used_ms >= keep_ms / 2)
        return false;
    if (*wait_ms > keep_ms / 2 - used_ms)
        *wait_ms = (unsigned)(keep_ms / 2 - used_ms);
    atomic_store(&place->asked, true);
    bool good = client_send(place->stream, request, &place->reply);
    atomic_store(&place->asked,
                 place->reply.status / 100 == 2 ||
                     problem_status(place->stream, request, &place->reply) == STATUS_UNKNOWN);
    *wait_ms = place->own.options.wait_ms;
    place->taken_ns = clock_monotonic_ns();
    return !good || place->taken_ns - began_ns < keep_ms * MS_NS;
}

static void *take_kept(void *context)
{
    struct place *place = context;
    const struct request request = make_request(place);
    const struct reply *reply = &place->reply;

    if (!ask_for_kept(place, &request)) {
        notify("too much of --keep has passed: another machine may have run the job");
        end_place(place, PLACE_FAILED);
    } else if (reply->status == 200 && reply->whole) {
        take_hold(place, strtoull((const char *)reply->body.data, NULL, 10));
    } else if (reply->status / 100 == 2) {
        end_place(place, PLACE_LOST);
    } else if (error_of(reply) == ERROR_LOCK_HELD) {
        end_place(place, PLACE_TAKEN);
    } else {
        handle_failure(place, &request, reply);
    }
    poll_entry(place);
    return NULL;
}

// ---- Taking and leaving -------------------------------------------------------------------------

static void add_duration(struct place *place, const char *name, int64_t ms)
{
    bool fits = ms <= DURATION_MAX;

    buffer_printf(&place->target, "%s=%" PRId64 "%s", name, fits ? ms : (ms + 999) / 1000,
                  fits ? "ms" : "s");
}

// A proof must be valid for the whole timeout even if a proxy has closed the connection, so a lock
// has a grace period. A member has none, so that it disappears as soon as this process ends.
static void make_target(struct place *place)
{
    const struct place_spec *spec = place->spec;

    name_entries(place, &place->target);
    if (spec->keep_ms != 0) {
        add_duration(place, "?ttl", spec->keep_ms);
    } else {
        add_duration(place, "?timeout", spec->timeout_ms);
        add_duration(place, "&grace", spec->member ? 0 : spec->timeout_ms);
        if (spec->wait_ms >= 0)
            add_duration(place, "&wait", spec->wait_ms < WAIT_MAX_MS ? spec->wait_ms : WAIT_MAX_MS);
    }
    if (spec->slots != PLACE_ALONE)
        buffer_printf(&place->target, "&slots=%" PRId64, spec->slots);
    if (spec->shared)
        buffer_text(&place->target, "&shared");
}

static _Noreturn void die(const char *what)
{
    fprintf(stderr, "curlew: cannot create %s\n", what);
    _exit(STATUS_UNAVAILABLE);
}

struct place *place_take(struct call *call, const struct place_spec *spec)
{
    struct place *place = memory_zalloc(sizeof *place);
    struct client_options quiet = call->client.options;

    place->proven_ns = mmap(NULL, sizeof *place->proven_ns, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (place->proven_ns == MAP_FAILED)
        die("shared memory");
    place->call = call;
    place->spec = spec;
    place->owner = pthread_self();
    sem_init(&place->left, 0, 0);
    make_key(place);
    make_target(place);
    // The stream uses call->client, because call_fail reports the state of that client. The
    // caller's client moves to `own`.
    place->own = call->client;
    place->stream = &call->client;
    quiet.stop = &place->leaving;
    client_init(place->stream, &call->settings, &quiet);
    quiet.show_requests = false;
    quiet.wait_ms = (unsigned)(spec->timeout_ms / PROOFS);
    quiet.node_ms = (unsigned)(spec->timeout_ms / NODE_PART);
    quiet.retry_connect = true;
    client_init(&place->proofs, &call->settings, &quiet);
    place->stream->at = place->proofs.at = place->own.at;
    if (pthread_create(&place->line, NULL, spec->keep_ms != 0 ? take_kept : run_stream, place) != 0)
        die("a thread");
    return place;
}

static bool stop_reading(void *context, const void *data, size_t length)
{
    (void)context, (void)data, (void)length;
    return false;
}

// Returns the token of an entry whose first reply has not arrived, or 0. It repeats the request,
// whose X-Zxid is the token.
static uint64_t find_token(struct place *place)
{
    struct request request = make_request(place);
    struct reply reply = {0};

    request.sink = stop_reading;
    client_send(&place->own, &request, &reply);
    uint64_t token = reply.status == 200 ? strtoull(reply.zxid, NULL, 10) : 0;
    reply_deinit(&reply);
    return token;
}

static void release_entry(struct place *place)
{
    if (place_token(place) == 0)
        return;
    if (ask(place, &place->own, "DELETE", place_token(place)) != ENTRY_ENDED &&
        !place->spec->member)
        notify("could not release the lock; it expires after %s",
               place->spec->keep_ms != 0 ? "the time of --keep" : "its timeout");
}

// A renewal has extended the ttl, so wait until the entry would have expired, and delete it.
static void end_kept(struct place *place)
{
    const struct timespec look = {.tv_nsec = PAUSE_MS * (long)MS_NS};

    while (clock_monotonic_ns() - place->taken_ns < (uint64_t)place->spec->keep_ms * MS_NS)
        nanosleep(&look, NULL);
    release_entry(place);
}

void place_leave(struct place *place, bool reached)
{
    enum place_state state = place_state(place);
    bool kept = place->spec->keep_ms != 0, member = place->spec->member;

    atomic_store(&place->leaving, true);
    sem_post(&place->left);
    sem_post(&place->left);
    // This ends the poll of a kept lock, and removes a member even if the next request hangs.
    if (kept || member)
        shutdown(exchange_socket(place->stream->exchange), SHUT_RDWR);
    else if (reached && state == PLACE_WAITS && place_token(place) == 0)
        atomic_store(&place->token, find_token(place));
    if (reached && !kept && (state == PLACE_WAITS || state == PLACE_HELD))
        release_entry(place);
    pthread_join(place->line, NULL); // first, because it may still start the prover
    if (place->proving)
        pthread_join(place->prover, NULL);
    if (kept && place->renewed && place_state(place) == PLACE_HELD)
        end_kept(place);
    if (reached)
        remove_stray(place, &place->own);
    reply_deinit(&place->reply);
    client_deinit(place->stream);
    place->call->client = place->own;
    client_deinit(&place->proofs);
    buffer_deinit(&place->target);
    buffer_deinit(&place->piece);
    sem_destroy(&place->left);
    munmap(place->proven_ns, sizeof *place->proven_ns);
    free(place);
}
