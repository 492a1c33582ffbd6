// SPDX-License-Identifier: Apache-2.0
// The queue is ordered by rounds. A client has at most one read in each round, so its first read
// waits for only one read of each other client, however many those have sent.
#include "api/long_read.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "api/read.h"
#include "api/reply.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/memory.h"

enum {
    BRIEF_NS = 1000000,      // processor time that a read gets on its worker
    PIECE_BYTES = 256 << 10, // memory that it gets there; later it takes pieces of this size
    WAITING_MAX = 256,
    GUESTS_PER_PLACE = 16, // reads whose topic is already waiting take this much less of the queue
    QUEUE_MAX = WAITING_MAX * GUESTS_PER_PLACE,
    LONG_TOPICS_MAX = 64,
    CHORE_MS = 1000,
    NICER = 5, // a third of a worker's share of a busy processor, so views still close soon
    MEMO_MS = 2000,
    RUNNING_MS = 10000, // limits how long a view stays open, unless the request has more time
};

struct long_read {
    struct view_meter meter;
    struct request *request;
    read_answer work;
    request_step then;
    bool queued;       // it has left its worker
    uint64_t begun_ns; // on the worker: the thread's processor time at the first check
    uint64_t deadline_ns;
    uint64_t client;
    uint64_t round;
    uint64_t topic;  // 0: none
    uint64_t number; // in the order of arrival
    size_t weight;   // its part of QUEUE_MAX
    bool is_guest;   // it may only use a kept result
    uint64_t held;   // bytes taken from the budget
    atomic_bool gone;
    struct problem refusal; // why it was stopped, or never ran
};

struct long_reads {
    struct frontend *frontend;
    pthread_t thread;
    // Only for the thread:
    struct long_read_memo *memo;
    uint64_t memo_held;
    uint64_t memo_end_ns;
    uint64_t last_guest;   // the number of the last read that arrived before the present view
    uint64_t staleness_ms; // of that view
    struct long_read *guests[QUEUE_MAX];

    // Topics that are on their way to the thread, so that workers do not try them again and again.
    atomic_uint_fast64_t long_topics[LONG_TOPICS_MAX];
    atomic_size_t next_topic;

    pthread_mutex_t lock; // guards the rest
    pthread_cond_t wake;
    struct long_read *waiting[QUEUE_MAX + 1]; // the next one first
    size_t count, weight;
    uint64_t arrivals;
    uint64_t round, client; // of the read that began last
    bool stopping;
    struct chore {
        bool (*run)(void *context); // NULL: there is none
        void *context;
        uint64_t due_ns;
    } chore;
};

// ---- Memory -------------------------------------------------------------------------------------

static void drop_memo(struct long_reads *reads)
{
    if (reads->memo != NULL)
        reads->memo->free(reads->memo);
    budget_give(&reads->frontend->budget, reads->memo_held);
    reads->memo = NULL;
    reads->memo_held = 0;
}

uint64_t long_read_share(const struct request *request)
{
    return request->service->frontend->budget.limit / 2;
}

static bool take_memory(struct long_read *read, uint64_t bytes)
{
    struct long_reads *reads = read->request->service->long_reads;
    struct budget *budget = &reads->frontend->budget;

    if (!budget_take(budget, bytes - read->held, bytes)) {
        drop_memo(reads);
        if (!budget_take(budget, bytes - read->held, bytes)) {
            problem_set(&read->refusal, ERROR_OVERLOADED,
                        "the memory for requests and replies has no room for this read: %" PRIu64
                        " bytes (--max-bodies-bytes); try again later",
                        budget->limit);
            return false;
        }
    }
    read->held = bytes;
    return true;
}

enum error long_read_hold(const struct request *request, uint64_t bytes)
{
    struct long_read *read = request->long_read;
    uint64_t share = long_read_share(request), more = bytes + PIECE_BYTES;

    if (bytes > PIECE_BYTES && bytes > read->held && read->held < share && !read->meter.stopped)
        read->meter.stopped = !read->queued || !take_memory(read, more < share ? more : share);
    return read->meter.stopped ? ERROR_OVERLOADED : ERROR_OK;
}

void long_read_leave(const struct request *request, struct long_read_memo *memo)
{
    struct long_reads *reads = request->service->long_reads;
    struct long_read *read = request->long_read;

    if (!read->queued || read->meter.stopped) {
        memo->free(memo);
        return;
    }
    drop_memo(reads);
    reads->memo = memo;
    reads->memo_held = read->held;
    reads->memo_end_ns = clock_monotonic_ns() + (uint64_t)MEMO_MS * NS_PER_MS;
    read->held = 0;
}

struct long_read_memo *long_read_take(const struct request *request)
{
    struct long_reads *reads = request->service->long_reads;

    if (!request->long_read->queued)
        return NULL;
    struct long_read_memo *memo = reads->memo;
    request->long_read->held += reads->memo_held;
    reads->memo = NULL;
    reads->memo_held = 0;
    return memo;
}

// ---- Topics -------------------------------------------------------------------------------------

static bool is_long(struct long_reads *reads, uint64_t topic)
{
    for (size_t i = 0; i < LONG_TOPICS_MAX; i++) {
        if (atomic_load(&reads->long_topics[i]) == topic)
            return true;
    }
    return false;
}

static void note_long(struct long_reads *reads, uint64_t topic)
{
    if (topic != 0 && !is_long(reads, topic))
        atomic_store(&reads->long_topics[reads->next_topic++ % LONG_TOPICS_MAX], topic);
}

static void forget_long(struct long_reads *reads, uint64_t topic)
{
    for (size_t i = 0; i < LONG_TOPICS_MAX; i++)
        atomic_compare_exchange_strong(&reads->long_topics[i], &(uint_fast64_t){topic}, 0);
}

// ---- The queue ----------------------------------------------------------------------------------

// Returns the request to its worker. The read must not be used afterwards.
static void give_back(struct long_read *read)
{
    read->request->carrier->unpark(read->request);
}

// Returns whether the read must end, and notes the reason. A client that has closed only its
// sending half counts as gone, so it still gets its reply if no other read waits.
static bool is_over(const struct long_reads *reads, struct long_read *read, bool others_wait)
{
    if (atomic_load(&reads->frontend->draining))
        problem_set(&read->refusal, ERROR_DRAINING,
                    "the server is shutting down and runs no more long reads");
    else if (others_wait && atomic_load(&read->gone))
        problem_set(&read->refusal, ERROR_OVERLOADED,
                    "this long read was dropped, because its client closed the connection");
    else if (clock_monotonic_ns() >= read->deadline_ns)
        problem_set(&read->refusal, ERROR_OVERLOADED,
                    "this node is busy with long reads; try again later, or allow more time with "
                    "Prefer: wait");
    return read->refusal.error != ERROR_OK;
}

// Refuses the waiting reads that must end. Requires the lock.
static void sweep(struct long_reads *reads)
{
    size_t kept = 0;

    for (size_t i = 0; i < reads->count; i++) {
        struct long_read *read = reads->waiting[i];
        if (is_over(reads, read, reads->count > 1)) {
            reads->weight -= read->weight;
            give_back(read);
        } else {
            reads->waiting[kept++] = read;
        }
    }
    reads->count = kept;
}

// Puts the read at the end of its round. A full queue refuses its last reads, which belong to a
// client with the most. Requires the lock.
static void insert(struct long_reads *reads, struct long_read *read)
{
    size_t at = reads->count++;

    for (; at > 0 && reads->waiting[at - 1]->round > read->round; at--)
        reads->waiting[at] = reads->waiting[at - 1];
    reads->waiting[at] = read;
    for (reads->weight += read->weight; reads->weight > QUEUE_MAX;) {
        struct long_read *last = reads->waiting[--reads->count];
        reads->weight -= last->weight;
        problem_set(&last->refusal, ERROR_OVERLOADED,
                    "%d long reads are already waiting; try again later", WAITING_MAX);
        give_back(last);
    }
}

static void enqueue(struct long_reads *reads, struct long_read *read)
{
    pthread_mutex_lock(&reads->lock);
    read->round = reads->round + (read->client == reads->client);
    read->number = ++reads->arrivals;
    read->weight = GUESTS_PER_PLACE;
    for (size_t i = 0; i < reads->count; i++) {
        if (reads->waiting[i]->client == read->client)
            read->round = reads->waiting[i]->round + 1;
        if (read->topic != 0 && reads->waiting[i]->topic == read->topic)
            read->weight = 1;
    }
    insert(reads, read);
    pthread_cond_signal(&reads->wake);
    pthread_mutex_unlock(&reads->lock);
}

// Returns the next read, or NULL if none waits. Requires the lock.
static struct long_read *dequeue(struct long_reads *reads)
{
    if (reads->count == 0)
        return NULL;
    struct long_read *read = reads->waiting[0];
    reads->count--;
    for (size_t i = 0; i < reads->count; i++)
        reads->waiting[i] = reads->waiting[i + 1];
    reads->weight -= read->weight;
    reads->round = read->round;
    reads->client = read->client;
    reads->last_guest = reads->arrivals;
    return read;
}

// Moves the guests of the present read from the queue to reads->guests, and returns their number.
// A read that arrived after the view was opened may need a newer one.
static size_t take_guests(struct long_reads *reads, uint64_t topic)
{
    size_t kept = 0, guests = 0;

    pthread_mutex_lock(&reads->lock);
    for (size_t i = 0; i < reads->count; i++) {
        struct long_read *read = reads->waiting[i];
        if (read->topic == topic && read->number <= reads->last_guest) {
            reads->weight -= read->weight;
            reads->guests[guests++] = read;
        } else {
            reads->waiting[kept++] = read;
        }
    }
    reads->count = kept;
    pthread_mutex_unlock(&reads->lock);
    return guests;
}

size_t long_reads_waiting(struct long_reads *reads)
{
    pthread_mutex_lock(&reads->lock);
    size_t count = reads->count;
    pthread_mutex_unlock(&reads->lock);
    return count;
}

// ---- The thread ---------------------------------------------------------------------------------

static bool may_continue(struct view_meter *meter)
{
    struct long_read *read = CONTAINER_OF(meter, struct long_read, meter);
    struct long_reads *reads = read->request->service->long_reads;

    pthread_mutex_lock(&reads->lock);
    sweep(reads);
    bool others_wait = reads->count > 0;
    pthread_mutex_unlock(&reads->lock);
    return !is_over(reads, read, others_wait);
}

static void work_in(struct request *request, struct view *view)
{
    struct long_read *read = request->long_read;

    view_set_meter(view, &read->meter);
    read->work(request, view);
    view_set_meter(view, NULL);
}

// A guest has no turn of its own, so it gets only the few rows before the meter first asks.
static bool never(struct view_meter *meter)
{
    (void)meter;
    return false;
}

static void serve_guest(struct long_reads *reads, struct long_read *guest, struct view *view)
{
    guest->meter = (struct view_meter){.may_continue = never};
    guest->is_guest = true;
    read_beside(guest->request, view, reads->staleness_ms, work_in);
    guest->is_guest = false;
    if (!guest->meter.stopped) {
        guest->request->carrier->unpark_later(guest->request);
        return;
    }
    reply_discard(guest->request);
    pthread_mutex_lock(&reads->lock);
    insert(reads, guest);
    pthread_mutex_unlock(&reads->lock);
}

// The guests use this view, because under constant writes a newer one would need the work again.
static void work_for_all(struct request *request, struct view *view)
{
    struct long_reads *reads = request->service->long_reads;
    uint64_t topic = request->long_read->topic;

    work_in(request, view);
    if (topic == 0)
        return;
    for (size_t i = 0, count = take_guests(reads, topic); i < count; i++)
        serve_guest(reads, reads->guests[i], view);
    forget_long(reads, topic);
}

static void serve(struct long_reads *reads, struct long_read *read)
{
    const struct backend *backend = &read->request->service->backend;
    uint64_t least_ns = clock_monotonic_ns() + (uint64_t)RUNNING_MS * NS_PER_MS;

    if (read->deadline_ns < least_ns)
        read->deadline_ns = least_ns;
    read->meter = (struct view_meter){.may_continue = may_continue};
    reads->staleness_ms = backend->staleness_ms(backend->context);
    if (may_continue(&read->meter))
        read_elsewhere(read->request, work_for_all);
    budget_give(&reads->frontend->budget, read->held);
    give_back(read);
}

void long_reads_repeat(struct long_reads *reads, bool (*chore)(void *context), void *context)
{
    uint64_t due_ns = clock_monotonic_ns() + (uint64_t)CHORE_MS * NS_PER_MS;

    pthread_mutex_lock(&reads->lock);
    if (reads->chore.run == NULL) {
        reads->chore = (struct chore){chore, context, due_ns};
        pthread_cond_signal(&reads->wake);
    }
    pthread_mutex_unlock(&reads->lock);
}

static void do_chore(struct long_reads *reads)
{
    pthread_mutex_lock(&reads->lock);
    const struct chore chore = reads->chore;
    bool is_due = chore.run != NULL && clock_monotonic_ns() >= chore.due_ns;
    if (is_due)
        reads->chore.run = NULL;
    pthread_mutex_unlock(&reads->lock);
    if (is_due && chore.run(chore.context))
        long_reads_repeat(reads, chore.run, chore.context);
}

// Waits for a read, or until the memo expires or the chore is due. Requires the lock.
static void rest(struct long_reads *reads)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t end_ns = reads->memo != NULL ? reads->memo_end_ns : UINT64_MAX;

    if (reads->chore.run != NULL && reads->chore.due_ns < end_ns)
        end_ns = reads->chore.due_ns;
    if (end_ns == UINT64_MAX) {
        pthread_cond_wait(&reads->wake, &reads->lock);
    } else if (now_ns < end_ns) {
        const struct timespec until = condition_after(end_ns - now_ns);
        pthread_cond_timedwait(&reads->wake, &reads->lock, &until);
    }
}

static void *run(void *context)
{
    struct long_reads *reads = context;

    pthread_setname_np(pthread_self(), "long-reads");
    setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + NICER); // Linux: only this thread
    for (bool stopping = false; !stopping;) {
        pthread_mutex_lock(&reads->lock);
        if (reads->count == 0 && !reads->stopping)
            rest(reads);
        struct long_read *read = dequeue(reads);
        stopping = reads->stopping;
        pthread_mutex_unlock(&reads->lock);
        if (stopping || clock_monotonic_ns() >= reads->memo_end_ns)
            drop_memo(reads);
        if (read != NULL)
            serve(reads, read);
        do_chore(reads);
    }
    return NULL;
}

struct long_reads *long_reads_start(struct frontend *frontend)
{
    struct long_reads *reads = memory_zalloc(sizeof *reads);

    reads->frontend = frontend;
    pthread_mutex_init(&reads->lock, NULL);
    condition_init(&reads->wake);
    int failed = pthread_create(&reads->thread, NULL, run, reads);
    ASSERT(failed == 0);
    return reads;
}

void long_reads_stop(struct long_reads *reads)
{
    pthread_mutex_lock(&reads->lock);
    ASSERT(reads->count == 0);
    reads->stopping = true;
    pthread_cond_signal(&reads->wake);
    pthread_mutex_unlock(&reads->lock);
    pthread_join(reads->thread, NULL);
    pthread_cond_destroy(&reads->wake);
    pthread_mutex_destroy(&reads->lock);
    free(reads);
}

// ---- The worker ---------------------------------------------------------------------------------

// Counts processor time, so that a busy machine does not make a short read wait behind long ones.
static bool is_still_brief(struct view_meter *meter)
{
    struct long_read *read = CONTAINER_OF(meter, struct long_read, meter);
    struct timespec now;

    int failed = clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    ASSERT(failed == 0);
    uint64_t now_ns = (uint64_t)now.tv_sec * 1000 * NS_PER_MS + (uint64_t)now.tv_nsec;
    if (read->begun_ns == 0)
        read->begun_ns = now_ns;
    return now_ns - read->begun_ns < BRIEF_NS;
}

static void note_gone(struct request *request)
{
    atomic_store(&request->long_read->gone, true);
}

static void finish(struct request *request)
{
    struct long_read *read = request->long_read;
    request_step then = read->then;

    if (read->refusal.error != ERROR_OK)
        reply_problem(request, &read->refusal);
    request->long_read = NULL;
    free(read);
    if (request->reply.status == STATUS_NONE)
        then(request);
}

static void join_queue(struct request *request)
{
    struct long_read *read = request->long_read;
    struct service *service = request->service;

    request->finish = finish;
    request->gone = note_gone;
    if (request->carrier->park(request)) {
        counter_add(&service->metrics.long_reads, 1);
        enqueue(service->long_reads, read);
        return;
    }
    request->gone = NULL;
    read->refusal.error = ERROR_DRAINING;
    finish(request);
}

// Joins the queue only in the worker's next iteration, because the handler's earlier steps may
// still clean up after this call.
static void leave_worker(struct request *request, const struct long_read *attempt)
{
    struct long_read *read = request->long_read = memory_alloc(sizeof *read);

    *read = (struct long_read){.request = request,
                               .work = attempt->work,
                               .then = attempt->then,
                               .topic = attempt->topic,
                               .queued = true,
                               .client = submission_client(&request->auth.principal.requester)};
    request->finish = join_queue;
    if (request_deadline(request, &read->deadline_ns, &read->refusal) != ERROR_OK)
        finish(request);
    else if (request->carrier->park(request))
        give_back(read);
    else
        join_queue(request);
}

static void try_on_worker(struct request *request, struct view *view, struct long_read *read)
{
    read->meter.may_continue = is_still_brief;
    request->long_read = read;
    work_in(request, view);
    request->long_read = NULL;
    if (read->meter.stopped) {
        note_long(request->service->long_reads, read->topic);
        reply_discard(request);
        leave_worker(request, read);
    } else if (request->reply.status == STATUS_NONE) {
        read->then(request);
    }
}

void long_read(struct request *request, struct view *view, read_answer work, request_step then)
{
    try_on_worker(request, view, &(struct long_read){.work = work, .then = then});
}

void long_read_together(struct request *request, struct view *view, read_answer work,
                        uint64_t topic)
{
    bool is_guest = is_long(request->service->long_reads, topic);

    try_on_worker(request, view,
                  &(struct long_read){.work = work, .topic = topic, .is_guest = is_guest});
}

bool long_read_may_begin(const struct request *request)
{
    struct long_read *read = request->long_read;

    read->meter.stopped |= read->is_guest;
    return !read->meter.stopped;
}
