// SPDX-License-Identifier: Apache-2.0
// What the operator must know about a finished draft.
#pragma once

#include "server/adopt/draft.h"

enum { SURVEY_SERVERS_MAX = 255 };

struct listed_server {
    int64_t number;
    bool votes;
};

struct survey {
    uint64_t odd;         // znodes that cannot be kept as they are
    struct buffer faults; // the first of them, each on a line with its reason
    struct buffer quotas; // as commands, one per line
    // From /zookeeper/config, which 3.5 and later fill:
    // It is as old as the snapshot, because a change of zoo.cfg is not logged.
    size_t server_count; // 0: not known
    struct listed_server servers[SURVEY_SERVERS_MAX];
    bool has_groups; // a majority of the voters may be no quorum
    // Of a whole survey:
    uint64_t znodes;     // without the root and /zookeeper
    uint64_t sasl_lists; // znodes whose list has the scheme sasl or x509
    uint32_t largest_value;
};

// `whole`: looks at every znode, which takes time. Ownership: survey_deinit, after an error too.
enum error survey_run(struct state *state, bool whole, struct survey *survey);
void survey_deinit(struct survey *survey);
