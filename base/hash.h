// SPDX-License-Identifier: Apache-2.0
// Checksums and digests based on XXH3. They detect damage and divergence, but not tampering.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct hash128 {
    uint64_t low;
    uint64_t high;
};

uint64_t hash64(const void *data, size_t length, uint64_t seed);
struct hash128 hash128(const void *data, size_t length, uint64_t seed);
bool hash128_equal(struct hash128 a, struct hash128 b);
// Update the digest of a set. It is a sum modulo 2^128, so the order of changes does not matter and
// a change can be undone.
struct hash128 hash128_add(struct hash128 sum, struct hash128 term);
struct hash128 hash128_subtract(struct hash128 sum, struct hash128 term);
