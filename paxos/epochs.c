// SPDX-License-Identifier: Apache-2.0
// Epochs. An entry that names the next voters seals its epoch: no entry follows it. Once it is
// decided, the next epoch begins with an ordinary election among the new voters, which can be any
// nodes.
//
// The voters are fixed within an epoch, and the rest of this directory deals only with the current
// one. A message of another epoch only shows which node must catch up. docs/paxos.md explains why
// this is safe.
#include "base/assert.h"
#include "paxos/core.h"

enum { TEACHER_PATIENCE = 10 }; // times config.retransmit_us

bool paxos__is_sealed(const struct paxos *paxos)
{
    return paxos->next.epoch != 0;
}

bool paxos__elects(const struct paxos *paxos)
{
    return paxos_members_name(&paxos->members, paxos->config.node);
}

// ---- Peers --------------------------------------------------------------------------------------

static void add_peer(struct paxos *paxos, uint16_t node, bool voter)
{
    if (node == paxos->config.node || paxos->peer_count == PEERS_MAX ||
        paxos__peer(paxos, node) != NULL)
        return;
    paxos->peers[paxos->peer_count++] = (struct peer){.node = node, .voter = voter};
}

static void add_spares(struct paxos *paxos)
{
    for (size_t i = 0; i < paxos->config.spares.count; i++)
        add_peer(paxos, paxos->config.spares.node[i], false);
}

static void make_peers(struct paxos *paxos)
{
    paxos->peer_count = 0;
    for (size_t i = 0; i < paxos->members.count; i++)
        add_peer(paxos, paxos->members.node[i], true);
    add_spares(paxos);
}

// Voters keep their indexes, because replies are counted by index. Every remaining peer keeps its
// state.
void paxos__set_spares(struct paxos *paxos, const struct paxos_spares *spares)
{
    struct peer before[PEERS_MAX];
    size_t count = paxos->peer_count;

    for (size_t i = 0; i < count; i++)
        before[i] = paxos->peers[i];
    paxos->config.spares = *spares;
    make_peers(paxos);
    for (size_t i = 0; i < count; i++) {
        struct peer *peer = paxos__peer(paxos, before[i].node);
        if (peer != NULL)
            *peer = before[i];
    }
    paxos__forget_reads(paxos);
    paxos__election_peers(paxos);
}

// Former voters stay peers, because they may not know yet that their epoch has ended.
static void keep_as_spares(struct paxos *paxos, const struct paxos_members *members)
{
    struct paxos_spares *spares = &paxos->config.spares;

    for (size_t i = 0; i < members->count && spares->count < PAXOS_NODES_MAX; i++) {
        size_t at = 0;
        while (at < spares->count && spares->node[at] != members->node[i])
            at++;
        if (at == spares->count)
            spares->node[spares->count++] = members->node[i];
    }
}

// ---- From one epoch to the next -----------------------------------------------------------------

void paxos__begin_epoch(struct paxos *paxos, const struct paxos_members *members)
{
    keep_as_spares(paxos, &paxos->members);
    paxos->members = *members;
    paxos->next = (struct paxos_members){0};
    paxos->quorum = members->count / 2 + 1u;
    paxos->acceptor.log_ballot = paxos->durable.log_ballot = (struct ballot){0};
    make_peers(paxos);
}

// Outstanding journal writes carry a log_ballot of the old epoch, which must not count in the new
// one.
static void forget_log_ballots(struct paxos *paxos)
{
    for (uint64_t i = paxos->durable.done + 1; i <= paxos->durable.issued; i++)
        paxos->durable.notes[i % PERSISTS_MAX].log_ballot = (struct ballot){0};
}

static void enter(struct paxos *paxos, const struct paxos_members *members)
{
    bool led = paxos->role == PAXOS_LEADER;

    ASSERT(members->count > 0 && members->count <= PAXOS_VOTERS_MAX);
    ASSERT(members->epoch > paxos->members.epoch); // or a claim could count in two epochs
    paxos__step_down(paxos);
    paxos__fail_reads(paxos);
    paxos->leader = 0;
    paxos->own = paxos->acceptor.dropped_ballot = (struct ballot){0};
    paxos->teaching.by = 0;
    paxos->teaching.until_us = 0;
    paxos__begin_epoch(paxos, members);
    forget_log_ballots(paxos);
    paxos__election_anew(paxos, led);
}

void paxos__follow_epoch(struct paxos *paxos)
{
    if (paxos__is_sealed(paxos) && paxos->decided == paxos->log.last) {
        struct paxos_members next = paxos->next;
        ASSERT(next.epoch == paxos->members.epoch + 1); // a skipped epoch would skip entries
        enter(paxos, &next);
    }
}

void paxos__jump_to_epoch(struct paxos *paxos, const struct paxos_members *members)
{
    if (members->epoch > paxos->members.epoch)
        enter(paxos, members);
}

// The new voters must be computed from the state directly before the entry, with nothing in flight.
void paxos__change(struct paxos *paxos, const struct paxos_change *change)
{
    paxos->step.output->refused = true;
    if (paxos_room(paxos) == 0 || paxos->log.last != change->slot ||
        paxos->execution.done != change->slot || change->members.count == 0)
        return;
    struct blob *value = paxos_members_value(&change->members);
    paxos__append_own(paxos, ENTRY_MEMBERS, value);
    blob_unref(value);
    paxos->step.output->refused = false;
    paxos->step.output->proposed = paxos->log.last;
    paxos__send_to_synced(paxos);
}

// ---- Catch-up between epochs --------------------------------------------------------------------

// All nodes would send the same entries, so another node is asked only if the current one has sent
// none for a long time.
static bool may_ask(const struct paxos *paxos, uint16_t node)
{
    const struct teaching *teaching = &paxos->teaching;

    if (node == teaching->by)
        return paxos->step.now_us >= teaching->asked_us + paxos->config.retransmit_us;
    return teaching->by == 0 ||
           paxos->step.now_us >=
               teaching->taught_us + TEACHER_PATIENCE * paxos->config.retransmit_us;
}

static void wait_to_be_taught(struct paxos *paxos)
{
    paxos->teaching.until_us = paxos->step.now_us + TEACHER_PATIENCE * paxos->config.retransmit_us;
}

// Steps down and asks `node` for the missing entries, because this epoch is already over. If none
// arrive within the timeout, this node may lead again, so that the old epoch can elect a leader
// that finds out what was decided.
static void ask_to_be_taught(struct paxos *paxos, uint16_t node)
{
    struct teaching *teaching = &paxos->teaching;

    if (teaching->until_us == 0)
        wait_to_be_taught(paxos);
    if (paxos->step.now_us < teaching->until_us)
        paxos__step_down(paxos);
    if (!may_ask(paxos, node))
        return;
    if (node != teaching->by)
        teaching->taught_us = paxos->step.now_us;
    teaching->by = node;
    teaching->asked_us = paxos->step.now_us;
    paxos__request_prepare(paxos, node);
}

void paxos__taught_by(struct paxos *paxos, uint16_t node)
{
    if (node != paxos->teaching.by)
        return;
    paxos->teaching.taught_us = paxos->step.now_us;
    wait_to_be_taught(paxos);
}

// Returns the record of `node`, or else the record that expired first.
static struct lesson *lesson_of(struct paxos *paxos, uint16_t node)
{
    struct lesson *oldest = &paxos->teaching.given[0];

    for (size_t i = 0; i < PEERS_MAX; i++) {
        struct lesson *lesson = &paxos->teaching.given[i];
        if (lesson->node == node)
            return lesson;
        if (lesson->until_us < oldest->until_us)
            oldest = lesson;
    }
    return oldest;
}

void paxos__teach_anew(struct paxos *paxos, uint16_t node)
{
    struct lesson *lesson = lesson_of(paxos, node);

    if (lesson->node == node)
        *lesson = (struct lesson){0};
    if (paxos->teaching.by == node)
        paxos->teaching.by = 0;
}

// A node that asks again from the same slot has no room, or has not received the entries yet. That
// takes long on a saturated link, and resending would make it slower.
static void teach(struct paxos *paxos, const struct paxos_message *message)
{
    struct lesson *lesson = lesson_of(paxos, message->from);

    if (lesson->node == message->from && lesson->boot == message->boot &&
        lesson->after == message->decided && paxos->step.now_us < lesson->until_us)
        return;
    size_t bytes = paxos__teach(paxos, message->from, message->decided);
    *lesson = (struct lesson){.node = message->from,
                              .boot = message->boot,
                              .after = message->decided,
                              .until_us = paxos->step.now_us + paxos->config.retransmit_us +
                                          bytes / PAXOS_BYTES_PER_US};
}

void paxos__on_other_epoch(struct paxos *paxos, const struct paxos_message *message)
{
    if (message->epoch > paxos->members.epoch)
        ask_to_be_taught(paxos, message->from);
    else if (message->type == MESSAGE_PREPARE_REQUEST && message->decided < paxos->decided)
        teach(paxos, message);
    else if (message->type == MESSAGE_HEARTBEAT || message->type == MESSAGE_PREPARE_REQUEST)
        paxos__greet(paxos, message->from);
}
