// SPDX-License-Identifier: Apache-2.0
// One pass over a finished draft: its digest, and what the operator must know about it.
#pragma once

#include "server/adopt/snapshot.h"

enum { SURVEY_VOTERS_MAX = 255 };

struct survey {
    uint64_t digests[CHARSETS];
    uint64_t znodes;      // outside of /zookeeper
    uint64_t odd;         // znodes that cannot be kept as they are
    struct buffer faults; // the first of them, each with its reason
    uint64_t long_names;  // of more than ZNODE_NAME_MAX bytes
    uint64_t sasl_lists;  // znodes whose list has the scheme sasl or x509
    uint32_t largest_value;
    struct buffer quotas; // as commands, one per line
    // From /zookeeper/config, which 3.5 and later fill:
    size_t voter_count; // 0: not known
    int64_t voters[SURVEY_VOTERS_MAX];
    bool has_groups; // a majority of the voters may be no quorum
};

// Ownership: survey_deinit, after an error too.
enum error survey_run(struct state *state, struct survey *survey);
void survey_deinit(struct survey *survey);
bool survey_agrees(const struct survey *survey, uint64_t digest);
