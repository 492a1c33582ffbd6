// SPDX-License-Identifier: Apache-2.0
// Linearizable reads (ReadIndex). The leader notes its decided slot, confirms in one round that it
// still leads, and replies with that slot. A node may serve the read once it has executed the slot.
// A round serves only reads that arrived before it began, at most PAXOS_READS_OUT_MAX of them.
// Correctness does not depend on clocks.
//
// The slot is at least that of the ballot's first entry, because only that entry covers all earlier
// decisions.
#include "base/assert.h"
#include "paxos/core.h"

static void answer_own(struct paxos *paxos, uint64_t number, paxos_slot slot)
{
    struct paxos_output *output = paxos->step.output;

    if (output->read_count == PAXOS_READS_OUT_MAX)
        return;
    output->reads[output->read_count++] =
        (struct paxos_read_answer){.read = number, .slot = slot, .failed = slot == 0};
}

static void answer(struct paxos *paxos, const struct read *read)
{
    if (read->node == paxos->config.node) {
        answer_own(paxos, read->number, read->slot);
        return;
    }
    struct paxos_message *message =
        paxos__message(paxos, read->node, MESSAGE_READ_REPLY, (struct ballot){0});
    if (message == NULL)
        return;
    message->round = read->number;
    message->slot = read->slot;
}

static void send_check(struct paxos *paxos)
{
    paxos->reads.asked_us = paxos->step.now_us;
    for (size_t i = 0; i < paxos->peer_count; i++) {
        if (!paxos->peers[i].voter || (paxos->reads.acks >> i & 1) != 0)
            continue;
        struct paxos_message *message =
            paxos__message(paxos, paxos->peers[i].node, MESSAGE_READ_CHECK, paxos->own);
        if (message != NULL)
            message->round = paxos->reads.round;
    }
}

static void finish_check(struct paxos *paxos)
{
    for (size_t i = 0; i < paxos->reads.covered; i++)
        answer(paxos, &paxos->reads.waiting[i]);
    paxos->reads.count -= paxos->reads.covered;
    for (size_t i = 0; i < paxos->reads.count; i++)
        paxos->reads.waiting[i] = paxos->reads.waiting[paxos->reads.covered + i];
    paxos->reads.covered = 0;
    paxos->reads.checking = false;
}

static bool check_complete(const struct paxos *paxos)
{
    return 1 + (size_t)__builtin_popcount(paxos->reads.acks) >= paxos->quorum;
}

static void start_check(struct paxos *paxos)
{
    if (paxos->reads.checking || paxos->reads.count == 0)
        return;
    ASSERT(paxos->role == PAXOS_LEADER);
    ASSERT(paxos->leadership.start_slot != 0);
    paxos->reads.checking = true;
    paxos->reads.began_us = paxos->step.now_us;
    paxos->reads.round++;
    paxos->reads.acks = 0;
    paxos->reads.covered =
        paxos->reads.count < PAXOS_READS_OUT_MAX ? paxos->reads.count : PAXOS_READS_OUT_MAX;
    if (check_complete(paxos))
        finish_check(paxos);
    else
        send_check(paxos);
}

// Returns where to store a request of `node`. It replaces a request of the same node that waits for
// the next round, because one answer serves both. Repeated requests therefore displace no other
// node.
static struct read *waiting_read_for(struct paxos *paxos, uint16_t node)
{
    size_t at = paxos->reads.covered;

    while (at < paxos->reads.count && paxos->reads.waiting[at].node != node)
        at++;
    ASSERT(at < READS_MAX);
    if (at == paxos->reads.count)
        paxos->reads.waiting[paxos->reads.count++] = (struct read){.node = node};
    return &paxos->reads.waiting[at];
}

static bool add(struct paxos *paxos, uint16_t node, uint64_t number)
{
    paxos_slot slot = paxos->decided > paxos->leadership.start_slot ? paxos->decided
                                                                    : paxos->leadership.start_slot;

    if (paxos->leadership.start_slot == 0)
        return false;
    struct read *read = waiting_read_for(paxos, node);
    if (read->number < number)
        *read = (struct read){.node = node, .number = number, .slot = slot};
    start_check(paxos);
    return true;
}

void paxos__read(struct paxos *paxos)
{
    uint64_t number = paxos->reads.number + 1;

    if (paxos->role == PAXOS_LEADER) {
        paxos->step.output->read = paxos->reads.number = number;
        if (!add(paxos, paxos->config.node, number))
            answer_own(paxos, number, 0);
        return;
    }
    if (paxos->leader == 0 || paxos->leader == paxos->config.node)
        return;
    struct paxos_message *message =
        paxos__message(paxos, paxos->leader, MESSAGE_READ_REQUEST, (struct ballot){0});
    if (message == NULL)
        return;
    paxos->step.output->read = paxos->reads.number = number;
    message->round = number;
}

void paxos__on_read_request(struct paxos *paxos, const struct paxos_message *message)
{
    if (paxos->role == PAXOS_LEADER)
        add(paxos, message->from, message->round);
}

void paxos__on_read_reply(struct paxos *paxos, const struct paxos_message *message)
{
    if (message->round <= paxos->reads.number)
        answer_own(paxos, message->round, message->slot);
}

void paxos__on_read_check(struct paxos *paxos, const struct paxos_message *message)
{
    struct paxos_message *reply =
        paxos__message(paxos, message->from, MESSAGE_READ_ACK, message->ballot);

    if (reply == NULL)
        return;
    reply->round = message->round;
    reply->promised = paxos->acceptor.promised;
}

void paxos__on_read_ack(struct paxos *paxos, const struct paxos_message *message)
{
    const struct peer *peer = paxos__peer(paxos, message->from);

    if (paxos->role != PAXOS_LEADER || !ballot_equal(message->ballot, paxos->own) ||
        !paxos->reads.checking || message->round != paxos->reads.round || !peer->voter)
        return;
    if (ballot_less(paxos->own, message->promised)) {
        paxos__preempted(paxos, message->promised);
        return;
    }
    paxos->reads.acks |= 1u << (peer - paxos->peers);
    if (!check_complete(paxos))
        return;
    finish_check(paxos);
    start_check(paxos);
}

// This node's reads fail, and the driver asks the next leader under new numbers. Other nodes get no
// answer to their reads, and ask again.
void paxos__fail_reads(struct paxos *paxos)
{
    paxos->reads.count = paxos->reads.covered = 0;
    paxos->reads.checking = false;
    paxos->step.output->reads_failed = paxos->reads.number;
}

void paxos__forget_reads(struct paxos *paxos)
{
    struct reads *reads = &paxos->reads;
    size_t kept = 0, covered = 0;

    for (size_t i = 0; i < reads->count; i++) {
        uint16_t node = reads->waiting[i].node;
        if (node != paxos->config.node && paxos__peer(paxos, node) == NULL)
            continue;
        covered += i < reads->covered;
        reads->waiting[kept++] = reads->waiting[i];
    }
    reads->count = kept;
    reads->covered = covered;
}

void paxos__reads_tick(struct paxos *paxos)
{
    if (paxos->role == PAXOS_LEADER && paxos->reads.checking &&
        paxos->step.now_us >= paxos->reads.asked_us + paxos->config.retransmit_us)
        send_check(paxos);
}
