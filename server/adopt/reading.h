// SPDX-License-Identifier: Apache-2.0
// Brings a draft to the last transaction of a server: the newest whole snapshot, and then every later
// record of the log. A draft that an earlier run has prepared needs only the records that are new.
#pragma once

#include "server/adopt/draft.h"
#include "server/adopt/files.h"

// How far the draft is. It is stored with the draft, as the value of DRAFT_NOTES.
struct progress {
    char program[32]; // its version: another one may store other things
    uint64_t zxid;
    struct stated_digest digest; // at that zxid
    uint64_t proven;             // the last zxid at which the draft had the stated digest; 0: none
    // The last record that was read. A later log must still have it: a new leader may take back
    // what was not committed.
    uint64_t last_zxid;
    uint32_t last_checksum;
    uint64_t last_time_ms;
    bool exact;   // there was no snapshot
    bool differs; // from the stated digests since `proven`
    bool excused; // and that is ZooKeeper's fault
    struct draft_sums sums;
};

// Compares the result with ZooKeeper's digest, if the log has one.
// `prepared`: the state holds a draft; else it is empty. Prints what it passes over to standard error.
// Errors: CORRUPT, IO, DISK_FULL, SESSIONS_FULL; the last three may have no sentence.
enum error reading_run(const struct server_files *files, struct state *state, bool prepared,
                       uint64_t container_ms, struct progress *progress, struct failure *failure);
