// SPDX-License-Identifier: Apache-2.0
// The order of handshakes, and which clients a thread serves if more come than it can take.
#include "edge/door/handshake_queue.h"

#include <stdlib.h>

#include "base/fifo.h"
#include "base/memory.h"
#include "tests/unit/cmocka_test.h"

#define MS UINT64_C(1000000)

enum { STEP_MS = 10, STEPS = 3000, IMPATIENT_MS = 1667, PATIENT_MS = 3333, REQUEST_MS = 500 };

struct visitor {
    struct handshake_turn turn;
    uint64_t leaves_ms;
    bool is_patient;
};

static void begun_handshakes_come_first_and_the_others_in_order(void **state)
{
    struct handshake_turn turns[4] = {0};
    struct handshake_queue queue;

    (void)state;
    handshake_queue_init(&queue);
    for (size_t i = 0; i < 4; i++)
        handshake_queue_add(&queue, &turns[i], i == 3, i * MS);
    handshake_queue_add(&queue, &turns[0], false, 5 * MS);
    handshake_queue_remove(&turns[1]);
    assert_ptr_equal(handshake_queue_take(&queue, 9000 * MS), &turns[3]);
    assert_ptr_equal(handshake_queue_take(&queue, 9000 * MS), &turns[0]);
    assert_ptr_equal(handshake_queue_take(&queue, 9000 * MS), &turns[2]);
    assert_null(handshake_queue_take(&queue, 9000 * MS));
    assert_true(handshake_queue_is_empty(&queue));
}

static void leave_if_due(struct handshake_queue *queue, struct visitor *visitor, uint64_t now_ms)
{
    if (visitor->turn.list == NULL || now_ms < visitor->leaves_ms)
        return;
    assert_false(visitor->is_patient);
    handshake_queue_note_departure(queue, &visitor->turn, now_ms * MS);
    handshake_queue_remove(&visitor->turn);
}

// In each step, five clients come and one is served. Its request then needs time too.
static void crowd_is_served_at_the_full_rate_and_no_patient_client_leaves(void **state)
{
    enum { COMING = 5, REMEMBERED = COMING * (PATIENT_MS / STEP_MS + 2) };
    struct visitor *visitors = memory_zalloc(sizeof *visitors * COMING * STEPS);
    struct handshake_queue queue;
    size_t count = 0, useful = 0;

    (void)state;
    handshake_queue_init(&queue);
    for (uint64_t now_ms = STEP_MS; now_ms <= (uint64_t)STEPS * STEP_MS; now_ms += STEP_MS) {
        for (size_t i = 0; i < COMING; i++, count++) {
            bool is_patient = count % 23 == 0;
            visitors[count].is_patient = is_patient;
            visitors[count].leaves_ms = now_ms + (is_patient ? PATIENT_MS : IMPATIENT_MS);
            handshake_queue_add(&queue, &visitors[count].turn, false, now_ms * MS);
        }
        for (size_t i = count > REMEMBERED ? count - REMEMBERED : 0; i < count; i++)
            leave_if_due(&queue, &visitors[i], now_ms);
        struct handshake_turn *turn = handshake_queue_take(&queue, now_ms * MS);
        useful += now_ms + REQUEST_MS < CONTAINER_OF(turn, struct visitor, turn)->leaves_ms;
    }
    assert_true(useful > STEPS * 95 / 100);
    free(visitors);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(begun_handshakes_come_first_and_the_others_in_order),
        cmocka_unit_test(crowd_is_served_at_the_full_rate_and_no_patient_client_leaves),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
