// SPDX-License-Identifier: Apache-2.0
// A client's disconnect is reported even if a write to the client notices it first.
#include "tests/unit/api/check.h"

#include <netinet/in.h>
#include <poll.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/assert.h"
#include "edge/clients/hangup.h"

enum { ROUNDS = 2000, PATIENCE_MS = 60000 };

struct told {
    atomic_int times;
    atomic_bool left;
};

static void tell(void *context, bool left)
{
    struct told *told = context;

    atomic_store(&told->left, left);
    atomic_fetch_add(&told->times, 1);
}

// Connects over the loopback interface. ends[0] is the server's end, and ends[1] the client's.
static void join(int listening, int ends[2])
{
    struct sockaddr_in address;
    socklen_t length = sizeof address;

    ASSERT(getsockname(listening, (struct sockaddr *)(void *)&address, &length) == 0);
    ends[1] = socket(AF_INET, SOCK_STREAM, 0);
    ASSERT(connect(ends[1], (struct sockaddr *)(void *)&address, length) == 0);
    ends[0] = accept(listening, NULL, NULL);
    ASSERT(ends[0] >= 0);
}

// Waits for an event, because a busy kernel can delay data and closes even on loopback.
static void await(int fd, short event)
{
    struct pollfd end = {.fd = fd, .events = event};

    ASSERT(poll(&end, 1, PATIENCE_MS) == 1);
}

// Unread data turns the client's close into a reset, and a write by the server then consumes the
// socket's error.
static void disconnect_is_reported_once_before_settle_returns(void **state)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int listening = socket(AF_INET, SOCK_STREAM, 0);
    struct hangups *hangups = hangups_new();

    (void)state;
    ASSERT(bind(listening, (struct sockaddr *)(void *)&any, sizeof any) == 0);
    ASSERT(listen(listening, 1) == 0);
    for (int round = 0; round < ROUNDS; round++) {
        struct told told = {0};
        int ends[2];
        join(listening, ends);
        struct hangup hangup = {.fd = ends[0]};
        hangups_arm(hangups, &hangup, tell, &told);
        if (round % 2 == 1) {
            ASSERT(send(ends[0], "x", 1, 0) == 1);
            await(ends[1], POLLIN);
        }
        close(ends[1]);
        await(ends[0], POLLRDHUP);
        if (round % 4 == 3)
            assert_int_equal(send(ends[0], "x", 1, MSG_NOSIGNAL), -1);
        if (round % 8 >= 4)
            hangups_poll(hangups);
        hangups_settle(hangups, &hangup);
        assert_int_equal(atomic_load(&told.times), 1);
        assert_true(atomic_load(&told.left));
        hangups_forget(hangups, &hangup);
        close(ends[0]);
    }
    hangups_free(hangups);
    close(listening);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(disconnect_is_reported_once_before_settle_returns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
