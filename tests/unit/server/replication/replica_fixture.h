// SPDX-License-Identifier: Apache-2.0
// The driver of a single node, with fake ports. Records become durable and entries are executed
// only when the test says so.
#pragma once

#include "server/replication/replica.h"
#include "tests/unit/cmocka_test.h"

enum { NODE = 1, OTHER = 2, QUEUE = 4096, ROUND_NS = 1000000 };

struct test_submission {
    struct submission submission;
    unsigned answers;
    enum error error;
};

struct fixture {
    struct replica *replica;
    struct replica_time now;
    uint64_t seed;
    uint64_t persists[QUEUE]; // sequences handed to the journal, not yet durable
    size_t persist_first, persist_count;
    struct entry applies[QUEUE]; // entries handed to the executor, not yet executed
    size_t apply_first, apply_count;
    paxos_slot executed;
    uint64_t next_sequence;  // this node's next sequence, as the state knows it
    unsigned of_others;      // commands of other nodes executed
    uint64_t sent_by_other;  // commands that OTHER sent, if a test counts them
    unsigned forwarded;      // frames that this node forwarded
    unsigned questions;      // READ_REQUESTs sent
    uint64_t first_question; // the number of the first READ_REQUEST
};

uint64_t draw(struct fixture *fixture, uint64_t below);
void complete(struct submission *submission, enum error error, struct blob *result);
// The ports.
void persist(void *context, const struct paxos_output *output);
void apply(void *context, const struct entry *entry);

void finish_some_persists(struct fixture *fixture);
void finish_some_applies(struct fixture *fixture);
void turn(struct fixture *fixture);
int setup(void **state);
int teardown(void **state);
void init_submission(struct test_submission *test, size_t number, size_t length);
void become_leader(struct fixture *fixture);
void submit_and_run(struct fixture *fixture, struct test_submission *test, size_t length);
size_t proposed(const struct fixture *fixture);
void settle(struct fixture *fixture, struct test_submission *tests, size_t count);
// Delivers the command with number `sequence`, as `node` forwards it to this node.
void receive_forwarded_of(struct fixture *fixture, uint16_t node, uint64_t sequence, size_t length);
void receive_forwarded(struct fixture *fixture, uint64_t sequence, size_t length);

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
