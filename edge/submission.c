// SPDX-License-Identifier: Apache-2.0
// Helpers for the code that makes submissions or holds waits.
#include "edge/submission.h"

struct blob *submission_encode(const struct op *op)
{
    return submission_encode_as(REQUESTER_NODE, op);
}

struct blob *submission_encode_as(enum requester_kind requester, const struct op *op)
{
    const struct command command = {.op_count = 1, .requester.kind = (uint8_t)requester};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, op);
    struct blob *blob = blob_copy(encoded.data, encoded.length);
    buffer_deinit(&encoded);
    return blob;
}

// A lock entry with a TTL is renewed by setting the value that it has. Clients cannot ask for such
// a command: they send SET only in a multi, or without a fence.
static bool renews_entry(const struct command *command, const struct op *op)
{
    return op->type == OP_SET && !command->multi && command->fence_count > 0 && op->match_count > 0;
}

bool submission_stores_data(const struct submission *submission)
{
    struct command command;
    struct op op;

    if (submission_is_ticket(submission))
        return false;
    if (command_decode(submission->command->data, submission->command->length, &command) !=
        ERROR_OK)
        return true;
    for (uint32_t i = 0; i < command.op_count; i++) {
        command_next_op(&command, &op);
        if (op_entry(op.type)->stores && !renews_entry(&command, &op))
            return true;
    }
    return false;
}

uint64_t submission_client(const struct requester *requester)
{
    if (requester->user != 0)
        return hash64(&requester->user, sizeof requester->user, 0);
    return hash64(requester->address, requester->address_length, 0);
}

struct read_wait read_wait_about(uint64_t id, const struct requester *user, uint64_t actor)
{
    return (struct read_wait){.barrier = true, .ids = {id, actor, user->user, user->token}};
}

struct read_wait read_wait_renewal(uint64_t id, const struct requester *user, uint64_t actor)
{
    struct read_wait wait = read_wait_about(id, user, actor);

    wait.renew = id;
    return wait;
}

void read_waits_complete(struct fifo *waits, enum error error)
{
    struct fifo_link *link;

    while ((link = fifo_pop(waits)) != NULL) {
        struct read_wait *wait = CONTAINER_OF(link, struct read_wait, link);
        wait->complete(wait, error);
    }
}
