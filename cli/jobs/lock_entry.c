// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/lock_entry.h"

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
#include "cli/text/json.h"
#include "cli/client/target.h"

enum {
    SILENCE_MS = 12000, // the stream sends a line about every 5 s while waiting, then more often
    HEARTBEAT_WINDOW_MS =
        10000, // a member gets at least six heartbeats in this time, or in a shorter timeout
    PAUSE_MS = 100,
    REFUSED_MS = 30000,    // a member's pause after a permanent refusal
    WAIT_MAX_MS = 3600000, // the longest wait that the service accepts
    POLL_MS = 30000,
    DURATION_MAX = 999999999, // the API accepts nine digits
    CHECK_INTERVAL_S = 1,     // longest single wait; its clock stops while the machine sleeps
    PROOFS = 3,               // proofs per timeout
    NODE_PART = 6, // a node gets 1/6 of the timeout, to leave time for others if it hangs
    // With one address, the shortest attempts get these parts of the timeout. A stream gets more,
    // because closing it may end the entry.
    PROOF_PART = 50,
    STREAM_PART = 12,
    ROUND_TRIPS = 4, // a new connection with TLS needs as many for its first reply
};
#define MS_NS 1000000ull

enum existence { ENTRY_UNKNOWN, ENTRY_EXISTS, ENTRY_ENDED };

struct lock_entry {
    struct call *call;
    const struct lock_entry_spec *spec;
    pthread_t owner; // the thread that gets LOCK_ENTRY_SIGNAL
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
    bool in_doubt;     // a request without a reply may have created the entry
    uint64_t began_ns; // before the first request
    uint64_t heard_ns; // when the last stream ended; for `lock` also an attempt without a reply
    // With keep_ms: the ttl first started before `taken_ns`, and last started after `ttl_ns`.
    uint64_t ttl_ns, taken_ns;
    bool renewed;      // the ttl may have been restarted
    unsigned short_ms; // limit for the first attempts of a proof; 0: none yet
    enum status failure;
    bool waiting_reported; // report_waiting has run
    bool replaced;         // a delayed request of this process has replaced the stream
    bool lost;             // the stream has reported the end of the entry
    sem_t left;            // wakes both threads
    atomic_bool leaving;
    atomic_bool waits_again;
    atomic_bool asked; // a kept lock was requested, and not refused
    atomic_uint state; // enum lock_entry_state
    _Atomic uint64_t token;
    _Atomic uint64_t *proven_ns; // when the last proof was requested; in shared memory
};

enum lock_entry_state lock_entry_state(const struct lock_entry *entry)
{
    return (enum lock_entry_state)atomic_load(&entry->state);
}

uint64_t lock_entry_token(const struct lock_entry *entry)
{
    return atomic_load(&entry->token);
}

// Reads the clock last. Otherwise a concurrent proof could be later than the time that was read.
uint64_t lock_entry_proof_age_ns(const struct lock_entry *entry)
{
    uint64_t proven_ns = atomic_load(entry->proven_ns);

    return clock_monotonic_ns() - proven_ns;
}

int lock_entry_socket(const struct lock_entry *entry)
{
    return entry->spec->keep_ms != 0 ? -1 : exchange_socket(entry->stream->exchange);
}

struct client *lock_entry_client(struct lock_entry *entry)
{
    return &entry->own;
}

enum status lock_entry_failure(const struct lock_entry *entry)
{
    return entry->failure;
}

bool lock_entry_may_be_kept(const struct lock_entry *entry)
{
    return atomic_load(&entry->asked);
}

bool lock_entry_waits_again(const struct lock_entry *entry)
{
    return atomic_load(&entry->waits_again);
}

static void change_state(struct lock_entry *entry, enum lock_entry_state state)
{
    atomic_store(&entry->state, state);
    pthread_kill(entry->owner, LOCK_ENTRY_SIGNAL);
}

// Moves a held entry to LOCK_ENTRY_LOST, and a waiting one to the state `before`.
static void end_entry(struct lock_entry *entry, enum lock_entry_state before)
{
    enum lock_entry_state now = lock_entry_state(entry);

    if (now == LOCK_ENTRY_WAITS || now == LOCK_ENTRY_HELD)
        change_state(entry, now == LOCK_ENTRY_HELD ? LOCK_ENTRY_LOST : before);
}

static bool is_over(const struct lock_entry *entry)
{
    enum lock_entry_state state = lock_entry_state(entry);

    return atomic_load(&entry->leaving) ||
           (!entry->spec->member && state != LOCK_ENTRY_WAITS && state != LOCK_ENTRY_HELD);
}

static void name_entries(const struct lock_entry *entry, struct buffer *target)
{
    target_path(target, entry->spec->member ? "/v1/groups" : "/v1/locks", entry->spec->path);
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

// Returns the limit for a short attempt, if the last reply has taken `took_ms`.
static unsigned short_limit(int64_t least_ms, unsigned took_ms)
{
    return (unsigned)(least_ms > PAUSE_MS ? least_ms : PAUSE_MS) + ROUND_TRIPS * took_ms;
}

static int64_t heartbeat_window_ms(const struct lock_entry_spec *spec)
{
    return spec->timeout_ms < HEARTBEAT_WINDOW_MS ? spec->timeout_ms : HEARTBEAT_WINDOW_MS;
}

// Sends a request about the entry with this token.
static enum existence ask(struct lock_entry *entry, struct client *client, const char *method,
                          uint64_t token)
{
    struct buffer target = {0};
    struct reply reply = {0};
    bool is_proof = client == &entry->proofs;

    name_entries(entry, &target);
    buffer_printf(&target, "?token=%" PRIu64, token);
    const struct request request = {.method = method,
                                    .target = target_text(&target),
                                    .body = strcmp(method, "PUT") == 0 ? "" : NULL,
                                    .haste_ms = client->options.node_ms,
                                    .short_ms = is_proof ? entry->short_ms : 0};
    bool answered = client_send(client, &request, &reply);
    if (is_proof && (answered || entry->short_ms == 0))
        entry->short_ms =
            short_limit(entry->spec->timeout_ms / PROOF_PART, answered ? reply.took_ms : 0);
    bool deleted = reply.status == 204 && strcmp(method, "DELETE") == 0;
    enum existence existence = deleted ? ENTRY_ENDED : read_existence(&reply, token);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return existence;
}

static void remove_stray(struct lock_entry *entry, struct client *client)
{
    if (entry->stray != 0 && ask(entry, client, "DELETE", entry->stray) == ENTRY_ENDED)
        entry->stray = 0;
}

// ---- Proofs -------------------------------------------------------------------------------------

static void wait_to_leave(struct lock_entry *entry, uint64_t ns)
{
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);
    ns = (ns < CHECK_INTERVAL_S * 1000 * MS_NS ? ns : CHECK_INTERVAL_S * 1000 * MS_NS) +
         (uint64_t)until.tv_nsec;
    until.tv_sec += (time_t)(ns / 1000000000u);
    until.tv_nsec = (long)(ns % 1000000000u);
    sem_clockwait(&entry->left, CLOCK_MONOTONIC, &until);
}

static void pause_for(struct lock_entry *entry, int64_t ms)
{
    uint64_t now = clock_monotonic_ns(), until_ns = now + (uint64_t)ms * MS_NS;

    for (; now < until_ns && !is_over(entry); now = clock_monotonic_ns())
        wait_to_leave(entry, until_ns - now);
}

// Confirms that the entry exists. Returns LOCK_ENTRY_HELD, LOCK_ENTRY_LOST, or LOCK_ENTRY_WAITS if
// that is unknown. A proof is valid for the whole timeout, counted from when its request was sent.
// A renewal would restart the whole ttl of a kept lock, so such a lock is only read while its ttl
// covers the timeout.
static enum lock_entry_state prove(struct lock_entry *entry)
{
    const struct lock_entry_spec *spec = entry->spec;
    uint64_t sent_ns = clock_monotonic_ns();
    bool renews = spec->keep_ms == 0 ||
                  sent_ns - entry->ttl_ns >= (uint64_t)(spec->keep_ms - spec->timeout_ms) * MS_NS;

    entry->renewed |= renews;
    enum existence existence =
        ask(entry, &entry->proofs, renews ? "PUT" : "GET", lock_entry_token(entry));
    if (existence == ENTRY_EXISTS) {
        if (renews)
            entry->ttl_ns = sent_ns;
        atomic_store(entry->proven_ns, sent_ns);
        return LOCK_ENTRY_HELD;
    }
    if (existence == ENTRY_ENDED)
        return LOCK_ENTRY_LOST;
    wait_to_leave(entry, PAUSE_MS * MS_NS); // avoids a busy loop if requests fail immediately
    return LOCK_ENTRY_WAITS;
}

static void *run_prover(void *context)
{
    struct lock_entry *entry = context;
    const uint64_t period_ns = (uint64_t)entry->spec->timeout_ms * MS_NS / PROOFS;

    while (!atomic_load(&entry->leaving)) {
        uint64_t age_ns = lock_entry_proof_age_ns(entry);
        if (age_ns < period_ns)
            wait_to_leave(entry, period_ns - age_ns);
        else if (prove(entry) == LOCK_ENTRY_LOST)
            break;
    }
    if (!atomic_load(&entry->leaving))
        end_entry(entry, LOCK_ENTRY_LOST);
    return NULL;
}

// ---- The entry's stream -------------------------------------------------------------------------

// The lock counts as held only after a first proof, so that the command starts with a full timeout.
static void take_hold(struct lock_entry *entry, uint64_t token)
{
    if (lock_entry_state(entry) != LOCK_ENTRY_WAITS)
        return;
    uint64_t until_ns = clock_monotonic_ns() + (uint64_t)entry->spec->timeout_ms * MS_NS;
    enum lock_entry_state proven;

    atomic_store(&entry->token, token);
    do
        proven = prove(entry);
    while (proven == LOCK_ENTRY_WAITS && !atomic_load(&entry->leaving) &&
           clock_monotonic_ns() < until_ns);
    if (proven != LOCK_ENTRY_HELD) {
        end_entry(entry, LOCK_ENTRY_LOST);
        return;
    }
    entry->proving = pthread_create(&entry->prover, NULL, run_prover, entry) == 0;
    change_state(entry, entry->proving ? LOCK_ENTRY_HELD : LOCK_ENTRY_FAILED);
}

// Prints this only once, and only at a terminal, because cron would mail it.
static void report_waiting(struct lock_entry *entry)
{
    if (!entry->waiting_reported && isatty(STDERR_FILENO) == 1)
        fprintf(stderr, "curlew: waiting for %s; `curlew who %s` shows who holds it\n",
                entry->spec->path, entry->spec->path);
    entry->waiting_reported = true;
}

static void take_event(struct lock_entry *entry, struct json_object *event)
{
    const char *kind = json_text(event, "event");
    uint64_t token = (uint64_t)json_number(event, "token");
    bool held = strcmp(kind, "held") == 0, lost = strcmp(kind, "lost") == 0;

    entry->lost |= lost;
    if (lost && strcmp(json_text(event, "reason"), "replaced") == 0) {
        entry->replaced = true;
    } else if (entry->spec->member) {
        if (held) {
            atomic_store(&entry->token, token);
            change_state(entry, LOCK_ENTRY_HELD);
        }
    } else if (held) {
        atomic_store(&entry->waits_again, false);
        take_hold(entry, token);
    } else if (lost) {
        end_entry(entry, LOCK_ENTRY_TAKEN);
    } else if (strcmp(kind, "waiting") == 0) {
        atomic_store(&entry->waits_again, entry->entered);
        report_waiting(entry);
    }
}

static bool holds_lock(const struct lock_entry *entry)
{
    return !entry->spec->member && lock_entry_state(entry) == LOCK_ENTRY_HELD;
}

// Records the token of the stream's entry. Idempotency-Keys are per user, so reconnecting as
// another user creates a second entry. A holder must keep its first entry; the result is then
// false. Other clients continue with the second entry, and the first one expires.
static bool accept_entry(struct lock_entry *entry)
{
    uint64_t token = strtoull(entry->reply.zxid, NULL, 10);

    if (token == 0 || token == lock_entry_token(entry))
        return true;
    if (holds_lock(entry))
        entry->stray = token;
    else
        atomic_store(&entry->token, token);
    return entry->stray == 0;
}

static bool take_bytes(void *context, const void *data, size_t length)
{
    struct lock_entry *entry = context;
    const char *bytes = data;

    if (entry->spec->outage != NULL)
        outage_end(entry->spec->outage);
    if (!accept_entry(entry))
        return false;
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] != '\n') {
            buffer_u8(&entry->piece, (uint8_t)bytes[i]);
            continue;
        }
        struct json_object *event = json_read(entry->piece.data, entry->piece.length);
        take_event(entry, event);
        json_object_put(event);
        buffer_clear(&entry->piece);
    }
    return !atomic_load(&entry->leaving);
}

static void make_key(struct lock_entry *entry)
{
    snprintf(entry->key, KEY_MAX, "%016" PRIx64 "%016" PRIx64, random_u64(), random_u64());
}

static bool is_denied(const struct reply *reply)
{
    return reply->status == 401 || reply->status == 403;
}

// Returns whether the cluster is unreachable or busy. A proxy's refusal counts only once the entry
// exists; at the start it more likely means a wrong URL.
static bool is_trouble(const struct lock_entry *entry, const struct reply *reply)
{
    return reply->status < 400 || reply->status >= 500 || reply->status == 408 ||
           reply->status == 429 ||
           (entry->entered && !is_denied(reply) && error_of(reply) == ERROR_COUNT);
}

// Returns the pause before the next request in milliseconds, or -1 to stop retrying.
static int64_t pause_after(struct lock_entry *entry, const struct reply *reply)
{
    const struct lock_entry_spec *spec = entry->spec;
    uint64_t silent_ms = (clock_monotonic_ns() - entry->heard_ns) / MS_NS;
    bool trouble = is_trouble(entry, reply);

    if (spec->outage == NULL) {
        // For a holder, only the proofs decide. A waiting client has the time of --wait to get a
        // new access token.
        bool keeps_trying =
            lock_entry_state(entry) == LOCK_ENTRY_HELD || silent_ms < entry->own.options.wait_ms;
        return entry->entered && (trouble || (is_denied(reply) && keeps_trying)) ? PAUSE_MS : -1;
    }
    // If a 401 is already being retried, it must not become final when --wait expires.
    bool awaits_token = reply->status == 401 && spec->outage->pause_ms != 0;
    spec->outage->answered |=
        spec->always_retry && !reply->misconfigured && (trouble || awaits_token);
    int64_t pause_ms = outage_pause_ms(spec->outage, entry->call, reply);
    // If the entry may still exist, reconnect well within its timeout. That timeout restarts when
    // the cluster is back.
    int64_t most_ms = heartbeat_window_ms(spec) / 4;
    bool may_exist =
        (entry->entered || entry->in_doubt) && (trouble || silent_ms < (uint64_t)spec->timeout_ms);
    return may_exist && pause_ms > most_ms ? most_ms : pause_ms;
}

static int64_t handle_failure(struct lock_entry *entry, const struct request *request,
                              const struct reply *reply)
{
    int64_t pause_ms = pause_after(entry, reply);

    if (pause_ms >= 0)
        return pause_ms;
    if (holds_lock(entry)) {
        entry->displaced = true;
        return 0;
    }
    enum status status = call_fail(entry->call, request, reply);
    if (entry->failure == STATUS_DONE)
        entry->failure = status;
    if (!entry->spec->member) {
        end_entry(entry, LOCK_ENTRY_FAILED);
        return 0;
    }
    if (!entry->entered)
        change_state(entry, LOCK_ENTRY_FAILED);
    make_key(entry); // the refusal may be stored under the old key
    return REFUSED_MS;
}

static int64_t asked_wait_ms(const struct lock_entry_spec *spec)
{
    return spec->wait_ms < WAIT_MAX_MS ? spec->wait_ms : WAIT_MAX_MS;
}

// Returns whether the stream has ended although its entry may still exist. A proxy such as Caddy
// 2.6 ends a broken reply normally. A node does that only after `lost`, or when the wait is over.
static bool has_broken(const struct lock_entry *entry, const struct reply *reply)
{
    int64_t wait_ms = asked_wait_ms(entry->spec);
    bool wait_is_over = wait_ms >= 0 && lock_entry_state(entry) == LOCK_ENTRY_WAITS &&
                        clock_monotonic_ns() - entry->began_ns >= (uint64_t)wait_ms * MS_NS;

    return reply->status == 200 && !(reply->whole && (entry->lost || wait_is_over));
}

// Handles the end of the stream, and returns the pause before the next request. Only this process
// knows the key, so a connection that has replaced this one is its own earlier request, which a
// node has read late.
static int64_t handle_stream_end(struct lock_entry *entry, const struct request *request,
                                 const struct reply *reply)
{
    bool comes_back = entry->replaced || has_broken(entry, reply);
    bool ended = reply->status >= 200 && reply->status < 300;

    entry->replaced = entry->lost = false;
    atomic_store(&entry->waits_again, false);
    entry->displaced = entry->stray != 0;
    if (is_over(entry) || comes_back || entry->displaced)
        return PAUSE_MS;
    if (ended && entry->spec->member) {
        notify("the entry in %s has ended; joining again", entry->spec->path);
        make_key(entry);
    } else if (ended || error_of(reply) == ERROR_LOCK_HELD) {
        entry->displaced = holds_lock(entry); // the reply may be about another entry
        if (!entry->displaced)
            end_entry(entry, LOCK_ENTRY_TAKEN);
    } else {
        return handle_failure(entry, request, reply);
    }
    return PAUSE_MS;
}

// Builds the request that creates the entry. Repeating it finds the same entry.
static struct request make_request(struct lock_entry *entry)
{
    const struct lock_entry_spec *spec = entry->spec;
    struct request request = {.method = "POST",
                              .target = target_text(&entry->target),
                              .body = spec->value,
                              .length = strlen(spec->value),
                              .key = entry->key};

    if (spec->keep_ms != 0)
        return request;
    request.headers[0] = "Accept: application/x-ndjson";
    request.sink = take_bytes;
    request.context = entry;
    request.prompt = true;
    // Only the stream renews a member, so it must leave a hanging node within its timeout.
    request.silence_ms = spec->member ? (unsigned)heartbeat_window_ms(spec) / 2 : SILENCE_MS;
    return request;
}

// Watches the entry of a holder without a stream. The proofs keep the lock, but a long poll notices
// its removal much sooner.
static void poll_entry(struct lock_entry *entry)
{
    uint64_t since = lock_entry_token(entry);
    struct buffer target = {0};
    struct reply reply = {0};
    bool unsure = entry->displaced;

    while (!is_over(entry)) {
        remove_stray(entry, entry->stream);
        enum existence existence =
            unsure ? ask(entry, entry->stream, "GET", lock_entry_token(entry)) : ENTRY_EXISTS;
        if (existence == ENTRY_ENDED)
            end_entry(entry, LOCK_ENTRY_LOST);
        if (existence != ENTRY_EXISTS) {
            pause_for(entry, CHECK_INTERVAL_S * 1000);
            continue;
        }
        buffer_clear(&target);
        name_entries(entry, &target);
        buffer_printf(&target, "?raw&wait=%dms&since=%" PRIu64, POLL_MS, since);
        const struct request request = {
            .method = "GET", .target = target_text(&target), .silence_ms = POLL_MS + SILENCE_MS};
        bool answered = client_send(entry->stream, &request, &reply);
        if (answered)
            since = strtoull(reply.zxid, NULL, 10);
        unsure = reply.status == 200;
        pause_for(entry, answered ? PAUSE_MS : CHECK_INTERVAL_S * 1000);
    }
    reply_deinit(&reply);
    buffer_deinit(&target);
}

static void *run_stream(void *context)
{
    struct lock_entry *entry = context;
    struct request request = make_request(entry);
    struct reply *reply = &entry->reply;

    while (!is_over(entry) && !entry->displaced) {
        client_send(entry->stream, &request, reply);
        entry->entered |= reply->delivered;
        entry->in_doubt |= entry->stream->in_doubt;
        if (reply->delivered || (reply->status == 0 && entry->spec->outage == NULL))
            entry->heard_ns = clock_monotonic_ns();
        // Only the stream renews a member or a waiting client. If it has broken, the next one must
        // soon find a node that answers.
        bool urgent = reply->delivered && has_broken(entry, reply) && !holds_lock(entry);
        int64_t pause_ms = handle_stream_end(entry, &request, reply);
        request.haste_ms = urgent ? (unsigned)heartbeat_window_ms(entry->spec) / 2 : 0;
        request.short_ms =
            short_limit(heartbeat_window_ms(entry->spec) / STREAM_PART, reply->took_ms);
        buffer_clear(&entry->piece);
        client_next_node(entry->stream);
        pause_for(entry, entry->displaced ? 0 : pause_ms);
    }
    poll_entry(entry);
    return NULL;
}

// ---- Kept locks (--keep) ------------------------------------------------------------------------

// Requests a kept lock; returns false if it is too late. The lock of a machine that started at the
// same time expires after keep_ms. So this process sends requests only in the first half of that
// time, and trusts only a reply that arrives within keep_ms.
static bool ask_for_kept(struct lock_entry *entry, const struct request *request)
{
    const uint64_t began_ns = entry->call->began_ns, keep_ms = (uint64_t)entry->spec->keep_ms;
    unsigned *wait_ms = &entry->stream->options.wait_ms;

    entry->ttl_ns = clock_monotonic_ns();
    uint64_t used_ms = (entry->ttl_ns - began_ns) / MS_NS;
    if (used_ms >= keep_ms / 2)
        return false;
    if (*wait_ms > keep_ms / 2 - used_ms)
        *wait_ms = (unsigned)(keep_ms / 2 - used_ms);
    atomic_store(&entry->asked, true);
    bool good = client_send(entry->stream, request, &entry->reply);
    atomic_store(&entry->asked,
                 entry->reply.status / 100 == 2 ||
                     problem_status(entry->stream, request, &entry->reply) == STATUS_UNKNOWN);
    *wait_ms = entry->own.options.wait_ms;
    entry->taken_ns = clock_monotonic_ns();
    return !good || entry->taken_ns - began_ns < keep_ms * MS_NS;
}

static void *take_kept(void *context)
{
    struct lock_entry *entry = context;
    const struct request request = make_request(entry);
    const struct reply *reply = &entry->reply;

    if (!ask_for_kept(entry, &request)) {
        notify("too much of --keep has passed: another machine may have run the job");
        end_entry(entry, LOCK_ENTRY_FAILED);
    } else if (reply->status == 200 && reply->whole) {
        take_hold(entry, strtoull(reply->zxid, NULL, 10)); // a cut body would look like a token
    } else if (reply->status / 100 == 2) {
        end_entry(entry, LOCK_ENTRY_LOST);
    } else if (error_of(reply) == ERROR_LOCK_HELD) {
        end_entry(entry, LOCK_ENTRY_TAKEN);
    } else {
        handle_failure(entry, &request, reply);
    }
    poll_entry(entry);
    return NULL;
}

// ---- Taking and leaving -------------------------------------------------------------------------

static void add_duration(struct lock_entry *entry, const char *name, int64_t ms)
{
    bool fits = ms <= DURATION_MAX;

    buffer_printf(&entry->target, "%s=%" PRId64 "%s", name, fits ? ms : (ms + 999) / 1000,
                  fits ? "ms" : "s");
}

// A proof must be valid for the whole timeout even if a proxy has closed the connection, so a lock
// has a grace period. A member has none, so that it disappears as soon as this process ends.
static void make_target(struct lock_entry *entry)
{
    const struct lock_entry_spec *spec = entry->spec;

    name_entries(entry, &entry->target);
    if (spec->keep_ms != 0) {
        add_duration(entry, "?ttl", spec->keep_ms);
    } else {
        add_duration(entry, "?timeout", spec->timeout_ms);
        add_duration(entry, "&grace", spec->member ? 0 : spec->timeout_ms);
        if (spec->wait_ms >= 0)
            add_duration(entry, "&wait", asked_wait_ms(spec));
    }
    if (spec->slots != LOCK_ENTRY_ALONE)
        buffer_printf(&entry->target, "&slots=%" PRId64, spec->slots);
    if (spec->shared)
        buffer_text(&entry->target, "&shared");
}

static _Noreturn void die(const char *what)
{
    fprintf(stderr, "curlew: cannot create %s\n", what);
    _exit(STATUS_UNAVAILABLE);
}

struct lock_entry *lock_entry_take(struct call *call, const struct lock_entry_spec *spec)
{
    struct lock_entry *entry = memory_zalloc(sizeof *entry);
    struct client_options quiet = call->client.options;

    entry->proven_ns = mmap(NULL, sizeof *entry->proven_ns, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (entry->proven_ns == MAP_FAILED)
        die("shared memory");
    entry->call = call;
    entry->spec = spec;
    entry->owner = pthread_self();
    entry->began_ns = clock_monotonic_ns();
    sem_init(&entry->left, 0, 0);
    make_key(entry);
    make_target(entry);
    // The stream uses call->client, because call_fail reports the state of that client. The
    // caller's client moves to `own`.
    entry->own = call->client;
    entry->stream = &call->client;
    quiet.stop = &entry->leaving;
    client_init(entry->stream, &call->settings, &quiet);
    quiet.show_requests = false;
    quiet.wait_ms = (unsigned)(spec->timeout_ms / PROOFS);
    quiet.node_ms = (unsigned)(spec->timeout_ms / NODE_PART);
    quiet.retry_connect = true;
    client_init(&entry->proofs, &call->settings, &quiet);
    entry->stream->at = entry->proofs.at = entry->own.at;
    if (pthread_create(&entry->line, NULL, spec->keep_ms != 0 ? take_kept : run_stream, entry) != 0)
        die("a thread");
    return entry;
}

static bool stop_reading(void *context, const void *data, size_t length)
{
    (void)context, (void)data, (void)length;
    return false;
}

// Returns the token of an entry whose first reply has not arrived, or 0. It repeats the request,
// whose X-Zxid is the token.
static uint64_t find_token(struct lock_entry *entry)
{
    struct request request = make_request(entry);
    struct reply reply = {0};

    request.sink = stop_reading;
    client_send(&entry->own, &request, &reply);
    uint64_t token = reply.status == 200 ? strtoull(reply.zxid, NULL, 10) : 0;
    reply_deinit(&reply);
    return token;
}

static void release_entry(struct lock_entry *entry)
{
    if (lock_entry_token(entry) == 0)
        return;
    if (ask(entry, &entry->own, "DELETE", lock_entry_token(entry)) != ENTRY_ENDED &&
        !entry->spec->member)
        notify("could not release the lock; it expires after %s",
               entry->spec->keep_ms != 0 ? "the time of --keep" : "its timeout");
}

// A renewal has extended the ttl, so wait until the entry would have expired, and delete it.
static void end_kept(struct lock_entry *entry)
{
    const struct timespec look = {.tv_nsec = PAUSE_MS * (long)MS_NS};

    while (clock_monotonic_ns() - entry->taken_ns < (uint64_t)entry->spec->keep_ms * MS_NS)
        nanosleep(&look, NULL);
    release_entry(entry);
}

void lock_entry_leave(struct lock_entry *entry, bool reached)
{
    enum lock_entry_state state = lock_entry_state(entry);
    bool kept = entry->spec->keep_ms != 0, member = entry->spec->member;

    atomic_store(&entry->leaving, true);
    sem_post(&entry->left);
    sem_post(&entry->left);
    // This ends the poll of a kept lock, and removes a member even if the next request hangs.
    if (kept || member)
        shutdown(exchange_socket(entry->stream->exchange), SHUT_RDWR);
    else if (reached && state == LOCK_ENTRY_WAITS && lock_entry_token(entry) == 0)
        atomic_store(&entry->token, find_token(entry));
    if (reached && !kept && (state == LOCK_ENTRY_WAITS || state == LOCK_ENTRY_HELD))
        release_entry(entry);
    pthread_join(entry->line, NULL); // first, because it may still start the prover
    if (entry->proving)
        pthread_join(entry->prover, NULL);
    if (kept && entry->renewed && lock_entry_state(entry) == LOCK_ENTRY_HELD)
        end_kept(entry);
    if (reached)
        remove_stray(entry, &entry->own);
    reply_deinit(&entry->reply);
    client_deinit(entry->stream);
    entry->call->client = entry->own;
    client_deinit(&entry->proofs);
    buffer_deinit(&entry->target);
    buffer_deinit(&entry->piece);
    sem_destroy(&entry->left);
    munmap(entry->proven_ns, sizeof *entry->proven_ns);
    free(entry);
}
