// SPDX-License-Identifier: Apache-2.0
// Fuzz target: the API over HTTP/2, with a real state. The input is what a client sends after its
// preface. The node must reply with whole frames, and must give back every connection, stream and
// byte of the budget after the client has left.
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "api/http/api.h"
#include "base/assert.h"
#include "base/clock.h"
#include "edge/clients/admission.h"
#include "tests/unit/edge/backend.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum {
    PLACES = 4, // so that a few streams reach the limit
    INPUT_MAX = 32 << 10,
    RUNS_PER_STATE = 5000,
    FRAME_HEAD = 9,
    FRAME_MAX = 16 << 10,
    PATIENCE_MS = 60000,
};

// ---- The node ----------------------------------------------------------------------------------

static struct {
    struct fake_backend backend;
    struct frontend *frontend;
    struct api *api;
    unsigned runs;
} stage;

static void refuse_download(void *context, struct download_wait *wait)
{
    (void)context;
    wait->complete(wait, ERROR_OVERLOADED, NULL);
}

static void write_no_metrics(void *context, struct buffer *text)
{
    (void)context;
    (void)text;
}

static void give_no_figures(void *context, struct figures *figures)
{
    (void)context;
    (void)figures;
}

static void clear_stage(void)
{
    frontend_drain(stage.frontend);
    api_stop(stage.api);
    frontend_stop(stage.frontend);
    backend_stop(&stage.backend);
}

static void set_stage(void)
{
    static const struct access_mode open_node = {.closed = false};
    const struct frontend_limits shared = {
        .connections = PLACES, .connections_per_address = PLACES, .memory_bytes = 100000};
    const struct api_options options = {.access_mode = &open_node,
                                        .http2 = true,
                                        .limits = {.workers = 2,
                                                   .stream_workers = 1,
                                                   .url_bytes = 200,
                                                   .header_bytes = 200,
                                                   .body_bytes = 200,
                                                   .json_depth = 16,
                                                   .multi_ops = 10,
                                                   .transaction_nodes = 10,
                                                   .list_items = 10,
                                                   .page_bytes = 10000,
                                                   .request_timeout_ms = PATIENCE_MS,
                                                   .idle_timeout_ms = PATIENCE_MS,
                                                   .wait_default_ms = 100,
                                                   .wait_max_ms = 100,
                                                   .key_retention_ms = 600000,
                                                   .key_capacity = 100}};
    struct failure failure;

    backend_start(&stage.backend);
    stage.backend.port.open_download = refuse_download;
    stage.backend.port.metrics = write_no_metrics;
    stage.backend.port.figures = give_no_figures;
    stage.frontend = frontend_start(&shared);
    ASSERT(api_start(&options, &stage.backend.port, stage.frontend, &stage.api, &failure) ==
           ERROR_OK);
    api_open(stage.api, stage.backend.live);
    hub_open(stage.frontend->hub, stage.backend.live, 0);
}

// ---- One run -----------------------------------------------------------------------------------

static struct client_address loopback(void)
{
    return (struct client_address){
        .v4 = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}}};
}

// Returns the client's socket.
static int open_connection(const uint8_t *data, size_t size)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0";
    struct protocol http = api_protocol(stage.api);
    struct client_address address = loopback();
    int pair[2];

    ASSERT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
    ASSERT(write(pair[0], preface, sizeof preface) == sizeof preface);
    ASSERT(write(pair[0], data, size) == (ssize_t)size);
    ASSERT(admission_enter(stage.frontend->admission, &address.any) == ERROR_OK);
    http.adopt(http.context, (struct transport){.fd = pair[1], .address = address},
               http.judge(preface, sizeof preface));
    return pair[0];
}

// Returns false at the end of the node's output.
static bool hear(int fd, struct buffer *heard)
{
    struct pollfd polled = {.fd = fd, .events = POLLIN};

    ASSERT(poll(&polled, 1, PATIENCE_MS) == 1);
    ssize_t got = read(fd, buffer_reserve(heard, FRAME_MAX), FRAME_MAX);
    heard->length += got > 0 ? (size_t)got : 0;
    return got > 0;
}

// The last frame may be incomplete only if the output was more than the socket takes.
static void check_frames(const struct buffer *heard)
{
    size_t at = 0;

    while (at + FRAME_HEAD <= heard->length) {
        const uint8_t *head = heard->data + at;
        size_t length = (size_t)head[0] << 16 | (size_t)head[1] << 8 | head[2];
        ASSERT(length <= FRAME_MAX && head[3] <= 9);
        at += FRAME_HEAD + length;
    }
    ASSERT(at > 0 && (at == heard->length || heard->length > FRAME_MAX));
}

static bool is_all_given_back(void)
{
    struct admission *admission = stage.frontend->admission;
    struct client_address address = loopback();
    int entered = 0;

    while (admission_enter(admission, &address.any) == ERROR_OK)
        entered++;
    for (int i = 0; i < entered; i++)
        admission_leave(admission, &address.any);
    return entered == PLACES && atomic_load(&stage.frontend->budget.held) == 0;
}

// The client leaves after the node's first output, when requests that wait are still open.
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint64_t until_ns = clock_monotonic_ns() + PATIENCE_MS * UINT64_C(1000000);
    struct buffer heard = {0};

    if (stage.runs == 0)
        atexit(clear_stage);
    else if (stage.runs % RUNS_PER_STATE == 0)
        clear_stage();
    if (stage.runs++ % RUNS_PER_STATE == 0)
        set_stage();
    int fd = open_connection(data, size < INPUT_MAX ? size : INPUT_MAX);
    hear(fd, &heard);
    shutdown(fd, SHUT_WR);
    while (hear(fd, &heard))
        continue;
    close(fd);
    check_frames(&heard);
    buffer_deinit(&heard);
    while (!is_all_given_back()) {
        ASSERT(clock_monotonic_ns() < until_ns);
        usleep(10);
    }
    return 0;
}
