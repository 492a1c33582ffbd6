// SPDX-License-Identifier: Apache-2.0
// A source's thread can hang on a file, and so outlive the keyring's owner. It frees its source,
// and the last thread frees the keyring.
#include "api/jwt/keyring.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/credentials/reloads.h"
#include "base/log.h"
#include "base/memory.h"

enum {
    USUAL_PAUSE_S = 300,
    SHORT_PAUSE_S = 5, // after a failure, or if a JWT has asked for a key
    FILE_PAUSE_S = 1,
    WARNING_PAUSE_S = 60,
    CLOSE_S = 2,
    HANG_MS = 12000, // two downloads end sooner, so only a file takes that long
};

struct key_source {
    LIST_ENTRY(key_source) link; // while it has users
    struct keyring *keyring;
    struct key_place place; // owns its texts
    unsigned users;
    atomic_bool dropped;
    struct key_set *keys; // NULL: none yet
    bool hurries;         // the next fetch follows the short pause
    uint64_t fetched_ns;  // end of the last successful fetch; 0: none
    uint64_t asked_s;     // its beginning, by the wall clock
    uint64_t warned_ns;   // 0: never. Only the source's thread uses this and the next
    bool has_warned;      // since the last success
};

struct keyring {
    pthread_mutex_t lock;   // protects both structs; never held during a fetch or a check
    pthread_cond_t changed; // signals `hurries`, `dropped` and `references`
    LIST_HEAD(, key_source) sources;
    unsigned references; // the owner and the threads
    atomic_uint_fast64_t losses;
};

// Unlocks the keyring, and frees it if this was the last reference.
static void leave(struct keyring *keyring)
{
    bool is_last = --keyring->references == 0;

    pthread_cond_broadcast(&keyring->changed);
    pthread_mutex_unlock(&keyring->lock);
    if (!is_last)
        return;
    pthread_cond_destroy(&keyring->changed);
    pthread_mutex_destroy(&keyring->lock);
    free(keyring);
}

// ---- The thread of a source ---------------------------------------------------------------------

static void warn(struct key_source *source, const char *reason)
{
    char issuer[LOG_QUOTED_MAX], quoted[LOG_QUOTED_MAX];
    uint64_t now_ns = clock_monotonic_ns();

    if (source->warned_ns != 0 && now_ns - source->warned_ns < WARNING_PAUSE_S * NS_PER_S)
        return;
    source->warned_ns = now_ns;
    source->has_warned = true;
    log_write(LOG_WARNING, "cannot get the keys of an issuer", "issuer=%s known_keys=%zu reason=%s",
              log_quote(issuer, source->place.issuer), key_set_count(source->keys),
              log_quote(quoted, reason));
}

// Issuers may list the same keys in another order each time, so the sets are compared, not texts.
static void take_keys(struct key_source *source, struct key_set *keys)
{
    bool loses = !key_set_covers(keys, source->keys), gains = !key_set_covers(source->keys, keys);
    char issuer[LOG_QUOTED_MAX];

    key_set_release(source->keys);
    source->keys = keys;
    if (loses)
        atomic_fetch_add(&source->keyring->losses, 1);
    if (key_set_count(keys) == 0) {
        if (loses)
            source->warned_ns = 0; // an earlier warning must not hide that all JWTs have ended
        warn(source, "its key set has no key for ES256, and none for RS256 with 2048 to 8192 bits");
    } else if (loses || gains || source->has_warned) {
        source->has_warned = false;
        log_write(LOG_INFO, "the keys of an issuer are in use", "issuer=%s keys=%zu",
                  log_quote(issuer, source->place.issuer), key_set_count(keys));
    }
}

static void note_failure(const struct key_source *source, const void *owner, const char *reason,
                         uint64_t after_ms)
{
    char *text = memory_format("cannot get the keys of %s: %s", source->place.issuer, reason);

    reloads_fail(owner, text, after_ms);
    free(text);
}

// Releases the lock while it waits for the keys.
static void refresh(struct key_source *source)
{
    uint64_t asked_s = clock_wall_ms() / 1000;
    struct problem problem = {0};

    source->hurries = false;
    note_failure(source, &source->place, "a file does not answer", HANG_MS);
    pthread_mutex_unlock(&source->keyring->lock);
    struct key_set *keys = fetch_keys(&source->place, &source->dropped, &problem);
    reloads_clear(&source->place);
    pthread_mutex_lock(&source->keyring->lock);
    if (source->dropped) {
        key_set_release(keys);
    } else if (keys == NULL) {
        source->hurries = true;
        warn(source, problem.detail);
        note_failure(source, source, problem.detail, 0);
    } else {
        source->fetched_ns = clock_monotonic_ns();
        source->asked_s = asked_s;
        take_keys(source, keys);
        reloads_clear(source);
    }
}

static uint64_t pause_ns(const struct key_source *source)
{
    if (fetch_is_from_file(&source->place))
        return FILE_PAUSE_S * NS_PER_S;
    return (source->hurries ? SHORT_PAUSE_S : USUAL_PAUSE_S) * NS_PER_S;
}

// Returns false if the source is dropped. Requires the lock.
static bool await_turn(struct key_source *source)
{
    uint64_t began_ns = clock_monotonic_ns(), waited_ns = 0;

    while (!source->dropped && waited_ns < pause_ns(source)) {
        struct timespec until = condition_after(pause_ns(source) - waited_ns);
        pthread_cond_timedwait(&source->keyring->changed, &source->keyring->lock, &until);
        waited_ns = clock_monotonic_ns() - began_ns;
    }
    return !source->dropped;
}

static void free_text(const char *text)
{
    free((void *)(uintptr_t)text);
}

static void *run(void *argument)
{
    struct key_source *source = argument;
    struct keyring *keyring = source->keyring;

    pthread_setname_np(pthread_self(), "issuer");
    pthread_mutex_lock(&keyring->lock);
    do
        refresh(source);
    while (await_turn(source));
    key_set_release(source->keys);
    free_text(source->place.issuer);
    free_text(source->place.keys);
    free_text(source->place.authority);
    free_text(source->place.token_file);
    free(source);
    leave(keyring);
    return NULL;
}

// ---- Sources ------------------------------------------------------------------------------------

struct keyring *keyring_new(void)
{
    struct keyring *keyring = memory_zalloc(sizeof *keyring);

    fetch_init();
    pthread_mutex_init(&keyring->lock, NULL);
    condition_init(&keyring->changed);
    keyring->references = 1;
    return keyring;
}

// The wait keeps the threads out of the libraries while the process exits.
void keyring_close(struct keyring *keyring)
{
    struct timespec until = condition_after(CLOSE_S * NS_PER_S);

    pthread_mutex_lock(&keyring->lock);
    while (keyring->references > 1 &&
           pthread_cond_timedwait(&keyring->changed, &keyring->lock, &until) == 0)
        continue;
    leave(keyring);
}

static struct key_source *start_source(struct keyring *keyring, const struct key_place *place,
                                       struct key_set *keys)
{
    struct key_source *source = memory_zalloc(sizeof *source);
    pthread_t thread;

    source->keyring = keyring;
    source->place = (struct key_place){.issuer = memory_string(place->issuer),
                                       .keys = memory_string(place->keys),
                                       .authority = memory_string(place->authority),
                                       .token_file = memory_string(place->token_file)};
    source->keys = key_set_retain(keys);
    LIST_INSERT_HEAD(&keyring->sources, source, link);
    keyring->references++;
    ASSERT(pthread_create(&thread, NULL, run, source) == 0);
    pthread_detach(thread);
    return source;
}

struct key_source *keyring_add(struct keyring *keyring, const struct key_place *place)
{
    struct key_set *known = NULL;
    struct key_source *source;

    pthread_mutex_lock(&keyring->lock);
    LIST_FOREACH (source, &keyring->sources, link) {
        const struct key_place *other = &source->place;
        if (strcmp(other->issuer, place->issuer) != 0 || strcmp(other->keys, place->keys) != 0)
            continue;
        if (strcmp(other->authority, place->authority) == 0 &&
            strcmp(other->token_file, place->token_file) == 0)
            break;
        if (known == NULL)
            known = source->keys;
    }
    if (source == NULL)
        source = start_source(keyring, place, known);
    source->users++;
    pthread_mutex_unlock(&keyring->lock);
    return source;
}

void keyring_drop(struct key_source *source)
{
    struct keyring *keyring = source->keyring;

    pthread_mutex_lock(&keyring->lock);
    if (--source->users == 0) {
        LIST_REMOVE(source, link);
        source->dropped = true;
        reloads_clear(source);
        reloads_clear(&source->place);
        pthread_cond_broadcast(&keyring->changed);
    }
    pthread_mutex_unlock(&keyring->lock);
}

uint64_t keyring_losses(const struct keyring *keyring)
{
    return atomic_load(&keyring->losses);
}

// ---- Checking a signature -----------------------------------------------------------------------

// Returns whether the source would have the JWT's key if the issuer had it. Keycloak signs with a
// new key from the instant at which it publishes it. Requires the lock.
static bool is_current_for(const struct key_source *source, const struct signed_jwt *jwt)
{
    double issued_s = 0;

    json_real(jwt->claims, "iat", &issued_s);
    return source->fetched_ns != 0 && issued_s < (double)source->asked_s &&
           clock_monotonic_ns() - source->fetched_ns <= SHORT_PAUSE_S * NS_PER_S;
}

static void hurry(struct key_source *source)
{
    pthread_mutex_lock(&source->keyring->lock);
    if (!source->hurries)
        pthread_cond_broadcast(&source->keyring->changed);
    source->hurries = true;
    pthread_mutex_unlock(&source->keyring->lock);
}

enum error keyring_verify(struct key_source *source, const struct signed_jwt *jwt,
                          struct problem *problem)
{
    static const char *const reasons[] = {
        [KEY_AMBIGUOUS] = "this JWT has no \"kid\", but its issuer has several keys",
        [KEY_UNFIT] = "the algorithm of this JWT does not fit its key",
        [KEY_REFUSES] = "the signature of this JWT is wrong",
    };

    pthread_mutex_lock(&source->keyring->lock);
    struct key_set *keys = key_set_retain(source->keys);
    bool is_current = is_current_for(source, jwt);
    pthread_mutex_unlock(&source->keyring->lock);
    enum key_verdict verdict = key_set_verify(keys, jwt);
    key_set_release(keys);
    if (verdict == KEY_VERIFIES)
        return ERROR_OK;
    hurry(source); // an issuer may also replace a key and keep its name
    if (verdict != KEY_UNKNOWN)
        return problem_set(problem, ERROR_UNAUTHENTICATED, "%s", reasons[verdict]);
    if (is_current)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "the key of this JWT, \"%.100s\", is not among those of its issuer",
                           jwt->key_id);
    return problem_set(problem, ERROR_BEHIND,
                       "this node lacks the key of this JWT, and is trying to get it; if this "
                       "lasts, the node's log says why");
}
