// SPDX-License-Identifier: Apache-2.0
// See lock_entry.h. This file starts and ends the threads of an entry, and takes kept locks.
#include "cli/jobs/lock_entry_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "cli/client/target.h"
#include "storage/state/lock_entries.h"

enum {
    LEAVE_NODE_MS = 900,      // for one node to remove a waiting entry, while others remain
    DURATION_MAX = 999999999, // the API accepts nine digits
    NODE_PART = 6, // a node gets 1/6 of the timeout, to leave time for others if it hangs
};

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
    const struct request request = entry_make_request(entry);
    const struct reply *reply = &entry->reply;

    if (!ask_for_kept(entry, &request)) {
        notify("too much of --keep has passed: another machine may have run the job");
        entry_end(entry, LOCK_ENTRY_FAILED);
    } else if (reply->status == 200 && reply->whole) {
        entry_take_hold(entry,
                        strtoull(reply->zxid, NULL, 10)); // a cut body would look like a token
    } else if (reply->status / 100 == 2) {
        entry_end(entry, LOCK_ENTRY_LOST);
    } else if (entry_error_of(reply) == ERROR_LOCK_HELD) {
        entry_end(entry, LOCK_ENTRY_TAKEN);
    } else {
        entry_handle_failure(entry, &request, reply);
    }
    entry_poll(entry);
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

    entry_name_target(entry, &entry->target);
    if (spec->keep_ms != 0) {
        add_duration(entry, "?ttl", spec->keep_ms);
    } else {
        add_duration(entry, "?timeout", spec->timeout_ms);
        add_duration(entry, "&grace", spec->member ? 0 : spec->timeout_ms);
        if (spec->wait_ms >= 0)
            add_duration(entry, "&wait", entry_asked_wait_ms(spec));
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

// Makes a client whose requests keep an entry with this timeout alive.
static void init_renewing(struct client *client, const struct client *model, int64_t timeout_ms)
{
    struct client_options options = model->options;

    options.show_requests = false;
    options.wait_ms = (unsigned)(timeout_ms / PROOFS);
    options.node_ms = (unsigned)(timeout_ms / NODE_PART);
    options.retry_connect = true;
    client_init(client, model->settings, &options);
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
    entry_make_key(entry);
    make_target(entry);
    // The stream uses call->client, because call_fail reports the state of that client. The
    // caller's client moves to `own`.
    entry->own = call->client;
    entry->stream = &call->client;
    quiet.stop = &entry->leaving;
    client_init(entry->stream, &call->settings, &quiet);
    init_renewing(&entry->proofs, entry->stream, spec->timeout_ms);
    init_renewing(&entry->renewals, entry->stream,
                  spec->timeout_ms < LOCK_ENTRY_WAITING_MS ? spec->timeout_ms
                                                           : LOCK_ENTRY_WAITING_MS);
    entry->node = entry->stream->at = entry->proofs.at = entry->own.at;
    if (pthread_create(&entry->line, NULL, spec->keep_ms != 0 ? take_kept : entry_run_stream,
                       entry) != 0)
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
    struct request request = entry_make_request(entry);
    struct reply reply = {0};

    request.sink = stop_reading;
    request.due_ns = NULL; // it belongs to the thread `line`
    client_send(&entry->own, &request, &reply);
    uint64_t token = reply.status == 200 ? strtoull(reply.zxid, NULL, 10) : 0;
    reply_deinit(&reply);
    return token;
}

static void release_entry(struct lock_entry *entry)
{
    if (lock_entry_token(entry) == 0)
        return;
    if (entry_ask(entry, lock_entry_client(entry), "DELETE", lock_entry_token(entry)) !=
            ENTRY_ENDED &&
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
    for (int thread = 0; thread < 3; thread++)
        sem_post(&entry->left);
    if (state == LOCK_ENTRY_WAITS && !member) // after a signal, there is little time
        entry->own.options.node_ms = LEAVE_NODE_MS;
    // This ends the poll of a kept lock, and removes a member even if the next request hangs.
    if (kept || member)
        shutdown(exchange_socket(entry->stream->exchange), SHUT_RDWR);
    else if (reached && state == LOCK_ENTRY_WAITS && lock_entry_token(entry) == 0)
        atomic_store(&entry->token, find_token(entry));
    if (reached && !kept && (state == LOCK_ENTRY_WAITS || state == LOCK_ENTRY_HELD))
        release_entry(entry);
    pthread_join(entry->line, NULL); // first, because it may still start the others
    if (entry->renewing)
        pthread_join(entry->renewer, NULL);
    if (entry->proving)
        pthread_join(entry->prover, NULL);
    if (kept && entry->renewed && lock_entry_state(entry) == LOCK_ENTRY_HELD)
        end_kept(entry);
    if (reached)
        entry_remove_stray(entry, &entry->own);
    reply_deinit(&entry->reply);
    entry->own.options.node_ms = entry->stream->options.node_ms;
    client_deinit(entry->stream);
    entry->call->client = entry->own;
    client_deinit(&entry->proofs);
    client_deinit(&entry->renewals);
    buffer_deinit(&entry->target);
    buffer_deinit(&entry->piece);
    sem_destroy(&entry->left);
    munmap(entry->proven_ns, sizeof *entry->proven_ns);
    free(entry);
}
