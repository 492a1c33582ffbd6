// SPDX-License-Identifier: Apache-2.0
// Builds certificates with any subject, including those that no tool would write.
#pragma once

#include "base/bytes.h"

enum { DER_BITS = 0x03, DER_SEQUENCE = 0x30, DER_SET = 0x31 };

static inline void put(struct buffer *into, uint8_t tag, const void *content, size_t length)
{
    buffer_u8(into, tag);
    unsigned count = length > 0xffff ? 3 : length > 0xff ? 2 : 1;
    if (length >= 0x80)
        buffer_u8(into, (uint8_t)(0x80 | count));
    while (count-- > 0)
        buffer_u8(into, (uint8_t)(length >> 8 * count));
    buffer_append(into, content, length);
}

static inline void put_whole(struct buffer *into, uint8_t tag, struct buffer *content)
{
    put(into, tag, content->data, content->length);
    buffer_deinit(content);
}

#define PUT_TEXT(into, text) buffer_append(into, text, sizeof(text) - 1)
#define ECDSA                "\x30\x0a\x06\x08\x2a\x86\x48\xce\x3d\x04\x03\x02"

// The certificate needs no valid signature, because only the TLS handshake checks that.
static inline void put_certificate(struct buffer *into, const struct buffer *subject)
{
    struct buffer body = {0}, whole = {0};

    PUT_TEXT(&body, "\x02\x01\x01" ECDSA
                    "\x30\x00\x30\x1e\x17\x0d"
                    "250101000000Z\x17\x0d"
                    "490101000000Z");
    put(&body, DER_SEQUENCE, subject->data, subject->length);
    PUT_TEXT(&body, "\x30\x0f\x30\x09\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x03\x02\x00\x04");
    put_whole(&whole, DER_SEQUENCE, &body);
    PUT_TEXT(&whole, ECDSA "\x03\x02\x00\x01");
    put_whole(into, DER_SEQUENCE, &whole);
}
