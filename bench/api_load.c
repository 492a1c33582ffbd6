// SPDX-License-Identifier: Apache-2.0
// A load generator for Curlew's HTTP API and etcd's gRPC API. It checks every reply and event, and
// exits with status 1 at the first wrong one. It prints one line of JSON, which covers neither the
// opening of connections nor the warm-up.
//
// Usage: api_load http1|http2|grpc write|read|watch SERVERS CONNECTIONS CLIENTS SECONDS
//
// The clients are spread over the connections, and these over SERVERS: HOST:PORT[,HOST:PORT]...
// With http1, each client needs its own connection. Values have 100 bytes.
//
//   write  each client has one request in flight, for the next of /w/k0 to /w/k999. /w must exist
//   read   the same, after a write load has created the keys
//   watch  all clients watch /w/hot. One more connection to the first server changes it whenever
//          all have the previous value. An event's latency begins when the write is sent
//
// Environment variables:
//
//   TLS    0: plain connections (default: 1)
//   TOKEN  the user's token
//   QUERY  follows the path of Curlew's reads and writes, such as ?consistency=local
//   PIDS   the servers' processes, separated by commas. `servers_s` is their processor time
//   KEYS   makes the load a lasting one: it picks random keys among this many, which must exist. It
//          has no warm-up, and also prints the replies in each second and the longest pause
//   RATE   with KEYS: requests per second. Latency begins when a request is due, even if all
//          clients are busy then. Without it, a client sends as soon as it has its reply
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "bench/channel.h"
#include "bench/figures.h"
#include "bench/grpc.h"

enum { SERVERS_MAX = 7, CLIENTS_MAX = 20000, KEYS = 1000, VALUE_BYTES = 100, SILENCE_S = 20 };

enum operation { WRITE, READ, WATCH };

static const char HOT_KEY[] = "/w/hot";

// A stream of events. etcd's client puts all watchers of a connection on one stream, and etcd
// numbers them from 0. A stream of Curlew has one watcher.
struct stream {
    struct exchange exchange; // first, so that callbacks can find the stream
    size_t watchers;
    size_t *changes; // for each watcher, the number of changes that it has received
};

static struct {
    struct channel_options options;
    bool grpc;
    enum operation operation;
    const char *query;
    int epoll;
    struct channel **channels;
    size_t channel_count;
    size_t clients;
    struct exchange *requests; // one for each client, or only the one that changes HOT_KEY
    size_t request_count;
    char value[VALUE_BYTES + 1];
    size_t sent;
    size_t awaited; // replies, events and confirmations of watches
    uint64_t until_ns;
    struct figures figures;
    size_t random_keys; // 0 unless the load is a lasting one
} load;

// The schedule of a load with a fixed rate.
static struct {
    size_t rate; // 0 if the load has none
    int timer;
    uint64_t period_ns;
    uint64_t due_ns;                    // of the next request
    struct exchange *idle[CLIENTS_MAX]; // a ring, so that all connections get their share
    size_t idle_added;
    size_t idle_taken;
} pace;

// ---- Reads and writes --------------------------------------------------------------------------

static bool has_value(const char *data, size_t length)
{
    return length > 0 && memmem(data, length, load.value, VALUE_BYTES) != NULL;
}

static void request_from_etcd(struct exchange *exchange, const char *key)
{
    static struct bytes message;

    add_field(&message, KEY, key, strlen(key));
    if (load.operation != READ)
        add_field(&message, PUT_VALUE, load.value, VALUE_BYTES);
    add_message(&exchange->request, &message);
    channel_request(exchange, "POST",
                    load.operation == READ ? "/etcdserverpb.KV/Range" : "/etcdserverpb.KV/Put");
}

static void request_from_curlew(struct exchange *exchange, const char *key)
{
    char path[256];

    snprintf(path, sizeof path, "/v1/znodes%s%s", key, load.query);
    if (load.operation != READ)
        bytes_add(&exchange->request, load.value, VALUE_BYTES);
    channel_request(exchange, load.operation == READ ? "GET" : "PUT", path);
}

static void request(struct exchange *exchange)
{
    char text[32];
    const char *key = text;

    load.sent++;
    load.awaited++;
    if (load.operation == WATCH) { // each change has another value
        memcpy(load.value, text, (size_t)snprintf(text, sizeof text, "%zu", load.sent));
        load.awaited += load.clients;
        key = HOT_KEY;
    } else {
        snprintf(text, sizeof text, "/w/k%zu",
                 load.random_keys > 0 ? (size_t)random() % load.random_keys : load.sent % KEYS);
    }
    bytes_remove(&exchange->request, exchange->request.length);
    (load.grpc ? request_from_etcd : request_from_curlew)(exchange, key);
}

static _Noreturn void reject(const struct exchange *exchange, const char *what)
{
    fail("%s: status %ld, grpc-status %ld, body %.300s", what, exchange->status,
         exchange->grpc_status, exchange->reply.length > 0 ? exchange->reply.data : "");
}

static void on_reply(struct exchange *exchange)
{
    const struct bytes *reply = &exchange->reply;

    if (exchange->status != 200 && exchange->status != 201)
        reject(exchange, "a request failed");
    if (exchange->status == 201 && load.random_keys > 0)
        reject(exchange, "a key did not exist");
    if (load.grpc && (exchange->grpc_status != 0 || !message_length(reply->data, reply->length)))
        reject(exchange, "a call failed");
    if (load.operation == READ && !has_value(reply->data, reply->length))
        reject(exchange, "a read did not return the value");
    load.awaited--;
    if (load.operation == WATCH)
        return;
    figures_add(&load.figures, exchange->sent_ns);
    bool creating = load.operation == WRITE && load.random_keys == 0 && load.sent < KEYS;
    if (pace.rate > 0)
        pace.idle[pace.idle_added++ % CLIENTS_MAX] = exchange;
    else if (now_ns() < load.until_ns || creating)
        request(exchange);
}

// ---- Watches -----------------------------------------------------------------------------------

static void count_event(struct stream *stream, uint64_t watcher, const char *event, size_t length)
{
    if (watcher >= stream->watchers || ++stream->changes[watcher] != load.sent)
        fail("a watcher has received an event too many");
    if (!has_value(event, length))
        fail("an event does not have the value that was written");
    figures_add(&load.figures, load.requests[0].sent_ns);
    load.awaited--;
}

// Takes one WatchResponse, and returns its length or 0.
static size_t take_from_etcd(struct stream *stream, const char *data, size_t length)
{
    size_t whole = message_length(data, length);
    uint64_t watcher = 0;

    if (whole == 0)
        return 0;
    for (const char *at = data + GRPC_PREFIX, *end = data + whole; at < end;) {
        struct field field = take_field(&at, end);
        if (field.number == WATCH_ID)
            watcher = field.value;
        else if (field.number == WATCH_CREATED)
            load.awaited--;
        else if (field.number == WATCH_CANCELED)
            fail("etcd has cancelled a watch");
        else if (field.number == WATCH_EVENTS)
            count_event(stream, watcher, field.data, field.value);
    }
    return whole;
}

static bool begins_with(const char *text, const char *front)
{
    return strncmp(text, front, strlen(front)) == 0;
}

// Takes one Server-Sent Event, and returns its length or 0. The first bookmark confirms the watch.
static size_t take_from_curlew(struct stream *stream, const char *data, size_t length)
{
    const char *end = memmem(data, length, "\n\n", 2);

    if (end == NULL)
        return 0;
    size_t whole = (size_t)(end + 2 - data);
    const char *type = memmem(data, whole, "event: ", 7);
    if (type == NULL) // a comment
        return whole;
    if (begins_with(type, "event: changed\n") || begins_with(type, "event: created\n")) {
        count_event(stream, 0, data, whole);
    } else if (!begins_with(type, "event: bookmark\n")) {
        fail("unexpected event: %.*s", (int)whole, data);
    } else if (stream->watchers == 0) {
        stream->watchers = 1;
        load.awaited--;
    }
    return whole;
}

static void on_events(struct exchange *exchange)
{
    struct bytes *reply = &exchange->reply;
    size_t used = 0, length = 1;

    while (exchange->status == 200 && length > 0) {
        length = (load.grpc ? take_from_etcd : take_from_curlew)(
            (struct stream *)exchange, reply->data + used, reply->length - used);
        used += length;
    }
    bytes_remove(reply, used);
}

static void on_stream_end(struct exchange *exchange)
{
    reject(exchange, "a watch has ended");
}

static struct stream *new_stream(struct channel *channel, size_t watchers)
{
    struct stream *stream = calloc(1, sizeof *stream);

    stream->exchange =
        (struct exchange){.channel = channel, .on_data = on_events, .on_end = on_stream_end};
    stream->changes = calloc(watchers, sizeof *stream->changes);
    return stream;
}

static void watch_etcd(struct channel *channel, size_t watchers)
{
    static struct bytes create, message;
    struct stream *stream = new_stream(channel, watchers);

    if (create.length == 0)
        add_field(&create, KEY, HOT_KEY, strlen(HOT_KEY));
    for (size_t i = 0; i < watchers; i++) {
        add_field(&message, WATCH_CREATE, create.data, create.length);
        add_message(&stream->exchange.request, &message);
    }
    stream->watchers = watchers;
    stream->exchange.endless = true;
    channel_request(&stream->exchange, "POST", "/etcdserverpb.Watch/Watch");
}

static void watch_curlew(struct channel *channel, size_t watchers)
{
    char path[64];

    snprintf(path, sizeof path, "/v1/watch%s?data", HOT_KEY);
    for (size_t i = 0; i < watchers; i++)
        channel_request(&new_stream(channel, 1)->exchange, "GET", path);
}

// ---- The run -----------------------------------------------------------------------------------

static bool has_schedule(void)
{
    return pace.rate > 0 && pace.due_ns < load.until_ns;
}

static void send_due_requests(void)
{
    while (has_schedule() && pace.due_ns <= now_ns() && pace.idle_taken < pace.idle_added) {
        struct exchange *exchange = pace.idle[pace.idle_taken++ % CLIENTS_MAX];
        request(exchange);
        exchange->sent_ns = pace.due_ns;
        pace.due_ns += pace.period_ns;
        channel_flush(exchange->channel);
    }
}

// Receives until nothing is awaited or scheduled.
static void finish(void)
{
    struct epoll_event events[256];
    uint64_t limit_ns = now_ns();

    limit_ns = (limit_ns > load.until_ns ? limit_ns : load.until_ns) + SILENCE_S * 1000000000ull;
    while (load.awaited > 0 || has_schedule()) {
        int count = epoll_wait(load.epoll, events, 256, 1000);
        for (int i = 0; i < count; i++) {
            if (events[i].data.ptr != NULL)
                channel_receive(events[i].data.ptr);
            else if (read(pace.timer, &(uint64_t){0}, sizeof(uint64_t)) < 0)
                die("read of the timer");
        }
        send_due_requests();
        if (now_ns() > limit_ns)
            fail("%zu replies or events are missing after %d s", load.awaited, SILENCE_S);
    }
}

static void run(double seconds)
{
    load.until_ns = now_ns() + (uint64_t)(seconds * 1e9);
    do {
        for (size_t i = 0; i < load.request_count; i++)
            request(&load.requests[i]);
        for (size_t i = 0; i < load.request_count; i++)
            channel_flush(load.requests[i].channel);
        finish();
    } while (now_ns() < load.until_ns);
}

static struct timespec timespec_of(uint64_t ns)
{
    return (struct timespec){(time_t)(ns / 1000000000), (long)(ns % 1000000000)};
}

static void run_at_rate(double seconds)
{
    pace.period_ns = 1000000000 / pace.rate;
    pace.due_ns = now_ns();
    load.until_ns = pace.due_ns + (uint64_t)(seconds * 1e9);
    for (size_t i = 0; i < load.request_count; i++)
        pace.idle[pace.idle_added++] = &load.requests[i];

    struct itimerspec times = {timespec_of(pace.period_ns), timespec_of(pace.due_ns)};
    struct epoll_event event = {.events = EPOLLIN};
    pace.timer = timerfd_create(CLOCK_MONOTONIC, 0);
    if (timerfd_settime(pace.timer, TFD_TIMER_ABSTIME, &times, NULL) != 0 ||
        epoll_ctl(load.epoll, EPOLL_CTL_ADD, pace.timer, &event) != 0)
        die("timer");
    finish();
}

static void open_all(const struct sockaddr_in *servers, size_t server_count)
{
    bool watching = load.operation == WATCH;

    load.epoll = epoll_create1(0);
    load.channels = calloc(load.channel_count, sizeof *load.channels);
    for (size_t i = 0; i < load.channel_count; i++) {
        load.channels[i] = channel_open(&servers[i % server_count], &load.options, load.epoll);
        if (watching) {
            size_t watchers = (load.clients + load.channel_count - 1 - i) / load.channel_count;
            (load.grpc ? watch_etcd : watch_curlew)(load.channels[i], watchers);
            load.awaited += watchers;
        }
        channel_flush(load.channels[i]);
    }
    finish();
    load.request_count = watching ? 1 : load.clients;
    load.requests = calloc(load.request_count, sizeof *load.requests);
    for (size_t i = 0; i < load.request_count; i++) {
        load.requests[i].on_end = on_reply;
        load.requests[i].channel = watching ? channel_open(servers, &load.options, load.epoll)
                                            : load.channels[i % load.channel_count];
    }
}

static double servers_s(void)
{
    double sum = 0;

    for (char *at = getenv("PIDS"); at != NULL && *at != '\0'; at += *at == ',') {
        pid_t pid = (pid_t)strtol(at, &at, 10);
        clockid_t clock;
        struct timespec used;
        if (pid <= 0 || clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0)
            fail("PIDS names a process that does not exist");
        sum += (double)used.tv_sec + (double)used.tv_nsec / 1e9;
    }
    return sum;
}

static void take_environment(void)
{
    static char bearer[256];
    const char *token = getenv("TOKEN"), *query = getenv("QUERY");
    const char *(*header)[2] = load.options.headers;

    load.options.tls = number_from("TLS", 1) != 0;
    load.random_keys = number_from("KEYS", 0);
    pace.rate = number_from("RATE", 0);
    load.query = query != NULL ? query : "";
    if (load.grpc) {
        memcpy(header++, (const char *[]){"content-type", "application/grpc"}, sizeof *header);
        memcpy(header++, (const char *[]){"te", "trailers"}, sizeof *header);
    }
    if (token != NULL) {
        snprintf(bearer, sizeof bearer, "Bearer %s", token);
        (*header)[0] = load.grpc ? "token" : "authorization";
        (*header)[1] = load.grpc ? token : bearer;
    }
}

static _Noreturn void usage(void)
{
    fputs("Usage: api_load http1|http2|grpc write|read|watch SERVERS CONNECTIONS CLIENTS SECONDS\n",
          stderr);
    exit(64);
}

static unsigned one_of(const char *word, const char *const words[3])
{
    for (unsigned i = 0; i < 3; i++) {
        if (strcmp(word, words[i]) == 0)
            return i;
    }
    usage();
}

int main(int argc, char **argv)
{
    struct sockaddr_in servers[SERVERS_MAX];

    if (argc != 7)
        usage();
    unsigned protocol = one_of(argv[1], (const char *[]){"http1", "http2", "grpc"});
    load.options.http2 = protocol > 0;
    load.grpc = protocol == 2;
    load.operation = one_of(argv[2], (const char *[]){"write", "read", "watch"});
    size_t server_count = servers_parse(argv[3], servers, SERVERS_MAX);
    load.channel_count = strtoul(argv[4], NULL, 10);
    load.clients = strtoul(argv[5], NULL, 10);
    double seconds = strtod(argv[6], NULL);
    if (server_count == 0 || load.channel_count == 0 || load.clients < load.channel_count ||
        load.clients > CLIENTS_MAX || (!load.options.http2 && load.clients > load.channel_count))
        usage();
    take_environment();
    if (load.random_keys > 0 ? load.operation == WATCH : pace.rate > 0)
        usage();
    srandom((unsigned)pace.rate + 2); // loads of different rates pick different keys
    memset(load.value, 'x', VALUE_BYTES);
    figures_init(&load.figures);

    uint64_t opened_ns = now_ns();
    open_all(servers, server_count);
    load.figures.open_ms = (double)(now_ns() - opened_ns) / 1e6;
    if (load.random_keys > 0)
        figures_begin_timeline(&load.figures);
    else
        run(seconds / 10);
    load.figures.count = 0;
    double before_s = servers_s();
    uint64_t started_ns = now_ns();
    (pace.rate > 0 ? run_at_rate : run)(seconds);
    load.figures.servers_s = servers_s() - before_s;
    figures_print(&load.figures, started_ns);
    return 0;
}
