// SPDX-License-Identifier: Apache-2.0
// A fixed sequence of little-endian fields.
#include "storage/state/position.h"

#include "base/hash_bytes.h"

static void write_members(struct buffer *into, const struct paxos_members *members)
{
    buffer_u64(into, members->epoch);
    buffer_u8(into, members->count);
    for (size_t i = 0; i < PAXOS_VOTERS_MAX; i++)
        buffer_u16(into, members->node[i]);
}

static void read_members(struct reader *reader, struct paxos_members *members)
{
    members->epoch = reader_u64(reader);
    members->count = reader_u8(reader);
    if (members->count > PAXOS_VOTERS_MAX)
        reader_fail(reader);
    for (size_t i = 0; i < PAXOS_VOTERS_MAX; i++)
        members->node[i] = reader_u16(reader);
}

void position_write(struct buffer *into, const struct state_position *position)
{
    buffer_u64(into, position->applied);
    buffer_hash128(into, position->hash);
    buffer_u64(into, position->ballot.round);
    buffer_u16(into, position->ballot.node);
    write_members(into, &position->members);
    buffer_u64(into, position->zxid);
    buffer_u64(into, position->bootstrapped);
    buffer_u64(into, position->log_time_us);
    buffer_u64(into, position->wall_ms);
    buffer_u32(into, position->format);
    buffer_hash128(into, position->digest);
    buffer_u64(into, position->node_count);
    buffer_u64(into, position->key_count);
    buffer_u64(into, position->data_bytes);
    buffer_u64(into, position->next_id);
    buffer_u64(into, position->session_count);
    buffer_u64(into, position->user_count);
    buffer_u64(into, position->quota_count);
    buffer_u64(into, position->access_zxid);
    buffer_u64(into, position->history_start);
    buffer_u64(into, position->history_zxids);
    buffer_u64(into, position->history_bytes);
}

void position_read(struct reader *reader, struct state_position *position)
{
    position->applied = reader_u64(reader);
    position->hash = reader_hash128(reader);
    position->ballot.round = reader_u64(reader);
    position->ballot.node = reader_u16(reader);
    read_members(reader, &position->members);
    position->zxid = reader_u64(reader);
    position->bootstrapped = reader_u64(reader);
    position->log_time_us = reader_u64(reader);
    position->wall_ms = reader_u64(reader);
    position->format = reader_u32(reader);
    position->digest = reader_hash128(reader);
    position->node_count = reader_u64(reader);
    position->key_count = reader_u64(reader);
    position->data_bytes = reader_u64(reader);
    position->next_id = reader_u64(reader);
    position->session_count = reader_u64(reader);
    position->user_count = reader_u64(reader);
    position->quota_count = reader_u64(reader);
    position->access_zxid = reader_u64(reader);
    position->history_start = reader_u64(reader);
    position->history_zxids = reader_u64(reader);
    position->history_bytes = reader_u64(reader);
}
