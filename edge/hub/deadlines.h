// SPDX-License-Identifier: Apache-2.0
// A binary min-heap of deadlines. The caller owns the items. Each item stores its position, so any
// item can be removed.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct deadline {
    uint64_t at_ns;
    size_t heap_index; // position in the heap, counted from 1; 0: in no heap
};

// A zeroed struct deadlines is empty.
struct deadlines {
    struct deadline **items; // items[0] is the earliest
    size_t count;
    size_t capacity;
};

// Requires that `item` is in no heap and its `at_ns` is set.
void deadlines_add(struct deadlines *heap, struct deadline *item);
// Removes `item`. Does nothing if it is in no heap.
void deadlines_remove(struct deadlines *heap, struct deadline *item);
// Returns the earliest deadline, or NULL if the heap is empty.
struct deadline *deadlines_first(const struct deadlines *heap);
// Requires that the heap is empty.
void deadlines_deinit(struct deadlines *heap);
