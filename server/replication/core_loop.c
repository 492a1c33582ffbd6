// SPDX-License-Identifier: Apache-2.0
// A libuv loop with one descriptor to wake it, one timer, and the sockets of the peers. Frames go into the
// replica as they are read; when the loop has looked at everything there is one turn. It carries in what
// other threads have handed over, in this order: what was executed, what is durable (both make room), then
// what is new. What a turn has made is written to the peers at its end.
//
// SCHED_BATCH is not used: it gives 7 % more writes on an idle machine, but beside busy processes a
// write takes 20 ms instead of 0.2.
//
// uv_async is not used: its receiver spins until the sender has returned from the system call that
// woke it, and where both share a processor the sender cannot.
#include "server/replication/core_loop.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "server/members/handover.h"
#include "server/replication/pace.h"

enum {
    TICK_NS = 50000000,
    HEARD_NS = 1000000000,   // a peer that was silent for longer needs no links
    HANDING_NS = 1000000000, // before leadership is offered again that was not taken
    APPLIED_BURST = 64,      // executed slots that are worth a turn of their own
    DRAIN_MS = 2000,         // for what waits when the node is about to end
    LINGER_MS = 500,         // for the last frames to leave
};

// A frame for the bulk channel.
struct parcel {
    struct fifo_link link;
    uint16_t to;
    size_t length;
    uint8_t data[];
};

// Somebody waits for what comes of it.
struct changing {
    const struct paxos_change *change;
    bool taken;
    bool answered;
};

// What other threads have handed over since the last turn.
struct inbox {
    struct fifo submissions;
    struct fifo reads;
    struct fifo parcels;
    uint64_t persisted; // highest sequence
    paxos_slot applied; // highest slot
    struct paxos_install install;
    bool has_install;
    struct members *members;   // the newest; NULL: as before
    struct changing *changing; // NULL: nobody wants to change the voters
    bool drain;
    bool stopping;
    bool signalled; // whoever set this writes to wake_fd; the turn that takes the inbox clears it
};

struct core_loop {
    struct core_loop_ports ports;
    uv_loop_t uv;
    int wake_fd; // eventfd
    uv_poll_t wake;
    uv_timer_t timer;
    uv_check_t after_poll; // the turn
    pthread_t thread;
    bool started;
    bool closing;
    struct replica *replica;
    struct network *network; // NULL: a cluster of one
    pthread_mutex_t lock;    // inbox, status, waits_for_applied, in_round, applied
    pthread_cond_t serves;   // status.paxos.serving became true
    pthread_cond_t changed;  // what is changing was answered
    struct inbox inbox;
    struct core_loop_status status;
    bool waits_for_applied; // the replica cannot go on before more is executed
    bool in_round;          // an event will come soon, and what is submitted can wait for it
    atomic_bool serving;
    atomic_bool disk_full;
    atomic_uint_fast64_t fresh_us; // of freshness
    uint64_t persisted;            // already carried into the replica
    paxos_slot applied;            // likewise
    bool due;                      // a turn: somebody woke the loop, or frames came in
    bool ticked;                   // after_tick is to be called
    uint64_t tick_ns;              // when the last tick was
    uint16_t noted_leader;
    struct freshness freshness;
    struct core_loop_peer peers[PAXOS_NODES_MAX];
    size_t peer_count;
    struct pace pace;
    struct {
        struct ballot ballot; // in which leadership was offered last,
        uint64_t at_ns;       // and when
    } handed;
};

static struct replica_time now(void)
{
    return (struct replica_time){.monotonic_ns = clock_monotonic_ns(), .wall_ms = clock_wall_ms()};
}

// Whether the caller is the one to write to wake_fd. Requires the lock.
static bool claim_wake(struct core_loop *loop)
{
    bool first = !loop->inbox.signalled;

    loop->inbox.signalled = true;
    return first;
}

static void wake_up(struct core_loop *loop)
{
    eventfd_write(loop->wake_fd, 1);
}

// NULL in a cluster of one.
static struct core_loop_peer *peer_of(struct core_loop *loop, uint16_t node)
{
    for (size_t i = 0; i < loop->peer_count; i++) {
        if (loop->peers[i].node == node)
            return &loop->peers[i];
    }
    return NULL;
}

// ---- The end of a turn -------------------------------------------------------------------------

static void log_leader(const struct core_loop *loop, const struct paxos_status *status)
{
    if (status->leader == 0)
        log_write(LOG_WARNING, "there is no leader", "before=%u", (unsigned)loop->noted_leader);
    else
        log_write(LOG_INFO, "the leader is", "node=%u ballot=%" PRIu64 ".%u",
                  (unsigned)status->leader, status->ballot.round, (unsigned)status->ballot.node);
}

// What an operator asks first after an incident: who led when.
static void note_leader(struct core_loop *loop, const struct paxos_status *status)
{
    if (status->leader == loop->noted_leader)
        return;
    loop->ports.leader(loop->ports.context, status->leader != 0);
    if (loop->network != NULL)
        log_leader(loop, status);
    loop->noted_leader = status->leader;
}

// What was executed only frees memory, so it comes with the next turn, unless the replica waits for
// it; what was submitted during a round comes with its end. Whoever came while this turn was under way went by
// how the one before had ended.
static bool missed_something(const struct core_loop *loop)
{
    return (loop->waits_for_applied && loop->inbox.applied > loop->applied) ||
           (!loop->in_round && !fifo_empty(&loop->inbox.submissions));
}

static void publish_status(struct core_loop *loop)
{
    struct paxos_status status;

    status = *replica_status(loop->replica);
    note_leader(loop, &status);
    freshness_executed(&loop->freshness, status.applied);
    atomic_store_explicit(&loop->fresh_us, loop->freshness.fresh_us, memory_order_relaxed);
    pthread_mutex_lock(&loop->lock);
    loop->status.paxos = status;
    loop->status.fitness = *replica_fitness(loop->replica);
    loop->waits_for_applied =
        (status.role == PAXOS_LEADER && !status.serving) || replica_blocked(loop->replica);
    loop->in_round = replica_round_end_ns(loop->replica) != UINT64_MAX;
    bool again = missed_something(loop) && claim_wake(loop);
    pthread_mutex_unlock(&loop->lock);
    atomic_store_explicit(&loop->serving, status.serving, memory_order_release);
    if (status.serving)
        pthread_cond_broadcast(&loop->serves);
    if (again)
        wake_up(loop);
}

static void on_timer(uv_timer_t *timer);

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

// When replica_tick is due.
static uint64_t tick_due_ns(const struct core_loop *loop)
{
    return earlier(replica_deadline_ns(loop->replica), loop->tick_ns + TICK_NS);
}

// libuv counts milliseconds from the time at which it last looked.
static void set_timer(struct core_loop *loop)
{
    uint64_t due_ns = earlier(tick_due_ns(loop), replica_round_end_ns(loop->replica));
    uint64_t now_ns = clock_monotonic_ns();

    uint64_t delay_ms = due_ns > now_ns ? (due_ns - now_ns + 999999) / 1000000 : 0;
    uv_update_time(&loop->uv);
    uv_timer_start(&loop->timer, on_timer, delay_ms, 0);
}

static void close_handles(struct core_loop *loop)
{
    loop->closing = true;
    uv_close((uv_handle_t *)&loop->wake, NULL);
    uv_close((uv_handle_t *)&loop->timer, NULL);
    uv_close((uv_handle_t *)&loop->after_poll, NULL);
    if (loop->network != NULL)
        network_close(loop->network, LINGER_MS);
}

static void end_turn(struct core_loop *loop, bool stopping)
{
    replica_run(loop->replica, now());
    publish_status(loop);
    if (loop->network != NULL)
        network_flush(loop->network);
    if (stopping && replica_outstanding(loop->replica) == 0)
        close_handles(loop);
    else
        set_timer(loop);
}

// ---- Events of other threads -------------------------------------------------------------------

static void send_parcels(struct core_loop *loop, struct fifo *parcels)
{
    struct fifo_link *link;

    while ((link = fifo_pop(parcels)) != NULL) {
        struct parcel *parcel = CONTAINER_OF(link, struct parcel, link);
        core_loop_send(loop, parcel->to, PEER_BULK, parcel->data, parcel->length);
        free(parcel);
    }
}

static void change_members(struct core_loop *loop, struct changing *changing)
{
    bool taken = replica_change_members(loop->replica, changing->change, now());

    pthread_mutex_lock(&loop->lock);
    changing->taken = taken;
    changing->answered = true;
    pthread_cond_broadcast(&loop->changed);
    pthread_mutex_unlock(&loop->lock);
}

static void carry_in(struct core_loop *loop, struct inbox *inbox)
{
    struct fifo_link *link;

    if (inbox->persisted > loop->persisted) {
        loop->persisted = inbox->persisted;
        replica_persisted(loop->replica, inbox->persisted, now());
    }
    replica_set_disk_full(loop->replica, atomic_load(&loop->disk_full));
    if (inbox->has_install &&
        loop->ports.ask_install(loop->ports.context, inbox->install.position.slot))
        loop->ports.install_answered(loop->ports.context,
                                     replica_install(loop->replica, &inbox->install, now()));
    if (inbox->members != NULL && loop->network != NULL)
        network_follow(loop->network, inbox->members);
    free(inbox->members);
    if (inbox->changing != NULL)
        change_members(loop, inbox->changing);
    if (inbox->drain)
        replica_drain(loop->replica, clock_monotonic_ns() + DRAIN_MS * 1000000ull, now());
    while ((link = fifo_pop(&inbox->submissions)) != NULL)
        replica_submit(loop->replica, CONTAINER_OF(link, struct submission, link));
    while ((link = fifo_pop(&inbox->reads)) != NULL)
        replica_read(loop->replica, CONTAINER_OF(link, struct read_wait, link));
    send_parcels(loop, &inbox->parcels);
}

static struct inbox take_inbox(struct core_loop *loop, bool *applied)
{
    pthread_mutex_lock(&loop->lock);
    struct inbox inbox = loop->inbox;
    inbox.submissions = fifo_take(&loop->inbox.submissions);
    inbox.reads = fifo_take(&loop->inbox.reads);
    inbox.parcels = fifo_take(&loop->inbox.parcels);
    loop->inbox.has_install = loop->inbox.drain = loop->inbox.signalled = false;
    loop->inbox.members = NULL;
    loop->inbox.changing = NULL;
    *applied = inbox.applied > loop->applied;
    if (*applied)
        loop->applied = inbox.applied;
    pthread_mutex_unlock(&loop->lock);
    return inbox;
}

static void turn(struct core_loop *loop)
{
    bool applied;
    struct inbox inbox = take_inbox(loop, &applied);

    loop->due = false;
    if (applied)
        replica_applied(loop->replica, inbox.applied, now());
    carry_in(loop, &inbox);
    loop->ports.turn(loop->ports.context);
    end_turn(loop, inbox.stopping);
}

static void on_wake(uv_poll_t *wake, int status, int events)
{
    struct core_loop *loop = wake->data;
    eventfd_t ignored;

    (void)status;
    (void)events;
    eventfd_read(loop->wake_fd, &ignored);
    loop->due = true;
}

static void on_after_poll(uv_check_t *check)
{
    struct core_loop *loop = check->data;

    if (loop->due && !loop->closing)
        turn(loop);
    if (loop->ticked && !loop->closing)
        loop->ports.after_tick(loop->ports.context);
    loop->ticked = false;
}

// ---- Time --------------------------------------------------------------------------------------

static void send_report(struct core_loop *loop, const struct core_loop_peer *peer,
                        struct report *report, uint64_t now_us)
{
    struct buffer frame = {0};

    report->sent_us = now_us;
    report->echo_us = peer->report.sent_us;
    report->held_us = peer->heard_ns != 0 ? now_us - peer->heard_ns / 1000 : 0;
    report_encode(report, &frame);
    network_send(loop->network, peer->node, PEER_HEARTBEAT, frame.data, frame.length);
    buffer_deinit(&frame);
}

// While the heir is waited for nothing is proposed, so leadership is not offered without end.
static void hand_over(struct core_loop *loop, const struct report *own, uint64_t now_ns)
{
    uint16_t heir = handover_find(own, loop->peers, loop->peer_count, now_ns);
    bool offered = ballot_compare(loop->handed.ballot, own->ballot) == 0 &&
                   now_ns < loop->handed.at_ns + HANDING_NS;

    if (heir == 0 || offered || !replica_hand_over(loop->replica, heir, now()))
        return;
    loop->handed.ballot = own->ballot;
    loop->handed.at_ns = now_ns;
}

static void send_reports(struct core_loop *loop)
{
    struct report report = {0};
    struct paxos_status status;
    uint64_t now_us = clock_monotonic_ns() / 1000;

    status = *replica_status(loop->replica);
    report.role = status.role;
    report.serving = status.serving;
    report.ballot = status.ballot;
    report.applied = status.applied;
    report.confirmed = status.confirmed_us != 0 && status.confirmed_us <= now_us;
    report.confirmed_age_us = report.confirmed ? now_us - status.confirmed_us : 0;
    report.confirmed_decided = status.confirmed_decided;
    loop->ports.describe(loop->ports.context, &report);
    if (status.role == PAXOS_LEADER)
        freshness_note(&loop->freshness, &report, now_us);
    for (size_t i = 0; i < loop->peer_count; i++)
        send_report(loop, &loop->peers[i], &report, now_us);
    hand_over(loop, &report, now_us * 1000);
}

static void publish_peers(struct core_loop *loop)
{
    for (size_t i = 0; i < loop->peer_count; i++)
        network_state(loop->network, loop->peers[i].node, &loop->peers[i].connection);
    pthread_mutex_lock(&loop->lock);
    loop->status.peer_count = loop->peer_count;
    memcpy(loop->status.peers, loop->peers, sizeof loop->peers);
    pthread_mutex_unlock(&loop->lock);
}

static struct pace_link link_to(const struct core_loop *loop, const struct core_loop_peer *peer)
{
    return (struct pace_link){.node = peer->node,
                              .owed = replica_owed_bytes(loop->replica, peer->node),
                              .handed = peer->given_bytes,
                              .queued = network_queued(loop->network, peer->node, PEER_CONTROL) +
                                        network_queued(loop->network, peer->node, PEER_BULK)};
}

// Slows the clients down for a member that needs the same links.
static void keep_pace(struct core_loop *loop, uint64_t now_ns)
{
    struct pace_sample sample = {0};

    for (size_t i = 0; i < loop->peer_count; i++) {
        const struct core_loop_peer *peer = &loop->peers[i];
        struct pace_link link = link_to(loop, peer);
        if (peer->heard_ns != 0 && now_ns <= peer->heard_ns + HEARD_NS)
            pace_see(&sample, &link);
    }
    pace_look(&loop->pace, &sample, now_ns);
    replica_set_pace(loop->replica, loop->pace.bytes_per_ms, now_ns);
}

static void tick(struct core_loop *loop, uint64_t now_ns)
{
    loop->tick_ns = now_ns;
    loop->ticked = true;
    publish_peers(loop);
    loop->ports.tick(loop->ports.context);
    if (loop->network == NULL)
        return;
    send_reports(loop);
    keep_pace(loop, now_ns);
}

static void tick_replica(struct core_loop *loop)
{
    for (size_t i = 0; i < loop->peer_count; i++) {
        if (network_queued(loop->network, loop->peers[i].node, PEER_CONTROL) > 0)
            replica_peer_busy(loop->replica, loop->peers[i].node, now());
    }
    replica_tick(loop->replica, now());
}

static void on_timer(uv_timer_t *timer)
{
    struct core_loop *loop = timer->data;
    uint64_t now_ns = clock_monotonic_ns();
    bool due = now_ns >= tick_due_ns(loop);

    if (now_ns >= loop->tick_ns + TICK_NS)
        tick(loop, now_ns);
    if (due)
        tick_replica(loop);
    turn(loop);
}

// ---- On the loop's own thread ------------------------------------------------------------------

void core_loop_send(struct core_loop *loop, uint16_t to, enum peer_channel channel,
                    const void *data, size_t length)
{
    struct core_loop_peer *peer = peer_of(loop, to);

    if (peer == NULL)
        return;
    if (channel != PEER_HEARTBEAT)
        peer->given_bytes += length;
    network_send(loop->network, to, channel, data, length);
}

bool core_loop_sends_bulk(const struct core_loop *loop, uint16_t to)
{
    return loop->network != NULL && network_queued(loop->network, to, PEER_BULK) > 0;
}

void core_loop_receive(struct core_loop *loop, uint16_t from, const void *data, size_t length)
{
    loop->due = true;
    replica_receive(loop->replica, from, data, length, now());
}

void core_loop_report(struct core_loop *loop, uint16_t from, const struct report *report)
{
    struct core_loop_peer *peer = peer_of(loop, from);

    if (peer == NULL)
        return;
    peer->report = *report;
    peer->heard_ns = clock_monotonic_ns();
    loop->ports.compare(loop->ports.context, from, report->state, &peer->comparison);
    uint64_t round_trip_us = report_round_trip_us(report, peer->heard_ns / 1000);
    if (round_trip_us > 0) {
        peer->round_trip_us = round_trip_us;
        loop->ports.round_trip(loop->ports.context, peer->place, round_trip_us * 1000);
    }
    if (report->role == PAXOS_LEADER)
        freshness_note(&loop->freshness, report, peer->heard_ns / 1000);
}

static size_t free_place(const struct core_loop_peer *peers, size_t count)
{
    uint32_t taken = 0;

    for (size_t i = 0; i < count; i++)
        taken |= 1u << peers[i].place;
    return (size_t)__builtin_ctz(~taken);
}

// Who stays is the same.
static void note_peers(struct core_loop *loop, const struct identity *identity)
{
    struct core_loop_peer next[PAXOS_NODES_MAX];
    size_t count = 0, kept = 0;

    for (size_t i = 0; i < identity->member_count; i++) {
        const struct core_loop_peer *known = peer_of(loop, identity->members[i].node);
        if (known != NULL)
            next[kept++] = *known;
    }
    for (size_t i = 0; i < identity->member_count; i++) {
        uint16_t node = identity->members[i].node;
        if (node != identity->node && peer_of(loop, node) == NULL) {
            next[kept + count] = (struct core_loop_peer){.node = node};
            next[kept + count].place = free_place(next, kept + count);
            count++;
        }
    }
    loop->peer_count = kept + count;
    memcpy(loop->peers, next, loop->peer_count * sizeof *next);
}

void core_loop_set_peers(struct core_loop *loop, const struct identity *identity)
{
    struct paxos_spares spares = {.count = identity->member_count};

    for (size_t i = 0; i < identity->member_count; i++)
        spares.node[i] = identity->members[i].node;
    note_peers(loop, identity);
    replica_set_spares(loop->replica, &spares, now());
    loop->due = true;
}

void core_loop_peer_up(struct core_loop *loop, uint16_t node)
{
    loop->due = true;
    replica_peer_up(loop->replica, node, now());
}

void core_loop_peer_down(struct core_loop *loop, uint16_t node)
{
    loop->due = true;
    replica_peer_down(loop->replica, node, now());
}

void core_loop_look(const struct core_loop *loop, struct paxos_status *status)
{
    *status = *replica_status(loop->replica);
}

// ---- Life --------------------------------------------------------------------------------------

static void *run(void *argument)
{
    struct core_loop *loop = argument;

    pthread_setname_np(pthread_self(), "core");
    replica_start(loop->replica, now());
    end_turn(loop, false);
    uv_run(&loop->uv, UV_RUN_DEFAULT);
    return NULL;
}

struct core_loop *core_loop_new(const struct identity *identity,
                                const struct core_loop_ports *ports)
{
    struct core_loop *loop = memory_zalloc(sizeof *loop);

    loop->ports = *ports;
    note_peers(loop, identity);
    pthread_mutex_init(&loop->lock, NULL);
    pthread_cond_init(&loop->serves, NULL);
    pthread_cond_init(&loop->changed, NULL);
    int failed = uv_loop_init(&loop->uv);
    ASSERT(failed == 0);
    loop->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(loop->wake_fd >= 0);
    failed = uv_poll_init(&loop->uv, &loop->wake, loop->wake_fd);
    ASSERT(failed == 0);
    uv_timer_init(&loop->uv, &loop->timer);
    uv_check_init(&loop->uv, &loop->after_poll);
    loop->wake.data = loop->timer.data = loop->after_poll.data = loop;
    return loop;
}

uv_loop_t *core_loop_uv(struct core_loop *loop)
{
    return &loop->uv;
}

void core_loop_start(struct core_loop *loop, struct replica *replica, struct network *network)
{
    loop->replica = replica;
    loop->network = network;
    uv_poll_start(&loop->wake, UV_READABLE, on_wake);
    uv_check_start(&loop->after_poll, on_after_poll);
    publish_status(loop); // other threads may read it before the first turn
    loop->started = pthread_create(&loop->thread, NULL, run, loop) == 0;
    ASSERT(loop->started);
}

// ---- Handing events over -----------------------------------------------------------------------

static void wake_after(struct core_loop *loop, bool first)
{
    pthread_mutex_unlock(&loop->lock);
    if (first)
        wake_up(loop);
}

void core_loop_submit(struct core_loop *loop, struct submission *submission)
{
    pthread_mutex_lock(&loop->lock);
    fifo_push(&loop->inbox.submissions, &submission->link);
    wake_after(loop, !loop->in_round && claim_wake(loop));
}

void core_loop_submit_all(struct core_loop *loop, struct fifo *submissions)
{
    pthread_mutex_lock(&loop->lock);
    fifo_append(&loop->inbox.submissions, submissions);
    wake_after(loop, !loop->in_round && claim_wake(loop));
}

void core_loop_read(struct core_loop *loop, struct read_wait *read)
{
    pthread_mutex_lock(&loop->lock);
    fifo_push(&loop->inbox.reads, &read->link);
    wake_after(loop, claim_wake(loop));
}

void core_loop_wake(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    wake_after(loop, claim_wake(loop));
}

void core_loop_persisted(struct core_loop *loop, uint64_t persist_sequence)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.persisted = persist_sequence;
    wake_after(loop, claim_wake(loop));
}

void core_loop_applied(struct core_loop *loop, paxos_slot slot)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.applied = slot;
    bool urgent = loop->waits_for_applied || slot - loop->applied >= APPLIED_BURST;
    wake_after(loop, urgent && claim_wake(loop));
}

void core_loop_install(struct core_loop *loop, const struct paxos_install *install)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.install = *install;
    loop->inbox.has_install = true;
    wake_after(loop, claim_wake(loop));
}

void core_loop_follow(struct core_loop *loop, const struct members *members)
{
    struct members *copy = memory_alloc(sizeof *copy);

    *copy = *members;
    pthread_mutex_lock(&loop->lock);
    struct members *older = loop->inbox.members;
    loop->inbox.members = copy;
    wake_after(loop, claim_wake(loop));
    free(older);
}

bool core_loop_change_members(struct core_loop *loop, const struct paxos_change *change)
{
    struct changing changing = {.change = change};

    pthread_mutex_lock(&loop->lock);
    loop->inbox.changing = &changing;
    if (claim_wake(loop))
        wake_up(loop);
    while (!changing.answered)
        pthread_cond_wait(&loop->changed, &loop->lock);
    pthread_mutex_unlock(&loop->lock);
    return changing.taken;
}

void core_loop_send_bulk(struct core_loop *loop, uint16_t to, const void *data, size_t length)
{
    struct parcel *parcel = memory_alloc(sizeof *parcel + length);

    parcel->to = to;
    parcel->length = length;
    memcpy(parcel->data, data, length);
    pthread_mutex_lock(&loop->lock);
    fifo_push(&loop->inbox.parcels, &parcel->link);
    wake_after(loop, claim_wake(loop));
}

void core_loop_drain(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.drain = true;
    wake_after(loop, claim_wake(loop));
}

void core_loop_set_disk_full(struct core_loop *loop, bool full)
{
    atomic_store(&loop->disk_full, full);
}

void core_loop_status(struct core_loop *loop, struct core_loop_status *status)
{
    pthread_mutex_lock(&loop->lock);
    *status = loop->status;
    pthread_mutex_unlock(&loop->lock);
}

size_t core_loop_outstanding(const struct core_loop *loop)
{
    return replica_outstanding(loop->replica);
}

bool core_loop_serving(struct core_loop *loop)
{
    return atomic_load_explicit(&loop->serving, memory_order_acquire);
}

uint64_t core_loop_age_us(struct core_loop *loop)
{
    uint64_t fresh_us = atomic_load_explicit(&loop->fresh_us, memory_order_relaxed);

    return freshness_age_us(fresh_us, clock_monotonic_ns() / 1000);
}

void core_loop_wait_serving(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    while (!loop->status.paxos.serving)
        pthread_cond_wait(&loop->serves, &loop->lock);
    pthread_mutex_unlock(&loop->lock);
}

void core_loop_stop(struct core_loop *loop)
{
    if (!loop->started)
        return;
    pthread_mutex_lock(&loop->lock);
    loop->inbox.stopping = true;
    pthread_mutex_unlock(&loop->lock);
    wake_up(loop);
    pthread_join(loop->thread, NULL);
    loop->started = false;
}

static void free_inbox(struct core_loop *loop)
{
    struct fifo_link *link;

    free(loop->inbox.members);
    while ((link = fifo_pop(&loop->inbox.parcels)) != NULL)
        free(CONTAINER_OF(link, struct parcel, link));
    while ((link = fifo_pop(&loop->inbox.reads)) != NULL) {
        struct read_wait *read = CONTAINER_OF(link, struct read_wait, link);
        read->complete(read, ERROR_DRAINING);
    }
}

void core_loop_free(struct core_loop *loop)
{
    if (loop == NULL)
        return;
    ASSERT(!loop->started);
    free_inbox(loop);
    replica_free(loop->replica);
    if (!loop->closing)
        close_handles(loop);
    uv_run(&loop->uv, UV_RUN_DEFAULT);
    network_free(loop->network);
    int busy = uv_loop_close(&loop->uv);
    ASSERT(busy == 0);
    close(loop->wake_fd);
    pthread_cond_destroy(&loop->changed);
    pthread_cond_destroy(&loop->serves);
    pthread_mutex_destroy(&loop->lock);
    free(loop);
}
