// SPDX-License-Identifier: Apache-2.0
// The order in which a busy worker serves requests.
#include "tests/unit/api/http/server.h"

static const char probe[] = "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n";
static int probers[API_DAEMON_CONNECTIONS];
static atomic_int probes_left;

// Makes this iteration late, and sends the probe that does the same to the next one.
static void tell_status_slowly(void *context, struct node_status *status)
{
    int left = atomic_fetch_sub(&probes_left, 1);

    *status = ((struct fake_backend *)context)->status;
    if (left <= 0)
        return;
    (void)send(probers[left - 1], probe, strlen(probe), MSG_NOSIGNAL);
    usleep(25000);
}

// Probes never yield, like the reading of large bodies. They fill the first daemon, so the library
// comes to them before it comes to the write.
static void http_serves_a_write_although_other_work_never_yields(void **state)
{
    struct fixture *fixture = *state;

    fixture->options.limits.workers = 1;
    fixture->shared.connections = fixture->shared.connections_per_address = 1000;
    fixture->backend.port.status = tell_status_slowly;
    start(fixture);
    for (int i = 0; i < API_DAEMON_CONNECTIONS; i++) {
        send_text(probers[i] = connect_to(fixture), probe);
        receive(fixture, probers[i], "\"ok\"");
    }
    probes_left = API_DAEMON_CONNECTIONS - 1;
    send_text(probers[API_DAEMON_CONNECTIONS - 1], probe);
    ask(fixture, "PUT", "/v1/znodes/a", "x");
    assert_contains(fixture->reply, "HTTP/1.1 201 ");
    assert_true(atomic_exchange(&probes_left, 0) > 0);
    stop_server(fixture);
    for (int i = 0; i < API_DAEMON_CONNECTIONS; i++)
        close(probers[i]);
}

static atomic_int large_writes, large_before_small;
static atomic_bool is_never_late; // or else a slow machine would make small requests yield too

uint64_t __real_busy_timer_ns(const struct busy_timer *timer);
uint64_t __wrap_busy_timer_ns(const struct busy_timer *timer);

uint64_t __wrap_busy_timer_ns(const struct busy_timer *timer)
{
    return is_never_late ? 0 : __real_busy_timer_ns(timer);
}

// Grants tickets, and refuses commands.
static void note_order(void *context, struct submission *submission)
{
    bool is_ticket = submission_is_ticket(submission);

    (void)context;
    if (!submission->bulk)
        large_before_small = large_writes;
    else if (!is_ticket)
        large_writes++;
    submission->complete(submission, is_ticket ? ERROR_OK : ERROR_OVERLOADED, NULL);
}

// All bodies end while the worker is stalled, and the small write arrives last.
static void http_lets_a_small_write_overtake_complete_large_bodies(void **state)
{
    enum { WRITERS = 32, BYTES = 300000 };
    static char text[BYTES];
    struct fixture *fixture = *state;
    int writers[WRITERS];

    fixture->options.limits.workers = 1;
    fixture->options.limits.body_bytes = BYTES;
    fixture->shared.memory_bytes = 4 * WRITERS * BYTES;
    fixture->backend.port.submit = note_order;
    is_never_late = true;
    start(fixture);
    memset(text, 'x', BYTES - 1);
    for (int i = 0; i < WRITERS; i++) {
        send_text(writers[i] = connect_to(fixture),
                  "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 300000\r\n\r\n");
        send_text(writers[i], text);
    }
    while (atomic_load(&fixture->frontend->budget.held) < WRITERS * (BYTES - 1))
        usleep(1000);
    int small = connect_to(fixture), prober = connect_to(fixture);
    send_text(small, probe);
    receive(fixture, small, "\"ok\"");
    pthread_mutex_lock(&fixture->backend.lock);
    send_text(prober, probe);
    await_turn(fixture, true);
    for (int i = 0; i < WRITERS; i++)
        send_text(writers[i], "x");
    send_text(small, "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n");
    pthread_mutex_unlock(&fixture->backend.lock);
    receive(fixture, small, "/problems/overloaded");
    assert_in_range(large_before_small, 0, WRITERS - 1);
    for (int i = 0; i < WRITERS; i++) {
        receive(fixture, writers[i], "/problems/overloaded");
        close(writers[i]);
    }
    close(small);
    close(prober);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(http_serves_a_write_although_other_work_never_yields),
        TEST(http_lets_a_small_write_overtake_complete_large_bodies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
