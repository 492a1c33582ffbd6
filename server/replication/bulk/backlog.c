// SPDX-License-Identifier: Apache-2.0
// Small submissions and bulk have separate limits, so bulk cannot make a small one fail. Bulk that
// misses its turn is refused no earlier than at its deadline, because that would only bring the
// client's next attempt sooner.
#include "server/replication/bulk/backlog.h"

#include "base/clock.h"

enum {
    COUNT_MAX = 16384,     // submissions of each class
    BYTES_MAX = 128 << 20, // of their commands
    SHORT_BYTES = 8 << 10, // bulk up to this size is exempt from BYTES_MAX
    MARGIN_WAYS = 2,       // after its turn, bulk needs about so many ways through the window
    MEASURED_MS = 250, // after this wait, the time of the last way says something about the next
    REFUSALS_MAX = 8,  // of tickets, in one call of backlog_take_late
    STALL_MS = 75,     // between two such calls; then the node is short of processor time
    STALLED_MS = 1000, // for how long it counts as such
};

void backlog_deinit(struct backlog *backlog)
{
    bulk_queue_deinit(&backlog->bulk);
}

// ---- Lines --------------------------------------------------------------------------------------

static struct submission *first_of(const struct backlog_line *line)
{
    return line->count > 0 ? CONTAINER_OF(line->submissions.head, struct submission, link) : NULL;
}

static void push(struct backlog_line *line, struct submission *submission)
{
    fifo_push(&line->submissions, &submission->link);
    line->count++;
    line->bytes += submission_bytes(submission);
}

static struct submission *pop(struct backlog_line *line)
{
    struct submission *submission = first_of(line);

    fifo_pop(&line->submissions);
    line->count--;
    line->bytes -= submission_bytes(submission);
    return submission;
}

static void take_if(struct backlog_line *line, submission_test test, uint64_t now_ns,
                    struct fifo *taken)
{
    for (size_t left = line->count; left > 0; left--) {
        struct submission *submission = pop(line);
        if (test(submission, now_ns))
            fifo_push(taken, &submission->link);
        else
            push(line, submission);
    }
}

// ---- Arriving -----------------------------------------------------------------------------------

static bool is_full(const struct backlog *backlog, const struct submission *submission)
{
    const struct bulk_queue *bulk = &backlog->bulk;

    if (!submission->bulk)
        return backlog->small.count >= COUNT_MAX || backlog->small.bytes >= BYTES_MAX;
    return bulk->refusable_count >= COUNT_MAX ||
           (bulk->refusable_bytes >= BYTES_MAX && submission_held_bytes(submission) > SHORT_BYTES);
}

// All commands of a `connection` count as abandoned from one moment on, so none is executed after
// an earlier one was dropped.
static bool is_abandoned(const struct submission *submission, uint64_t now_ns)
{
    return submission->abandoned != NULL && atomic_load(submission->abandoned) &&
           (submission->connection != 0 ||
            now_ns > submission->received_ns + SUBMISSION_ABANDONED_MS * NS_PER_MS);
}

bool backlog_add(struct backlog *backlog, struct submission *submission)
{
    bool has_had_turn = submission->announced != 0 && !submission_is_ticket(submission);

    if (has_had_turn)
        bulk_tickets_redeem(&backlog->tickets, submission->announced);
    else if (submission->connection != 0 ? is_abandoned(submission, 0)
                                         : is_full(backlog, submission))
        return false;
    if (has_had_turn && submission->bulk)
        push(&backlog->ticketed, submission);
    else if (submission->bulk || bulk_queue_has_earlier(&backlog->bulk, submission))
        bulk_queue_add(&backlog->bulk, submission);
    else
        push(&backlog->small, submission);
    return true;
}

// ---- Leaving ------------------------------------------------------------------------------------

void backlog_update(struct backlog *backlog, const struct paxos_status *status, uint64_t oldest,
                    uint64_t now_ns)
{
    if (backlog_waiting_bulk(backlog).count > 0 || backlog->window.count > 0)
        bulk_window_update(&backlog->window, status, oldest, now_ns);
}

struct backlog_size backlog_waiting_bulk(const struct backlog *backlog)
{
    return (struct backlog_size){.count = backlog->bulk.count + backlog->ticketed.count,
                                 .bytes = backlog->bulk.bytes + backlog->ticketed.bytes};
}

// Returns the command of bulk that may leave, or NULL.
static struct submission *next_bulk(const struct backlog *backlog)
{
    struct submission *first = backlog->ticketed.count > 0 ? first_of(&backlog->ticketed)
                                                           : bulk_queue_first(&backlog->bulk);

    if (first == NULL || submission_is_ticket(first))
        return NULL;
    return bulk_window_admits(&backlog->window, first) ? first : NULL;
}

struct backlog_size backlog_ready(const struct backlog *backlog)
{
    struct backlog_size bulk =
        next_bulk(backlog) != NULL ? backlog_waiting_bulk(backlog) : (struct backlog_size){0};

    return (struct backlog_size){.count = backlog->small.count + bulk.count,
                                 .bytes = backlog->small.bytes + bulk.bytes};
}

// Returns whether bulk that got its turn now would probably be executed only after its deadline.
static bool is_too_late(const struct backlog *backlog, const struct submission *submission,
                        uint64_t now_ns)
{
    return now_ns + MARGIN_WAYS * backlog->window.took_ns > submission->deadline_ns &&
           now_ns > submission->received_ns + MEASURED_MS * NS_PER_MS;
}

// Sets the first submission of the queue aside if it is of no use, and returns whether it has. The
// last one that is left always gets a chance, so that the way is measured again.
static bool passes_over(struct backlog *backlog, struct submission *first, uint64_t now_ns)
{
    bool has_chance = backlog->bulk.count == 1 || !is_too_late(backlog, first, now_ns);

    if (has_chance && !is_abandoned(first, now_ns))
        return false;
    bulk_queue_pop(&backlog->bulk);
    push(&backlog->missed, first);
    return true;
}

struct submission *backlog_take(struct backlog *backlog, uint64_t sequence, uint64_t now_ns)
{
    struct submission *submission;

    if (backlog->small.count > 0)
        return pop(&backlog->small);
    while ((submission = next_bulk(backlog)) != NULL) {
        if (backlog->ticketed.count == 0 && passes_over(backlog, submission, now_ns))
            continue;
        if (backlog->ticketed.count > 0)
            pop(&backlog->ticketed);
        else
            bulk_queue_pop(&backlog->bulk);
        if (!is_abandoned(submission, now_ns)) {
            bulk_window_take(&backlog->window, submission, sequence);
            break;
        }
        push(&backlog->missed, submission);
    }
    return submission;
}

static bool is_short_of_time(const struct backlog *backlog, uint64_t now_ns)
{
    return now_ns < backlog->stalled_ns + STALLED_MS * NS_PER_MS;
}

struct fifo backlog_take_tickets(struct backlog *backlog, uint64_t now_ns)
{
    struct fifo granted = {0};
    struct submission *first;

    backlog->tickets.is_short_of_time = is_short_of_time(backlog, now_ns);
    while ((first = bulk_queue_first(&backlog->bulk)) != NULL && submission_is_ticket(first)) {
        if (passes_over(backlog, first, now_ns))
            continue;
        if (!bulk_tickets_grant(&backlog->tickets, first->announced, backlog->ticketed.bytes,
                                &backlog->window, now_ns))
            break;
        bulk_queue_pop(&backlog->bulk);
        fifo_push(&granted, &first->link);
    }
    return granted;
}

// ---- Refusing -----------------------------------------------------------------------------------

static bool is_late(const struct submission *submission, uint64_t now_ns)
{
    return submission->deadline_ns <= now_ns;
}

static bool is_late_bulk(const struct submission *submission, uint64_t now_ns)
{
    return is_late(submission, now_ns) || is_abandoned(submission, now_ns);
}

// The refusal of a ticket costs the reading of its body. A node that is short of processor time
// could spend all of it on that.
static size_t count_refusals(struct backlog *backlog, uint64_t now_ns)
{
    if (now_ns > backlog->checked_ns + STALL_MS * NS_PER_MS)
        backlog->stalled_ns = now_ns;
    backlog->checked_ns = now_ns;
    return is_short_of_time(backlog, now_ns) ? 1 : REFUSALS_MAX;
}

// Bulk returns to the queue if the way has become quicker, as after a stall.
static void take_missed(struct backlog *backlog, uint64_t now_ns, struct fifo *late)
{
    size_t refusals = count_refusals(backlog, now_ns);

    for (size_t left = backlog->missed.count; left > 0; left--) {
        struct submission *missed = pop(&backlog->missed);
        bool is_due = is_late_bulk(missed, now_ns);
        bool is_costly = submission_is_ticket(missed) && !is_abandoned(missed, now_ns) &&
                         !submission_is_overdue(missed, now_ns);
        if (is_due && (!is_costly || refusals > 0)) {
            refusals -= is_costly;
            fifo_push(late, &missed->link);
        } else if (is_due || is_too_late(backlog, missed, now_ns)) {
            push(&backlog->missed, missed);
        } else {
            bulk_queue_add(&backlog->bulk, missed);
        }
    }
}

struct fifo backlog_take_late(struct backlog *backlog, uint64_t now_ns)
{
    struct fifo late = {0}, missed = {0};
    struct fifo_link *link;

    take_if(&backlog->small, is_late, now_ns, &late);
    take_if(&backlog->ticketed, is_late_bulk, now_ns, &late);
    bulk_queue_take_if(&backlog->bulk, is_late_bulk, is_late_bulk, now_ns, &missed);
    while ((link = fifo_pop(&missed)) != NULL)
        push(&backlog->missed, CONTAINER_OF(link, struct submission, link));
    take_missed(backlog, now_ns, &late);
    return late;
}

struct fifo backlog_take_if(struct backlog *backlog, submission_test test)
{
    struct fifo taken = {0};

    take_if(&backlog->small, test, 0, &taken);
    take_if(&backlog->missed, test, 0, &taken);
    take_if(&backlog->ticketed, test, 0, &taken);
    bulk_queue_take_if(&backlog->bulk, NULL, test, 0, &taken);
    return taken;
}
