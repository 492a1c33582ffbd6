// SPDX-License-Identifier: Apache-2.0
// A fixture that drives one core step by step. Like a journal, it keeps the records that the core
// asks to write.
#pragma once

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "paxos/paxos.h"
#include "tests/unit/cmocka_test.h"

struct fixture {
    struct paxos *paxos; // created by the test
    struct paxos_output *output;
    uint64_t now_us;
    struct paxos_record *written;
    size_t written_count;
};

static inline struct fixture *fixture_new(struct paxos *paxos)
{
    struct fixture *fixture = memory_zalloc(sizeof *fixture);

    fixture->paxos = paxos;
    fixture->output = memory_zalloc(sizeof *fixture->output);
    return fixture;
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;

    for (size_t i = 0; i < fixture->written_count; i++)
        blob_unref(fixture->written[i].entry.value);
    free(fixture->written);
    paxos_free(fixture->paxos);
    free(fixture->output);
    free(fixture);
    return 0;
}

static inline void keep(struct fixture *fixture, const struct paxos_record *records, size_t count)
{
    size_t all = fixture->written_count + count;

    if (count == 0)
        return;
    fixture->written = memory_realloc(fixture->written, all * sizeof *fixture->written);
    for (size_t i = 0; i < count; i++) {
        fixture->written[fixture->written_count++] = records[i];
        if (records[i].type == RECORD_APPEND)
            blob_ref(records[i].entry.value);
    }
}

static inline void step(struct fixture *fixture, struct paxos_input input)
{
    input.now_us = ++fixture->now_us;
    input.wall_ms = 1000000 + fixture->now_us / 1000;
    paxos_step(fixture->paxos, &input, fixture->output);
    keep(fixture, fixture->output->records, fixture->output->record_count);
}

static inline void persisted(struct fixture *fixture, uint64_t sequence)
{
    step(fixture, (struct paxos_input){.type = PAXOS_PERSISTED, .persist_sequence = sequence});
}

static inline void applied(struct fixture *fixture, paxos_slot slot)
{
    step(fixture, (struct paxos_input){.type = PAXOS_APPLIED, .slot = slot});
}

static inline paxos_slot propose(struct fixture *fixture, const char *text)
{
    struct blob *value = blob_copy(text, strlen(text));

    step(fixture, (struct paxos_input){.type = PAXOS_PROPOSE, .value = value});
    blob_unref(value);
    return fixture->output->proposed;
}

static inline bool sends(const struct fixture *fixture, enum paxos_message_type type, uint16_t to)
{
    for (size_t i = 0; i < fixture->output->message_count; i++) {
        if (fixture->output->messages[i].type == type && fixture->output->messages[i].to == to)
            return true;
    }
    return false;
}
