// SPDX-License-Identifier: Apache-2.0
// Other threads add to two queues under the lock, which the core loop empties. The other lists
// belong to the loop.
#include "server/sessions/departures.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/clock.h"
#include "edge/hub/deadlines.h"
#include "base/assert.h"
#include "base/memory.h"
#include "server/sessions/session_clock.h"

struct departure {
    struct fifo_link link;
    struct departures *departures;
    struct submission submission;
    uint64_t session;
    struct session_binding binding;
    // All times are those of heard_time_passed_ns.
    struct deadline deadline; // when to check the departure next
    uint64_t grace_end_ns;    // end of the grace period, without spared time
    uint64_t heard;           // heard_time_spared_ns when the client left
    uint64_t give_up_ns;      // 0: not proposed yet
    enum error outcome;
};

struct departures {
    struct departures_ports ports;
    const struct heard_time *heard;
    atomic_bool draining;
    atomic_size_t count; // departures that are not freed yet

    pthread_mutex_t lock; // protects the next two
    struct fifo fresh;    // from departures_add
    struct fifo answered;

    struct deadlines later;
    struct fifo due;
    size_t proposed;
};

struct departures *departures_new(const struct departures_ports *ports,
                                  const struct heard_time *heard)
{
    struct departures *departures = memory_zalloc(sizeof *departures);

    departures->ports = *ports;
    departures->heard = heard;
    pthread_mutex_init(&departures->lock, NULL);
    return departures;
}

// Adds one step of the session clock to a grace period, because part of the current step has
// already passed.
static uint64_t grace_ns(uint32_t grace_ms)
{
    return grace_ms > 0 ? grace_ms * NS_PER_MS + SESSION_STEP_NS : 0;
}

// The count is limited because a client can bind its session and leave any number of times, each
// with a grace period of a day.
void departures_add(struct departures *departures, uint64_t session,
                    const struct session_binding *binding, uint32_t grace_ms)
{
    if (grace_ms > 0 && atomic_load(&departures->count) >= DEPARTURES_WAITING_MAX)
        return;
    struct departure *departure = memory_zalloc(sizeof *departure);
    atomic_fetch_add(&departures->count, 1);
    departure->departures = departures;
    departure->session = session;
    departure->binding = *binding;
    departure->grace_end_ns = heard_time_passed_ns(departures->heard) + grace_ns(grace_ms);
    departure->heard = heard_time_spared_ns(departures->heard);
    departure->deadline.at_ns = departure->grace_end_ns;
    pthread_mutex_lock(&departures->lock);
    fifo_push(&departures->fresh, &departure->link);
    pthread_mutex_unlock(&departures->lock);
    departures->ports.wake(departures->ports.context);
}

void departures_drain(struct departures *departures)
{
    atomic_store(&departures->draining, true);
    departures->ports.wake(departures->ports.context);
}

// ---- The loop -----------------------------------------------------------------------------------

static void forget(struct departure *departure)
{
    atomic_fetch_sub(&departure->departures->count, 1);
    blob_unref(departure->submission.command);
    free(departure);
}

static struct departure *take(struct fifo *departures)
{
    struct fifo_link *link = fifo_pop(departures);

    return link != NULL ? CONTAINER_OF(link, struct departure, link) : NULL;
}

static void answered(struct submission *submission, enum error error, struct blob *result)
{
    struct departure *departure = CONTAINER_OF(submission, struct departure, submission);
    struct departures *departures = departure->departures;

    blob_unref(result);
    departure->outcome = error;
    pthread_mutex_lock(&departures->lock);
    fifo_push(&departures->answered, &departure->link);
    pthread_mutex_unlock(&departures->lock);
    departures->ports.wake(departures->ports.context);
}

static void take_answered(struct departures *departures, struct fifo *all, uint64_t passed_ns)
{
    struct departure *departure;

    while ((departure = take(all)) != NULL) {
        ASSERT(departures->proposed > 0);
        departures->proposed--;
        if (departure->outcome == ERROR_OK || passed_ns >= departure->give_up_ns) {
            forget(departure);
            continue;
        }
        departure->deadline.at_ns = passed_ns + DEPARTURES_TRY_AGAIN_MS * NS_PER_MS;
        deadlines_add(&departures->later, &departure->deadline);
    }
}

// Queues the departure for proposal. But first its grace period is extended by the time during
// which nodes were too busy to notice the client's return.
static void check_departure(struct departures *departures, struct departure *departure,
                            uint64_t passed_ns)
{
    uint64_t end_ns =
        departure->grace_end_ns + heard_time_spared_since(departures->heard, departure->heard);

    if (departure->give_up_ns == 0 && end_ns > passed_ns) {
        departure->deadline.at_ns = end_ns;
        deadlines_add(&departures->later, &departure->deadline);
        return;
    }
    if (departure->give_up_ns == 0)
        departure->give_up_ns = passed_ns + DEPARTURES_TRY_FOR_MS * NS_PER_MS;
    fifo_push(&departures->due, &departure->link);
}

static void take_in(struct departures *departures, uint64_t passed_ns)
{
    struct departure *departure;
    struct deadline *first;

    pthread_mutex_lock(&departures->lock);
    struct fifo fresh = fifo_take(&departures->fresh);
    struct fifo all = fifo_take(&departures->answered);
    pthread_mutex_unlock(&departures->lock);
    take_answered(departures, &all, passed_ns);
    while ((departure = take(&fresh)) != NULL)
        deadlines_add(&departures->later, &departure->deadline);
    while ((first = deadlines_first(&departures->later)) != NULL && first->at_ns <= passed_ns) {
        deadlines_remove(&departures->later, first);
        check_departure(departures, CONTAINER_OF(first, struct departure, deadline), passed_ns);
    }
}

static void propose(struct departures *departures, struct departure *departure, uint64_t now_ns)
{
    struct op op = {.type = OP_SESSION_UNBIND_CLOSE,
                    .session = {.id = departure->session, .binding = departure->binding}};
    uint64_t deadline_ns = now_ns + DEPARTURES_ANSWER_WITHIN_MS * NS_PER_MS;

    blob_unref(departure->submission.command);
    departure->submission = (struct submission){.command = submission_encode(&op),
                                                .deadline_ns = deadline_ns,
                                                .received_ns = now_ns,
                                                .complete = answered};
    departures->proposed++;
    departures->ports.submit(departures->ports.context, &departure->submission);
}

static void forget_waiting(struct departures *departures)
{
    struct departure *departure;
    struct deadline *first;

    while ((departure = take(&departures->due)) != NULL)
        forget(departure);
    while ((first = deadlines_first(&departures->later)) != NULL) {
        deadlines_remove(&departures->later, first);
        forget(CONTAINER_OF(first, struct departure, deadline));
    }
}

void departures_run(struct departures *departures, uint64_t now_ns)
{
    struct departure *departure;

    take_in(departures, heard_time_passed_ns(departures->heard));
    if (atomic_load(&departures->draining))
        forget_waiting(departures);
    while (departures->proposed < DEPARTURES_PROPOSED_MAX &&
           (departure = take(&departures->due)) != NULL)
        propose(departures, departure, now_ns);
}

void departures_free(struct departures *departures)
{
    if (departures == NULL)
        return;
    take_in(departures, UINT64_MAX);
    forget_waiting(departures);
    ASSERT(departures->proposed == 0);
    deadlines_deinit(&departures->later);
    pthread_mutex_destroy(&departures->lock);
    free(departures);
}
