// SPDX-License-Identifier: Apache-2.0
// One memory budget for everything that clients send or have not read yet: request bodies, commands
// in flight, large replies, pieces of streams, kept objects, and the work of long reads.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct budget {
    atomic_uint_fast64_t held; // bytes
    uint64_t limit;
};

enum { BUDGET_SMALL_BYTES = 64 << 10 };

// Takes `more` bytes for an item that then has `whole` bytes in total. Items above
// BUDGET_SMALL_BYTES cannot use the last quarter of the budget, so that clients that read nothing
// cannot block small writes. Returns false if nothing was taken. Thread: any, for all functions
// here.
bool budget_take(struct budget *budget, uint64_t more, uint64_t whole);
// Returns whether `bytes` more of unread output fit. Even small amounts may not use the last
// quarter, because there may be thousands of readers.
bool budget_has_for_readers(const struct budget *budget, uint64_t bytes);
// Counts memory that is already in use and cannot be refused.
void budget_add(struct budget *budget, uint64_t more);
void budget_give(struct budget *budget, uint64_t bytes);
// Changes an owner's share, *held, to `bytes`, without checking the limit.
void budget_hold(struct budget *budget, uint64_t *held, uint64_t bytes);
