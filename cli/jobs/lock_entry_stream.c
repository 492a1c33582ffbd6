// SPDX-License-Identifier: Apache-2.0
// The request that creates an entry, and its streamed reply, which is reopened whenever it breaks.
#include "cli/jobs/lock_entry_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/random.h"
#include "cli/client/target.h"
#include "cli/text/json.h"

enum {
    SILENCE_MS = 12000,        // for a holder; a node with many sessions sends few heartbeats
    WAITING_SILENCE_MS = 7000, // a waiting client gets a line about every 5 s
    OVERDUE_MS = 1000,         // how long a node may take to end a stream whose wait is over
    // A member gets at least six heartbeats in this time, or in a shorter timeout.
    HEARTBEAT_WINDOW_MS = 10000,
    REFUSED_MS = 30000,    // a member's pause after a permanent refusal
    WAIT_MAX_MS = 3600000, // the longest wait that the service accepts
    POLL_MS = 30000,
    // With one address, the shortest attempts get this part of the timeout. That is more than for a
    // proof, because closing a stream may end the entry.
    STREAM_PART = 12,
};

static int64_t heartbeat_window_ms(const struct lock_entry_spec *spec)
{
    return spec->timeout_ms < HEARTBEAT_WINDOW_MS ? spec->timeout_ms : HEARTBEAT_WINDOW_MS;
}

// Prints this only once, and only at a terminal, because cron would mail it.
static void report_waiting(struct lock_entry *entry)
{
    if (!entry->waiting_reported && isatty(STDERR_FILENO) == 1)
        fprintf(stderr, "curlew: waiting for %s; `curlew who %s` shows who holds it\n",
                entry->spec->path, entry->spec->path);
    entry->waiting_reported = true;
}

int64_t entry_asked_wait_ms(const struct lock_entry_spec *spec)
{
    return spec->wait_ms < WAIT_MAX_MS ? spec->wait_ms : WAIT_MAX_MS;
}

static void note_waiting(struct lock_entry *entry)
{
    if (!entry->renewing)
        entry->renewing = pthread_create(&entry->renewer, NULL, entry_run_renewer, entry) == 0;
    atomic_store(&entry->waits_again, entry->entered);
    report_waiting(entry);
}

// Returns when a waiting client must ask another node, if no further line arrives.
static uint64_t find_due_ns(const struct lock_entry *entry, uint64_t now_ns)
{
    int64_t wait_ms = entry_asked_wait_ms(entry->spec);
    uint64_t silent_ns = now_ns + WAITING_SILENCE_MS * MS_NS;
    uint64_t overdue_ns = entry->began_ns + (uint64_t)(wait_ms + OVERDUE_MS) * MS_NS;

    if (!entry->renewing || lock_entry_state(entry) != LOCK_ENTRY_WAITS)
        return 0;
    return wait_ms >= 0 && !entry->entered && overdue_ns < silent_ns ? overdue_ns : silent_ns;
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
            entry_change_state(entry, LOCK_ENTRY_HELD);
        }
    } else if (held) {
        atomic_store(&entry->waits_again, false);
        entry_take_hold(entry, token);
    } else if (lost) {
        entry_end(entry, LOCK_ENTRY_TAKEN);
    } else if (strcmp(kind, "waiting") == 0) {
        note_waiting(entry);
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
    atomic_store(&entry->node, entry->stream->at);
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
    atomic_store(&entry->streamed_ns, clock_monotonic_ns());
    entry->due_ns = find_due_ns(entry, atomic_load(&entry->streamed_ns));
    return !atomic_load(&entry->leaving);
}

void entry_make_key(struct lock_entry *entry)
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
           (entry->entered && !is_denied(reply) && entry_error_of(reply) == ERROR_COUNT);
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

int64_t entry_handle_failure(struct lock_entry *entry, const struct request *request,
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
        entry_end(entry, LOCK_ENTRY_FAILED);
        return 0;
    }
    if (!entry->entered)
        entry_change_state(entry, LOCK_ENTRY_FAILED);
    entry_make_key(entry); // the refusal may be stored under the old key
    return REFUSED_MS;
}

// Returns whether the stream has ended although its entry may still exist. A proxy such as Caddy
// 2.6 ends a broken reply normally. A node does that only after `lost`, or when the wait is over.
static bool has_broken(const struct lock_entry *entry, const struct reply *reply)
{
    int64_t wait_ms = entry_asked_wait_ms(entry->spec);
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
    entry->due_ns = 0;
    atomic_store(&entry->waits_again, false);
    entry->displaced = entry->stray != 0;
    if (entry_is_over(entry) || comes_back || entry->displaced)
        return PAUSE_MS;
    if (ended && entry->spec->member) {
        notify("the entry in %s has ended; joining again", entry->spec->path);
        entry_make_key(entry);
    } else if (ended || entry_error_of(reply) == ERROR_LOCK_HELD) {
        entry->displaced = holds_lock(entry); // the reply may be about another entry
        if (!entry->displaced)
            entry_end(entry, LOCK_ENTRY_TAKEN);
    } else {
        return entry_handle_failure(entry, request, reply);
    }
    return PAUSE_MS;
}

struct request entry_make_request(struct lock_entry *entry)
{
    const struct lock_entry_spec *spec = entry->spec;
    struct request request = {.method = "POST",
                              .target = target_text(&entry->target),
                              .body = spec->value,
                              .length = strlen(spec->value),
                              .key = entry->key};

    if (!spec->member) // closing an attempt may end a member, and `join` retries anyway
        client_hasten(&entry->own, &request);
    if (spec->keep_ms != 0)
        return request;
    request.headers[0] = "Accept: application/x-ndjson";
    request.sink = take_bytes;
    request.context = entry;
    request.prompt = true;
    request.due_ns = &entry->due_ns;
    // Only the stream renews a member, so it must leave a hanging node within its timeout.
    request.silence_ms = spec->member ? (unsigned)heartbeat_window_ms(spec) / 2 : SILENCE_MS;
    return request;
}

void entry_poll(struct lock_entry *entry)
{
    uint64_t since = lock_entry_token(entry);
    struct buffer target = {0};
    struct reply reply = {0};
    bool unsure = entry->displaced;

    while (!entry_is_over(entry)) {
        entry_remove_stray(entry, entry->stream);
        enum existence existence =
            unsure ? entry_ask(entry, entry->stream, "GET", lock_entry_token(entry)) : ENTRY_EXISTS;
        if (existence == ENTRY_ENDED)
            entry_end(entry, LOCK_ENTRY_LOST);
        if (existence != ENTRY_EXISTS) {
            entry_pause(entry, CHECK_INTERVAL_S * 1000);
            continue;
        }
        buffer_clear(&target);
        entry_name_target(entry, &target);
        buffer_printf(&target, "?raw&wait=%dms&since=%" PRIu64, POLL_MS, since);
        const struct request request = {
            .method = "GET", .target = target_text(&target), .silence_ms = POLL_MS + SILENCE_MS};
        bool answered = client_send(entry->stream, &request, &reply);
        if (answered)
            since = strtoull(reply.zxid, NULL, 10);
        unsure = reply.status == 200;
        entry_pause(entry, answered ? PAUSE_MS : CHECK_INTERVAL_S * 1000);
    }
    reply_deinit(&reply);
    buffer_deinit(&target);
}

void *entry_run_stream(void *context)
{
    struct lock_entry *entry = context;
    struct request request = entry_make_request(entry);
    struct reply *reply = &entry->reply;

    while (!entry_is_over(entry) && !entry->displaced) {
        client_send(entry->stream, &request, reply);
        entry->entered |= reply->delivered;
        entry->in_doubt |= entry->stream->in_doubt;
        if (reply->delivered || (reply->status == 0 && entry->spec->outage == NULL))
            entry->heard_ns = clock_monotonic_ns();
        // Only the stream renews a member, or gives the lock to a waiting client. If it has broken,
        // the next one must soon find a node that answers.
        bool urgent = reply->delivered && has_broken(entry, reply) && !holds_lock(entry);
        int64_t pause_ms = handle_stream_end(entry, &request, reply);
        request.haste_ms = urgent ? (unsigned)heartbeat_window_ms(entry->spec) / 2 : 0;
        request.short_ms =
            entry_short_limit(heartbeat_window_ms(entry->spec) / STREAM_PART, reply->took_ms);
        buffer_clear(&entry->piece);
        client_next_node(entry->stream);
        entry_pause(entry, entry->displaced ? 0 : pause_ms);
    }
    entry_poll(entry);
    return NULL;
}
