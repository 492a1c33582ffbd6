// SPDX-License-Identifier: Apache-2.0
// Starts the parts of the API, and stops them in reverse order.
#include "api/http/api.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/http/http.h"
#include "api/http/http1.h"
#include "api/kept_objects.h"
#include "api/long_read.h"
#include "api/request.h"
#include "base/assert.h"
#include "base/memory.h"
#include "base/random.h"

struct api {
    struct service service;
    struct http *http;
};

static void init_service(struct service *service, const struct api_options *options,
                         const struct backend *backend, struct frontend *frontend)
{
    struct node_status status = {0};

    service->backend = *backend;
    service->frontend = frontend;
    service->access_mode = options->access_mode;
    service->limits = options->limits;
    service->http2 = options->http2;
    service->console = options->console;
    service->rules = (struct guard_rules){
        .any_host = options->access_mode->closed,
        .needs_tls = options->needs_tls,
        .allowed_hosts = options->allowed_hosts,
        .allowed_origins = options->allowed_origins,
        .token_origins = options->token_origins,
        .header_bytes = options->limits.header_bytes,
        .header_memory = http1_head_memory(&options->limits),
    };
    backend->status(backend->context, &status);
    atomic_init(&service->node, status.node);
    atomic_store(&frontend->audit.node, status.node);
    snprintf(service->request_prefix, sizeof service->request_prefix, "%08" PRIx32,
             (uint32_t)random_u64());
    atomic_init(&service->requests, 1);
    path_queues_init(&service->semaphores);
    path_queues_init(&service->merges);
    service->kept_objects = kept_objects_new();
}

static void api_free(struct api *api)
{
    long_reads_stop(api->service.long_reads);
    kept_objects_free(api->service.kept_objects);
    path_queues_deinit(&api->service.semaphores);
    path_queues_deinit(&api->service.merges);
    free(api);
}

enum error api_start(const struct api_options *options, const struct backend *backend,
                     struct frontend *frontend, struct api **api, struct failure *failure)
{
    struct api *made = memory_zalloc(sizeof *made);

    init_service(&made->service, options, backend, frontend);
    made->service.long_reads = long_reads_start(frontend);
    enum error error = http_start(&made->service, &made->http, failure);
    if (error != ERROR_OK) {
        api_free(made);
        return error;
    }
    *api = made;
    return ERROR_OK;
}

void api_open(struct api *api, struct live *live)
{
    struct service *service = &api->service;
    struct node_status status = {0};

    service->backend.status(service->backend.context, &status);
    atomic_store(&service->node, status.node);
    atomic_store(&service->frontend->audit.node, status.node);
    service_open(service, live, event_id_tag(status.cluster));
}

struct protocol api_protocol(struct api *api)
{
    return http_protocol(api->http);
}

void api_stop(struct api *api)
{
    if (api == NULL)
        return;
    ASSERT(atomic_load(&api->service.frontend->draining));
    http_stop(api->http);
    api_free(api);
}
