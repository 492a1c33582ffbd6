// SPDX-License-Identifier: Apache-2.0
// Two rivals compare the same two standings, so they agree on which of them yields.
#include "server/members/rivals.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "storage/durable/identity.h"

uint64_t rivals_list_hash(const struct peer_list *list)
{
    char address[PEER_TEXT_MAX];
    uint64_t sum = 0;

    for (size_t i = 0; i < list->count; i++) {
        peer_entry_text(&list->entries[i], address);
        for (char *at = address; *at != '\0'; at++)
            *at = (char)tolower((unsigned char)*at);
        sum += hash64(address, strlen(address), 0);
    }
    return sum;
}

// Two rivals may admit the same new node, but it joins only one. So the first node of a cluster
// counts only the members that have connected to it.
uint16_t rivals_count_members(const struct identity *identity)
{
    bool is_first =
        identity->initial_member_count == 1 && identity_is_initial_member(identity, identity->node);
    uint16_t count = 0;

    for (size_t i = 0; i < identity->member_count; i++) {
        const struct cluster_member *member = &identity->members[i];
        if (!is_first || member->node == identity->node || member->boot != 0)
            count++;
    }
    return count;
}

bool rivals_is_doubtful(const struct identity *identity, const struct peer_list *list)
{
    size_t members = rivals_count_members(identity);

    return identity->initial_member_count == 1 && list->count > 0 &&
           (members == 1 || 2 * members <= list->count);
}

// ---- One answer ---------------------------------------------------------------------------------

static int compare_ids(const struct standing *a, const struct standing *b)
{
    return memcmp(a->cluster, b->cluster, sizeof a->cluster);
}

static bool is_own_cluster(const struct standing *own, const struct standing *other)
{
    return other->kind > STANDING_NEW && compare_ids(own, other) == 0;
}

bool rivals_is_other_cluster(const struct standing *own, const struct standing *other)
{
    return other->kind > STANDING_NEW && compare_ids(own, other) != 0;
}

static bool is_rival(const struct standing *own, const struct standing *other)
{
    return rivals_is_other_cluster(own, other) && other->list == own->list;
}

unsigned rivals_found(const struct rivals *rivals, const struct standing *own)
{
    unsigned found = 0;

    for (size_t i = 0; i < rivals->list->count; i++)
        found |= (unsigned)is_rival(own, &rivals->answers[i]) << i;
    return found;
}

unsigned rivals_guarded(const struct rivals *rivals)
{
    unsigned guarded = 0;

    for (size_t i = 0; i < rivals->list->count; i++)
        guarded |= (unsigned)(rivals->answers[i].kind == STANDING_GUARDED) << i;
    return guarded;
}

// Ranks two nodes that both start, or both serve.
static bool outranks(const struct standing *a, const struct standing *b)
{
    bool serve = a->kind == STANDING_SERVING;

    if (serve && a->members != b->members)
        return a->members > b->members;
    if (a->has_data != b->has_data)
        return a->has_data;
    if (serve && a->since_ms != b->since_ms)
        return a->since_ms < b->since_ms;
    if (!serve && a->node != b->node)
        return a->node < b->node;
    return compare_ids(a, b) < 0;
}

static bool is_active(const struct standing *standing)
{
    return standing->kind == STANDING_SERVING ||
           (standing->kind == STANDING_STARTING && standing->asks);
}

// Returns whether `own` yields to `rival`. Both are active.
static bool yields(const struct standing *own, const struct standing *rival, bool is_hidden)
{
    if (!rival->asks || is_hidden)
        return true; // the rival will not find this node
    if (own->kind == rival->kind)
        return outranks(rival, own);
    if (own->kind == STANDING_SERVING)
        return rival->has_data && !own->has_data;
    return rival->has_data || !own->has_data;
}

// ---- All answers --------------------------------------------------------------------------------

void rivals_note(struct rivals *rivals, const struct standing *own, size_t entry,
                 const struct standing *answer)
{
    rivals->answers[entry] = *answer;
    rivals->answered |= 1u << entry;
    rivals->was_reached |= is_own_cluster(own, answer);
    if (rivals->phase != STANDING_HELD)
        return;
    if (answer->kind == STANDING_NEW || is_own_cluster(own, answer))
        rivals->holders &= ~(1u << entry);
    else if (answer->kind == STANDING_SERVING && is_rival(own, answer))
        rivals->holders |= 1u << entry;
}

void rivals_forget(struct rivals *rivals)
{
    rivals->answered = 0;
    memset(rivals->answers, 0, sizeof rivals->answers);
}

// Returns whether an address in the list may lead to this cluster. A node that was given the
// settings of another machine finds that machine at its own address. Silence there proves nothing,
// because some networks do not let a machine dial its public address.
static bool may_be_listed(const struct rivals *rivals)
{
    for (size_t i = 0; i < rivals->list->count; i++) {
        if ((rivals->own_entries >> i & 1) != 0 && rivals->answers[i].kind < STANDING_NEW)
            return true;
    }
    return rivals->was_reached;
}

static bool own_cluster_serves(const struct rivals *rivals, const struct standing *own)
{
    for (size_t i = 0; i < rivals->list->count; i++) {
        const struct standing *answer = &rivals->answers[i];
        if (answer->kind == STANDING_SERVING && is_own_cluster(own, answer))
            return true;
    }
    return false;
}

static void enter(struct rivals *rivals, enum standing_kind phase, unsigned holders)
{
    rivals->phase = phase;
    rivals->holders = holders;
    rivals_forget(rivals);
}

void rivals_decide(struct rivals *rivals, const struct rivals_moment *moment)
{
    const struct standing *own = &moment->own;
    bool is_complete = moment->is_overdue || rivals->answered == (1u << rivals->list->count) - 1;
    bool is_hidden = is_complete && !may_be_listed(rivals);
    unsigned active = 0, stronger = 0;

    if (rivals->phase == STANDING_HELD) {
        if (rivals->holders == 0)
            enter(rivals, STANDING_STARTING, 0);
        return;
    }
    for (size_t i = 0; i < rivals->list->count && is_active(own); i++) {
        const struct standing *answer = &rivals->answers[i];
        if (!is_rival(own, answer) || !is_active(answer))
            continue;
        active |= 1u << i;
        stronger |= (unsigned)yields(own, answer, is_hidden) << i;
    }
    bool starts = rivals->phase == STANDING_STARTING;
    bool is_clear = is_complete && active == 0 && rivals_guarded(rivals) == 0;
    if (starts && (own_cluster_serves(rivals, own) || is_clear))
        enter(rivals, STANDING_SERVING, 0);
    // The missing answers may show that the other members of this cluster serve.
    else if (stronger != 0 && !moment->is_replaying && (is_complete || own->members == 1))
        enter(rivals, STANDING_HELD, stronger);
}

// ---- The file -----------------------------------------------------------------------------------

void rivals_encode(const struct peer_list *list, const uint8_t cluster[16], unsigned holders,
                   struct buffer *into)
{
    char address[PEER_TEXT_MAX];

    for (size_t i = 0; i < 16; i++)
        buffer_printf(into, "%02x", cluster[i]);
    buffer_u8(into, '\n');
    for (size_t i = 0; i < list->count; i++) {
        peer_entry_text(&list->entries[i], address);
        if ((holders >> i & 1) != 0)
            buffer_printf(into, "%s\n", address);
    }
}

unsigned rivals_decode(const struct peer_list *list, const uint8_t cluster[16], const char *text)
{
    char address[PEER_TEXT_MAX], line[PEER_TEXT_MAX + 2];
    struct buffer first_line = {0};
    unsigned holders = 0;

    rivals_encode(list, cluster, 0, &first_line);
    bool is_own = strncmp(text, (const char *)first_line.data, first_line.length) == 0;
    buffer_deinit(&first_line);
    for (size_t i = 0; i < list->count && is_own; i++) {
        peer_entry_text(&list->entries[i], address);
        snprintf(line, sizeof line, "\n%s\n", address);
        holders |= (unsigned)(strcasestr(text, line) != NULL) << i;
    }
    return holders;
}
