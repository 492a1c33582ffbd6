// SPDX-License-Identifier: Apache-2.0
// The encoding of messages, driven by the table in message.h.
//
// Layout: type u8, epoch u64, from u16, to u16, boot u64, the type's fields in the order of enum
// paxos_message_field, then a u64 checksum of all of it. Entries are a u32 count and, for each,
// epoch, origin, type, times, hash and value. Their slot and prev_hash follow from the message's
// slot and hash, so a broken chain cannot be encoded. Each entry's hash is still sent: it was
// computed when the entry was created, so it detects damage that happened before sending.
#include "paxos/message.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/hash_bytes.h"
#include "base/memory.h"

#define ROUND_MAX (UINT64_MAX / 2) // highest ballot round accepted; leaves room for later rounds

enum {
    CHECKSUM_BYTES = 8,
    ENTRY_FIXED_BYTES = 8 + 10 + 1 + 8 + 8 + 16 + 4, // an entry without the bytes of its value
};

static const struct {
    const char *name;
    uint32_t fields;
} types[MESSAGE_TYPE_COUNT] = {
#define MESSAGE_ROW(NAME, name, fields) [MESSAGE_##NAME] = {#NAME, (fields)},
    PAXOS_MESSAGES(MESSAGE_ROW)
#undef MESSAGE_ROW
};

const char *paxos_message_name(uint8_t type)
{
    return type > MESSAGE_NONE && type < MESSAGE_TYPE_COUNT ? types[type].name : "unknown";
}

static void put_ballot(struct buffer *into, struct ballot ballot)
{
    buffer_u64(into, ballot.round);
    buffer_u16(into, ballot.node);
}

static void put_delay(struct buffer *into, const struct paxos_delay *delay)
{
    buffer_u64(into, delay->usual_us);
    buffer_u64(into, delay->waiting_us);
}

static void put_entry(struct buffer *into, const struct entry *entry)
{
    buffer_u64(into, entry->epoch);
    put_ballot(into, entry->origin);
    buffer_u8(into, entry->type);
    buffer_u64(into, entry->log_time_us);
    buffer_u64(into, entry->wall_ms);
    buffer_hash128(into, entry->hash);
    buffer_string(into, entry->value->data, entry->value->length);
}

static void put_entries(struct buffer *into, const struct paxos_message *message,
                        const struct entry *(*entry_of)(const void *context, paxos_slot slot),
                        const void *context)
{
    ASSERT(message->entry_count <= MESSAGE_ENTRIES_MAX);
    buffer_u32(into, message->entry_count);
    for (uint32_t i = 1; i <= message->entry_count; i++) {
        const struct entry *entry = entry_of(context, message->slot + i);

        ASSERT(entry->slot == message->slot + i);
        put_entry(into, entry);
    }
}

static void put_fields(struct buffer *into, const struct paxos_message *message, uint32_t fields)
{
    if (fields & F_ROUND)
        buffer_u64(into, message->round);
    if (fields & F_BALLOT)
        put_ballot(into, message->ballot);
    if (fields & F_LEADER)
        put_ballot(into, message->leader);
    if (fields & F_PROMISED)
        put_ballot(into, message->promised);
    if (fields & F_LOG_BALLOT)
        put_ballot(into, message->log_ballot);
    if (fields & F_SLOT)
        buffer_u64(into, message->slot);
    if (fields & F_HASH)
        buffer_hash128(into, message->hash);
    if (fields & F_LAST)
        buffer_u64(into, message->last);
    if (fields & F_DECIDED)
        buffer_u64(into, message->decided);
    if (fields & F_ACCEPTS_LEADER)
        buffer_u8(into, message->accepts_leader);
    if (fields & F_HEALTH) {
        put_delay(into, &message->health.flush);
        put_delay(into, &message->health.execute);
    }
    if (fields & F_TRIP)
        buffer_u64(into, message->trip_us);
}

void paxos_message_encode(struct buffer *into, const struct paxos_message *message,
                          const struct entry *(*entry_of)(const void *context, paxos_slot slot),
                          const void *context)
{
    size_t start = into->length;

    ASSERT(message->type > MESSAGE_NONE && message->type < MESSAGE_TYPE_COUNT);
    uint32_t fields = types[message->type].fields;
    buffer_u8(into, message->type);
    buffer_u64(into, message->epoch);
    buffer_u16(into, message->from);
    buffer_u16(into, message->to);
    buffer_u64(into, message->boot);
    put_fields(into, message, fields);
    if (fields & F_ENTRIES)
        put_entries(into, message, entry_of, context);
    buffer_u64(into, hash64(into->data + start, into->length - start, 0));
}

static struct ballot get_ballot(struct reader *reader)
{
    uint64_t round = reader_u64(reader);

    if (round > ROUND_MAX)
        reader_fail(reader);
    return (struct ballot){.round = round, .node = reader_u16(reader)};
}

// Rejects unknown types and malformed values: an entry that cannot be executed must not enter a
// log.
static bool entry_sensible(const struct entry *entry, const uint8_t *value, size_t value_length)
{
    struct paxos_members members;

    if (entry->type == ENTRY_MEMBERS)
        return paxos_members_read(value, value_length, &members);
    return entry->type == ENTRY_BATCH || (entry->type == ENTRY_LEADER_START && value_length == 0);
}

// Fills in `*entry`, whose slot and prev_hash are already set. It owns a value only if the result
// is true.
static bool get_entry(struct reader *reader, struct entry *entry)
{
    size_t length;

    entry->epoch = reader_u64(reader);
    entry->origin = get_ballot(reader);
    entry->type = reader_u8(reader);
    entry->log_time_us = reader_u64(reader);
    entry->wall_ms = reader_u64(reader);
    entry->hash = reader_hash128(reader);
    const uint8_t *value = reader_string(reader, PAXOS_VALUE_MAX, &length);
    if (value == NULL || !entry_sensible(entry, value, length))
        return false;

    entry->value = blob_copy(value, length);
    if (hash128_equal(entry_hash(entry), entry->hash))
        return true;
    blob_unref(entry->value);
    return false;
}

static void free_entries(struct entry *entries, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        blob_unref(entries[i].value);
    free(entries);
}

// All entries of a message belong to its epoch, and only the last one may be ENTRY_MEMBERS.
static bool is_of_epoch(const struct entry *entry, uint64_t epoch, bool last)
{
    return entry->epoch == epoch && (last || entry->type != ENTRY_MEMBERS);
}

// Sets message->entries. The count is checked against the remaining bytes before allocation.
static void get_entries(struct reader *reader, struct paxos_message *message)
{
    uint32_t count = reader_u32(reader);
    struct hash128 hash = message->hash;

    if (count > MESSAGE_ENTRIES_MAX || count > reader_left(reader) / ENTRY_FIXED_BYTES ||
        message->slot > UINT64_MAX - count)
        reader_fail(reader);
    if (reader->failed || count == 0)
        return;

    struct entry *entries = memory_alloc(count * sizeof *entries);
    for (uint32_t i = 0; i < count; i++) {
        entries[i] = (struct entry){.slot = message->slot + 1 + i, .prev_hash = hash};
        bool whole = get_entry(reader, &entries[i]);
        if (!whole || !is_of_epoch(&entries[i], message->epoch, i + 1 == count)) {
            free_entries(entries, i + whole);
            reader_fail(reader);
            return;
        }
        hash = entries[i].hash;
    }
    message->entries = entries;
    message->entry_count = count;
}

static struct paxos_delay get_delay(struct reader *reader)
{
    uint64_t usual_us = reader_u64(reader);

    return (struct paxos_delay){.usual_us = usual_us, .waiting_us = reader_u64(reader)};
}

static bool get_bool(struct reader *reader)
{
    uint8_t value = reader_u8(reader);

    if (value > 1)
        reader_fail(reader);
    return value == 1;
}

static void get_fields(struct reader *reader, struct paxos_message *message, uint32_t fields)
{
    if (fields & F_ROUND)
        message->round = reader_u64(reader);
    if (fields & F_BALLOT)
        message->ballot = get_ballot(reader);
    if (fields & F_LEADER)
        message->leader = get_ballot(reader);
    if (fields & F_PROMISED)
        message->promised = get_ballot(reader);
    if (fields & F_LOG_BALLOT)
        message->log_ballot = get_ballot(reader);
    if (fields & F_SLOT)
        message->slot = reader_u64(reader);
    if (fields & F_HASH)
        message->hash = reader_hash128(reader);
    if (fields & F_LAST)
        message->last = reader_u64(reader);
    if (fields & F_DECIDED)
        message->decided = reader_u64(reader);
    if (fields & F_ACCEPTS_LEADER)
        message->accepts_leader = get_bool(reader);
    if (fields & F_HEALTH) {
        message->health.flush = get_delay(reader);
        message->health.execute = get_delay(reader);
    }
    if (fields & F_TRIP)
        message->trip_us = reader_u64(reader);
}

static bool checksum_matches(const uint8_t *data, size_t length)
{
    return length > CHECKSUM_BYTES && hash64(data, length - CHECKSUM_BYTES, 0) ==
                                          bytes_get_u64(data + length - CHECKSUM_BYTES);
}

enum error paxos_message_decode(const void *data, size_t length, struct paxos_message *message)
{
    struct reader reader;

    *message = (struct paxos_message){0};
    if (!checksum_matches(data, length))
        return ERROR_CORRUPT;
    reader_init(&reader, data, length - CHECKSUM_BYTES);
    message->type = reader_u8(&reader);
    if (message->type == MESSAGE_NONE || message->type >= MESSAGE_TYPE_COUNT)
        return ERROR_CORRUPT;

    uint32_t fields = types[message->type].fields;
    message->epoch = reader_u64(&reader);
    message->from = reader_u16(&reader);
    message->to = reader_u16(&reader);
    message->boot = reader_u64(&reader);
    get_fields(&reader, message, fields);
    if (fields & F_ENTRIES)
        get_entries(&reader, message);
    if (reader_done(&reader))
        return ERROR_OK;
    paxos_message_release(message);
    return ERROR_CORRUPT;
}

void paxos_message_release(struct paxos_message *message)
{
    // The decoder allocated the array; it is const only for readers of the message.
    free_entries((struct entry *)message->entries, message->entry_count);
    message->entries = NULL;
    message->entry_count = 0;
}
