// SPDX-License-Identifier: Apache-2.0
// Bytes are added first and checked afterwards, so two concurrent requests may both be refused
// although one would have fitted.
#include "edge/clients/budget.h"

static uint64_t without_reserve(const struct budget *budget)
{
    return budget->limit - budget->limit / 4;
}

static uint64_t limit_of(const struct budget *budget, uint64_t bytes)
{
    return bytes > BUDGET_SMALL_BYTES ? without_reserve(budget) : budget->limit;
}

bool budget_has_for_readers(const struct budget *budget, uint64_t bytes)
{
    return atomic_load_explicit(&budget->held, memory_order_relaxed) + bytes <=
           without_reserve(budget);
}

bool budget_take(struct budget *budget, uint64_t more, uint64_t whole)
{
    uint64_t before = atomic_fetch_add_explicit(&budget->held, more, memory_order_relaxed);

    if (before + more <= limit_of(budget, whole))
        return true;
    budget_give(budget, more);
    return false;
}

void budget_add(struct budget *budget, uint64_t more)
{
    atomic_fetch_add_explicit(&budget->held, more, memory_order_relaxed);
}

void budget_give(struct budget *budget, uint64_t bytes)
{
    atomic_fetch_sub_explicit(&budget->held, bytes, memory_order_relaxed);
}

void budget_hold(struct budget *budget, uint64_t *held, uint64_t bytes)
{
    if (bytes > *held)
        budget_add(budget, bytes - *held);
    else if (bytes < *held)
        budget_give(budget, *held - bytes);
    *held = bytes;
}
