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

enum { CATCHUP_TIMEOUT_FACTOR = 10 }; // times reply_us

bool paxos__is_sealed(const struct paxos *paxos)
{
    return paxos->next.epoch != 0;
}

bool paxos__is_voter(const struct paxos *paxos)
{
    return paxos_members_contain(&paxos->members, paxos->config.node);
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

// Sets the peers. Those that remain keep their round trips, or with `whole` their whole state.
static void make_peers(struct paxos *paxos, bool whole)
{
    struct peer before[PEERS_MAX];
    size_t count = paxos->peer_count;

    for (size_t i = 0; i < count; i++)
        before[i] = paxos->peers[i];
    paxos->peer_count = 0;
    for (size_t i = 0; i < paxos->members.count; i++)
        add_peer(paxos, paxos->members.node[i], true);
    add_spares(paxos);
    for (size_t i = 0; i < count; i++) {
        struct peer *peer = paxos__peer(paxos, before[i].node);
        if (peer != NULL && whole)
            *peer = before[i];
        else if (peer != NULL)
            peer->trip = before[i].trip;
    }
}

// Voters keep their indexes, because replies are counted by index.
void paxos__set_spares(struct paxos *paxos, const struct paxos_spares *spares)
{
    paxos->config.spares = *spares;
    make_peers(paxos, true);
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
    make_peers(paxos, false);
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
    paxos->epoch_catchup.by = 0;
    paxos->epoch_catchup.until_us = 0;
    paxos__begin_epoch(paxos, members);
    forget_log_ballots(paxos);
    paxos__election_restart(paxos, led);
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

// Returns after how long a request for entries, or its reply, may be lost.
static uint64_t reply_us(const struct paxos *paxos)
{
    return paxos->config.retransmit_us + paxos->election.wait_us;
}

// All nodes would send the same entries, so another node is asked only if the current one has sent
// none for a long time.
static bool may_ask(const struct paxos *paxos, uint16_t node)
{
    const struct epoch_catchup *epoch_catchup = &paxos->epoch_catchup;

    if (node == epoch_catchup->by)
        return paxos->step.now_us >= epoch_catchup->asked_us + paxos->config.retransmit_us;
    return epoch_catchup->by == 0 ||
           paxos->step.now_us >=
               epoch_catchup->received_us + CATCHUP_TIMEOUT_FACTOR * reply_us(paxos);
}

static void restart_catchup_timeout(struct paxos *paxos)
{
    paxos->epoch_catchup.until_us = paxos->step.now_us + CATCHUP_TIMEOUT_FACTOR * reply_us(paxos);
}

// Steps down and asks `node` for the missing entries, because this epoch is already over. If none
// arrive within the timeout, this node may lead again, so that the old epoch can elect a leader
// that finds out what was decided. An unhealthy leader steps down even then: it would refuse a
// checkpoint, and no node may be left in its epoch to replace it.
static void request_missing(struct paxos *paxos, uint16_t node)
{
    struct epoch_catchup *epoch_catchup = &paxos->epoch_catchup;

    if (epoch_catchup->until_us == 0)
        restart_catchup_timeout(paxos);
    if (paxos->step.now_us < epoch_catchup->until_us ||
        (paxos->role == PAXOS_LEADER && !paxos->election.accepts_leader))
        paxos__step_down(paxos);
    if (!may_ask(paxos, node))
        return;
    if (node != epoch_catchup->by)
        epoch_catchup->received_us = paxos->step.now_us;
    epoch_catchup->by = node;
    epoch_catchup->asked_us = paxos->step.now_us;
    paxos__request_prepare(paxos, node);
}

void paxos__on_missing_received(struct paxos *paxos, uint16_t node)
{
    if (node != paxos->epoch_catchup.by)
        return;
    paxos->epoch_catchup.received_us = paxos->step.now_us;
    restart_catchup_timeout(paxos);
}

// Returns the record of `node`, or else the record that expired first.
static struct catchup_send *catchup_send_of(struct paxos *paxos, uint16_t node)
{
    struct catchup_send *oldest = &paxos->epoch_catchup.given[0];

    for (size_t i = 0; i < PEERS_MAX; i++) {
        struct catchup_send *catchup_send = &paxos->epoch_catchup.given[i];
        if (catchup_send->node == node)
            return catchup_send;
        if (catchup_send->until_us < oldest->until_us)
            oldest = catchup_send;
    }
    return oldest;
}

void paxos__reset_catchup(struct paxos *paxos, uint16_t node)
{
    struct catchup_send *catchup_send = catchup_send_of(paxos, node);

    if (catchup_send->node == node)
        *catchup_send = (struct catchup_send){0};
    if (paxos->epoch_catchup.by == node)
        paxos->epoch_catchup.by = 0;
}

// Sends decided entries, unless the same ones may still be in flight. A node that asks again from
// the same slot has no room, or has not received them yet. That takes long on a saturated link, and
// resending would make it slower.
static void send_missing(struct paxos *paxos, const struct paxos_message *message)
{
    struct catchup_send *catchup_send = catchup_send_of(paxos, message->from);

    if (catchup_send->node == message->from && catchup_send->boot == message->boot &&
        catchup_send->after == message->decided && paxos->step.now_us < catchup_send->until_us)
        return;
    size_t bytes = paxos__send_missing(paxos, message->from, message->decided);
    *catchup_send = (struct catchup_send){.node = message->from,
                                          .boot = message->boot,
                                          .after = message->decided,
                                          .until_us = paxos->step.now_us + reply_us(paxos) +
                                                      bytes / PAXOS_BYTES_PER_US};
}

void paxos__on_other_epoch(struct paxos *paxos, const struct paxos_message *message)
{
    if (message->epoch > paxos->members.epoch)
        request_missing(paxos, message->from);
    else if (message->type == MESSAGE_PREPARE_REQUEST && message->decided < paxos->decided)
        send_missing(paxos, message);
    else if (message->type == MESSAGE_HEARTBEAT || message->type == MESSAGE_PREPARE_REQUEST)
        paxos__greet(paxos, message->from);
}
