// SPDX-License-Identifier: Apache-2.0
// The addresses of the name come first in the table, so they win among equals.
#include "paxos/net/candidates.h"

enum {
    REST_FIRST_MS = 250,
    REST_DOUBLINGS = 8,
    PATIENCE_NEWS_MS = 500, // the node has just connected from another address
    PATIENCE_GUESS_MS = 1000,
    PATIENCE_NAMED_MS = 4000,
    PATIENCE_DOUBLINGS = 4,
};

struct candidate *candidates_find(struct candidates *candidates, const union ip_address *address)
{
    for (size_t i = 0; i < candidates->count; i++) {
        if (address_is_same(&candidates->all[i].address, address))
            return &candidates->all[i];
    }
    return NULL;
}

bool candidates_set_named(struct candidates *candidates, const struct lookup_result *result)
{
    struct candidates before = *candidates;
    bool has_new = false;

    candidates_outdate(&before);
    candidates->count = 0;
    for (size_t i = 0; i < result->count; i++) {
        const union ip_address *address = &result->addresses[i];
        const struct candidate *known = candidates_find(&before, address);
        if (candidates_find(candidates, address) != NULL)
            continue;
        has_new |= known == NULL;
        struct candidate *added = &candidates->all[candidates->count++];
        *added = known != NULL ? *known : (struct candidate){.address = *address};
        added->is_named = true;
    }
    for (size_t i = 0; i < before.count; i++) {
        if (before.all[i].is_source && candidates_find(candidates, &before.all[i].address) == NULL)
            candidates->all[candidates->count++] = before.all[i];
    }
    return has_new;
}

void candidates_set_source(struct candidates *candidates, const union ip_address *address)
{
    size_t kept = 0;

    for (size_t i = 0; i < candidates->count; i++) {
        struct candidate candidate = candidates->all[i];
        candidate.is_source = candidate.is_news = false;
        if (candidate.is_named)
            candidates->all[kept++] = candidate;
    }
    candidates->count = kept;
    struct candidate *named = candidates_find(candidates, address);
    struct candidate *source = named != NULL ? named : &candidates->all[candidates->count++];
    *source = (struct candidate){
        .address = *address, .is_named = named != NULL, .is_source = true, .is_news = true};
}

void candidates_outdate(struct candidates *candidates)
{
    for (size_t i = 0; i < candidates->count; i++)
        candidates->all[i].is_named = false;
}

const struct candidate *candidates_news(const struct candidates *candidates)
{
    for (size_t i = 0; i < candidates->count; i++) {
        if (candidates->all[i].is_news)
            return &candidates->all[i];
    }
    return NULL;
}

void candidates_begin_attempt(struct candidates *candidates)
{
    for (size_t i = 0; i < candidates->count; i++)
        candidates->all[i].tried = false;
}

// Doubles `first_ms` for each miss but the first, at most `limit` times.
static uint64_t doubled(uint64_t first_ms, unsigned misses, unsigned limit)
{
    unsigned times = misses > 0 ? misses - 1 : 0;

    return first_ms << (times < limit ? times : limit);
}

static bool rests(const struct candidate *candidate, uint64_t now_ms)
{
    return !candidate->is_named && candidate->misses > 0 &&
           now_ms <
               candidate->missed_ms + doubled(REST_FIRST_MS, candidate->misses, REST_DOUBLINGS);
}

struct candidate *candidates_next(struct candidates *candidates, bool source_only, uint64_t now_ms)
{
    struct candidate *best = NULL;

    for (size_t i = 0; i < candidates->count; i++) {
        struct candidate *candidate = &candidates->all[i];
        if (candidate->tried || rests(candidate, now_ms) || (source_only && !candidate->is_source))
            continue;
        if (best == NULL || candidate->missed_ms < best->missed_ms)
            best = candidate;
    }
    return best;
}

uint64_t candidates_patience_ms(struct candidates *candidates, const union ip_address *address)
{
    const struct candidate *current = candidates_find(candidates, address);
    const struct candidate *news = candidates_news(candidates);

    if (news != NULL && news != current)
        return PATIENCE_NEWS_MS;
    if (current == NULL)
        return PATIENCE_GUESS_MS;
    return doubled(current->is_named ? PATIENCE_NAMED_MS : PATIENCE_GUESS_MS, current->misses,
                   PATIENCE_DOUBLINGS);
}
