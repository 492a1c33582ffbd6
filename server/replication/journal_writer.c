// SPDX-License-Identifier: Apache-2.0
// Group commit. The queue is bounded because the core stops proposing when its window is full.
#include "server/replication/journal_writer.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "server/host/fatal.h"
#include "server/replication/flush_group.h"

struct journal_writer {
    struct journal *journal;
    struct core_loop *loop;
    struct histogram *flush;
    struct summary *flush_us;
    pthread_t thread;
    struct mailbox jobs;
    struct flush_group group; // the group being written
};

void journal_writer_persist(struct journal_writer *writer, const struct paxos_output *output)
{
    mailbox_push(&writer->jobs, &flush_job_new(output)->link);
}

static void write_group(struct journal_writer *writer)
{
    const struct flush_group *group = &writer->group;
    uint64_t began_ns = clock_monotonic_ns();

    enum error error =
        journal_append(writer->journal, group->records, group->count, &group->scalars);
    if (error != ERROR_OK)
        fatal_exit("the journal could not be written", error);
    uint64_t took_ns = clock_monotonic_ns() - began_ns;
    histogram_observe(writer->flush, took_ns);
    summary_observe(writer->flush_us, took_ns / 1000);
    core_loop_persisted(writer->loop, group->persist_sequence);
}

static void *run(void *argument)
{
    struct journal_writer *writer = argument;
    struct fifo jobs;

    pthread_setname_np(pthread_self(), "journal");
    while (mailbox_wait(&writer->jobs, &jobs)) {
        while (!fifo_empty(&jobs)) {
            flush_group_take(&writer->group, &jobs, JOURNAL_GROUP_RECORDS_MAX,
                             JOURNAL_GROUP_BYTES_MAX);
            write_group(writer);
            flush_group_clear(&writer->group);
        }
    }
    return NULL;
}

struct journal_writer *journal_writer_start(struct journal *journal, struct core_loop *loop,
                                            struct histogram *flush, struct summary *flush_us)
{
    struct journal_writer *writer = memory_zalloc(sizeof *writer);

    writer->journal = journal;
    writer->loop = loop;
    writer->flush = flush;
    writer->flush_us = flush_us;
    mailbox_init(&writer->jobs);
    int failed = pthread_create(&writer->thread, NULL, run, writer);
    ASSERT(failed == 0);
    return writer;
}

void journal_writer_stop(struct journal_writer *writer)
{
    if (writer == NULL)
        return;
    mailbox_close(&writer->jobs);
    pthread_join(writer->thread, NULL);
    mailbox_deinit(&writer->jobs);
    flush_group_deinit(&writer->group);
    free(writer);
}
