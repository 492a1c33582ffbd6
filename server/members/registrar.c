// SPDX-License-Identifier: Apache-2.0
// The results of the commands are ignored: a lost command is proposed again.
#include "server/members/registrar.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"
#include "server/fatal.h"
#include "storage/durable/identity.h"
#include "storage/state/live.h"

enum { COMMAND_TIMEOUT_NS = 1000000000 };

struct registrar {
    struct registrar_ports ports;
    struct members founders;
    struct paxos_members first_voters; // the initial members, including those that have left
    uint16_t node;                     // this node
    char address[MEMBER_ADDRESS_MAX];  // empty: other nodes cannot reach it
    pthread_mutex_t lock;              // protects `members`
    struct members members;
    atomic_size_t in_flight;
};

struct member_command {
    struct registrar *registrar;
    struct submission submission;
};

static void note_founders(struct registrar *registrar, const struct identity *identity,
                          const struct peer_list *list)
{
    struct members *founders = &registrar->founders;

    for (size_t i = 0; i < identity->member_count; i++) {
        const struct cluster_member *member = &identity->members[i];
        if (!identity_is_founder(identity, member->node))
            continue;
        const struct peer_entry *entry = peer_list_find(list, member->node);
        struct member *row = &founders->row[founders->count++];
        *row = (struct member){.node = member->node, .role = MEMBER_VOTER};
        memcpy(row->incarnation, member->incarnation, sizeof row->incarnation);
        if (member->node == registrar->node)
            memcpy(row->address, registrar->address, sizeof row->address);
        else if (entry != NULL)
            peer_entry_text(entry, row->address);
    }
}

struct registrar *registrar_new(const struct identity *identity, const struct peer_list *list,
                                const struct host_port *self, const struct registrar_ports *ports)
{
    struct registrar *registrar = memory_zalloc(sizeof *registrar);

    registrar->ports = *ports;
    registrar->node = identity->node;
    registrar->first_voters = identity_founders(identity);
    if (self->port != 0)
        host_port_text(self->host, self->port, registrar->address);
    note_founders(registrar, identity, list);
    ASSERT(pthread_mutex_init(&registrar->lock, NULL) == 0);
    return registrar;
}

void registrar_free(struct registrar *registrar)
{
    if (registrar == NULL)
        return;
    ASSERT(atomic_load(&registrar->in_flight) == 0);
    pthread_mutex_destroy(&registrar->lock);
    free(registrar);
}

// ---- Reading the members -----------------------------------------------------------------------

void registrar_read(struct registrar *registrar, struct live *live)
{
    struct live_view view;
    struct members members;
    enum error error = live_acquire(live, &view);

    if (error == ERROR_OK) {
        error = view_members(view.view, &members);
        live_release(live, &view);
    }
    if (error != ERROR_OK)
        fatal_exit("the members could not be read from the database", error);
    pthread_mutex_lock(&registrar->lock);
    registrar->members = members;
    pthread_mutex_unlock(&registrar->lock);
}

void registrar_members(struct registrar *registrar, struct members *members)
{
    pthread_mutex_lock(&registrar->lock);
    *members = registrar->members.count > 0 ? registrar->members : registrar->founders;
    pthread_mutex_unlock(&registrar->lock);
}

static bool is_founded(struct registrar *registrar)
{
    pthread_mutex_lock(&registrar->lock);
    bool founded = registrar->members.count > 0;
    pthread_mutex_unlock(&registrar->lock);
    return founded;
}

// ---- Commands ----------------------------------------------------------------------------------

static void answered(struct submission *submission, enum error error, struct blob *result)
{
    struct member_command *member_command =
        CONTAINER_OF(submission, struct member_command, submission);

    (void)error;
    blob_unref(result);
    blob_unref(submission->command);
    atomic_fetch_sub(&member_command->registrar->in_flight, 1);
    free(member_command);
}

static void submit(struct registrar *registrar, struct blob *command)
{
    struct member_command *member_command = memory_zalloc(sizeof *member_command);

    member_command->registrar = registrar;
    member_command->submission.command = command;
    member_command->submission.deadline_ns = clock_monotonic_ns() + COMMAND_TIMEOUT_NS;
    member_command->submission.complete = answered;
    atomic_fetch_add(&registrar->in_flight, 1);
    registrar->ports.submit(registrar->ports.context, &member_command->submission);
}

// Registers all initial members in one command, so that a joining node never sees only some of
// them.
static void enter_founders(struct registrar *registrar)
{
    const struct members *founders = &registrar->founders;
    struct command command = {.multi = true, .op_count = (uint32_t)founders->count};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    for (size_t i = 0; i < founders->count; i++) {
        const struct member *row = &founders->row[i];
        struct op op = {.type = OP_MEMBER_FOUND,
                        .member = {.node = row->node,
                                   .incarnation = row->incarnation,
                                   .address = row->address,
                                   .address_length = strlen(row->address)}};
        command_encode_op(&encoded, &op);
    }
    submit(registrar, blob_copy(encoded.data, encoded.length));
    buffer_deinit(&encoded);
}

// Returns the number to propose for a new node, or 0 to let the state choose.
static uint16_t unused_number(const struct registrar *registrar, const struct members *members,
                              const struct joiner *joiner)
{
    static const uint8_t none[sizeof joiner->incarnation];

    if (members->last < MEMBER_NUMBER_MAX || members->format < FORMAT_19 ||
        memcmp(joiner->incarnation, none, sizeof none) == 0)
        return 0;
    return members_unused(members, &registrar->first_voters);
}

void registrar_join(struct registrar *registrar, const struct joiner *joiner)
{
    struct members members;

    registrar_members(registrar, &members);
    uint16_t unused = unused_number(registrar, &members, joiner);
    struct op op = {.type = OP_MEMBER_JOIN,
                    .member = {.node = unused != 0 ? unused : joiner->wish,
                               .wish = unused != 0 ? JOIN_UNUSED_NUMBER : 0,
                               .incarnation = joiner->incarnation,
                               .departures = members.departures,
                               .address = joiner->address,
                               .address_length = strlen(joiner->address)}};
    submit(registrar, submission_encode(&op));
}

void registrar_dismiss(struct registrar *registrar, uint16_t node)
{
    struct op op = {.type = OP_MEMBER_GONE, .member = {.node = node, .address = ""}};

    submit(registrar, submission_encode(&op));
}

static bool has_moved(struct registrar *registrar)
{
    struct members members;

    registrar_members(registrar, &members);
    const struct member *own = members_find(&members, registrar->node);
    return own != NULL && registrar->address[0] != '\0' &&
           strcmp(own->address, registrar->address) != 0;
}

void registrar_tick(struct registrar *registrar, const struct joiner *moved)
{
    const struct joiner self = {.wish = registrar->node, .address = registrar->address};

    if (atomic_load(&registrar->in_flight) != 0 ||
        !registrar->ports.leads(registrar->ports.context))
        return;
    if (!is_founded(registrar))
        enter_founders(registrar);
    else if (has_moved(registrar))
        registrar_join(registrar, &self);
    else if (moved != NULL)
        registrar_join(registrar, moved);
}
