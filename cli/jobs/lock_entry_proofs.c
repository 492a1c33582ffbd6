// SPDX-License-Identifier: Apache-2.0
// The short requests about an entry: the proofs of a holder, and the renewals of a waiting client.
#include "cli/jobs/lock_entry_parts.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "cli/client/target.h"
#include "cli/text/json.h"

enum {
    PROOF_PART = 50,      // with one address, the shortest attempts get this part of the timeout
    ROUND_TRIPS = 4,      // a new connection with TLS needs as many for its first reply
    NO_STREAM_MS = 30000, // how long a waiting entry is renewed without a stream
};

// Checks the body, because only the service knows whether an entry exists: the status alone may
// come from a proxy.
static enum existence read_existence(const struct reply *reply, uint64_t token)
{
    struct json_object *entry = json_read(reply->body.data, reply->body.length);
    bool shown = reply->status == 200 && (uint64_t)json_number(entry, "token") == token;
    enum error error = entry_error_of(reply);

    json_object_put(entry);
    if (error == ERROR_LOCK_LOST || error == ERROR_SESSION_EXPIRED || error == ERROR_NO_NODE)
        return ENTRY_ENDED;
    return shown ? ENTRY_EXISTS : ENTRY_UNKNOWN;
}

unsigned entry_short_limit(int64_t least_ms, unsigned took_ms)
{
    return (unsigned)(least_ms > PAUSE_MS ? least_ms : PAUSE_MS) + ROUND_TRIPS * took_ms;
}

enum existence entry_ask(struct lock_entry *entry, struct client *client, const char *method,
                         uint64_t token)
{
    struct buffer target = {0};
    struct reply reply = {0};
    bool is_proof = client != &entry->own && client != entry->stream; // or a renewal

    entry_name_target(entry, &target);
    buffer_printf(&target, "?token=%" PRIu64, token);
    struct request request = {.method = method,
                              .target = target_text(&target),
                              .body = strcmp(method, "PUT") == 0 ? "" : NULL,
                              .haste_ms = client->options.node_ms,
                              .short_ms = is_proof ? entry->short_ms : client->options.node_ms / 4};
    if (!is_proof && request.haste_ms == 0)
        client_hasten(client, &request);
    bool answered = client_send(client, &request, &reply);
    if (is_proof && (answered || entry->short_ms == 0))
        entry->short_ms =
            entry_short_limit(entry->spec->timeout_ms / PROOF_PART, answered ? reply.took_ms : 0);
    bool deleted = reply.status == 204 && strcmp(method, "DELETE") == 0;
    enum existence existence = deleted ? ENTRY_ENDED : read_existence(&reply, token);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return existence;
}

void entry_remove_stray(struct lock_entry *entry, struct client *client)
{
    if (entry->stray != 0 && entry_ask(entry, client, "DELETE", entry->stray) == ENTRY_ENDED)
        entry->stray = 0;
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
        entry_ask(entry, &entry->proofs, renews ? "PUT" : "GET", lock_entry_token(entry));
    if (existence == ENTRY_EXISTS) {
        if (renews)
            entry->ttl_ns = sent_ns;
        atomic_store(entry->proven_ns, sent_ns);
        return LOCK_ENTRY_HELD;
    }
    if (existence == ENTRY_ENDED)
        return LOCK_ENTRY_LOST;
    entry_wait(entry, PAUSE_MS * MS_NS); // avoids a busy loop if requests fail immediately
    return LOCK_ENTRY_WAITS;
}

static void *run_prover(void *context)
{
    struct lock_entry *entry = context;
    const uint64_t period_ns = (uint64_t)entry->spec->timeout_ms * MS_NS / PROOFS;

    while (!atomic_load(&entry->leaving)) {
        uint64_t age_ns = lock_entry_proof_age_ns(entry);
        if (age_ns < period_ns)
            entry_wait(entry, period_ns - age_ns);
        else if (prove(entry) == LOCK_ENTRY_LOST)
            break;
    }
    if (!atomic_load(&entry->leaving))
        entry_end(entry, LOCK_ENTRY_LOST);
    return NULL;
}

void entry_take_hold(struct lock_entry *entry, uint64_t token)
{
    if (lock_entry_state(entry) != LOCK_ENTRY_WAITS)
        return;
    uint64_t until_ns = clock_monotonic_ns() + (uint64_t)entry->spec->timeout_ms * MS_NS;
    enum lock_entry_state proven;

    atomic_store(&entry->token, token);
    entry->proofs.at = entry->stream->at;
    do
        proven = prove(entry);
    while (proven == LOCK_ENTRY_WAITS && !atomic_load(&entry->leaving) &&
           clock_monotonic_ns() < until_ns);
    if (proven != LOCK_ENTRY_HELD) {
        entry_end(entry, LOCK_ENTRY_LOST);
        return;
    }
    entry->proving = pthread_create(&entry->prover, NULL, run_prover, entry) == 0;
    entry_change_state(entry, entry->proving ? LOCK_ENTRY_HELD : LOCK_ENTRY_FAILED);
}

// The node renews a waiting entry too, but its stream is silent for seconds. So this client would
// notice too late that the node hangs, and lose its turn. Without a stream, it would never learn
// that it holds the lock, so the entry must then expire. Only the stream reports the outcome.
void *entry_run_renewer(void *context)
{
    struct lock_entry *entry = context;
    const uint64_t period_ns = entry->renewals.options.wait_ms * MS_NS;
    uint64_t sent_ns = clock_monotonic_ns();

    entry->renewals.at = atomic_load(&entry->node);
    while (!atomic_load(&entry->leaving) && lock_entry_state(entry) == LOCK_ENTRY_WAITS) {
        uint64_t now_ns = clock_monotonic_ns();
        if (now_ns < sent_ns + period_ns) {
            entry_wait(entry, sent_ns + period_ns - now_ns);
            continue;
        }
        sent_ns = now_ns;
        if (now_ns < atomic_load(&entry->streamed_ns) + NO_STREAM_MS * MS_NS)
            entry_ask(entry, &entry->renewals, "PUT", lock_entry_token(entry));
    }
    client_deinit(&entry->renewals); // a holder does not need this connection
    return NULL;
}
