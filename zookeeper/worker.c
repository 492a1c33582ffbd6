// SPDX-License-Identifier: Apache-2.0
// A client must not see a change before the event that tells of it, nor an event of a later change than its own before the
// reply to that. So results are taken in the order of their zxids, and before the reply of each, and before what is
// read from a view, the watches are brought up to that position by the history of the state.
//
// A view can be ahead of the results that are being handed out. Then nothing is read from it: the apply thread says when
// it is through (zookeeper_applied), a moment later.
#include "zookeeper/worker.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"
#include "edge/admission.h"
#include "edge/monitor.h"
#include "edge/session_changes.h"
#include "zookeeper/conversation.h"
#include "zookeeper/joining.h"
#include "zookeeper/queue.h"

enum {
    EVENTS = 4096,             // in a turn; what clients say keeps their sessions
    RECEIVED_MAX = 64 << 10,   // bytes of one connection at once
    RECEIVED_ENOUGH = 4 << 20, // of all in a turn; the rest stays in their sockets
    KEPT_BYTES = 1024,         // of an output buffer that is empty
    PIECE_NS = 10000000,       // of a request that takes several turns
    TICK_MS = 500,
    GREETING_MS = 10000,   // for the first frame, and for a guest to say who he is
    PARTING_MS = 1000,     // for the client to take what was said
    ENDING_MS = 3000,      // for all of them, when the node ends
    TOLD_BYTES = 64 << 10, // of events for one connection, behind which they are sent and counted
};

#define NS_PER_MS UINT64_C(1000000)

struct guest {
    struct fifo_link link;
    int fd;
    struct client_address address;
};

struct zk_worker {
    struct zk_service *service;
    struct zk_ports ports;
    struct turn *turn;
    pthread_t thread;
    int epoll;
    int wake;              // eventfd, readable when something came into the inbox
    atomic_bool listening; // zookeeper_applied is to wake it
    struct session_changes changes;
    pthread_mutex_t lock; // of the inbox, which is all up to `stopping`
    struct fifo guests;
    struct fifo results; // struct zk_pending
    struct fifo passed;  // struct zk_client
    bool stopping;
    // The thread's own:
    struct zk_watches watches;
    struct zk_long_read long_read;
    size_t counted;      // watches that the service knows of
    uint64_t seen;       // the watches were told of all changes up to here
    struct fifo arrived; // results that were not settled yet
    struct fifo due;     // clients that may go on
    size_t due_count;
    struct fifo touched;   // clients whose sockets are to be seen to
    struct fifo submitted; // in this turn, and not handed over yet
    struct map sessions;   // id -> struct zk_client
    size_t doubted;        // clients whose sessions may be over
    LIST_HEAD(, zk_client) clients;
    size_t away; // closed ones that are not free yet
    struct deadlines deadlines;
    uint64_t last_id;
    uint64_t next_tick_ns;
    uint64_t access_zxid; // of users and tokens as the clients' identities have them
    uint64_t noted;       // service->answered has to rise above this before there is something new
    bool behind;          // the newest view was ahead of what was answered
    bool checks;          // users and tokens are to be looked at, though nobody asks for anything
    bool ends;
    uint64_t ends_ns;    // then it waits for no client any longer; 0: it does not end
    uint8_t *received;   // RECEIVED_MAX
    size_t received_now; // bytes, in this turn
};

// ---- The inbox ---------------------------------------------------------------------------------

static void post(struct zk_worker *worker, struct fifo *queue, struct fifo_link *link)
{
    pthread_mutex_lock(&worker->lock);
    bool first =
        fifo_empty(&worker->guests) && fifo_empty(&worker->results) && fifo_empty(&worker->passed);
    fifo_push(queue, link);
    pthread_mutex_unlock(&worker->lock);
    if (first)
        eventfd_write(worker->wake, 1);
}

// The results of a commit are handed out one by one, and then zookeeper_applied is called: the thread wakes once for all of
// them. What was not executed comes alone.
static void completed(void *context, struct zk_pending *pending)
{
    struct zk_worker *worker = context;

    if (pending->outcome != ERROR_OK) {
        post(worker, &worker->results, &pending->arrival);
        return;
    }
    pthread_mutex_lock(&worker->lock);
    fifo_push(&worker->results, &pending->arrival);
    pthread_mutex_unlock(&worker->lock);
    atomic_store(&worker->listening, true);
}

static void passed(void *context, struct zk_client *client)
{
    struct zk_worker *worker = context;

    post(worker, &worker->passed, &client->arrival);
}

void zk_worker_adopt(struct zk_worker *worker, int fd, const struct client_address *address)
{
    struct guest *guest = memory_zalloc(sizeof *guest);

    guest->fd = fd;
    guest->address = *address;
    post(worker, &worker->guests, &guest->link);
}

void zk_worker_session_changed(struct zk_worker *worker, uint64_t session)
{
    if (session_changes_add(&worker->changes, session))
        atomic_store(&worker->listening, true);
}

void zk_worker_applied(struct zk_worker *worker)
{
    if (atomic_load(&worker->listening) && atomic_exchange(&worker->listening, false))
        eventfd_write(worker->wake, 1);
}

// ---- Submissions -------------------------------------------------------------------------------

static void submit(void *context, struct submission *submission)
{
    struct zk_worker *worker = context;

    fifo_push(&worker->submitted, &submission->link);
}

static void hand_over(struct zk_worker *worker)
{
    const struct backend *backend = &worker->service->backend;

    if (!fifo_empty(&worker->submitted))
        backend->submit_all(backend->context, &worker->submitted);
}

// ---- Clients -----------------------------------------------------------------------------------

static void make_due(struct zk_worker *worker, struct zk_client *client)
{
    if (client->is_due || client->fd < 0)
        return;
    client->is_due = true;
    worker->due_count++;
    fifo_push(&worker->due, &client->due);
}

static void touch(struct zk_worker *worker, struct zk_client *client)
{
    if (client->is_touched || client->fd < 0)
        return;
    client->is_touched = true;
    fifo_push(&worker->touched, &client->touched);
}

// The connection is closed at the end of this turn.
static void lose(struct zk_worker *worker, struct zk_client *client)
{
    client->phase = ZK_LOST;
    touch(worker, client);
}

static void set_deadline(struct zk_worker *worker, struct zk_client *client, uint64_t at_ns)
{
    deadlines_remove(&worker->deadlines, &client->deadline);
    client->deadline.at_ns = at_ns;
    deadlines_add(&worker->deadlines, &client->deadline);
}

static void add_client(struct zk_worker *worker, const struct guest *guest)
{
    struct zk_client *client = memory_zalloc(sizeof *client);
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};

    client->fd = guest->fd;
    client->address = guest->address;
    struct who *who = &client->identity.principal.who;
    who->address_length = client_address_bytes(&client->address, who->address);
    client->identity.closed = entry_is_closed(worker->service->settings.entry, &client->address);
    client->ports = &worker->ports;
    client->watcher.id = ++worker->last_id;
    client->polled = event.events;
    LIST_INSERT_HEAD(&worker->clients, client, link);
    atomic_fetch_add(&worker->service->connections, 1);
    session_changes_want(&worker->changes);
    set_deadline(worker, client, clock_monotonic_ns() + GREETING_MS * NS_PER_MS);
    if (epoll_ctl(worker->epoll, EPOLL_CTL_ADD, client->fd, &event) != 0)
        lose(worker, client);
}

// Frees a closed one when nobody points at it any more.
static void release(struct zk_worker *worker, struct zk_client *client)
{
    if (client->fd >= 0 || client->under_way > 0 || client->is_due || client->is_touched)
        return;
    worker->away--;
    zk_client_deinit(client);
    free(client);
}

// The session lives on. What is under way comes back to a client without a socket.
static void close_client(struct zk_worker *worker, struct zk_client *client)
{
    zk_conversation_leave(client);
    zk_long_read_end(&worker->long_read, client, atomic_load(&worker->service->live));
    if (map_get(&worker->sessions, client->session | (client->session == 0)) == client)
        map_remove(&worker->sessions, client->session);
    worker->doubted -= client->is_doubted;
    zk_watches_leave(&worker->watches, &client->watcher);
    deadlines_remove(&worker->deadlines, &client->deadline);
    session_changes_unwant(&worker->changes);
    LIST_REMOVE(client, link);
    close(client->fd);
    admission_leave(worker->service->lobby->admission, &client->address.any);
    atomic_fetch_sub(&worker->service->connections, 1);
    client->fd = -1;
    client->phase = ZK_LOST;
    worker->away++;
    release(worker, client);
}

// Something of it has come back.
static void meet(struct zk_worker *worker, struct zk_client *client)
{
    make_due(worker, client);
    touch(worker, client);
    release(worker, client);
}

static void doubt(struct zk_worker *worker, struct zk_client *client)
{
    worker->doubted += !client->is_doubted;
    client->is_doubted = true;
}

// Another connection of the session may have been here: it is over for that one.
static void joined(void *context, struct zk_client *client)
{
    struct zk_worker *worker = context;
    struct zk_client *before = map_get(&worker->sessions, client->session);

    if (before != NULL)
        doubt(worker, before);
    map_put(&worker->sessions, client->session, client);
    zk_client_hear(client, clock_monotonic_ns());
    uint64_t patience_ms = client->is_guest ? GREETING_MS : client->timeout_ms;
    set_deadline(worker, client, client->heard_ns + patience_ms * NS_PER_MS);
}

// ---- Sockets -----------------------------------------------------------------------------------

static void receive(struct zk_worker *worker, struct zk_client *client)
{
    ssize_t length = recv(client->fd, worker->received, RECEIVED_MAX, MSG_DONTWAIT);

    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (length <= 0) {
        client->phase = ZK_LOST;
    } else if (client->phase != ZK_PARTS && client->phase != ZK_PARTED) {
        worker->received_now += (size_t)length;
        buffer_append(&client->in, worker->received, (size_t)length);
        if (!zk_client_hear(client, clock_monotonic_ns()))
            doubt(worker, client);
        make_due(worker, client);
    }
}

// Who always has more to read would else hold all that he was told since he last had read everything. No more is moved than
// was sent.
static void drop_sent(struct zk_client *client)
{
    size_t left = client->out.length - client->sent;

    if (client->sent < left)
        return;
    memmove(client->out.data, client->out.data + client->sent, left);
    client->out.length = left;
    client->sent = 0;
}

static void transmit(struct zk_client *client)
{
    size_t left = client->out.length - client->sent;

    if (left == 0)
        return;
    ssize_t length =
        send(client->fd, client->out.data + client->sent, left, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (length < 0 && errno != EAGAIN && errno != EINTR)
        client->phase = ZK_LOST;
    client->sent += length > 0 ? (size_t)length : 0;
    if (client->sent < client->out.length) {
        drop_sent(client);
        return;
    }
    client->sent = 0;
    if (client->out.capacity > KEPT_BYTES)
        buffer_deinit(&client->out);
    else
        buffer_clear(&client->out);
}

static void poll_for(struct zk_worker *worker, struct zk_client *client)
{
    struct epoll_event event = {.events = EPOLLRDHUP, .data.ptr = client};

    if (zk_conversation_hears(client))
        event.events = EPOLLIN;

    if (client->out.length > client->sent)
        event.events |= EPOLLOUT;
    if (event.events == client->polled)
        return;
    client->polled = event.events;
    epoll_ctl(worker->epoll, EPOLL_CTL_MOD, client->fd, &event);
}

// Sends what there is to say, and sees how the connection goes on.
static void see_to(struct zk_worker *worker, struct zk_client *client)
{
    size_t unsent = client->out.length - client->sent;

    if (client->phase != ZK_LOST)
        transmit(client);
    if (client->phase == ZK_PARTS && client->out.length == client->sent) {
        client->phase = ZK_PARTED;
        shutdown(client->fd, SHUT_WR);
        set_deadline(worker, client, clock_monotonic_ns() + PARTING_MS * NS_PER_MS);
    }
    if (client->phase == ZK_LOST || !zk_client_account(client)) {
        close_client(worker, client);
        return;
    }
    // A request may have waited for this room. Do not wait until all output is sent: with a steady
    // flow of events it never is. No test: it needs a link that is always full.
    if (client->out.length - client->sent < unsent && client->in.length > 0)
        make_due(worker, client);
    poll_for(worker, client);
}

static void see_to_all(struct zk_worker *worker)
{
    struct fifo touched = fifo_take(&worker->touched);
    struct fifo_link *link;

    while ((link = fifo_pop(&touched)) != NULL) {
        struct zk_client *client = CONTAINER_OF(link, struct zk_client, touched);
        client->is_touched = false;
        if (client->fd >= 0)
            see_to(worker, client);
        else
            release(worker, client);
    }
}

// ---- Results and changes -----------------------------------------------------------------------

// A barrier may have passed after an open view began, so it waits for the next turn.
static void take_inbox(struct zk_worker *worker, bool view_is_open)
{
    struct fifo_link *link;

    pthread_mutex_lock(&worker->lock);
    struct fifo guests = fifo_take(&worker->guests);
    struct fifo results = fifo_take(&worker->results);
    struct fifo came = view_is_open ? (struct fifo){0} : fifo_take(&worker->passed);
    worker->ends = worker->stopping;
    pthread_mutex_unlock(&worker->lock);
    while ((link = fifo_pop(&guests)) != NULL) {
        struct guest *guest = CONTAINER_OF(link, struct guest, link);
        add_client(worker, guest);
        free(guest);
    }
    fifo_append(&worker->arrived, &results);
    while ((link = fifo_pop(&came)) != NULL) {
        struct zk_client *client = CONTAINER_OF(link, struct zk_client, arrival);
        zk_conversation_pass(client);
        meet(worker, client);
    }
}

// Those of changes up to this zxid, and those without one.
static void settle_until(struct zk_worker *worker, uint64_t zxid)
{
    while (!fifo_empty(&worker->arrived)) {
        struct zk_pending *pending = CONTAINER_OF(worker->arrived.head, struct zk_pending, arrival);
        struct zk_client *client = pending->client;
        if (pending->result.zxid > zxid)
            return;
        fifo_pop(&worker->arrived);
        zk_queue_settle(client, pending);
        meet(worker, client);
    }
}

// One transaction can have megabytes to tell to each of thousands who watch a tree: too much to wait for the end of the turn.
static void fire(void *context, struct zk_watcher *watcher, const struct zk_news *news)
{
    struct zk_client *client = CONTAINER_OF(watcher, struct zk_client, watcher);

    zk_client_tell(client, news);
    touch(context, client);
    if (client->phase != ZK_SERVED || client->out.length - client->sent < client->held + TOLD_BYTES)
        return;
    transmit(client);
    make_due(context, client); // its requests may have waited for that
    if (!zk_client_account(client))
        client->phase = ZK_LOST;
}

static bool follow(void *context, const struct change *change)
{
    struct zk_worker *worker = context;

    settle_until(worker, change->zxid - 1);
    zk_watches_match(&worker->watches, change, fire, worker);
    return true;
}

// The history may not reach back to what was seen: a checkpoint of another node was installed, or too much has changed
// at once.
static void review_all(struct zk_worker *worker, struct view *view)
{
    struct zk_client *client;

    LIST_FOREACH (client, &worker->clients, link) {
        view_read_for(view, &client->identity.principal);
        if (zk_watches_review(&worker->watches, &client->watcher, view, worker->seen, fire,
                              worker) != ERROR_OK)
            lose(worker, client);
    }
}

static void advance(struct zk_worker *worker, struct view *view, uint64_t zxid)
{
    if (worker->watches.count > 0 && worker->seen < zxid &&
        (view_history_start(view) > worker->seen ||
         view_changes(view, worker->seen, follow, worker) != ERROR_OK))
        review_all(worker, view);
    settle_until(worker, zxid);
    worker->seen = worker->noted = zxid;
}

// ---- Sessions ----------------------------------------------------------------------------------

static void doubt_session(void *context, uint64_t id)
{
    struct zk_worker *worker = context;
    struct zk_client *client = map_get(&worker->sessions, id);

    if (client != NULL)
        doubt(worker, client);
}

static void take_changes(struct zk_worker *worker)
{
    struct zk_client *client;

    if (LIST_EMPTY(&worker->clients) ||
        session_changes_take(&worker->changes, doubt_session, worker))
        return;
    LIST_FOREACH (client, &worker->clients, link)
        doubt(worker, client);
}

// Behind the results: the last changes of a session are answered before it is over for its client.
static void check_sessions(struct zk_worker *worker, struct view *view)
{
    for (struct zk_client *client = LIST_FIRST(&worker->clients);
         client != NULL && worker->doubted > 0; client = LIST_NEXT(client, link)) {
        if (!client->is_doubted)
            continue;
        worker->doubted--;
        client->is_doubted = false;
        if (client->phase == ZK_SERVED && !zk_client_has_session(client, view))
            lose(worker, client);
    }
}

// Who was somebody without a token, and is nobody any more: then there is no user `anonymous` now.
static bool is_forgotten(const struct zk_client *client)
{
    return !client->is_guest && zk_identity_is_guest(&client->identity);
}

// Users or tokens have changed: whose token is gone has to leave, before he is told anything more.
static void renew_identities(struct zk_worker *worker, struct view *view)
{
    uint64_t changed = view_position(view)->access_zxid;
    struct zk_client *client;

    if (worker->access_zxid == changed)
        return;
    worker->access_zxid = changed;
    LIST_FOREACH (client, &worker->clients, link) {
        if (client->phase == ZK_GREETS ||
            (zk_identity_renew(&client->identity, view) == ERROR_OK && !is_forgotten(client)))
            continue;
        lose(worker, client);
    }
}

// ---- Turns -------------------------------------------------------------------------------------

// Nothing more is asked for: what is under way is answered, and then there is an end.
static enum zk_progress part(struct zk_client *client)
{
    bool quiet = fifo_empty(&client->waiting) && !client->asks;

    if (quiet && client->phase != ZK_PARTED && client->phase != ZK_LOST)
        client->phase = ZK_PARTS;
    return ZK_WAITS;
}

// At least the first one: those that need no view must not hold up the others for ever.
static void run_due(struct zk_worker *worker, struct view *view)
{
    size_t count = worker->due_count;

    for (size_t i = 0; i < count && (i == 0 || turn_ns(worker->turn) < ZK_LATE_NS); i++) {
        struct zk_client *client = CONTAINER_OF(fifo_pop(&worker->due), struct zk_client, due);
        worker->due_count--;
        client->is_due = false;
        if (client->fd < 0) {
            release(worker, client);
            continue;
        }
        enum zk_progress progress = worker->ends ? part(client) : zk_conversation_run(client, view);
        if (progress != ZK_WAITS)
            make_due(worker, client);
        touch(worker, client);
    }
}

static void look(struct zk_worker *worker)
{
    struct zk_service *service = worker->service;
    struct live *live = atomic_load(&service->live);
    struct live_view view;

    if (live == NULL || live_acquire(live, &view) != ERROR_OK)
        return;
    view_read_all(view.view); // until it is read for one of them
    uint64_t zxid = view_position(view.view)->zxid;
    uint64_t answered = atomic_load(&service->answered);
    worker->behind = zxid > answered;
    if (worker->behind) {
        worker->noted = answered;
    } else {
        take_inbox(worker, true);
        worker->checks = false;
        renew_identities(worker, view.view);
        advance(worker, view.view, zxid);
        check_sessions(worker, view.view);
        run_due(worker, view.view);
    }
    if (!zk_long_read_keep(&worker->long_read, &view))
        live_release(live, &view);
}

// Changes matter only if there are watches, or after a view that was too new (its client may have
// left since). Otherwise a thread without clients would spin. No test: the last client has to leave
// within a fraction of a millisecond.
static bool has_news(const struct zk_worker *worker)
{
    bool listens = worker->watches.count > 0 || worker->behind;

    return listens && atomic_load(&worker->service->answered) > worker->noted;
}

static void take_turn(struct zk_worker *worker)
{
    take_inbox(worker, false);
    take_changes(worker);
    if (worker->watches.count == 0)
        settle_until(worker, UINT64_MAX);
    run_due(worker, NULL);
    if (worker->due_count > 0 || worker->doubted > 0 || worker->checks ||
        !fifo_empty(&worker->arrived) || has_news(worker))
        look(worker);
    hand_over(worker); // before the sockets, which take longer
    see_to_all(worker);
    hand_over(worker); // what connections that end have left
    if (worker->counted == worker->watches.count)
        return;
    atomic_fetch_add(&worker->service->watches, worker->watches.count - worker->counted);
    worker->counted = worker->watches.count;
}

// ---- Time --------------------------------------------------------------------------------------

static void expire(struct zk_worker *worker, uint64_t now_ns)
{
    struct deadline *first;

    while ((first = deadlines_first(&worker->deadlines)) != NULL && first->at_ns <= now_ns) {
        struct zk_client *client = CONTAINER_OF(first, struct zk_client, deadline);
        if ((client->polled & EPOLLIN) != 0)
            receive(worker, client); // what came while this thread stood still
        uint64_t silent_ns = client->heard_ns + client->timeout_ms * NS_PER_MS;
        if (client->phase == ZK_SERVED && silent_ns > now_ns && !client->is_guest) {
            set_deadline(worker, client, silent_ns);
            continue;
        }
        client->is_new |= client->phase == ZK_SERVED; // if a guest: see zk_conversation_leave
        lose(worker, client);
        set_deadline(worker, client, UINT64_MAX);
    }
}

// A node with an old state could tell a client that it holds a lock that the others have given away.
// So the client must leave in time. If the node is cut off, it leaves earlier: it may have to try several others.
static void tick(struct zk_worker *worker, uint64_t now_ns)
{
    const struct backend *backend = &worker->service->backend;
    uint64_t age_ms = !LIST_EMPTY(&worker->clients) && atomic_load(&worker->service->live) != NULL
                          ? backend->staleness_ms(backend->context)
                          : 0;
    uint64_t thirds = age_ms > 0 && monitor_is_cut_off(backend) ? 1 : 2; // of a session's timeout
    struct zk_client *client;

    LIST_FOREACH (client, &worker->clients, link) {
        if (zk_join_is_late(client, now_ns))
            lose(worker, client);
        if (client->phase != ZK_SERVED)
            continue;
        if ((client->polled & EPOLLIN) == 0) // it may be talking: nobody listens
            zk_client_hear(client, now_ns);
        if (age_ms > client->timeout_ms * thirds / 3 ||
            zk_identity_is_over(&client->identity, worker->service))
            lose(worker, client);
    }
    worker->checks = !LIST_EMPTY(&worker->clients); // pings must not outlive a token
    worker->next_tick_ns = now_ns + TICK_MS * NS_PER_MS;
}

static int patience_ms(struct zk_worker *worker, uint64_t now_ns)
{
    const struct deadline *first = deadlines_first(&worker->deadlines);
    bool listens = worker->watches.count > 0 || worker->behind;
    uint64_t until_ns = worker->next_tick_ns;

    if (listens)
        atomic_store(&worker->listening, true);
    if ((listens && has_news(worker)) || (worker->due_count > 0 && !worker->behind) ||
        !fifo_empty(&worker->touched))
        return 0;
    if (first == NULL)
        return -1;
    if (first->at_ns < until_ns)
        until_ns = first->at_ns;
    return until_ns > now_ns ? (int)((until_ns - now_ns) / NS_PER_MS) + 1 : 0;
}

// ---- The thread --------------------------------------------------------------------------------

static void take_event(struct zk_worker *worker, const struct epoll_event *event)
{
    struct zk_client *client = event->data.ptr;
    eventfd_t ignored;

    if (client == NULL) {
        eventfd_read(worker->wake, &ignored);
        return;
    }
    if ((event->events & EPOLLIN) != 0)
        receive(worker, client);
    else if ((event->events & ~(uint32_t)EPOLLOUT) != 0)
        client->phase = ZK_LOST;
    touch(worker, client);
}

static void part_from_all(struct zk_worker *worker, uint64_t now_ns)
{
    struct zk_client *client;

    if (worker->ends_ns == 0)
        worker->ends_ns = now_ns + ENDING_MS * NS_PER_MS;
    LIST_FOREACH (client, &worker->clients, link) {
        if (now_ns >= worker->ends_ns)
            client->phase = ZK_LOST;
        make_due(worker, client);
    }
}

static void *run(void *argument)
{
    struct zk_worker *worker = argument;
    struct epoll_event events[EVENTS];

    pthread_setname_np(pthread_self(), "zookeeper");
    while (!worker->ends || !LIST_EMPTY(&worker->clients) || worker->away > 0) {
        uint64_t now_ns = clock_monotonic_ns();
        int count = epoll_wait(worker->epoll, events, EVENTS, patience_ms(worker, now_ns));
        turn_begin(worker->turn);
        worker->received_now = 0;
        for (int i = 0; i < count && worker->received_now < RECEIVED_ENOUGH; i++)
            take_event(worker, &events[i]);
        now_ns = clock_monotonic_ns();
        expire(worker, now_ns);
        if (now_ns >= worker->next_tick_ns)
            tick(worker, now_ns);
        if (worker->ends)
            part_from_all(worker, now_ns);
        take_turn(worker);
        turn_end(worker->turn);
    }
    return NULL;
}

struct zk_worker *zk_worker_start(struct zk_service *service)
{
    struct zk_worker *worker = memory_zalloc(sizeof *worker);
    struct epoll_event event = {.events = EPOLLIN};

    worker->service = service;
    worker->turn = turns_join(&service->lobby->turns);
    worker->ports = (struct zk_ports){.context = worker,
                                      .service = service,
                                      .watches = &worker->watches,
                                      .long_read = &worker->long_read,
                                      .turn = worker->turn,
                                      .piece_ns = PIECE_NS,
                                      .submit = submit,
                                      .completed = completed,
                                      .passed = passed,
                                      .joined = joined};
    worker->received = memory_alloc(RECEIVED_MAX);
    worker->epoll = epoll_create1(EPOLL_CLOEXEC);
    worker->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(worker->epoll >= 0 && worker->wake >= 0);
    ASSERT(epoll_ctl(worker->epoll, EPOLL_CTL_ADD, worker->wake, &event) == 0);
    pthread_mutex_init(&worker->lock, NULL);
    session_changes_init(&worker->changes);
    zk_watches_init(&worker->watches,
                    service->lobby->limits.memory_bytes / service->settings.workers);
    int failed = pthread_create(&worker->thread, NULL, run, worker);
    ASSERT(failed == 0);
    return worker;
}

void zk_worker_stop(struct zk_worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    worker->stopping = true;
    pthread_mutex_unlock(&worker->lock);
    eventfd_write(worker->wake, 1);
    pthread_join(worker->thread, NULL);
}

void zk_worker_free(struct zk_worker *worker)
{
    zk_watches_deinit(&worker->watches);
    session_changes_deinit(&worker->changes);
    deadlines_deinit(&worker->deadlines);
    map_deinit(&worker->sessions);
    pthread_mutex_destroy(&worker->lock);
    close(worker->wake);
    close(worker->epoll);
    free(worker->received);
    free(worker);
}
