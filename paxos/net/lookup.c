// SPDX-License-Identifier: Apache-2.0
// Nothing can interrupt getaddrinfo, and libuv waits for its own threads before a loop or the
// process ends. So each lookup has a detached thread, which may outlive the loop.
#include "paxos/net/lookup.h"

#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"

enum { THREADS_MAX = 128 }; // includes those of cancelled lookups

struct lookup {
    uv_async_t finished;
    char host[HOST_MAX];
    struct lookup_result result;
    void (*done)(void *context, const struct lookup_result *result);
    void *context;
    bool cancelled;  // `finished` must not be used
    unsigned owners; // the loop and the thread; the last one frees the lookup
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; // for `threads`, `cancelled`, `owners`
static unsigned threads;

static void resolve(const char *host, int flags, struct lookup_result *result)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *found = NULL;
    int wrong = getaddrinfo(host, NULL, &hints, &found);

    *result = (struct lookup_result){.problem = wrong != 0 ? gai_strerror(wrong) : NULL};
    if (wrong != 0)
        return;
    for (const struct addrinfo *info = found; info != NULL && result->count < LOOKUP_ADDRESSES_MAX;
         info = info->ai_next)
        result->addresses[result->count++] = address_without_port(info->ai_addr);
    freeaddrinfo(found);
}

void lookup_now(const char *host, struct lookup_result *result)
{
    resolve(host, 0, result);
}

bool lookup_literal(const char *host, struct lookup_result *result)
{
    resolve(host, AI_NUMERICHOST, result);
    return result->problem == NULL;
}

static void release(struct lookup *lookup)
{
    pthread_mutex_lock(&mutex);
    bool last = --lookup->owners == 0;
    pthread_mutex_unlock(&mutex);
    if (last)
        free(lookup);
}

static void *run(void *argument)
{
    struct lookup *lookup = argument;

    lookup_now(lookup->host, &lookup->result);
    pthread_mutex_lock(&mutex);
    threads--;
    if (!lookup->cancelled)
        uv_async_send(&lookup->finished);
    pthread_mutex_unlock(&mutex);
    release(lookup);
    return NULL;
}

static bool start_thread(struct lookup *lookup)
{
    pthread_t thread;

    pthread_mutex_lock(&mutex);
    bool started = threads < THREADS_MAX && pthread_create(&thread, NULL, run, lookup) == 0;
    if (started) {
        pthread_detach(thread);
        threads++;
        lookup->owners++;
    }
    pthread_mutex_unlock(&mutex);
    return started;
}

static void on_finished(uv_async_t *finished)
{
    struct lookup *lookup = finished->data;

    lookup_cancel(lookup);
    lookup->done(lookup->context, &lookup->result);
}

struct lookup *lookup_start(uv_loop_t *loop, const char *host,
                            void (*done)(void *context, const struct lookup_result *result),
                            void *context)
{
    struct lookup *lookup = memory_zalloc(sizeof *lookup);

    snprintf(lookup->host, sizeof lookup->host, "%s", host);
    lookup->done = done;
    lookup->context = context;
    lookup->owners = 1;
    int wrong = uv_async_init(loop, &lookup->finished, on_finished);
    ASSERT(wrong == 0);
    lookup->finished.data = lookup;
    if (!start_thread(lookup)) {
        lookup->result.problem = "there is no thread for another name lookup";
        uv_async_send(&lookup->finished);
    }
    return lookup;
}

static void on_closed(uv_handle_t *finished)
{
    release(finished->data);
}

void lookup_cancel(struct lookup *lookup)
{
    if (lookup == NULL)
        return;
    pthread_mutex_lock(&mutex);
    lookup->cancelled = true;
    pthread_mutex_unlock(&mutex);
    uv_close((uv_handle_t *)&lookup->finished, on_closed);
}
