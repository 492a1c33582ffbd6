// SPDX-License-Identifier: Apache-2.0
// An early request is a hub wait without keys, which the hub wakes when it is opened.
#include "api/http/early.h"

#include <string.h>

#include "api/reply.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/memory.h"

struct early {
    struct hub_wait wait;
    struct request *request;
    void (*keep_going)(struct request *request);
    unsigned reasons;
};

// A watch stream can start early, and sends comments while it waits. It cannot if it has a session
// or a credential that needs the state.
static bool can_begin(const struct request *request)
{
    return strncmp(request->route->pattern, "/v1/watch", 9) == 0 && request->session.id == 0 &&
           !request->postponed;
}

bool early_is(const struct request *request)
{
    const char *pattern = request->route->pattern;

    if (atomic_load(&request->service->open))
        return false;
    bool state = strncmp(pattern, "/v1/", 4) == 0 && strcmp(pattern, "/v1/cluster") != 0;
    return state && !can_begin(request);
}

static void refuse(struct request *request, enum error error)
{
    const struct backend *backend = &request->service->backend;
    struct problem problem = {.error = error};
    struct node_status status = {0};

    backend->status(backend->context, &status);
    if (error == ERROR_STARTING)
        problem_set(&problem, error, "%s", status.reason);
    reply_problem(request, &problem);
}

static void wake(struct hub_wait *wait, unsigned reasons)
{
    struct early *early = CONTAINER_OF(wait, struct early, wait);

    early->reasons |= reasons;
    early->request->carrier->unpark_later(early->request);
}

static void gone(struct request *request)
{
    hub_end(request->service->frontend->hub, &request->early->wait);
}

static void finish(struct request *request)
{
    unsigned reasons = request->early->reasons;

    if ((reasons & HUB_GONE) != 0)
        request->reply.hang_up = true;
    else if (hub_is_retired(request->service->frontend->hub))
        refuse(request, ERROR_NO_LEADER);
    else if ((reasons & HUB_DRAINING) != 0)
        refuse(request, ERROR_DRAINING);
    else if (early_is(request))
        refuse(request, ERROR_STARTING);
    else
        request->early->keep_going(request);
}

// A long poll may wait here for as long as its ?wait, because its client expects a delay. Its later
// waits get their own deadline.
static enum error set_deadline(struct early *early, struct problem *problem)
{
    struct request *request = early->request;
    uint64_t polled_ns = (uint64_t)request->query.value[QUERY_WAIT] * 1000000;
    uint64_t *deadline_ns = &early->wait.deadline_ns;

    enum error error = request_deadline(request, deadline_ns, problem);
    if (!query_has(&request->query, QUERY_WAIT))
        request->deadline_ns = *deadline_ns;
    else if (*deadline_ns < clock_monotonic_ns() + polled_ns)
        *deadline_ns = clock_monotonic_ns() + polled_ns;
    return error;
}

void early_hold(struct request *request, void (*keep_going)(struct request *request))
{
    struct service *service = request->service;
    struct early *early = memory_zalloc(sizeof *early);
    struct problem problem = {0};

    request->early = early;
    early->request = request;
    early->keep_going = keep_going;
    early->wait.wake = wake;
    if (set_deadline(early, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    request->finish = finish;
    request->gone = gone;
    if (!request->carrier->park(request)) {
        request->gone = NULL;
        refuse(request, ERROR_DRAINING);
        return;
    }
    enum hub_added added = hub_add(service->frontend->hub, &early->wait, 0);
    if (added == HUB_ADDED)
        return;
    if (added != HUB_LATE)
        early->reasons |= added == HUB_ENDED ? HUB_GONE : HUB_DRAINING;
    request->carrier->unpark(request);
}
