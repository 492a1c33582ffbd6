// SPDX-License-Identifier: Apache-2.0
// A backend for tests of the protocol layers: a real state in a temporary directory, and a thread
// that executes each submission immediately. It behaves like a single-node cluster without a
// journal.
#pragma once

#include <pthread.h>

#include "edge/backend.h"
#include "storage/view/live.h"
#include "tests/lib/scratch.h"

struct fake_backend {
    struct backend port; // the interface for the protocol under test
    struct node_status status;
    enum error read_error;  // result of read barriers; ERROR_OK: reads need not wait
    enum error write_error; // unless ERROR_OK, submissions fail with it and are not executed
    bool holding;           // submissions wait; see backend_hold
    bool forgetful;         // `touch` reports every session as unknown
    char directory[SCRATCH_PATH_MAX];
    struct live *live;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct fifo submissions;
    size_t held;
    bool stopping;
    uint64_t sequence;
    uint64_t streams;  // session streams named so far
    uint64_t departed; // the last stream whose client left
};

void backend_start(struct fake_backend *backend);
void backend_stop(struct fake_backend *backend);
// Holds back submissions, or releases them.
void backend_hold(struct fake_backend *backend, bool holding);
// Waits until a submission is being held.
void backend_await_held(struct fake_backend *backend);
// Waits until the client of this stream has left.
void backend_await_departed(struct fake_backend *backend, uint64_t stream);
