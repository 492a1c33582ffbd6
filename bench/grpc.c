// SPDX-License-Identifier: Apache-2.0
// Fields are either numbers or have a length, because etcd's replies use no other kind.
#include "bench/grpc.h"

#include <string.h>

void add_field(struct bytes *message, unsigned number, const char *data, size_t length)
{
    bytes_add(message, (uint8_t[]){(uint8_t)(number << 3 | 2), (uint8_t)length}, 2);
    bytes_add(message, data, length);
}

void add_number(struct bytes *message, unsigned number, uint64_t value)
{
    bytes_add(message, &(uint8_t){(uint8_t)(number << 3)}, 1);
    for (; value >= 0x80; value >>= 7)
        bytes_add(message, &(uint8_t){(uint8_t)(value | 0x80)}, 1);
    bytes_add(message, &(uint8_t){(uint8_t)value}, 1);
}

void add_message(struct bytes *body, struct bytes *message)
{
    bytes_add(body, (uint8_t[GRPC_PREFIX]){[4] = (uint8_t)message->length}, GRPC_PREFIX);
    bytes_add(body, message->data, message->length);
    bytes_remove(message, message->length);
}

size_t message_length(const char *data, size_t length)
{
    uint32_t announced;

    if (length < GRPC_PREFIX)
        return 0;
    memcpy(&announced, data + 1, sizeof announced);
    size_t whole = GRPC_PREFIX + (size_t)ntohl(announced);
    return whole <= length ? whole : 0;
}

static uint64_t take_number(const char **at, const char *end)
{
    uint64_t number = 0;

    for (unsigned shift = 0; *at < end && shift < 64; shift += 7) {
        uint8_t byte = (uint8_t)*(*at)++;
        number |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return number;
    }
    fail("a gRPC message ends inside a number");
}

struct field take_field(const char **at, const char *end)
{
    uint64_t tag = take_number(at, end), value = take_number(at, end);
    struct field field = {.number = tag >> 3, .value = value, .data = *at};
    size_t size = (tag & 7) == 2 ? value : 0;

    if (size > (size_t)(end - *at))
        fail("a gRPC message ends inside a field");
    *at += size;
    return field;
}
