// SPDX-License-Identifier: Apache-2.0
// Tests of how the kernel treats a client that does not read, and a client whose host is gone. A
// socket filter that drops all incoming packets simulates the lost host.
#include "tests/unit/api/check.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "edge/clients/client_host.h"

enum { PATIENCE_MS = 1500, LOOK_MS = PATIENCE_MS / PAUSING_READER_CHECKS, LONG_MS = 60000 };

static const uint64_t ns_per_ms = 1000000;

struct pair {
    int server;
    int client;
    size_t sent;
    struct pausing_reader reader;
};

// Opens a connection and fills the kernel's buffers from the server's side. The client reads
// nothing.
static void open_pair(struct pair *pair)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct sockaddr *any = (struct sockaddr *)(void *)&address;
    socklen_t length = sizeof address;
    int listening = socket(AF_INET, SOCK_STREAM, 0);
    static const char words[64 << 10];
    ssize_t sent;

    *pair = (struct pair){.client = socket(AF_INET, SOCK_STREAM, 0)};
    ASSERT(bind(listening, any, length) == 0 && listen(listening, 1) == 0);
    ASSERT(getsockname(listening, any, &length) == 0);
    ASSERT(connect(pair->client, any, length) == 0);
    pair->server = accept(listening, NULL, NULL);
    close(listening);
    client_host_set_timeout(pair->server, PATIENCE_MS);
    while ((sent = send(pair->server, words, sizeof words, MSG_DONTWAIT)) > 0)
        pair->sent += (size_t)sent;
    ASSERT(errno == EAGAIN);
}

static void close_pair(const struct pair *pair)
{
    close(pair->server);
    close(pair->client);
}

// Calls pausing_reader_check every LOOK_MS. Returns the milliseconds until the connection ended, or
// `most_ms` if it is still open.
static uint64_t wait_for_end(struct pair *pair, uint64_t most_ms, bool spared)
{
    uint64_t began_ns = clock_monotonic_ns(), now_ns;
    struct pollfd end = {.fd = pair->server};

    while ((now_ns = clock_monotonic_ns()) < began_ns + most_ms * ns_per_ms) {
        pausing_reader_check(&pair->reader, pair->server, now_ns, PATIENCE_MS, spared);
        if (poll(&end, 1, LOOK_MS) > 0)
            return (clock_monotonic_ns() - began_ns) / ns_per_ms;
    }
    return most_ms;
}

static size_t read_all(const struct pair *pair)
{
    static char heard[64 << 10];
    size_t length = 0;
    ssize_t got;

    shutdown(pair->server, SHUT_WR);
    while ((got = recv(pair->client, heard, sizeof heard, 0)) > 0)
        length += (size_t)got;
    return length;
}

static void pausing_reader_keeps_its_connection_and_gets_all_data(void **state)
{
    enum {
        ATTEMPTS = 20
    }; // a busy machine may stall this test for longer than the kernel's timeout
    struct pair pair;
    bool lasts = false;

    (void)state;
    for (int i = 0; i < ATTEMPTS && !lasts; i++) {
        open_pair(&pair);
        lasts = wait_for_end(&pair, 2 * PATIENCE_MS, true) == 2 * PATIENCE_MS;
        if (lasts)
            assert_int_equal(read_all(&pair), pair.sent);
        close_pair(&pair);
    }
    assert_true(lasts);
}

static void pausing_reader_that_is_not_spared_times_out(void **state)
{
    struct pair pair;

    (void)state;
    open_pair(&pair);
    assert_in_range(wait_for_end(&pair, LONG_MS, false), PATIENCE_MS / 2, LONG_MS - 1);
    close_pair(&pair);
}

// The lost host is noticed even if the client had stopped reading long before.
static void host_that_is_gone_is_noticed_in_time(void **state)
{
    struct sock_filter nothing = {.code = BPF_RET | BPF_K, .k = 0};
    struct sock_fprog filter = {.len = 1, .filter = &nothing};

    (void)state;
    for (unsigned pauses = 0; pauses < 2; pauses++) {
        struct pair pair;
        open_pair(&pair);
        wait_for_end(&pair, pauses * 2 * PATIENCE_MS, true);
        if (setsockopt(pair.client, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0) {
            assert_int_equal(errno, EPERM); // some kernels demand CAP_NET_ADMIN
            close_pair(&pair);
            skip();
        }
        assert_in_range(wait_for_end(&pair, LONG_MS, true), PATIENCE_MS / 4, 3 * PATIENCE_MS);
        close_pair(&pair);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pausing_reader_keeps_its_connection_and_gets_all_data),
        cmocka_unit_test(pausing_reader_that_is_not_spared_times_out),
        cmocka_unit_test(host_that_is_gone_is_noticed_in_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
