// SPDX-License-Identifier: Apache-2.0
// When many clients watch the same paths, a change wakes their streams one after the other. So each
// worker keeps the last reading of a stream, and a stream that would read the same copies its text.
// That saves a view, the history and the JSON: a third of an event's cost on a shared connection.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SHARED_READING_BYTES = 16 << 10 };

// A zeroed one is empty. It belongs to one thread.
struct shared_reading {
    // What was read:
    uint64_t from;    // the stream's position before
    uint64_t last;    // and after
    uint64_t checked; // no access list has changed between this zxid and `zxid`
    uint64_t zxid;    // of the view
    uint64_t access_zxid;
    uint64_t events;
    // The kind of stream that the text is for:
    uint8_t kind; // enum requester_kind
    bool recursive, with_data, lines, ascii;
    // `bytes` has the watched paths, the grants and the text, in this order.
    size_t names_length, grants_length, text_length;
    uint8_t bytes[SHARED_READING_BYTES];
};
