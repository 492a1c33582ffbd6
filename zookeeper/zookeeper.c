// SPDX-License-Identifier: Apache-2.0
// Connections are assigned to the workers round robin. Changes of the state are reported to all
// workers.
#include "zookeeper/zookeeper.h"

#include <stdlib.h>

#include "base/exposition.h"
#include "base/memory.h"
#include "edge/clients/admission.h"
#include "zookeeper/four_letter.h"
#include "zookeeper/logins.h"
#include "zookeeper/worker.h"

enum {
    FIRST_ZOOKEEPER = FIRST_UNKNOWN + 1,
    ANONYMOUS_CLIENTS_MAX =
        1000, // anonymous clients; each holds a session without being authenticated
};

struct zookeeper {
    struct zk_service service;
    struct zk_worker **workers; // owned, settings.workers of them
    atomic_uint adopted;        // connections so far, for the round robin
};

struct zookeeper *zookeeper_start(const struct zookeeper_settings *settings,
                                  const struct backend *backend, struct frontend *frontend)
{
    struct zookeeper *zookeeper = memory_zalloc(sizeof *zookeeper);

    zookeeper->service.settings = *settings;
    zookeeper->service.backend = *backend;
    zookeeper->service.frontend = frontend;
    zookeeper->service.anonymous_clients = admission_new(ANONYMOUS_CLIENTS_MAX, 0);
    zookeeper->workers = memory_zalloc(settings->workers * sizeof(struct zk_worker *));
    for (uint32_t i = 0; i < settings->workers; i++)
        zookeeper->workers[i] = zk_worker_start(&zookeeper->service);
    return zookeeper;
}

// A first frame is short, so the first byte of its length is 0. No other protocol starts with that.
static int judge(const char *bytes, size_t length)
{
    if (length > 0 && bytes[0] == '\0')
        return FIRST_ZOOKEEPER;
    if (!zk_four_letter_know(bytes, length))
        return FIRST_FOREIGN;
    return length >= ZK_FOUR_LETTER_BYTES ? FIRST_ZOOKEEPER : FIRST_UNKNOWN;
}

static void adopt(void *context, struct transport transport, int first)
{
    struct zookeeper *zookeeper = context;
    unsigned number = atomic_fetch_add(&zookeeper->adopted, 1);

    (void)first;
    zk_worker_adopt(zookeeper->workers[number % zookeeper->service.settings.workers], transport);
}

// The protocol has no message for a refusal. A client whose connection is closed tries another
// node.
static void refuse(void *context, int fd, int first, enum error error)
{
    struct zookeeper *zookeeper = context;

    (void)fd;
    (void)first;
    (void)error;
    counter_add(&zookeeper->service.rejected, 1);
}

struct protocol zookeeper_protocol(struct zookeeper *zookeeper)
{
    return (struct protocol){
        .context = zookeeper, .judge = judge, .adopt = adopt, .refuse = refuse};
}

void zookeeper_open(struct zookeeper *zookeeper, struct live *live, uint64_t zxid)
{
    zookeeper_applied(zookeeper, zxid);
    atomic_store(&zookeeper->service.live, live);
}

void zookeeper_session_changed(struct zookeeper *zookeeper, uint64_t session)
{
    for (uint32_t i = 0; i < zookeeper->service.settings.workers; i++)
        zk_worker_session_changed(zookeeper->workers[i], session);
}

void zookeeper_access_changed(struct zookeeper *zookeeper, uint64_t access_zxid)
{
    atomic_store(&zookeeper->service.access_zxid, access_zxid);
}

// Keeps the maximum, because zookeeper_open may call this late, with an older zxid.
void zookeeper_applied(struct zookeeper *zookeeper, uint64_t zxid)
{
    struct zk_service *service = &zookeeper->service;
    uint_fast64_t before = atomic_load(&service->answered);

    while (before < zxid && !atomic_compare_exchange_weak(&service->answered, &before, zxid))
        continue;
    for (uint32_t i = 0; i < service->settings.workers; i++)
        zk_worker_applied(zookeeper->workers[i]);
}

void zookeeper_metrics(const struct zookeeper *zookeeper, struct buffer *text)
{
    const struct zk_service *service = &zookeeper->service;

    exposition_gauge(text, "curlew_zookeeper_connections",
                     "Clients that speak ZooKeeper's protocol.",
                     atomic_load(&service->connections));
    exposition_gauge(text, "curlew_zookeeper_watches", "Watches of ZooKeeper's clients.",
                     atomic_load(&service->watches));
    exposition_counter(text, "curlew_zookeeper_requests_total",
                       "Requests from ZooKeeper's clients, pings included.",
                       counter_read(&service->received));
    exposition_counter(text, "curlew_zookeeper_replies_total",
                       "Replies and events sent to ZooKeeper's clients.",
                       counter_read(&service->sent));
    zk_login_metrics(service, text);
}

static void read_state(struct live *live, struct figures *figures)
{
    struct live_view view;

    if (live == NULL || live_acquire(live, &view) != ERROR_OK)
        return;
    const struct state_position *position = view_position(view.view);
    figures->znodes = position->node_count;
    figures->sessions = position->session_count;
    figures->has_state = view_ephemerals(view.view, &figures->ephemerals) == ERROR_OK &&
                         view_tree_bytes(view.view, &figures->data_bytes) == ERROR_OK;
    live_release(live, &view);
}

void zookeeper_figures(const struct zookeeper *zookeeper, struct figures *figures)
{
    const struct zk_service *service = &zookeeper->service;
    size_t syncs = atomic_load(&service->syncs);

    read_state(atomic_load(&service->live), figures);
    figures->clients =
        (struct client_figures){.connections = atomic_load(&service->connections),
                                .watches = atomic_load(&service->watches),
                                .outstanding = atomic_load(&service->waiting) + syncs,
                                .syncs = syncs,
                                .received = counter_read(&service->received),
                                .received_bytes = counter_read(&service->received_bytes),
                                .sent = counter_read(&service->sent),
                                .rejected = counter_read(&service->rejected),
                                .dropped = counter_read(&service->dropped),
                                .resumed = counter_read(&service->resumed),
                                .latency_us = summary_read(&service->latency_us),
                                .timeout_least_ms = service->settings.timeout_least_ms,
                                .timeout_most_ms = service->settings.timeout_most_ms};
}

void zookeeper_close(struct zookeeper *zookeeper)
{
    if (zookeeper == NULL)
        return;
    for (uint32_t i = 0; i < zookeeper->service.settings.workers; i++)
        zk_worker_stop(zookeeper->workers[i]);
}

void zookeeper_free(struct zookeeper *zookeeper)
{
    if (zookeeper == NULL)
        return;
    for (uint32_t i = 0; i < zookeeper->service.settings.workers; i++)
        zk_worker_free(zookeeper->workers[i]);
    admission_free(zookeeper->service.anonymous_clients);
    free(zookeeper->workers);
    free(zookeeper);
}
