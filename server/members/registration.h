// SPDX-License-Identifier: Apache-2.0
// Member registration: the members of the cluster as this node knows them, and the commands that
// add them. The leader registers the initial members; any node registers a new node that asks to
// join.
#pragma once

#include "edge/submission.h"
#include "server/config/peer_list.h"
#include "storage/view/live.h"
#include "storage/state/members.h"

struct live;
struct registration;

// A node that asks to join, or a member whose address has changed.
struct joiner {
    uint8_t incarnation[16]; // zero for a member that has moved
    uint16_t wish;           // requested number, 0 for any; if it has moved, its own
    const char *address;
};

struct registration_ports {
    void *context;
    void (*submit)(void *context, struct submission *submission);
    bool (*leads)(void *context);
};

// Takes the initial members from `identity` and their addresses from `list`. `self` is this node's
// address, with port 0 if it has none. These three are read only during the call.
struct registration *registration_new(const struct identity *identity, const struct peer_list *list,
                                      const struct host_port *self,
                                      const struct registration_ports *ports);
// Requires that all submitted commands have completed. NULL is allowed.
void registration_free(struct registration *registration);
// Rereads the member rows. Thread: apply, or any before that thread starts.
void registration_read(struct registration *registration, struct live *live);
// Copies the rows that were read last. Until the initial members are registered, it returns them
// instead. Thread: any.
void registration_members(struct registration *registration, struct members *members);
// On the leader, registers the initial members if that is not done yet, or the new address of a
// member that has moved. Does nothing on other nodes. `moved`: another member whose address differs
// from its row, or NULL. Call it a few times a second, from one thread.
void registration_tick(struct registration *registration, const struct joiner *moved);
// Proposes the node as a member and returns without waiting. The result appears in the member rows.
// Idempotent: repeat it while the node asks to join. Thread: any.
void registration_join(struct registration *registration, const struct joiner *joiner);
// Proposes, in the same way, that the spare `node` is removed permanently.
void registration_dismiss(struct registration *registration, uint16_t node);
