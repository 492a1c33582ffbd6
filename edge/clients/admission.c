// SPDX-License-Identifier: Apache-2.0
// Connections are counted by a hash of their address. Two addresses with the same 63 bits would
// only share a limit, and the random seed keeps clients from choosing such addresses.
#include "edge/clients/admission.h"

#include <netinet/in.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/memory.h"
#include "base/random.h"

struct admission {
    pthread_mutex_t lock;
    uint32_t total;
    uint32_t total_max;
    uint32_t per_address_max;
    uint32_t pairs;
    uint64_t descriptors_max;
    uint64_t seed;
    struct map counts; // key of an address -> its number of connections, cast to a pointer
};

struct admission *admission_new(uint32_t total_max, uint32_t per_address_max)
{
    struct admission *admission = memory_zalloc(sizeof *admission);

    pthread_mutex_init(&admission->lock, NULL);
    admission->total_max = total_max;
    admission->per_address_max = per_address_max;
    admission->descriptors_max = UINT64_MAX;
    admission->seed = random_u64();
    return admission;
}

void admission_limit_descriptors(struct admission *admission, uint64_t most)
{
    admission->descriptors_max = most;
}

void admission_free(struct admission *admission)
{
    if (admission == NULL)
        return;
    map_deinit(&admission->counts);
    pthread_mutex_destroy(&admission->lock);
    free(admission);
}

// An IPv4 address has the same key as its IPv6 form.
static uint64_t key_of(const struct admission *admission, const struct sockaddr *address)
{
    uint8_t bytes[16] = {[10] = 0xff, [11] = 0xff};
    const char *from = (const char *)address;

    if (address->sa_family == AF_INET)
        memcpy(bytes + 12, from + offsetof(struct sockaddr_in, sin_addr), 4);
    else if (address->sa_family == AF_INET6)
        memcpy(bytes, from + offsetof(struct sockaddr_in6, sin6_addr), 16);
    return hash64(bytes, sizeof bytes, admission->seed) | 1;
}

// This function and the next two require the lock.
static bool has_descriptors(const struct admission *admission, uint64_t count)
{
    return admission->total + 2ull * admission->pairs + count <= admission->descriptors_max;
}

static uintptr_t count_of(const struct admission *admission, uint64_t key)
{
    return (uintptr_t)map_get(&admission->counts, key);
}

static void count_in(struct admission *admission, uint64_t key)
{
    map_put(&admission->counts, key, (void *)(count_of(admission, key) + 1));
    admission->total++;
}

enum error admission_enter(struct admission *admission, const struct sockaddr *address)
{
    uint64_t key = key_of(admission, address);
    uint32_t most = admission->per_address_max;
    enum error error = ERROR_OK;

    pthread_mutex_lock(&admission->lock);
    if (admission->total >= admission->total_max || !has_descriptors(admission, 3))
        error = ERROR_OVERLOADED;
    else if (count_of(admission, key) >=
             (most > 0 ? most : admission->total_max - admission->total))
        error = ERROR_TOO_MANY_REQUESTS;
    else
        count_in(admission, key);
    pthread_mutex_unlock(&admission->lock);
    return error;
}

void admission_keep(struct admission *admission, const struct sockaddr *address)
{
    pthread_mutex_lock(&admission->lock);
    count_in(admission, key_of(admission, address));
    pthread_mutex_unlock(&admission->lock);
}

bool admission_take_pair(struct admission *admission)
{
    pthread_mutex_lock(&admission->lock);
    bool fits = has_descriptors(admission, 2);
    admission->pairs += fits;
    pthread_mutex_unlock(&admission->lock);
    return fits;
}

void admission_give_pair(struct admission *admission)
{
    pthread_mutex_lock(&admission->lock);
    ASSERT(admission->pairs > 0);
    admission->pairs--;
    pthread_mutex_unlock(&admission->lock);
}

void admission_leave(struct admission *admission, const struct sockaddr *address)
{
    uint64_t key = key_of(admission, address);

    pthread_mutex_lock(&admission->lock);
    uintptr_t count = count_of(admission, key);
    ASSERT(count > 0);
    if (count > 1)
        map_put(&admission->counts, key, (void *)(count - 1));
    else
        map_remove(&admission->counts, key);
    admission->total--;
    pthread_mutex_unlock(&admission->lock);
}
