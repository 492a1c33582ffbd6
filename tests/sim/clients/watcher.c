// SPDX-License-Identifier: Apache-2.0
// When a stream ends, the watcher drops any incomplete line and the events after the last id,
// because the next stream repeats them.
#include "tests/sim/clients/watcher.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/access/access.h"
#include "api/handlers.h"
#include "base/assert.h"
#include "base/memory.h"
#include "storage/view/access.h"
#include "tests/sim/node/notifier.h"
#include "tests/sim/clients/workload.h"

enum { PIECE_BYTES = 1 << 16, PATHS_MAX = 2 };

#define READ_NS (200 * MICROSECOND_NS) // mean time between two reads
#define STAY_NS SECOND_NS              // mean time that a watcher stays on one stream

struct watcher {
    struct world *world;
    uint16_t index;
    struct buffer paths;
    size_t path_count;
    bool recursive;
    bool initial;
    bool with_data;
    // The connection.
    struct node *node; // NULL if not connected
    struct stream *stream;
    struct request request; // the request that the stream answers
    uint64_t connection;    // number of the current connection
    uint64_t leave_ns;      // when it disconnects
    bool has_event;         // it has received an event on this connection
    bool asleep;
    size_t unread;      // unread bytes of the piece that the node wrote last
    uint64_t as_of;     // zxid of the node's state when it wrote that piece
    struct buffer line; // the incomplete line
    // The events received.
    bool has_id;
    uint64_t last_id;
    struct received_event *events;
    size_t count;     // number of events, including those after the last id
    size_t confirmed; // number of events up to the last id
    size_t capacity;
};

struct watchers {
    struct watcher *all;
    size_t count;
};

static void schedule_in(struct watcher *watcher, uint64_t delay_ns)
{
    world_schedule(
        watcher->world, delay_ns,
        (struct event){
            .kind = EVENT_WATCH, .node = NODE_NONE, .a = watcher->index, .b = watcher->connection});
}

static void later(struct watcher *watcher, uint64_t mean_ns)
{
    schedule_in(watcher, choose_delay(&watcher->world->choices, mean_ns));
}

// ---- Lines --------------------------------------------------------------------------------------

static _Noreturn void malformed(const struct watcher *watcher, const char *line)
{
    world_fail(watcher->world, SIM_CORRECTNESS, "watch", "watcher %u was sent %.200s",
               watcher->index, line);
}

static const char *value_of(const char *line, const char *name)
{
    const char *at = strstr(line, name);

    return at != NULL ? at + strlen(name) : NULL;
}

static uint64_t number_of(const char *line, const char *name)
{
    const char *at = value_of(line, name);

    return at != NULL ? strtoull(at, NULL, 10) : 0;
}

static bool parse_kind(const char *line, enum received_kind *kind)
{
    static const char *const names[RECEIVED_COUNT] = {
#define RECEIVED_NAME(NAME, name) "{\"event\":\"" #name "\"",
        RECEIVED_KINDS(RECEIVED_NAME)
#undef RECEIVED_NAME
    };

    for (unsigned i = 0; i < RECEIVED_COUNT; i++) {
        if (strncmp(line, names[i], strlen(names[i])) == 0) {
            *kind = (enum received_kind)i;
            return true;
        }
    }
    return false;
}

static void parse_path(const char *line, struct received_event *event)
{
    const char *path = value_of(line, "\"path\":\"");
    size_t length = path != NULL ? strcspn(path, "\"") : 0;

    ASSERT(length < WATCHED_PATH_BYTES);
    if (path != NULL)
        memcpy(event->path, path, length);
}

static struct received_event parse(const struct watcher *watcher, const char *line)
{
    struct received_event event = {0};
    const char *id = value_of(line, "\"id\":\"");

    if (!parse_kind(line, &event.kind))
        malformed(watcher, line);
    parse_path(line, &event);
    event.zxid = number_of(line, "\"zxid\":");
    event.mzxid = number_of(line, "\"mzxid\":");
    event.has_id = id != NULL;
    event.of_access = strstr(line, "\"reason\":\"access\"") != NULL;
    event.requester = watcher->request.auth.principal.requester;
    event.as_of = watcher->as_of;
    if (id != NULL) {
        const char *dot = strchr(id, '.');
        if (dot == NULL || strtoull(dot + 1, NULL, 10) != event.zxid)
            malformed(watcher, line);
    }
    return event;
}

static void take(struct watcher *watcher, const struct received_event *event)
{
    if (watcher->count == watcher->capacity) {
        watcher->capacity = watcher->capacity * 2 + 256;
        watcher->events =
            memory_realloc(watcher->events, watcher->capacity * sizeof *watcher->events);
    }
    watcher->has_event = true;
    watcher->events[watcher->count++] = *event;
    if (event->kind == RECEIVED_RESET)
        world_count(watcher->world, COUNT_WATCH_RESETS);
    if (event->kind <= RECEIVED_CHILDREN)
        world_count(watcher->world, event->requester.kind == REQUESTER_USER
                                        ? COUNT_USER_WATCH_EVENTS
                                        : COUNT_WATCH_EVENTS);
    if (!event->has_id)
        return;
    watcher->has_id = true;
    watcher->last_id = event->zxid;
    watcher->confirmed = watcher->count;
}

static void take_line(struct watcher *watcher, const char *line)
{
    static const char heartbeat[] = "{\"event\":\"heartbeat\"";

    world_note(watcher->world, line, strlen(line));
    if (strncmp(line, heartbeat, sizeof heartbeat - 1) == 0)
        return;
    struct received_event event = parse(watcher, line);
    if (event.kind == RECEIVED_PROBLEM && event.requester.kind != REQUESTER_USER)
        malformed(watcher, line);
    world_log(watcher->world, watcher->node, "watcher %u: %.120s", watcher->index, line);
    take(watcher, &event);
}

static void take_bytes(struct watcher *watcher, const char *bytes, size_t length)
{
    const char *end;

    while ((end = memchr(bytes, '\n', length)) != NULL) {
        size_t part = (size_t)(end - bytes);
        buffer_append(&watcher->line, bytes, part);
        buffer_u8(&watcher->line, '\0');
        take_line(watcher, (const char *)watcher->line.data);
        buffer_clear(&watcher->line);
        bytes += part + 1;
        length -= part + 1;
    }
    buffer_append(&watcher->line, bytes, length);
}

// ---- Connections --------------------------------------------------------------------------------

static void detach(struct watcher *watcher)
{
    struct stream *stream = watcher->stream;

    if (watcher->node == NULL)
        return;
    watcher->stream = NULL;
    watcher->node = NULL;
    watcher->connection++;
    watcher->asleep = false;
    stream_free(stream);
    buffer_deinit(&watcher->request.query.paths);
    auth_deinit(&watcher->request.auth);
    buffer_clear(&watcher->line);
    watcher->unread = 0;
    watcher->count = watcher->confirmed;
    later(watcher, 10 * MILLISECOND_NS);
}

static void resume(void *context)
{
    struct watcher *watcher = context;

    watcher->asleep = false;
    later(watcher, READ_NS);
}

// A node can leave the cluster after it was healed, and then completes no snapshot.
static bool must_serve(const struct node *node)
{
    return (node->world->healed_nodes >> node->index & 1) != 0 && !node->retired;
}

static struct node *choose_node(struct world *world)
{
    struct node *node = &world->nodes[choose(&world->choices, (uint32_t)world->swarm.nodes)];

    for (size_t i = 0; i < world->swarm.nodes && world->healing; i++) {
        if (must_serve(node))
            break;
        node = &world->nodes[(node->index + 1u) % world->swarm.nodes];
    }
    return node;
}

// Passes the last id in Last-Event-ID, as a browser does, or in the parameter `since`.
static void set_resume_position(const struct watcher *watcher, struct request *request,
                                char id[EVENT_ID_MAX])
{
    uint32_t tag = service_cluster_tag(request->service);

    if (!watcher->has_id)
        return;
    if (choose(&watcher->world->choices, 2) == 0) {
        event_id_write(id, tag, watcher->last_id);
        request->headers.value[HEADER_LAST_EVENT_ID] = id;
    } else {
        request->query.given |= QUERY_BIT(SINCE);
        request->query.since = (struct event_id){.zxid = watcher->last_id};
    }
    world_count(watcher->world, COUNT_RESUMES);
}

// Looks up the requester and checks its permissions, as the API does.
static bool authorize(struct request *request, const struct requester *requester)
{
    struct auth *auth = &request->auth;
    struct live *live = service_live(request->service);
    struct problem problem = {0};
    struct live_view view;

    ASSERT(live_acquire(live, &view) == ERROR_OK);
    auth->found = auth->made = true;
    auth->changes = 1; // makes access_renew check the permissions
    auth->as_of = view_position(view.view)->access_zxid;
    bool known = view_principal(view.view, requester, &auth->principal) == ERROR_OK;
    bool may = known && access_renew(request, view.view, &problem) == ERROR_OK;
    live_release(live, &view);
    return may;
}

static void prepare(const struct watcher *watcher, struct request *request)
{
    static const struct route route = {.pattern = "/v1/watch", .needs = NEEDS_READ};
    static const struct client_address plain = {0};

    *request = (struct request){.method = METHOD_GET, .client = &plain, .route = &route};
    request->headers.value[HEADER_ACCEPT] = "application/x-ndjson";
    request->query.given = QUERY_BIT(PATH);
    request->query.value[QUERY_PATH] = (int64_t)watcher->path_count;
    request->query.value[QUERY_RECURSIVE] = watcher->recursive;
    request->query.value[QUERY_INITIAL] = watcher->initial;
    request->query.value[QUERY_DATA] = watcher->with_data;
    buffer_append(&request->query.paths, watcher->paths.data, watcher->paths.length);
}

// After the faults end, watchers no longer connect as users, so that the run can finish.
static struct requester choose_requester(struct world *world)
{
    return world->swarm.user_requests == 0 || world->healing
               ? (struct requester){.kind = REQUESTER_OPEN}
               : workload_any_requester(world);
}

static void attach(struct watcher *watcher)
{
    struct world *world = watcher->world;
    struct node *node = choose_node(world);
    struct request *request = &watcher->request;
    char id[EVENT_ID_MAX];

    if (!node->up || node->paused_until_ns > world->now_ns) {
        later(watcher, 10 * MILLISECOND_NS);
        return;
    }
    const struct requester requester = choose_requester(world);
    prepare(watcher, request);
    request->service = notifier_service(node);
    request->shared_reading = notifier_shared_reading(node);
    if (!authorize(request, &requester)) {
        buffer_deinit(&request->query.paths);
        auth_deinit(&request->auth);
        later(watcher, 10 * MILLISECOND_NS);
        return;
    }
    set_resume_position(watcher, request, id);
    watch_get(request);
    request->headers.value[HEADER_LAST_EVENT_ID] = NULL; // it points to the stack
    ASSERT(request->reply.status == 200);
    watcher->node = node;
    watcher->stream = request->reply.stream;
    watcher->has_event = false;
    watcher->leave_ns =
        world->now_ns +
        choose_delay(&world->choices, requester.kind == REQUESTER_USER ? STAY_NS / 4 : STAY_NS);
    stream_attach(watcher->stream, resume, watcher);
    notifier_wake(node);
    later(watcher, READ_NS);
    schedule_in(watcher, watcher->leave_ns - world->now_ns);
}

// The node writes a new piece only after the previous one was read.
static ssize_t read_piece(struct watcher *watcher, char *piece, uint32_t room)
{
    struct live *live = service_live(watcher->request.service);
    bool fresh = watcher->unread == 0;
    struct live_view view;

    if (fresh) {
        ASSERT(live_acquire(live, &view) == ERROR_OK);
        watcher->as_of = view_position(view.view)->zxid;
        live_release(live, &view);
    }
    ssize_t length = stream_read(watcher->stream, piece, room);
    if (fresh)
        watcher->unread = stream_held(watcher->stream);
    watcher->unread -= length > 0 ? (size_t)length : 0;
    return length;
}

static void read_some(struct watcher *watcher)
{
    static const uint32_t rooms[] = {PIECE_BYTES, PIECE_BYTES, 1000, 100};
    struct world *world = watcher->world;
    uint32_t room = rooms[choose(&world->choices, 4)];
    static char piece[PIECE_BYTES];

    ssize_t length = read_piece(watcher, piece, room);
    notifier_wake(watcher->node);
    if (length < 0) {
        detach(watcher);
        return;
    }
    take_bytes(watcher, piece, (size_t)length);
    if (length == 0 && stream_sleep(watcher->stream))
        watcher->asleep = true;
    else
        later(watcher, READ_NS);
}

static bool should_leave(const struct watcher *watcher)
{
    const struct world *world = watcher->world;

    if (world->healing)
        return !must_serve(watcher->node);
    return world->now_ns >= watcher->leave_ns;
}

void watchers_on_event(struct world *world, struct event *event)
{
    struct watcher *watcher = &world->watchers->all[event->a];

    if (event->b != watcher->connection)
        return;
    if (watcher->node == NULL) {
        attach(watcher);
        return;
    }
    if (watcher->node->paused_until_ns > world->now_ns) {
        schedule_in(watcher, watcher->node->paused_until_ns - world->now_ns);
        return;
    }
    if (should_leave(watcher))
        detach(watcher);
    else if (!watcher->asleep)
        read_some(watcher);
}

// ---- All watchers -------------------------------------------------------------------------------

static void add_path(struct watcher *watcher, const char *prefix)
{
    struct world *world = watcher->world;
    char path[WATCHED_PATH_BYTES];

    if (prefix[0] != 'k' && prefix[0] != 'e')
        snprintf(path, sizeof path, "/%s", prefix);
    else
        snprintf(path, sizeof path, "/%s%u", prefix,
                 choose(&world->choices, (uint32_t)world->swarm.keys));
    buffer_append(&watcher->paths, path, strlen(path) + 1);
    watcher->path_count++;
}

static void make(struct world *world, struct watcher *watcher)
{
    static const char *const prefixes[] = {"", "k", "e", "s", "m0", "k"};
    static const char *const with_users[] = {"", "g0", "g1", "", "g2", "k"};
    static const char *const beside_tenants[] = {"s", "k", "e", "s", "m0", "k"};
    const char *const *chosen = world->swarm.user_requests > 0 ? with_users
                                : world->swarm.tenants > 0     ? beside_tenants
                                                               : prefixes;
    uint32_t paths = 1 + choose(&world->choices, PATHS_MAX);

    watcher->world = world;
    watcher->recursive = choose(&world->choices, 2) == 1;
    watcher->initial = choose(&world->choices, 2) == 1;
    watcher->with_data = choose(&world->choices, 2) == 1;
    for (uint32_t i = 0; i < paths; i++)
        add_path(watcher, chosen[choose(&world->choices, 6)]);
    later(watcher, 20 * MILLISECOND_NS);
}

void watchers_make(struct world *world)
{
    struct watchers *watchers = memory_zalloc(sizeof *watchers);

    world->watchers = watchers;
    watchers->count = world->swarm.watchers;
    watchers->all = memory_zalloc((watchers->count + 1) * sizeof *watchers->all);
    for (uint16_t i = 0; i < watchers->count; i++) {
        watchers->all[i].index = i;
        make(world, &watchers->all[i]);
    }
}

void watchers_free(struct world *world)
{
    for (size_t i = 0; i < world->watchers->count; i++) {
        struct watcher *watcher = &world->watchers->all[i];
        ASSERT(watcher->node == NULL);
        buffer_deinit(&watcher->paths);
        buffer_deinit(&watcher->line);
        free(watcher->events);
    }
    free(world->watchers->all);
    free(world->watchers);
}

void watchers_node_down(struct node *node)
{
    struct watchers *watchers = node->world->watchers;

    for (size_t i = 0; i < watchers->count; i++) {
        if (watchers->all[i].node == node)
            detach(&watchers->all[i]);
    }
}

void watchers_heal(struct world *world)
{
    for (size_t i = 0; i < world->watchers->count; i++)
        schedule_in(&world->watchers->all[i], MILLISECOND_NS);
}

// A stream also sleeps while it waits for a barrier: before its first event, or after a reset.
bool watchers_settled(const struct world *world)
{
    for (size_t i = 0; i < world->watchers->count; i++) {
        const struct watcher *watcher = &world->watchers->all[i];
        if (watcher->node == NULL || !watcher->asleep || !watcher->has_event ||
            watcher->count != watcher->confirmed || !must_serve(watcher->node) ||
            notifier_busy(watcher->node))
            return false;
    }
    return true;
}

size_t watchers_count(const struct world *world)
{
    return world->watchers->count;
}

struct received watchers_received(const struct world *world, size_t index)
{
    const struct watcher *watcher = &world->watchers->all[index];

    return (struct received){.paths = (const char *)watcher->paths.data,
                             .path_count = watcher->path_count,
                             .recursive = watcher->recursive,
                             .snapshot = watcher->initial,
                             .events = watcher->events,
                             .count = watcher->confirmed};
}
