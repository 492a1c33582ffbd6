// SPDX-License-Identifier: Apache-2.0
// A flush group holds the records of one or more steps of the core, which are written and flushed
// together. This code has no thread, so that the daemon and the simulator form groups by the same
// rules.
#pragma once

#include "base/fifo.h"
#include "paxos/paxos.h"

// The records of one step, with references to their values.
struct flush_job {
    struct fifo_link link;
    uint64_t persist_sequence;
    struct paxos_scalars scalars;
    size_t record_count;
    size_t value_bytes;
    struct paxos_record records[];
};

// Copies the records of `output`, which must have at least one.
struct flush_job *flush_job_new(const struct paxos_output *output);
// Frees all jobs in the queue.
void flush_jobs_free(struct fifo *jobs);

// A zeroed group is empty.
struct flush_group {
    struct fifo jobs;             // the jobs that the records come from
    struct paxos_record *records; // in journal order; owned, but the values belong to the jobs
    size_t capacity;
    size_t count;
    struct paxos_scalars scalars; // written before the records
    uint64_t persist_sequence;    // the sequence that is durable once the group is
};

// Moves jobs from the front of `jobs` into the group: always one, and more as long as the records
// and the bytes of their values stay within the limits. The group must be empty, and `jobs` must
// not be.
void flush_group_take(struct flush_group *group, struct fifo *jobs, size_t records_max,
                      size_t bytes_max);
// Empties the group, but keeps the `records` array for reuse.
void flush_group_clear(struct flush_group *group);
void flush_group_deinit(struct flush_group *group);
