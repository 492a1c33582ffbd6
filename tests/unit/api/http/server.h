// SPDX-License-Identifier: Apache-2.0
// The fixture for tests of HTTP: a server with a fake backend, and clients on real sockets.
#pragma once

#include "tests/unit/api/check.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "api/http/api.h"
#include "edge/door/door.h"
#include "tests/unit/edge/backend.h"

enum { REPLY_MAX = 1 << 16, PATIENCE_S = 60 };

struct fixture {
    struct fake_backend backend;
    struct api_options options;
    struct frontend_limits shared;
    struct frontend *frontend;
    struct api *api;
    struct door *door;
    char reply[REPLY_MAX];
};

static const struct access_mode open_node = {.closed = false};

static inline struct api_options usual_options(void)
{
    return (struct api_options){
        .access_mode = &open_node,
        .limits = {.workers = 2,
                   .stream_workers = 1,
                   .url_bytes = 4096,
                   .header_bytes = 4096,
                   .body_bytes = 10000,
                   .json_depth = 16,
                   .multi_ops = 10,
                   .transaction_nodes = 10,
                   .list_items = 10,
                   .page_bytes = 10000,
                   .request_timeout_ms = 60000,
                   .idle_timeout_ms = 60000,
                   .wait_default_ms = 10000,
                   .wait_max_ms = 60000,
                   .key_retention_ms = 600000,
                   .key_capacity = 100},
    };
}

static inline int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);

    backend_start(&fixture->backend);
    fixture->options = usual_options();
    fixture->shared = (struct frontend_limits){
        .connections = 100, .connections_per_address = 100, .memory_bytes = 100000};
    *state = fixture;
    return 0;
}

static inline void stop_server(struct fixture *fixture)
{
    if (fixture->frontend == NULL)
        return;
    frontend_drain(fixture->frontend);
    door_close(fixture->door);
    api_stop(fixture->api);
    door_stop(fixture->door);
    frontend_stop(fixture->frontend);
    fixture->frontend = NULL;
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;

    stop_server(fixture);
    backend_stop(&fixture->backend);
    free(fixture);
    return 0;
}

static inline void start_closed(struct fixture *fixture)
{
    struct failure failure = {0};

    fixture->frontend = frontend_start(&fixture->shared);
    if (api_start(&fixture->options, &fixture->backend.port, fixture->frontend, &fixture->api,
                  &failure) != ERROR_OK)
        fail_msg("%s", failure.text);
    struct door_settings settings = {.listen = "127.0.0.1:0",
                                     .protocols = {api_protocol(fixture->api)},
                                     .protocol_count = 1,
                                     .silence_ms = fixture->options.limits.idle_timeout_ms};
    if (door_start(&settings, fixture->frontend, &fixture->door, &failure) != ERROR_OK)
        fail_msg("%s", failure.text);
}

static inline void open_api(struct fixture *fixture)
{
    api_open(fixture->api, fixture->backend.live);
    hub_open(fixture->frontend->hub, fixture->backend.live, 0);
}

static inline void start(struct fixture *fixture)
{
    start_closed(fixture);
    open_api(fixture);
}

static inline int connect_to(const struct fixture *fixture)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(door_port(fixture->door)),
                                  .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};

    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_true(fd >= 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    assert_int_equal(connect(fd, (struct sockaddr *)(void *)&address, sizeof address), 0);
    return fd;
}

static inline void send_text(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
}

// Reads until the reply contains `wanted` or, if `wanted` is NULL, until the server closes.
static inline void receive(struct fixture *fixture, int fd, const char *wanted)
{
    size_t length = 0;

    fixture->reply[0] = '\0';
    while (wanted == NULL || strstr(fixture->reply, wanted) == NULL) {
        ssize_t got = recv(fd, fixture->reply + length, REPLY_MAX - 1 - length, 0);
        if (got == 0 && wanted == NULL)
            return;
        if (got <= 0)
            fail_msg("connection closed or timed out after: %s", fixture->reply);
        length += (size_t)got;
        fixture->reply[length] = '\0';
    }
}

// Sends one request on a new connection, and stores the reply in fixture->reply.
static inline void ask(struct fixture *fixture, const char *method, const char *target,
                       const char *body)
{
    char request[4096];
    int fd = connect_to(fixture);

    snprintf(request, sizeof request,
             "%s %s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
             "%zu\r\n\r\n%s",
             method, target, strlen(body), body);
    send_text(fd, request);
    receive(fixture, fd, NULL);
    close(fd);
}

static inline void await_turn(const struct fixture *fixture, bool lasts)
{
    const uint64_t long_ns = 100000000;

    while ((busy_timers_longest_ns(&fixture->frontend->busy_timers) > long_ns) != lasts)
        usleep(1000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
