// SPDX-License-Identifier: Apache-2.0
// The only source of randomness in a run: a stream of choices, drawn from a seed or read from a
// list. A recorded list can be replayed, and shrunk by zeroing or removing choices, because zero is
// always the harmless choice.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct choice_stream {
    uint64_t state; // state of the random number generator
    bool replaying; // choices come from `made`, and are zero after its end
    uint32_t *made; // the choices so far
    size_t made_count;
    size_t made_capacity;
    size_t position; // index of the next choice to replay
};

void choices_seed(struct choice_stream *choices, uint64_t seed);
// Starts replaying a copy of `list`.
void choices_replay(struct choice_stream *choices, const uint32_t *list, size_t count);
void choices_deinit(struct choice_stream *choices);

// Returns a uniform value in 0..count-1. Requires count >= 1.
uint32_t choose(struct choice_stream *choices, uint32_t count);
// Returns a uniform value in lowest..highest. The harmless choice is `lowest`.
uint64_t choose_between(struct choice_stream *choices, uint64_t lowest, uint64_t highest);
// Returns true with a probability of `per_million` in a million. Consumes no choice if that is 0.
bool choose_chance(struct choice_stream *choices, uint32_t per_million);
// Returns an exponentially distributed value, at most 20 times `mean`. The harmless choice is 0.
uint64_t choose_delay(struct choice_stream *choices, uint64_t mean);
// Returns 64 random bits.
uint64_t choose_bits(struct choice_stream *choices);
