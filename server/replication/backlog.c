// SPDX-License-Identifier: Apache-2.0
// Small submissions and bulk have separate limits, so bulk cannot make a small one fail.
#include "server/replication/backlog.h"

enum {
    COUNT_MAX = 16384,     // submissions of each class
    BYTES_MAX = 128 << 20, // of their commands
    SHORT_BYTES = 8 << 10, // bulk up to this size is exempt from BYTES_MAX
    MEASURED_SECONDS = 2,  // before any bulk is refused early
    MARGIN_TARGETS = 2,    // time that is left for the way through the window, in targets
};

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  UINT64_C(1000000000)

static struct submission *submission_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct submission, link);
}

void backlog_deinit(struct backlog *backlog)
{
    bulk_queue_deinit(&backlog->bulk);
}

static bool is_full(const struct backlog *backlog, const struct submission *submission)
{
    const struct bulk_queue *bulk = &backlog->bulk;

    if (!submission->bulk)
        return backlog->small_count >= COUNT_MAX || backlog->small_bytes >= BYTES_MAX;
    return bulk->refusable_count >= COUNT_MAX ||
           (bulk->refusable_bytes >= BYTES_MAX && submission->command->length > SHORT_BYTES);
}

static void push_small(struct backlog *backlog, struct submission *submission)
{
    fifo_push(&backlog->small, &submission->link);
    backlog->small_count++;
    backlog->small_bytes += submission->command->length;
}

static struct submission *pop_small(struct backlog *backlog)
{
    struct submission *submission = submission_of(fifo_pop(&backlog->small));

    backlog->small_count--;
    backlog->small_bytes -= submission->command->length;
    return submission;
}

bool backlog_add(struct backlog *backlog, struct submission *submission)
{
    if (submission->connection == 0 && is_full(backlog, submission))
        return false;
    if (submission->bulk || bulk_queue_has_earlier(&backlog->bulk, submission))
        bulk_queue_add(&backlog->bulk, submission);
    else
        push_small(backlog, submission);
    return true;
}

void backlog_update(struct backlog *backlog, const struct paxos_status *status, uint64_t oldest,
                    uint64_t now_ns)
{
    if (backlog->bulk.count > 0 || backlog->window.count > 0)
        bulk_window_update(&backlog->window, status, oldest, now_ns);
}

// Returns the bulk submission that may leave, or NULL.
static struct submission *next_bulk(const struct backlog *backlog)
{
    struct submission *first = bulk_queue_first(&backlog->bulk);

    return first != NULL && bulk_window_admits(&backlog->window, first) ? first : NULL;
}

struct backlog_size backlog_ready(const struct backlog *backlog)
{
    bool open = next_bulk(backlog) != NULL;

    return (struct backlog_size){.count = backlog->small_count + (open ? backlog->bulk.count : 0),
                                 .bytes = backlog->small_bytes + (open ? backlog->bulk.bytes : 0)};
}

static bool is_abandoned(const struct submission *submission, uint64_t now_ns)
{
    return atomic_load(&submission->abandoned) &&
           now_ns > submission->received_ns + SUBMISSION_ABANDONED_MS * NS_PER_MS;
}

struct submission *backlog_take(struct backlog *backlog, uint64_t sequence, uint64_t now_ns)
{
    struct submission *submission;

    if (backlog->small_count > 0)
        return pop_small(backlog);
    while ((submission = next_bulk(backlog)) != NULL) {
        bulk_queue_pop(&backlog->bulk);
        if (!is_abandoned(submission, now_ns)) {
            bulk_window_take(&backlog->window, submission, sequence);
            break;
        }
        fifo_push(&backlog->dropped, &submission->link);
    }
    return submission;
}

// ---- Refusing -----------------------------------------------------------------------------------

// The rate follows a faster second immediately, and a slower one by a quarter. It is never below
// that of the slowest link that the core allows for. So a short stall refuses little.
static void measure(struct backlog *backlog, bool waits, uint64_t now_ns)
{
    const uint64_t least = PAXOS_BYTES_PER_US * 1000;
    uint64_t passed_ns = now_ns - backlog->second_ns;

    if (waits && passed_ns < NS_PER_S)
        return;
    if (waits) {
        uint64_t rate = (backlog->window.passed - backlog->second_passed) / (passed_ns / NS_PER_MS);
        uint64_t kept = backlog->seconds > 0 ? backlog->bytes_per_ms * 3 / 4 : 0;
        rate = rate > kept ? rate : kept;
        backlog->bytes_per_ms = rate > least ? rate : least;
    }
    backlog->seconds = waits ? backlog->seconds + 1 : 0;
    backlog->second_ns = now_ns;
    backlog->second_passed = backlog->window.passed;
}

// The queue is assumed to move a quarter faster than measured. A submission that stays can still be
// refused later, but one that is refused has lost its turn.
static void take_late_bulk(struct backlog *backlog, uint64_t now_ns, struct fifo *late)
{
    const struct bulk_window *window = &backlog->window;
    uint64_t rate = backlog->seconds >= MEASURED_SECONDS ? backlog->bytes_per_ms : 0;
    uint64_t margin_ns =
        rate != 0 ? window->used / rate * NS_PER_MS + MARGIN_TARGETS * window->target_ns : 0;

    if (backlog->bulk.refusable_count > 0)
        bulk_queue_take_late(&backlog->bulk, now_ns + margin_ns, rate + rate / 4, late);
}

struct fifo backlog_take_late(struct backlog *backlog, bool has_leader, uint64_t now_ns)
{
    struct fifo late = fifo_take(&backlog->dropped);

    for (size_t left = backlog->small_count; left > 0; left--) {
        struct submission *submission = pop_small(backlog);
        if (submission->deadline_ns <= now_ns)
            fifo_push(&late, &submission->link);
        else
            push_small(backlog, submission);
    }
    measure(backlog, has_leader && backlog->bulk.count > 0, now_ns);
    take_late_bulk(backlog, now_ns, &late);
    return late;
}

struct fifo backlog_take_if(struct backlog *backlog, submission_test test)
{
    struct fifo taken = fifo_take(&backlog->dropped);

    for (size_t left = backlog->small_count; left > 0; left--) {
        struct submission *submission = pop_small(backlog);
        if (test(submission))
            fifo_push(&taken, &submission->link);
        else
            push_small(backlog, submission);
    }
    bulk_queue_take_if(&backlog->bulk, test, &taken);
    return taken;
}
