// SPDX-License-Identifier: Apache-2.0
// There is one entry for each session, however often it is touched.
#include "server/sessions/touches.h"

#include <stdlib.h>

#include "base/memory.h"

#define NOT_SENT UINT64_MAX

struct touch {
    uint64_t since_ns; // the leader knows of the touches before this time
    uint64_t sent_ns;  // of the newest touch, or NOT_SENT
};

void touches_clear(struct touches *touches)
{
    uint64_t id;
    void *touch;

    for (size_t at = 0; map_next(&touches->sessions, &at, &id, &touch);)
        free(touch);
    map_deinit(&touches->sessions);
    *touches = (struct touches){0};
}

void touches_add(struct touches *touches, uint64_t id, uint64_t now_ns)
{
    struct touch *touch = map_get(&touches->sessions, id);

    if (touch == NULL) {
        touch = memory_zalloc(sizeof *touch);
        touch->since_ns = now_ns;
        map_put(&touches->sessions, id, touch);
    }
    touch->sent_ns = NOT_SENT;
}

uint32_t touches_take_due(struct touches *touches, size_t *at, uint64_t *ids, uint32_t most,
                          uint64_t now_ns)
{
    uint32_t count = 0;
    uint64_t id;
    void *value;

    while (count < most && map_next(&touches->sessions, at, &id, &value)) {
        struct touch *touch = value;
        if (touch->sent_ns == NOT_SENT || touch->sent_ns < touches->answered_ns) {
            touch->sent_ns = now_ns;
            ids[count++] = id;
        }
    }
    return count;
}

void touches_confirm(struct touches *touches, uint64_t sent_ns, const uint64_t *ids, uint32_t count)
{
    touches->answered_ns = sent_ns;
    for (uint32_t i = 0; i < count; i++) {
        struct touch *touch = map_get(&touches->sessions, ids[i]);
        if (touch != NULL && touch->sent_ns <= sent_ns)
            free(map_remove(&touches->sessions, ids[i]));
        else if (touch != NULL && touch->since_ns < sent_ns)
            touch->since_ns = sent_ns;
    }
    if (touches->sessions.count == 0)
        touches_clear(touches); // a map does not shrink, and each tick scans it
}

uint64_t touches_oldest_ns(const struct touches *touches)
{
    uint64_t oldest_ns = UINT64_MAX, id;
    void *value;

    for (size_t at = 0; map_next(&touches->sessions, &at, &id, &value);) {
        const struct touch *touch = value;
        if (touch->since_ns < oldest_ns)
            oldest_ns = touch->since_ns;
    }
    return oldest_ns;
}
