// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "edge/clients/gradual_stop.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/map.h"
#include "base/memory.h"

struct gradual_stop {
    pthread_mutex_t lock;
    atomic_bool begun;
    size_t count;
    TAILQ_HEAD(, lasting_client) staying; // the clients that are not dismissed, in their order
    struct map refusals;                  // its keys are the sessions whose next renewal is refused
};

struct gradual_stop *gradual_stop_new(void)
{
    struct gradual_stop *stop = memory_zalloc(sizeof *stop);

    pthread_mutex_init(&stop->lock, NULL);
    TAILQ_INIT(&stop->staying);
    return stop;
}

void gradual_stop_free(struct gradual_stop *stop)
{
    ASSERT(stop->count == 0);
    map_deinit(&stop->refusals);
    pthread_mutex_destroy(&stop->lock);
    free(stop);
}

void gradual_stop_add(struct gradual_stop *stop, struct lasting_client *client,
                      const struct client_address *address)
{
    ASSERT(!client->added);
    if (!address->encrypted || atomic_load(&stop->begun))
        return;
    client->added = true;
    pthread_mutex_lock(&stop->lock);
    stop->count++;
    if (client->session != 0)
        TAILQ_INSERT_HEAD(&stop->staying, client, link);
    else
        TAILQ_INSERT_TAIL(&stop->staying, client, link);
    pthread_mutex_unlock(&stop->lock);
}

void gradual_stop_remove(struct gradual_stop *stop, struct lasting_client *client)
{
    if (!client->added)
        return;
    client->added = false;
    pthread_mutex_lock(&stop->lock);
    stop->count--;
    if (!atomic_load(&client->dismissed))
        TAILQ_REMOVE(&stop->staying, client, link);
    pthread_mutex_unlock(&stop->lock);
}

size_t gradual_stop_count(struct gradual_stop *stop)
{
    pthread_mutex_lock(&stop->lock);
    size_t count = stop->count;
    pthread_mutex_unlock(&stop->lock);
    return count;
}

void gradual_stop_begin(struct gradual_stop *stop)
{
    atomic_store(&stop->begun, true);
}

void gradual_stop_dismiss_next(struct gradual_stop *stop)
{
    pthread_mutex_lock(&stop->lock);
    struct lasting_client *client = TAILQ_FIRST(&stop->staying);
    if (client != NULL) {
        TAILQ_REMOVE(&stop->staying, client, link);
        if (client->session != 0)
            map_put(&stop->refusals, client->session, stop);
        atomic_store(&client->dismissed, true);
        if (client->wake != NULL)
            client->wake(client);
    }
    pthread_mutex_unlock(&stop->lock);
}

bool gradual_stop_refuses_renewal(struct gradual_stop *stop, uint64_t session)
{
    if (session == 0 || !atomic_load(&stop->begun))
        return false;
    pthread_mutex_lock(&stop->lock);
    bool refuses = map_remove(&stop->refusals, session) != NULL;
    pthread_mutex_unlock(&stop->lock);
    return refuses;
}
