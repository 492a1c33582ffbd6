// SPDX-License-Identifier: Apache-2.0
// Only sums are kept, so a request that ends without a command need not report that.
#include "server/replication/bulk/bulk_tickets.h"

static const uint64_t step_ns = 100000000;

bool bulk_tickets_grant(struct bulk_tickets *tickets, uint64_t bytes, uint64_t ready,
                        const struct bulk_window *window, uint64_t now_ns)
{
    if (now_ns >= tickets->step_ns + step_ns) {
        tickets->extra = ready == 0 && !tickets->is_short_of_time ? 2 * tickets->promised : 0;
        tickets->promised = 0;
        tickets->step_ns = now_ns;
    }
    uint64_t size = bulk_window_size(window), held = window->used + ready + tickets->promised;
    bool lacks_memory = held > 0 && held + bytes > tickets->most && tickets->most != 0;

    if (ready >= size || ready + tickets->promised >= size + tickets->extra || lacks_memory)
        return false;
    tickets->promised += bytes;
    return true;
}

void bulk_tickets_redeem(struct bulk_tickets *tickets, uint64_t bytes)
{
    tickets->promised -= bytes < tickets->promised ? bytes : tickets->promised;
}
