// SPDX-License-Identifier: Apache-2.0
// Values are never copied: the proposer, the log and the group share them by reference.
#include "server/replication/flush_group.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"

static struct flush_job *job_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct flush_job, link);
}

struct flush_job *flush_job_new(const struct paxos_output *output)
{
    struct flush_job *job =
        memory_alloc(sizeof *job + output->record_count * sizeof output->records[0]);

    ASSERT(output->record_count > 0);
    job->persist_sequence = output->persist_sequence;
    job->scalars = output->scalars;
    job->record_count = output->record_count;
    job->value_bytes = 0;
    for (size_t i = 0; i < output->record_count; i++) {
        job->records[i] = output->records[i];
        if (job->records[i].type != RECORD_APPEND)
            continue;
        blob_ref(job->records[i].entry.value);
        job->value_bytes += job->records[i].entry.value->length;
    }
    return job;
}

void flush_jobs_free(struct fifo *jobs)
{
    struct fifo_link *link;

    while ((link = fifo_pop(jobs)) != NULL) {
        struct flush_job *job = job_of(link);
        for (size_t i = 0; i < job->record_count; i++) {
            if (job->records[i].type == RECORD_APPEND)
                blob_unref(job->records[i].entry.value);
        }
        free(job);
    }
}

// Recovery applies the records on top of the scalars, so the group takes the scalars from before
// its first job. Only the decided mark comes from the newest job, so that recovery can execute more
// slots without a leader.
static void add(struct flush_group *group, struct flush_job *job)
{
    ASSERT(job->persist_sequence > group->persist_sequence);
    if (group->count + job->record_count > group->capacity) {
        group->capacity = 2 * (group->count + job->record_count);
        group->records = memory_realloc(group->records, group->capacity * sizeof *group->records);
    }
    for (size_t i = 0; i < job->record_count; i++)
        group->records[group->count++] = job->records[i];
    if (fifo_empty(&group->jobs))
        group->scalars = job->scalars;
    group->scalars.decided = job->scalars.decided;
    group->persist_sequence = job->persist_sequence;
    fifo_push(&group->jobs, &job->link);
}

void flush_group_take(struct flush_group *group, struct fifo *jobs, size_t records_max,
                      size_t bytes_max)
{
    size_t bytes = 0;

    ASSERT(group->count == 0 && !fifo_empty(jobs));
    do {
        struct flush_job *job = job_of(fifo_pop(jobs));
        bytes += job->value_bytes;
        add(group, job);
    } while (!fifo_empty(jobs) && group->count + job_of(jobs->head)->record_count <= records_max &&
             bytes + job_of(jobs->head)->value_bytes <= bytes_max);
}

void flush_group_clear(struct flush_group *group)
{
    flush_jobs_free(&group->jobs);
    group->count = 0;
    group->persist_sequence = 0;
}

void flush_group_deinit(struct flush_group *group)
{
    flush_jobs_free(&group->jobs);
    free(group->records);
    *group = (struct flush_group){0};
}
