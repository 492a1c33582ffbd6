// SPDX-License-Identifier: Apache-2.0
// The results of the commands are ignored: a lost command is proposed again.
#include "server/members/registration.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"
#include "server/host/fatal.h"
#include "storage/durable/identity.h"
#include "storage/view/live.h"

enum { COMMAND_TIMEOUT_NS = 1000000000 };

struct registration {
    struct registration_ports ports;
    struct members initial_members;
    struct paxos_members first_voters; // the initial members, including those that have left
    uint16_t node;                     // this node
    char address[MEMBER_ADDRESS_MAX];  // empty: other nodes cannot reach it
    pthread_mutex_t lock;              // protects `members`
    struct members members;
    atomic_size_t in_flight;
};

struct member_command {
    struct registration *registration;
    struct submission submission;
};

static void note_initial_members(struct registration *registration, const struct identity *identity,
                                 const struct peer_list *list)
{
    struct members *initial_members = &registration->initial_members;

    for (size_t i = 0; i < identity->member_count; i++) {
        const struct cluster_member *member = &identity->members[i];
        if (!identity_is_initial_member(identity, member->node))
            continue;
        const struct peer_entry *entry = peer_list_find(list, member->node);
        struct member *row = &initial_members->row[initial_members->count++];
        *row = (struct member){.node = member->node, .role = MEMBER_VOTER};
        memcpy(row->incarnation, member->incarnation, sizeof row->incarnation);
        if (member->node == registration->node)
            memcpy(row->address, registration->address, sizeof row->address);
        else if (entry != NULL)
            peer_entry_text(entry, row->address);
    }
}

struct registration *registration_new(const struct identity *identity, const struct peer_list *list,
                                      const struct host_port *self,
                                      const struct registration_ports *ports)
{
    struct registration *registration = memory_zalloc(sizeof *registration);

    registration->ports = *ports;
    registration->node = identity->node;
    registration->first_voters = identity_initial_members(identity);
    if (self->port != 0)
        host_port_text(self->host, self->port, registration->address);
    note_initial_members(registration, identity, list);
    ASSERT(pthread_mutex_init(&registration->lock, NULL) == 0);
    return registration;
}

void registration_free(struct registration *registration)
{
    if (registration == NULL)
        return;
    ASSERT(atomic_load(&registration->in_flight) == 0);
    pthread_mutex_destroy(&registration->lock);
    free(registration);
}

// ---- Reading the members -----------------------------------------------------------------------

void registration_read(struct registration *registration, struct live *live)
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
    pthread_mutex_lock(&registration->lock);
    registration->members = members;
    pthread_mutex_unlock(&registration->lock);
}

void registration_members(struct registration *registration, struct members *members)
{
    pthread_mutex_lock(&registration->lock);
    *members =
        registration->members.count > 0 ? registration->members : registration->initial_members;
    pthread_mutex_unlock(&registration->lock);
}

static bool is_bootstrapped(struct registration *registration)
{
    pthread_mutex_lock(&registration->lock);
    bool bootstrapped = registration->members.count > 0;
    pthread_mutex_unlock(&registration->lock);
    return bootstrapped;
}

// ---- Commands ----------------------------------------------------------------------------------

static void answered(struct submission *submission, enum error error, struct blob *result)
{
    struct member_command *member_command =
        CONTAINER_OF(submission, struct member_command, submission);

    (void)error;
    blob_unref(result);
    blob_unref(submission->command);
    atomic_fetch_sub(&member_command->registration->in_flight, 1);
    free(member_command);
}

static void submit(struct registration *registration, struct blob *command)
{
    struct member_command *member_command = memory_zalloc(sizeof *member_command);

    member_command->registration = registration;
    member_command->submission.command = command;
    member_command->submission.deadline_ns = clock_monotonic_ns() + COMMAND_TIMEOUT_NS;
    member_command->submission.complete = answered;
    atomic_fetch_add(&registration->in_flight, 1);
    registration->ports.submit(registration->ports.context, &member_command->submission);
}

// Registers all initial members in one command, so that a joining node never sees only some of
// them.
static void enter_initial_members(struct registration *registration)
{
    const struct members *initial_members = &registration->initial_members;
    struct command command = {.multi = true, .op_count = (uint32_t)initial_members->count};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    for (size_t i = 0; i < initial_members->count; i++) {
        const struct member *row = &initial_members->row[i];
        struct op op = {.type = OP_MEMBER_BOOTSTRAP,
                        .member = {.node = row->node,
                                   .incarnation = row->incarnation,
                                   .address = row->address,
                                   .address_length = strlen(row->address)}};
        command_encode_op(&encoded, &op);
    }
    submit(registration, blob_copy(encoded.data, encoded.length));
    buffer_deinit(&encoded);
}

// Returns the number to propose for a new node, or 0 to let the state choose.
static uint16_t unused_number(const struct registration *registration,
                              const struct members *members, const struct joiner *joiner)
{
    static const uint8_t none[sizeof joiner->incarnation];

    if (members->last < MEMBER_NUMBER_MAX || memcmp(joiner->incarnation, none, sizeof none) == 0)
        return 0;
    return members_unused(members, &registration->first_voters);
}

void registration_join(struct registration *registration, const struct joiner *joiner)
{
    struct members members;

    // After a restore or a takeover, the other nodes ask before the first tick. Their requests
    // would fail, and they repeat them only after seconds.
    if (!is_bootstrapped(registration) && registration->ports.leads(registration->ports.context))
        enter_initial_members(registration);
    registration_members(registration, &members);
    uint16_t unused = unused_number(registration, &members, joiner);
    struct op op = {.type = OP_MEMBER_JOIN,
                    .member = {.node = unused != 0 ? unused : joiner->wish,
                               .wish = unused != 0 ? JOIN_UNUSED_NUMBER : 0,
                               .incarnation = joiner->incarnation,
                               .departures = members.departures,
                               .address = joiner->address,
                               .address_length = strlen(joiner->address)}};
    submit(registration, submission_encode(&op));
}

void registration_dismiss(struct registration *registration, uint16_t node)
{
    struct op op = {.type = OP_MEMBER_GONE, .member = {.node = node, .address = ""}};

    submit(registration, submission_encode(&op));
}

static bool has_moved(struct registration *registration)
{
    struct members members;

    registration_members(registration, &members);
    const struct member *own = members_find(&members, registration->node);
    return own != NULL && registration->address[0] != '\0' &&
           strcmp(own->address, registration->address) != 0;
}

void registration_tick(struct registration *registration, const struct joiner *moved)
{
    const struct joiner self = {.wish = registration->node, .address = registration->address};

    if (atomic_load(&registration->in_flight) != 0 ||
        !registration->ports.leads(registration->ports.context))
        return;
    if (!is_bootstrapped(registration))
        enter_initial_members(registration);
    else if (has_moved(registration))
        registration_join(registration, &self);
    else if (moved != NULL)
        registration_join(registration, moved);
}
