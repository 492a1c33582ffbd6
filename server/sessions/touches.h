// SPDX-License-Identifier: Apache-2.0
// Touches of sessions that the leader has not confirmed yet. A touch is resent only after the
// leader has answered a later frame. Resending it by time could keep a dead client's session alive
// for as long as the answers get lost.
//
// Thread: always the same one.
#pragma once

#include "base/map.h"

// A zeroed struct touches is empty.
struct touches {
    struct map sessions;  // by id; owns its values
    uint64_t answered_ns; // when the newest frame that has an answer was sent
};

// Frees all memory, and leaves `touches` empty.
void touches_clear(struct touches *touches);
void touches_add(struct touches *touches, uint64_t id, uint64_t now_ns);
// Stores the ids of up to `most` new or lost touches in `ids`, marks them as sent, and returns
// their count. Start with *at = 0, and repeat until it returns 0.
uint32_t touches_take_due(struct touches *touches, size_t *at, uint64_t *ids, uint32_t most,
                          uint64_t now_ns);
// Notes that the leader has recorded these ids of a frame that was sent at `sent_ns`.
void touches_confirm(struct touches *touches, uint64_t sent_ns, const uint64_t *ids,
                     uint32_t count);
// Returns the time of the oldest touch; UINT64_MAX: there is none.
uint64_t touches_oldest_ns(const struct touches *touches);
