// SPDX-License-Identifier: Apache-2.0
// See the header. Nothing can cancel getaddrinfo, so its threads are detached and the entries are
// never freed. The settings bound their number. A forked process must not use the table.
#include "cli/client/addresses.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/condition.h"
#include "base/memory.h"

enum { ADDRESSES_MAX = 32, CHECK_INTERVAL_MS = 20 };

struct found {
    unsigned count;
    char texts[ADDRESSES_MAX][INET6_ADDRSTRLEN];
};

struct addresses {
    struct addresses *next;
    char *name;
    pthread_cond_t ended;
    bool running;
    uint64_t began_ns, ended_ns; // of the last lookup
    enum addresses_state state;
    struct found found;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; // protects the table and its entries
static struct addresses *table;

struct addresses *addresses_of(const char *name)
{
    pthread_mutex_lock(&mutex);
    struct addresses *entry = table;
    while (entry != NULL && strcasecmp(entry->name, name) != 0)
        entry = entry->next;
    if (entry == NULL) {
        entry = memory_zalloc(sizeof *entry);
        entry->name = memory_string(name);
        condition_init(&entry->ended);
        entry->next = table;
        table = entry;
    }
    pthread_mutex_unlock(&mutex);
    return entry;
}

const char *addresses_name(const struct addresses *entry)
{
    return entry->name;
}

// Skips an address with a zone, such as fe80::1%eth0, because libcurl takes none in a list.
static void add_address(struct found *found, const struct addrinfo *address)
{
    char text[NI_MAXHOST];

    if (getnameinfo(address->ai_addr, address->ai_addrlen, text, sizeof text, NULL, 0,
                    NI_NUMERICHOST) == 0 &&
        strchr(text, '%') == NULL && strlen(text) < INET6_ADDRSTRLEN)
        memcpy(found->texts[found->count++], text, strlen(text) + 1);
}

static void *look_up(void *context)
{
    struct addresses *entry = context;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *first = NULL;
    struct found found = {0};

    bool exists = getaddrinfo(entry->name, NULL, &hints, &first) == 0;
    if (exists) {
        for (struct addrinfo *at = first; at != NULL && found.count < ADDRESSES_MAX;
             at = at->ai_next)
            add_address(&found, at);
        freeaddrinfo(first);
    }
    pthread_mutex_lock(&mutex);
    if (exists)
        entry->found = found;
    if (entry->state != ADDRESSES_FOUND)
        entry->state = exists ? ADDRESSES_FOUND : ADDRESSES_MISSING;
    entry->running = false;
    entry->ended_ns = clock_monotonic_ns();
    pthread_cond_broadcast(&entry->ended);
    pthread_mutex_unlock(&mutex);
    return NULL;
}

// The thread blocks all signals, because the main thread may block some later to wait for them.
static bool start_lookup(struct addresses *entry)
{
    sigset_t all, before;
    pthread_t thread;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool started = pthread_create(&thread, NULL, look_up, entry) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (started)
        pthread_detach(thread);
    return started;
}

void addresses_refresh(struct addresses *entry, unsigned age_ms)
{
    pthread_mutex_lock(&mutex);
    uint64_t now = clock_monotonic_ns();
    if (!entry->running && (entry->ended_ns == 0 || now - entry->ended_ns >= age_ms * NS_PER_MS)) {
        entry->began_ns = now;
        entry->running = start_lookup(entry);
    }
    pthread_mutex_unlock(&mutex);
}

void addresses_await(struct addresses *entry, unsigned most_ms, const atomic_bool *stop)
{
    pthread_mutex_lock(&mutex);
    uint64_t until_ns = entry->began_ns + most_ms * NS_PER_MS;
    while (entry->running && clock_monotonic_ns() < until_ns &&
           (stop == NULL || !atomic_load(stop))) {
        const struct timespec look = condition_after(CHECK_INTERVAL_MS * NS_PER_MS);
        pthread_cond_timedwait(&entry->ended, &mutex, &look);
    }
    pthread_mutex_unlock(&mutex);
}

enum addresses_state addresses_list(struct addresses *entry, unsigned turn, struct buffer *list)
{
    const struct found *found = &entry->found;

    pthread_mutex_lock(&mutex);
    for (unsigned i = 0; i < found->count; i++) {
        const char *text = found->texts[(turn + i) % found->count];
        bool six = strchr(text, ':') != NULL;
        buffer_printf(list, "%s%s%s%s", i > 0 ? "," : "", six ? "[" : "", text, six ? "]" : "");
    }
    // Without a thread for the first lookup, the caller must do it.
    bool unstarted = entry->state == ADDRESSES_PENDING && !entry->running;
    enum addresses_state state = unstarted ? ADDRESSES_FOUND : entry->state;
    pthread_mutex_unlock(&mutex);
    return state;
}
