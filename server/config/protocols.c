// SPDX-License-Identifier: Apache-2.0
// Turns the options into the settings of the client protocols. options.h declares the functions.
#include <sched.h>
#include <string.h>

#include "server/config/options.h"

struct frontend_limits options_frontend_limits(const struct options *options)
{
    return (struct frontend_limits){
        .connections = (uint32_t)options->max_connections,
        .connections_per_address = (uint32_t)options->max_connections_per_address,
        .descriptors = options->client_descriptors,
        .memory_bytes = options->max_bodies_bytes,
    };
}

// With two processors, a second worker only alternates with the first, and each handles fewer
// requests per wake-up.
static uint32_t zookeeper_workers(const struct options *options)
{
    cpu_set_t processors;
    bool few =
        sched_getaffinity(0, sizeof processors, &processors) == 0 && CPU_COUNT(&processors) <= 2;

    return few && !options_is_given(options, "http-workers") ? 1 : (uint32_t)options->http_workers;
}

static const char *or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

struct sasl_settings options_sasl_settings(const struct options *options)
{
    struct sasl_settings settings = {.passwords = or_null(options->sasl_passwords),
                                     .keytab = or_null(options->sasl_keytab),
                                     .directory = options->data_dir};

    for (const char *const *part = options->sasl_remove.values; *part != NULL; part++) {
        settings.removes_host |= strcmp(*part, "host") == 0;
        settings.removes_realm |= strcmp(*part, "realm") == 0;
    }
    return settings;
}

struct zookeeper_settings options_zookeeper_settings(const struct options *options)
{
    return (struct zookeeper_settings){
        .workers = zookeeper_workers(options),
        .work_max = (uint32_t)options->max_transaction_nodes,
        .container_ms = options->container_retention_ms,
        .timeout_least_ms = (uint32_t)options->zookeeper_timeout_min_ms,
        .timeout_most_ms = (uint32_t)options->zookeeper_timeout_max_ms,
        .request_bytes = (uint32_t)options->zookeeper_request_bytes,
        .takes_certificates = options->tls_client_auth[0] != '\0',
        .login_user = or_null(options->zookeeper_login_user),
        .login_needs = options_login_needs(options),
        .needs_tls = options_serve_tls(options) && strcmp(options->zookeeper_plain, "all") != 0,
    };
}

struct api_limits options_api_limits(const struct options *options)
{
    return (struct api_limits){
        .workers = (uint32_t)options->http_workers,
        .stream_workers = (uint32_t)options->stream_workers,
        .url_bytes = (uint32_t)options->max_url_bytes,
        .header_bytes = (uint32_t)options->max_header_bytes,
        .body_bytes = (uint32_t)options->max_body_bytes,
        .json_depth = (uint32_t)options->max_json_depth,
        .multi_ops = (uint32_t)options->max_multi_ops,
        .transaction_nodes = (uint32_t)options->max_transaction_nodes,
        .container_retention_ms = options->container_retention_ms,
        .list_items = (uint32_t)options->max_list_items,
        .page_bytes = (uint32_t)options->max_page_bytes,
        .request_timeout_ms = options->request_timeout_ms,
        .idle_timeout_ms = options->idle_timeout_ms,
        .wait_default_ms = options->wait_default_ms,
        .wait_max_ms = options->wait_max_ms,
        .key_retention_ms = options->key_retention_ms,
        .key_capacity = (uint32_t)options->key_capacity,
        .slow_request_ms = options->slow_request_ms,
    };
}
