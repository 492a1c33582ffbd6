// SPDX-License-Identifier: Apache-2.0
// An iteration of up to SESSION_STEP_NS does not count as busy, because the session clock cannot
// measure shorter times.
#include "server/sessions/heard_time.h"

#include "server/sessions/session_clock.h"

static const uint64_t hangs_ns = 60000000000;

bool heard_time_is_busy(uint64_t iteration_ns)
{
    return iteration_ns > SESSION_STEP_NS && iteration_ns < hangs_ns;
}

// Adds one step to the length, because the iteration may last up to a step longer than was
// observed.
static void note_iteration(struct heard_time *time, uint64_t iteration_ns)
{
    struct long_iteration iteration = {.spared_ns = heard_time_spared_ns(time),
                                       .length_ns = iteration_ns + SESSION_STEP_NS};

    while (time->iteration_count > 0 &&
           time->iterations[time->iteration_count - 1].length_ns <= iteration.length_ns)
        time->iteration_count--;
    if (time->iteration_count < HEARD_LONG_ITERATIONS)
        time->iterations[time->iteration_count++] = iteration;
    else
        time->iterations[HEARD_LONG_ITERATIONS - 1].spared_ns = iteration.spared_ns;
}

void heard_time_advance(struct heard_time *time, uint64_t now_ns, uint64_t iteration_ns)
{
    uint64_t since_ns = time->advanced_ns != 0 ? now_ns - time->advanced_ns : 0;
    uint64_t step_ns = since_ns < SESSION_STEP_NS ? since_ns : SESSION_STEP_NS;

    time->advanced_ns = now_ns;
    atomic_fetch_add(&time->passed_ns, step_ns);
    if (iteration_ns == 0)
        return;
    atomic_fetch_add(&time->spared_ns, step_ns);
    note_iteration(time, iteration_ns);
}

uint64_t heard_time_passed_ns(const struct heard_time *time)
{
    return atomic_load(&time->passed_ns);
}

uint64_t heard_time_spared_ns(const struct heard_time *time)
{
    return atomic_load(&time->spared_ns);
}

uint64_t heard_time_spared_since(const struct heard_time *time, uint64_t heard)
{
    uint64_t all_ns = heard_time_spared_ns(time) - heard;
    uint64_t longest_ns = 0;

    for (size_t i = time->iteration_count; i > 0 && time->iterations[i - 1].spared_ns > heard; i--)
        longest_ns = time->iterations[i - 1].length_ns;
    return all_ns < HEARD_ITERATIONS * longest_ns ? all_ns : HEARD_ITERATIONS * longest_ns;
}

bool busy_flag_update(struct busy_flag *flag, uint64_t now_ns, uint64_t iteration_ns)
{
    bool ended = flag->since_ns != 0 && now_ns - iteration_ns > flag->since_ns;

    if (!heard_time_is_busy(iteration_ns) || ended)
        flag->since_ns = 0;
    else if (flag->since_ns == 0)
        flag->since_ns = now_ns;
    return flag->since_ns != 0;
}

// The flag is seen one step late, and the clear report between two runs takes another step.
uint64_t busy_flag_iteration_ns(uint64_t yes_ns)
{
    return 2 * (yes_ns + SESSION_STEP_NS);
}
