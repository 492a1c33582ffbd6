// SPDX-License-Identifier: Apache-2.0
// A LEARN that waits for room: see the header.
#include "server/replication/held_learn.h"

bool held_learn_keep(struct held_learn *held, const struct paxos *paxos,
                     struct paxos_message *message)
{
    if (message->type != MESSAGE_LEARN)
        return false;
    if (held->message.type != MESSAGE_NONE)
        return true;
    if (!paxos_is_early(paxos, message))
        return false;
    held->message = *message;
    *message = (struct paxos_message){0};
    return true;
}

const struct paxos_message *held_learn_due(const struct held_learn *held, const struct paxos *paxos)
{
    if (held->message.type == MESSAGE_NONE || paxos_is_early(paxos, &held->message))
        return NULL;
    return &held->message;
}

void held_learn_drop(struct held_learn *held)
{
    paxos_message_release(&held->message);
    held->message = (struct paxos_message){0};
}
