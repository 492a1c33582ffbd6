// SPDX-License-Identifier: Apache-2.0
// Measures the facts that rules.h judges, and logs each change of the result. A failure ends the
// process. Thread: maintenance.
#pragma once

#include "server/room/rules.h"
#include "storage/durable/journal.h"

// The owner sets the first four fields, and zeroes the rest.
struct room_meter {
    struct disk *disk;
    struct journal *journal;
    struct live *live;
    struct room_facts known; // `reserve`, `shares_disk` and `view_yields`
    bool journal_logged;     // a full journal was logged, so its end is logged too
    // For file systems that report used space late:
    uint64_t period_ns;     // time of the last sample; 0: none
    uint64_t period_bytes;  // size of the database at that time
    uint64_t counted_bytes; // its size one period earlier
};

// Updates `room`. `written`: the bytes of the next checkpoint that are on the disk already.
void room_measure(struct room_meter *meter, uint64_t written, struct room *room);
// Measures only the database. `enough` is as in live_room.
struct state_room room_measure_database(const struct room_meter *meter, uint64_t enough);
