// SPDX-License-Identifier: Apache-2.0
// The checksums of a checkpoint. See the header.
#include "storage/durable/checkpoint_format.h"

uint64_t checkpoint_chunk_checksum(uint64_t number, uint32_t rows, const void *payload,
                                   size_t length)
{
    uint8_t seed_bytes[20];

    bytes_put_u64(seed_bytes, number);
    bytes_put_u32(seed_bytes + 8, rows);
    bytes_put_u64(seed_bytes + 12, length);
    return hash64(payload, length, hash64(seed_bytes, sizeof seed_bytes, 0));
}

void checkpoint_sum_add(struct checkpoint_sum *sum, uint64_t checksum)
{
    uint8_t bytes[24];

    bytes_put_u64(bytes, sum->digest.low);
    bytes_put_u64(bytes + 8, sum->digest.high);
    bytes_put_u64(bytes + 16, checksum);
    sum->digest = hash128(bytes, sizeof bytes, 0);
}

bool checkpoint_sum_chunk(struct checkpoint_sum *sum, uint32_t rows, uint64_t checksum,
                          const void *payload, size_t length)
{
    if (checksum != checkpoint_chunk_checksum(sum->chunks, rows, payload, length))
        return false;
    checkpoint_sum_add(sum, checksum);
    sum->chunks++;
    sum->rows += rows;
    return true;
}

bool checkpoint_checksum_holds(const uint8_t *bytes, size_t length)
{
    return bytes_get_u64(bytes + length - 8) == hash64(bytes, length - 8, 0);
}

bool checkpoint_trailer_holds(const uint8_t *at, const struct checkpoint_sum *sum)
{
    return checkpoint_checksum_holds(at, CHECKPOINT_TRAILER_BYTES) && bytes_get_u64(at) == 0 &&
           bytes_get_u64(at + 8) == sum->rows && bytes_get_u64(at + 16) == sum->chunks &&
           bytes_get_u64(at + 24) == sum->digest.low && bytes_get_u64(at + 32) == sum->digest.high;
}
