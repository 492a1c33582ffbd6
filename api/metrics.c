// SPDX-License-Identifier: Apache-2.0
// Counts each request under the kind of its route (routes.h), or as a watch if it has ?wait. Also
// writes GET /metrics.
#include "api/metrics.h"

#include <stdio.h>

#include "api/long_read.h"
#include "api/handlers.h"

static const char *const kind_names[KIND_COUNT] = {"read",  "write",   "delete", "multi",
                                                   "watch", "session", "service"};
static const char *const result_names[RESULT_COUNT] = {"done", "refused", "failed"};

static enum request_kind kind_of(const struct request *request)
{
    if (request->route == NULL)
        return KIND_SERVICE;
    if (query_has(&request->query, QUERY_WAIT))
        return KIND_WATCH;
    return request->route->kind;
}

static enum request_result result_of(int status)
{
    if (status >= 500)
        return RESULT_FAILED;
    return status >= 400 ? RESULT_REFUSED : RESULT_DONE;
}

void metrics_replied(const struct request *request)
{
    struct api_metrics *metrics = &request->service->metrics;
    const struct timing *timing = &request->timing;

    histogram_observe(&metrics->requests[kind_of(request)][result_of(request->reply.status)],
                      timing->replied_ns - timing->begun_ns);
    if (request->reply.replayed)
        counter_add(&metrics->replays, 1);
}

// ---- GET /metrics ------------------------------------------------------------------------------

static void write_requests(struct buffer *text, const struct api_metrics *metrics)
{
    char labels[64];

    exposition_family(
        text, "curlew_request_duration_seconds", "histogram",
        "Time from the head of a request to its reply, or to the first byte of a stream.");
    for (size_t kind = 0; kind < KIND_COUNT; kind++) {
        for (size_t result = 0; result < RESULT_COUNT; result++) {
            snprintf(labels, sizeof labels, "op=\"%s\",result=\"%s\"", kind_names[kind],
                     result_names[result]);
            exposition_histogram(text, "curlew_request_duration_seconds", labels,
                                 &metrics->requests[kind][result]);
        }
    }
}

static void write_failures(struct buffer *text, const struct api_metrics *metrics)
{
    static const enum error reasons[] = {ERROR_NO_LEADER,  ERROR_OUTCOME_UNKNOWN, ERROR_DISK_FULL,
                                         ERROR_OVERLOADED, ERROR_DRAINING,        ERROR_BEHIND};
    char labels[64];

    exposition_family(
        text, "curlew_proposals_failed_total", "counter",
        "Writes from this node's clients that were not executed, or whose outcome is unknown.");
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        snprintf(labels, sizeof labels, "reason=\"%s\"", error_entry(reasons[i])->slug);
        exposition_number(text, "curlew_proposals_failed_total", labels,
                          counter_read(&metrics->submissions_failed[reasons[i]]));
    }
}

static void write_watchers(struct buffer *text, struct service *service)
{
    struct hub_counts counts = {0};

    if (atomic_load(&service->open))
        hub_count(service->frontend->hub, &counts);
    exposition_family(text, "curlew_watchers", "gauge",
                      "Streams and long polls that wait for changes on this node.");
    exposition_number(text, "curlew_watchers", "kind=\"stream\"", counts.streams);
    exposition_number(text, "curlew_watchers", "kind=\"long_poll\"", counts.polls);
    exposition_gauge(text, "curlew_session_streams",
                     "Session streams that are connected to this node.", counts.sessions);
    exposition_gauge(text, "curlew_lock_waiters",
                     "Streams at this node that wait for a lock behind other clients.",
                     atomic_load(&service->metrics.lock_waiters));
    exposition_counter(text, "curlew_watch_events_sent_total", "Change events written to streams.",
                       counter_read(&service->metrics.events));
    exposition_counter(text, "curlew_watch_resets_total",
                       "Streams that could not be resumed and began with a new snapshot.",
                       counter_read(&service->metrics.resets));
}

static void write_connections(struct buffer *text, const struct service *service)
{
    const struct api_metrics *metrics = &service->metrics;
    uint64_t closed = counter_read(&metrics->closed);
    uint64_t opened = counter_read(&metrics->opened);
    uint64_t streams_closed = counter_read(&metrics->streams_closed);
    uint64_t streams = counter_read(&metrics->streams_opened);

    exposition_gauge(text, "curlew_connections", "Open client connections.",
                     (opened > closed ? opened - closed : 0) +
                         atomic_load(&service->frontend->undecided));
    exposition_gauge(text, "curlew_shared_streams", "Open streams of HTTP/2 connections.",
                     streams > streams_closed ? streams - streams_closed : 0);
    exposition_counter(text, "curlew_connections_total", "Client connections accepted.", opened);
    exposition_counter(text, "curlew_connections_refused_total",
                       "Connections refused by --max-connections or --max-connections-per-address.",
                       counter_read(&metrics->refused));
}

static void write_audit(struct buffer *text, const struct audit *audit)
{
    exposition_counter(text, "curlew_refusals_total",
                       "Requests refused by access control: 401, 403, NOAUTH.",
                       counter_read(&audit->refused));
    exposition_counter(text, "curlew_audit_lines_lost_total",
                       "Lines of the audit log that could not be written.",
                       audit->file != NULL ? line_queue_lost(audit->file) : 0);
}

static void write_certificate(struct buffer *text, const struct frontend *frontend)
{
    exposition_gauge(text, "curlew_tls_certificate_end_seconds",
                     "Unix time when the certificate shown to clients expires; 0 if there is none.",
                     atomic_load(&frontend->certificate_end_s));
}

static void write_own(struct buffer *text, struct service *service)
{
    write_requests(text, &service->metrics);
    write_failures(text, &service->metrics);
    exposition_counter(text, "curlew_idempotent_replays_total",
                       "Replies that repeated the outcome stored for an Idempotency-Key.",
                       counter_read(&service->metrics.replays));
    exposition_gauge(text, "curlew_bodies_bytes",
                     "Memory used by request bodies, unread replies, long reads and kept objects.",
                     atomic_load_explicit(&service->frontend->budget.held, memory_order_relaxed));
    exposition_counter(text, "curlew_long_reads_total",
                       "Reads that took too long for a worker, and joined the queue of long reads.",
                       counter_read(&service->metrics.long_reads));
    exposition_gauge(text, "curlew_long_reads_waiting", "Long reads that wait for their turn.",
                     long_reads_waiting(service->long_reads));
    exposition_counter(text, "curlew_object_builds_total",
                       "Times that the node began to read a subtree for view=object.",
                       counter_read(&service->metrics.object_builds));
    exposition_gauge(text, "curlew_backup_last_success_seconds",
                     "Unix time when a client last read a backup to its end; 0 if none has since "
                     "the node started.",
                     atomic_load(&service->metrics.backup_s));
    write_connections(text, service);
    write_audit(text, &service->frontend->audit);
    write_certificate(text, service->frontend);
    write_watchers(text, service);
}

void metrics_get(struct request *request)
{
    struct service *service = request->service;

    request->reply.status = 200;
    request->reply.content_type = EXPOSITION_TYPE;
    service->backend.metrics(service->backend.context, &request->reply.body);
    write_own(&request->reply.body, service);
}
