// SPDX-License-Identifier: Apache-2.0
// The members of the cluster as this node knows them, and the commands that make somebody one: the leader enters
// the founders, any node enters a disk that asks to be let in.
#pragma once

#include "edge/submission.h"
#include "server/members/peer_list.h"
#include "storage/state/live.h"
#include "storage/state/members.h"

struct live;
struct registrar;

// Who asks to be let in, or has moved.
struct joiner {
    uint8_t incarnation[16]; // zero: a member that has moved
    uint16_t wish;           // the number that it would like, 0: any; of who has moved its own
    const char *address;
};

struct registrar_ports {
    void *context;
    void (*submit)(void *context, struct submission *submission);
    bool (*leads)(void *context);
};

// The founders are those of the identity, at the addresses of the list; this node is at `self`, or nowhere if that
// has no port. They are read by this call alone.
struct registrar *registrar_new(const struct identity *identity, const struct peer_list *list,
                                const struct host_port *self, const struct registrar_ports *ports);
// Requires that everything it has submitted was answered. NULL is allowed.
void registrar_free(struct registrar *registrar);
// The rows may have changed: reads them. Thread: apply, or before there is one.
void registrar_read(struct registrar *registrar, struct live *live);
// What was read last; until the founders are entered, they are told all the same. Thread: any.
void registrar_members(struct registrar *registrar, struct members *members);
// To be called a few times a second, by one thread, and of effect where this node leads: enters the founders, if it was
// not done, and the new address of a member that has moved.
// moved: another member that is not where its row says, or NULL.
void registrar_tick(struct registrar *registrar, const struct joiner *moved);
// Proposes that it becomes a member, and returns at once. The rows tell what has come of it. Harmless to repeat,
// and to be repeated while it asks. Thread: any.
void registrar_join(struct registrar *registrar, const struct joiner *joiner);
// Likewise that a spare leaves for good.
void registrar_dismiss(struct registrar *registrar, uint16_t node);
