// SPDX-License-Identifier: Apache-2.0
// Tests of the HTTP server over real sockets: parking, limits, slow senders, drain and stop.
#include "tests/unit/api/http/server.h"

static void http_reads_what_was_written(void **state)
{
    struct fixture *fixture = *state;

    start(fixture);
    ask(fixture, "PUT", "/v1/znodes/a", "hello");
    assert_contains(fixture->reply, "HTTP/1.1 201 Created\r\n");
    assert_contains(fixture->reply, "Location: a\r\n");
    assert_contains(fixture->reply, "X-Zxid: 1\r\n");
    ask(fixture, "GET", "/v1/znodes/a", "");
    assert_contains(fixture->reply, "HTTP/1.1 200 OK\r\n");
    assert_contains(fixture->reply, "ETag: \"1.1.0\"\r\n");
    assert_contains(fixture->reply, "{\"path\":\"/a\",\"data\":\"hello\",\"encoding\":\"utf8\"");
}

static void http_reports_why_it_is_starting_until_it_is_opened(void **state)
{
    struct fixture *fixture = *state;
    struct node_status *status = &fixture->backend.status;

    status->starting = true;
    status->serving = false;
    status->leader = 0;
    snprintf(status->reason, sizeof status->reason, "waiting for node 2");
    fixture->options.limits.wait_default_ms = 1;
    start_closed(fixture);
    hub_changed(fixture->frontend->hub, 7);
    ask(fixture, "GET", "/livez", "");
    assert_contains(fixture->reply, "HTTP/1.1 200 ");
    ask(fixture, "GET", "/v1/cluster", "");
    assert_contains(fixture->reply, "HTTP/1.1 200 ");
    ask(fixture, "GET", "/readyz?verbose", "");
    assert_contains(fixture->reply, "HTTP/1.1 503 ");
    assert_contains(fixture->reply, "/problems/starting");
    assert_contains(fixture->reply, "\"detail\":\"waiting for node 2\"");
    ask(fixture, "PUT", "/v1/znodes/a", "x");
    assert_contains(fixture->reply, "HTTP/1.1 503 ");
    assert_contains(fixture->reply, "Retry-After: ");
    assert_contains(fixture->reply, "waiting for node 2");
    pthread_mutex_lock(&fixture->backend.lock);
    status->starting = false;
    status->serving = true;
    status->leader = 1;
    pthread_mutex_unlock(&fixture->backend.lock);
    open_api(fixture);
    ask(fixture, "PUT", "/v1/znodes/a", "x");
    assert_contains(fixture->reply, "HTTP/1.1 201 ");
    ask(fixture, "GET", "/readyz", "");
    assert_contains(fixture->reply, "HTTP/1.1 200 ");
}

// /readyz must not reply 200 before requests are served, or the next write gets `503 starting`.
static void http_holds_requests_until_it_is_opened(void **state)
{
    struct fixture *fixture = *state;

    start_closed(fixture);
    int writer = connect_to(fixture);
    int watcher = connect_to(fixture);
    send_text(writer, "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx");
    send_text(watcher, "GET /v1/watch/a HTTP/1.1\r\nHost: localhost\r\n\r\n");
    receive(fixture, watcher, "\r\n\r\n"); // the head, although there is no event yet
    assert_contains(fixture->reply, "HTTP/1.1 200 OK\r\n");
    ask(fixture, "GET", "/readyz", ""); // the backend is already serving
    assert_contains(fixture->reply, "/problems/starting");
    open_api(fixture);
    receive(fixture, watcher, "event: bookmark");
    receive(fixture, writer, "\r\n\r\n");
    assert_contains(fixture->reply, "HTTP/1.1 201 Created\r\n");
    close(watcher);
    close(writer);
}

// The test stalls a worker by holding the lock that it needs to read the backend's status.
static void http_reports_how_long_a_thread_has_been_busy(void **state)
{
    struct fixture *fixture = *state;

    start(fixture);
    int fd = connect_to(fixture);
    pthread_mutex_lock(&fixture->backend.lock);
    send_text(fd, "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    await_turn(fixture, true);
    pthread_mutex_unlock(&fixture->backend.lock);
    receive(fixture, fd, "\"ok\"");
    await_turn(fixture, false);
    close(fd);
}

static void http_stops_before_it_is_opened(void **state)
{
    struct fixture *fixture = *state;

    start_closed(fixture);
    int held = connect_to(fixture);
    int watcher = connect_to(fixture);
    send_text(held, "GET /v1/znodes HTTP/1.1\r\nHost: localhost\r\n\r\n");
    send_text(watcher, "GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\n");
    receive(fixture, watcher, "\r\n\r\n"); // the head, although there is no event yet
    frontend_drain(fixture->frontend);
    receive(fixture, held, "/problems/draining");
    receive(fixture, watcher, "0\r\n\r\n"); // the last chunk
    close(watcher);
    close(held);
}

static void http_says_not_modified_without_a_body(void **state)
{
    struct fixture *fixture = *state;

    start(fixture);
    int fd = connect_to(fixture);
    send_text(fd,
              "GET /v1/znodes?view=children HTTP/1.1\r\nHost: localhost\r\n"
              "If-None-Match: \"c0\"\r\n\r\n"
              "GET /v1/znodes?raw HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
              "If-None-Match: \"1\", W/\"0\"\r\n\r\n");
    receive(fixture, fd, NULL);
    assert_contains(fixture->reply, "HTTP/1.1 304 Not Modified\r\n");
    assert_contains(fixture->reply, "ETag: \"c0\"\r\n");
    assert_contains(fixture->reply, "ETag: \"0\"\r\n");
    assert_null(strstr(fixture->reply, "zookeeper"));
    assert_null(strstr(fixture->reply, "Content-Type"));
    close(fd);
}

static void http_answers_pipelined_requests_in_order(void **state)
{
    struct fixture *fixture = *state;

    start(fixture);
    int fd = connect_to(fixture);
    send_text(fd,
              "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n\r\none"
              "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n\r\ntwo"
              "GET /v1/znodes/a?raw HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    receive(fixture, fd, NULL);
    const char *created = strstr(fixture->reply, "201 Created");
    const char *set = strstr(fixture->reply, "HTTP/1.1 200 OK");
    assert_non_null(created);
    assert_non_null(set);
    assert_true(created < set);
    assert_contains(set, "\r\n\r\ntwo");
    close(fd);
}

static void http_passes_on_why_the_backend_refuses(void **state)
{
    struct fixture *fixture = *state;

    fixture->backend.read_error = ERROR_NO_LEADER;
    fixture->backend.write_error = ERROR_OUTCOME_UNKNOWN;
    start(fixture);
    ask(fixture, "GET", "/v1/znodes/a", "");
    assert_contains(fixture->reply, "HTTP/1.1 503 ");
    assert_contains(fixture->reply, "Retry-After: 1\r\n");
    assert_contains(fixture->reply, "\"code\":\"NO-LEADER\"");
    ask(fixture, "GET", "/v1/znodes?consistency=local", "");
    assert_contains(fixture->reply, "HTTP/1.1 200 ");
    ask(fixture, "PUT", "/v1/znodes/a", "x");
    assert_contains(fixture->reply, "HTTP/1.1 504 ");
    assert_contains(fixture->reply, "\"outcome\":\"unknown\"");
}

static void refuse_as_overloaded(void *context, struct submission *submission)
{
    (void)context;
    assert_true(submission_is_ticket(submission));
    submission->complete(submission, ERROR_OVERLOADED, NULL);
}

static void http_keeps_the_connection_of_a_body_that_an_overloaded_node_refuses(void **state)
{
    enum { BYTES = 300000 };
    static char text[BYTES + 1];
    struct fixture *fixture = *state;

    fixture->options.limits.body_bytes = BYTES;
    fixture->backend.port.submit = refuse_as_overloaded;
    start(fixture);
    int fd = connect_to(fixture);
    send_text(fd, "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 300000\r\n\r\n");
    send_text(fd, memset(text, 'x', BYTES));
    receive(fixture, fd, "/problems/overloaded");
    send_text(fd, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
    receive(fixture, fd, "\"ok\"");
    close(fd);
}

static void http_limits_connections_with_a_reply(void **state)
{
    struct fixture *fixture = *state;

    fixture->shared.connections = 3;
    fixture->shared.connections_per_address = 1;
    start(fixture);
    int first = connect_to(fixture);
    send_text(first, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
    receive(fixture, first, "\"ok\"");
    int second = connect_to(fixture);
    receive(fixture, second, NULL);
    assert_contains(fixture->reply, "HTTP/1.1 429 ");
    assert_contains(fixture->reply, "Retry-After: ");
    assert_contains(fixture->reply, "/problems/too-many-requests");
    close(first);
    close(second);
}

static void http_does_not_count_closed_connections(void **state)
{
    struct fixture *fixture = *state;

    fixture->shared.connections = 1;
    start(fixture);
    int first = connect_to(fixture);
    send_text(first, "GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    receive(fixture, first, NULL);
    close(first);
    for (int tries = 0; tries < 1000; tries++) {
        ask(fixture, "GET", "/livez", "");
        if (strstr(fixture->reply, "HTTP/1.1 200 ") != NULL)
            return;
        assert_contains(fixture->reply, "/problems/overloaded");
    }
    fail_msg("the closed connection still counts");
}

static void http_times_out_slow_senders(void **state)
{
    struct fixture *fixture = *state;

    fixture->options.limits.request_timeout_ms = 500;
    start(fixture);
    int fd = connect_to(fixture);
    send_text(fd, "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nhal");
    receive(fixture, fd, NULL);
    assert_contains(fixture->reply, "HTTP/1.1 408 ");
    assert_contains(fixture->reply, "/problems/request-timeout");
    close(fd);
    ask(fixture, "GET", "/v1/znodes/a", "");
    assert_contains(fixture->reply, "HTTP/1.1 404 ");
}

static void http_limits_bodies(void **state)
{
    static char body[20001];
    struct fixture *fixture = *state;
    char head[128];

    start(fixture);
    memset(body, 'x', sizeof body - 1);
    int fd = connect_to(fixture);
    snprintf(head, sizeof head,
             "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: %zu\r\n\r\n",
             sizeof body - 1);
    send_text(fd, head);
    send_text(fd, body);
    send_text(fd, "GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    receive(fixture, fd, NULL);
    assert_contains(fixture->reply, "HTTP/1.1 413 ");
    assert_contains(fixture->reply, "20000 bytes, the limit is 10000");
    assert_contains(fixture->reply, "{\"status\":\"ok\"}");
    close(fd);
}

static void http_limits_all_bodies_together(void **state)
{
    struct fixture *fixture = *state;

    fixture->shared.memory_bytes = 4;
    start(fixture);
    ask(fixture, "PUT", "/v1/znodes/a", "12345");
    assert_contains(fixture->reply, "HTTP/1.1 503 ");
    assert_contains(fixture->reply, "/problems/overloaded");
    for (int i = 0; i < 3; i++) {
        ask(fixture, "PUT", "/v1/znodes/a", "1234");
        assert_contains(fixture->reply, "HTTP/1.1 20");
    }
}

static void *stop_aside(void *fixture)
{
    stop_server(fixture);
    return NULL;
}

static void http_stop_answers_parked_requests(void **state)
{
    struct fixture *fixture = *state;
    pthread_t stopper;

    start(fixture);
    backend_hold(&fixture->backend, true);
    int fd = connect_to(fixture);
    send_text(fd, "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx");
    backend_await_held(&fixture->backend);
    frontend_drain(fixture->frontend);
    assert_int_equal(pthread_create(&stopper, NULL, stop_aside, fixture), 0);
    backend_hold(&fixture->backend, false);
    receive(fixture, fd, NULL);
    assert_contains(fixture->reply, "HTTP/1.1 201 ");
    assert_contains(fixture->reply, "Connection: close\r\n");
    pthread_join(stopper, NULL);
    close(fd);
}

// If the client of a parked request has left, the HTTP library does not call the handler again. It
// only reports the end of the request.
static void http_stops_although_clients_left_while_parked(void **state)
{
    const struct linger reset = {.l_onoff = 1};
    struct fixture *fixture = *state;

    start(fixture);
    backend_hold(&fixture->backend, true);
    int fd = connect_to(fixture);
    send_text(fd, "PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx");
    backend_await_held(&fixture->backend);
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    close(fd);
    backend_hold(&fixture->backend, false);
    ask(fixture, "GET", "/livez", "");
    stop_server(fixture);
}

static void http_drain_reports_not_ready_and_closes_connections(void **state)
{
    struct fixture *fixture = *state;

    start(fixture);
    int fd = connect_to(fixture);
    frontend_drain(fixture->frontend);
    send_text(fd, "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    receive(fixture, fd, NULL);
    assert_contains(fixture->reply, "HTTP/1.1 503 ");
    assert_contains(fixture->reply, "/problems/draining");
    assert_contains(fixture->reply, "Connection: close\r\n");
    close(fd);
}

static void http_stop_closes_idle_connections(void **state)
{
    struct fixture *fixture = *state;

    start(fixture);
    int idle = connect_to(fixture);
    send_text(idle, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
    receive(fixture, idle, "\"ok\"");
    stop_server(fixture);
    receive(fixture, idle, NULL);
    close(idle);
}

static void invalid_listen_address_is_refused(void **state)
{
    static const char *const addresses[] = {
        "", "2181", ":", "127.0.0.1", "127.0.0.1:", "127.0.0.1:x", "::1:2181", "127.0.0.1:70000"};
    struct fixture *fixture = *state;
    struct failure failure;

    fixture->frontend = frontend_start(&fixture->shared);
    for (size_t i = 0; i < COUNT_OF(addresses); i++) {
        struct door_settings settings = {.listen = addresses[i]};
        failure.text[0] = '\0';
        assert_int_not_equal(door_start(&settings, fixture->frontend, &fixture->door, &failure),
                             ERROR_OK);
        assert_contains(failure.text, addresses[i]);
    }
}

static void get(struct fixture *fixture, int fd, const char *target, const char *end)
{
    char request[256];

    snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", target);
    send_text(fd, request);
    receive(fixture, fd, end);
}

// A worker reuses the HTTP library's response object for replies of the same shape.
static void http_reply_carries_nothing_from_the_previous_reply(void **state)
{
    struct fixture *fixture = *state;

    start(fixture);
    ask(fixture, "PUT", "/v1/znodes/a", "first");
    ask(fixture, "PUT", "/v1/znodes/b", "other");
    int fd = connect_to(fixture);
    get(fixture, fd, "/v1/znodes/a?raw&consistency=local", "\r\n\r\nfirst");
    assert_contains(fixture->reply, "ETag: \"1\"\r\n");
    assert_contains(fixture->reply, "X-Staleness-Ms: 0\r\n");
    get(fixture, fd, "/v1/znodes/b?raw&consistency=local", "\r\n\r\nother");
    assert_contains(fixture->reply, "ETag: \"2\"\r\n");
    assert_null(strstr(fixture->reply, "ETag: \"1\""));
    assert_contains(fixture->reply, "Curlew-Stat: czxid=2, mzxid=2");
    assert_null(strstr(fixture->reply, "czxid=1"));
    get(fixture, fd, "/v1/znodes/a?raw", "\r\n\r\nfirst");
    assert_contains(fixture->reply, "X-Content-Type-Options: nosniff\r\n");
    assert_null(strstr(fixture->reply, "X-Staleness-Ms"));
    get(fixture, fd, "/v1/znodes/a", "}\n");
    assert_null(strstr(fixture->reply, "nosniff"));
    close(fd);
}

static void put_marked(struct fixture *fixture, const char *target, char mark)
{
    char body[2001];

    memset(body, '.', 1999);
    body[1999] = mark;
    body[2000] = '\0';
    ask(fixture, "PUT", target, body);
}

// Reads until `count` replies, each ending in `mark`, have arrived. Fails if `other` appears.
static void assert_replies(int fd, size_t count, char mark, char other)
{
    char chunk[65536];
    size_t seen = 0;

    while (seen < count) {
        ssize_t got = recv(fd, chunk, sizeof chunk, 0);
        assert_true(got > 0);
        assert_null(memchr(chunk, other, (size_t)got));
        for (ssize_t i = 0; i < got; i++)
            seen += chunk[i] == mark;
    }
}

// One client does not read, so one of its replies stays half sent in the worker. Another client
// then asks the same worker for a reply of the same shape.
static void http_replies_of_one_shape_can_be_in_flight_together(void **state)
{
    enum { UNREAD = 4000 };
    static const char request[] = "GET /v1/znodes/a?raw HTTP/1.1\r\nHost: localhost\r\n\r\n";
    struct fixture *fixture = *state;

    start(fixture);
    put_marked(fixture, "/v1/znodes/a", '!');
    put_marked(fixture, "/v1/znodes/b", '#');
    int stuck = connect_to(fixture);
    int of_other_worker = connect_to(fixture);
    int beside = connect_to(fixture);
    for (int i = 0; i < UNREAD; i++)
        send_text(stuck, request);
    for (int i = 0; i < 10; i++)
        get(fixture, beside, "/v1/znodes/b?raw", "#");
    assert_replies(stuck, UNREAD, '!', '#');
    close(stuck);
    close(of_other_worker);
    close(beside);
}

// ---- Session streams ----------------------------------------------------------------------------

// Opens a session and stores its credential in `into`.
static void open_session(struct fixture *fixture, char into[128])
{
    static const char before[] = "\"credential\":\"";

    ask(fixture, "POST", "/v1/sessions", "{\"timeout_ms\":60000}");
    const char *at = strstr(fixture->reply, before);
    assert_non_null(at);
    at += sizeof before - 1;
    snprintf(into, 128, "%.*s", (int)strcspn(at, "\""), at);
}

static int open_stream(struct fixture *fixture, const char *credential, const char *end)
{
    char request[512];
    int fd = connect_to(fixture);

    snprintf(request, sizeof request,
             "GET /v1/sessions/%.*s/stream HTTP/1.1\r\nHost: localhost\r\nCurlew-Session: "
             "%s\r\n\r\n",
             (int)strcspn(credential, "."), credential, credential);
    send_text(fd, request);
    receive(fixture, fd, end);
    return fd;
}

static void http_reports_clients_that_close_their_session_stream(void **state)
{
    struct fixture *fixture = *state;
    char credential[128];

    start(fixture);
    open_session(fixture, credential);
    close(open_stream(fixture, credential, "event: bound"));
    backend_await_departed(&fixture->backend, 1);
    int fd = open_stream(fixture, credential, "event: bound");
    shutdown(fd, SHUT_WR);
    backend_await_departed(&fixture->backend, 2);
    receive(fixture, fd, NULL);
    close(fd);
}

static void http_drain_does_not_count_as_a_client_leaving(void **state)
{
    struct fixture *fixture = *state;
    char credential[128];

    start(fixture);
    open_session(fixture, credential);
    int fd = open_stream(fixture, credential, "event: bound");
    frontend_drain(fixture->frontend);
    receive(fixture, fd, "0\r\n\r\n");
    close(fd);
    stop_server(fixture);
    assert_int_equal(fixture->backend.streams, 1);
    assert_int_equal(fixture->backend.departed, 0);
}

static uint16_t port_of(int fd, int (*name)(int, struct sockaddr *, socklen_t *))
{
    struct sockaddr_in address = {0};
    socklen_t length = sizeof address;

    return name(fd, (struct sockaddr *)(void *)&address, &length) == 0 ? address.sin_port : 0;
}

// Returns the TCP_USER_TIMEOUT of the server's end of this connection. The server runs in this
// process.
static int patience_with(int client)
{
    uint16_t port = port_of(client, getsockname);
    int server = 0, value = 0;
    socklen_t length = sizeof value;

    while (port_of(server, getpeername) != port)
        server++;
    getsockopt(server, IPPROTO_TCP, TCP_USER_TIMEOUT, &value, &length);
    return value;
}

static void http_session_stream_reports_replacement_and_expiry(void **state)
{
    struct fixture *fixture = *state;
    char credential[128];

    start(fixture);
    open_session(fixture, credential);
    int first = open_stream(fixture, credential, "event: bound");
    int second = open_stream(fixture, credential, "event: bound");
    hub_session_changed(fixture->frontend->hub, 1);
    receive(fixture, first, "\r\n0\r\n\r\n");
    assert_contains(fixture->reply, "event: replaced");
    assert_int_equal(patience_with(second), 60000); // the session's timeout
    for (int i = 0; i < PATIENCE_S * 1000 && patience_with(first) == 60000; i++)
        usleep(1000);
    assert_int_equal(patience_with(first), 30000); // for the connection's next request
    close(first);
    int fd = connect_to(fixture);
    char request[256];
    snprintf(request, sizeof request,
             "DELETE /v1/sessions/0x1 HTTP/1.1\r\nHost: localhost\r\nCurlew-Session: %s\r\n\r\n",
             credential);
    send_text(fd, request);
    receive(fixture, fd, "204 No Content");
    close(fd);
    hub_session_changed(fixture->frontend->hub, 0);
    receive(fixture, second, "\r\n0\r\n\r\n");
    assert_contains(fixture->reply, "event: expired");
    close(second);
}

// An expired credential gets an error reply. A temporary error only closes the connection, because
// the client may be an EventSource, which does not reconnect after an error reply.
static void http_checks_the_credential_of_a_watch(void **state)
{
    static const char wrong[] =
        "GET /v1/watch HTTP/1.1\r\nHost: localhost\r\nCurlew-Session: "
        "0x9.00000000000000000000000000000000\r\n\r\n";
    struct fixture *fixture = *state;

    fixture->backend.forgetful = true;
    start(fixture);
    int fd = connect_to(fixture);
    send_text(fd, wrong);
    receive(fixture, fd, "session-expired");
    close(fd);
    fixture->backend.read_error = ERROR_NO_LEADER;
    fd = connect_to(fixture);
    send_text(fd, wrong);
    receive(fixture, fd, NULL);
    assert_string_equal(fixture->reply, "");
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(http_checks_the_credential_of_a_watch),
        TEST(http_reports_clients_that_close_their_session_stream),
        TEST(http_drain_does_not_count_as_a_client_leaving),
        TEST(http_session_stream_reports_replacement_and_expiry),
        TEST(http_reads_what_was_written),
        TEST(http_reports_why_it_is_starting_until_it_is_opened),
        TEST(http_holds_requests_until_it_is_opened),
        TEST(http_stops_before_it_is_opened),
        TEST(http_reports_how_long_a_thread_has_been_busy),
        TEST(http_says_not_modified_without_a_body),
        TEST(http_answers_pipelined_requests_in_order),
        TEST(http_passes_on_why_the_backend_refuses),
        TEST(http_keeps_the_connection_of_a_body_that_an_overloaded_node_refuses),
        TEST(http_limits_connections_with_a_reply),
        TEST(http_does_not_count_closed_connections),
        TEST(http_times_out_slow_senders),
        TEST(http_limits_bodies),
        TEST(http_limits_all_bodies_together),
        TEST(http_stop_answers_parked_requests),
        TEST(http_stops_although_clients_left_while_parked),
        TEST(http_drain_reports_not_ready_and_closes_connections),
        TEST(http_stop_closes_idle_connections),
        TEST(http_reply_carries_nothing_from_the_previous_reply),
        TEST(http_replies_of_one_shape_can_be_in_flight_together),
        TEST(invalid_listen_address_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
