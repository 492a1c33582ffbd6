// SPDX-License-Identifier: Apache-2.0
// The peer connections of a running node: decides which peers are admitted, and dispatches their
// frames. Thread: the core loop's.
//
// The hello of a peer that has a cluster is accepted only once its boot_count is durable on this
// node. A thread of libuv's pool writes it, because the core loop must not wait for a disk. That
// thread works on a copy of the identity, because the core loop continues to read the original.
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/log.h"
#include "base/memory.h"
#include "server/host/fatal.h"
#include "server/replication/forward.h"
#include "server/members/bootstrap_rules.h"
#include "server/members/joining.h"
#include "server/members/addresses.h"
#include "server/members/last_run.h"
#include "server/node/node_parts.h"
#include "storage/durable/identity.h"

enum { SEEK_MS = 1000 }; // time without a connection before a member's other addresses are tried

// A pending update of the identity file: the boot_count from a hello, or a new list of members.
struct identity_update {
    struct fifo_link link;
    uint64_t token;
    struct node_met met;
    struct host_port address; // the address in the hello
    bool follows;             // true: update the members; false: a hello
    struct identity *next;    // the copy that is written
    enum error error;
    struct failure failure;
};

struct network {
    struct node *node;
    uv_loop_t *loop;
    uv_timer_t seek;
    struct network_settings settings;
    struct members members; // from the member rows; if empty, only the initial members exist
    struct members noted;   // the rows that the identity reflects
    struct addresses_known addresses;
    struct identity *identity;
    bool closed;
    bool is_writing; // `work` is running for the first of `identity_updates`
    struct fifo identity_updates;
    uv_work_t work;
    uint16_t new_nodes[PAXOS_NODES_MAX]; // new nodes that wait for our bootstrap record; 0: unused
    // Each peer's last run, indexed by node number modulo the size.
    struct last_run known[PAXOS_NODES_MAX];
};

// ---- Accepting peers ----------------------------------------------------------------------------

static void write_next_update(struct network *network);

static void note(uv_work_t *work)
{
    struct network *network = work->data;
    struct identity_update *first =
        CONTAINER_OF(network->identity_updates.head, struct identity_update, link);

    first->error =
        first->follows
            ? identity_note_members(network->node->disk, first->next, &first->failure)
            : identity_meet(network->node->disk, first->next, &first->met, &first->failure);
}

static void dial_members(struct network *network)
{
    struct network_addresses addresses;
    struct peers_settings settings =
        network_peers(&network->settings, network->identity, &addresses);

    peers_set(network->node->peers, settings.others, settings.other_count);
}

// Closes the connections of members that have left, because `next` may give their numbers to new
// members.
static void drop_former(struct network *network, const struct identity *next)
{
    struct identity *identity = network->identity;
    size_t count = 0;

    for (size_t i = 0; i < identity->member_count; i++) {
        const struct cluster_member *known = &identity->members[i];
        const struct cluster_member *now = identity_member(next, known->node);
        if (now != NULL &&
            memcmp(now->incarnation, known->incarnation, sizeof now->incarnation) == 0)
            identity->members[count++] = *known;
    }
    identity->member_count = count;
    dial_members(network);
}

// Call it after drop_former, so that a member with a reused number counts as new.
static void audit_new_members(struct network *network, const struct identity *next)
{
    char address[HOST_PORT_MAX];

    for (size_t i = 0; i < next->member_count; i++) {
        const struct cluster_member *member = &next->members[i];
        if (identity_member(network->identity, member->node) != NULL)
            continue;
        host_port_text(member->address.host, member->address.port, address);
        audit_note_member(&network->node->frontend->audit, member->node, address);
    }
}

// Adopts the members of `next`. Former members are dropped first, so frames sent during the change
// go only to members that stay.
static void take_members(struct network *network, const struct identity *next)
{
    struct paxos_spares spares = {.count = next->member_count};

    drop_former(network, next);
    audit_new_members(network, next);
    network->identity->member_count = next->member_count;
    memcpy(network->identity->members, next->members, sizeof next->members);
    dial_members(network);
    node_peers_follow(network->node);
    for (size_t i = 0; i < next->member_count; i++)
        spares.node[i] = next->members[i].node;
    replica_set_spares(network->node->replica, &spares, node_now());
    network->node->core.due = true;
}

static struct last_run *last_run_of(struct network *network, uint16_t node)
{
    return &network->known[node % PAXOS_NODES_MAX];
}

static void accept_peer(struct network *network, const struct identity_update *identity_update)
{
    memcpy(network->identity->members, identity_update->next->members,
           sizeof network->identity->members);
    last_run_note_accepted(last_run_of(network, identity_update->met.node), &identity_update->met);
    if (addresses_note_announced(&network->addresses, network->identity, identity_update->met.node,
                                 &identity_update->address))
        dial_members(network);
    peers_accept(network->node->peers, identity_update->token);
}

// Refuses a hello. The hello of a process that has ended can arrive after that of its successor;
// such a hello gets no reply.
static void refuse_peer(struct network *network, const struct identity_update *identity_update)
{
    const struct node_met *met = &identity_update->met;

    if (!identity_ran_before(met, &last_run_of(network, met->node)->met))
        peers_refuse(network->node->peers, identity_update->token, identity_update->failure.text);
}

static void noted(uv_work_t *work, int status)
{
    struct network *network = work->data;
    struct identity_update *first =
        CONTAINER_OF(fifo_pop(&network->identity_updates), struct identity_update, link);

    ASSERT(status == 0);
    network->is_writing = false;
    if (first->error != ERROR_OK && first->error != ERROR_FOREIGN)
        fatal_exit(
            "the identity file could not be updated with a peer's start or a change of members",
            first->error);
    if (!network->closed && first->follows)
        take_members(network, first->next);
    else if (!network->closed && first->error == ERROR_OK)
        accept_peer(network, first);
    else if (!network->closed)
        refuse_peer(network, first);
    free(first->next);
    free(first);
    write_next_update(network);
}

// Gives `change->next` the members of the rows. Returns whether they differ from the current ones.
static bool prepare(struct network *network, struct identity_update *change)
{
    addresses_follow(change->next, &network->noted, &network->members);
    if (network->noted.count == 0)
        addresses_take_list(change->next, network->settings.list);
    network->noted = network->members;
    // Padding bytes may differ between equal members. That only causes an unnecessary write.
    return change->next->member_count != network->identity->member_count ||
           // NOLINTNEXTLINE(bugprone-suspicious-memory-comparison)
           memcmp(change->next->members, network->identity->members,
                  sizeof change->next->members) != 0;
}

static void write_next_update(struct network *network)
{
    if (network->is_writing || fifo_empty(&network->identity_updates))
        return;
    struct identity_update *first =
        CONTAINER_OF(network->identity_updates.head, struct identity_update, link);
    first->next = memory_alloc(sizeof *first->next);
    *first->next = *network->identity;
    if (first->follows && !prepare(network, first)) {
        fifo_pop(&network->identity_updates);
        free(first->next);
        free(first);
        write_next_update(network);
        return;
    }
    network->is_writing = true;
    network->work.data = network;
    int failed = uv_queue_work(network->loop, &network->work, note, noted);
    ASSERT(failed == 0);
}

static void queue_hello(struct network *network, uint64_t token, const struct hello *hello)
{
    struct identity_update *identity_update = memory_zalloc(sizeof *identity_update);

    identity_update->token = token;
    identity_update->met =
        (struct node_met){.node = hello->node, .boot = hello->boot, .runs = hello->runs};
    memcpy(identity_update->met.incarnation, hello->incarnation, sizeof hello->incarnation);
    identity_update->address = hello->address;
    fifo_push(&network->identity_updates, &identity_update->link);
    write_next_update(network);
}

// Returns the node's element of `new_nodes`, or NULL if it does not wait for our bootstrap record.
static uint16_t *find_new_node(struct network *network, uint16_t node)
{
    for (size_t i = 0; i < PAXOS_NODES_MAX; i++) {
        if (network->new_nodes[i] == node)
            return &network->new_nodes[i];
    }
    return NULL;
}

static void mark_new_node(struct network *network, uint16_t node, bool is_new)
{
    uint16_t *element = find_new_node(network, node);

    if (element != NULL && !is_new)
        *element = 0;
    if (element != NULL || !is_new)
        return;
    element = find_new_node(network, 0);
    // If full, overwrite: entries of former members may remain.
    *(element != NULL ? element : network->new_nodes) = node;
}

static void on_hello(void *context, uint64_t token, const struct hello *hello)
{
    struct network *network = context;
    struct failure why = {0};
    enum bootstrap_verdict verdict =
        bootstrap_judge(network->identity, network->settings.list, hello, &why);

    if (verdict == BOOTSTRAP_REFUSE ||
        (verdict == BOOTSTRAP_ACCEPT &&
         joining_require_member(&network->members, hello, &why) != ERROR_OK) ||
        last_run_refuses(last_run_of(network, hello->node), hello, &why)) {
        peers_refuse(network->node->peers, token, why.text);
        return;
    }
    if (verdict == BOOTSTRAP_GIVE && node_rivals_defer(network->node))
        return;
    mark_new_node(network, hello->node, verdict == BOOTSTRAP_GIVE);
    if (verdict == BOOTSTRAP_GIVE)
        peers_accept(network->node->peers, token);
    else
        queue_hello(network, token, hello);
}

// Fills in, for each member row, how long that member has been disconnected and whether it has
// never connected.
static void measure_silence(const struct network *network, struct joining_view *view)
{
    struct peer_state state;

    for (size_t i = 0; i < network->members.count; i++) {
        uint16_t node = network->members.row[i].node;
        const struct cluster_member *member = identity_member(network->identity, node);
        view->silent_ms[i] = node != network->identity->node;
        if (view->silent_ms[i] == 0 || member == NULL)
            continue;
        peers_state(network->node->peers, node, &state);
        view->silent_ms[i] = state.connected ? 0 : 1 + uv_now(network->loop) - state.since_ms;
        view->awaited[i] = member->boot == 0;
    }
}

static bool is_expected(const struct network *network, const struct hello *hello)
{
    return network->settings.proves_members || joining_is_listed(network->settings.list, hello);
}

static bool is_invited(void *context, const struct hello *hello)
{
    const struct network *network = context;
    char address[HOST_PORT_MAX];

    return joining_address(hello, address) &&
           joining_is_invited(&network->members, hello, address, clock_wall_ms());
}

// Handles a hello from a node that is not a known peer. A member that others know but this node
// does not know yet gets no reply; it connects again later.
static void on_unknown_peer(void *context, uint64_t token, const struct hello *hello)
{
    struct network *network = context;
    struct joining_view view = {.identity = network->identity,
                                .members = &network->members,
                                .expected = is_expected(network, hello),
                                .wall_ms = clock_wall_ms()};
    char address[HOST_PORT_MAX];
    struct failure why = {0};

    if (bootstrap_is_armed(hello, network->settings.list))
        return; // it asks for this node's standing, and then joins or says why not
    if (hello_has_no_cluster(hello) && node_rivals_defer(network->node))
        return;
    measure_silence(network, &view);
    enum error error = bootstrap_same_list(network->identity, network->settings.list, hello, &why);
    if (error == ERROR_OK)
        error = joining_judge(&view, hello, &why);
    if (error != ERROR_OK) {
        peers_refuse(network->node->peers, token, why.text);
        return;
    }
    if (!hello_has_no_cluster(hello) || !joining_address(hello, address) ||
        joining_is_admitted(&network->members, hello, address))
        return;
    struct joiner joiner = {.wish = hello->node, .address = address};
    memcpy(joiner.incarnation, hello->incarnation, sizeof joiner.incarnation);
    log_write(LOG_INFO, "a new node asks to join", "address=%s", address);
    registration_join(network->node->registration, &joiner);
}

static void on_up(void *context, uint16_t node, enum peer_channel channel)
{
    struct network *network = context;
    struct buffer frame = {0};
    struct bootstrap_record record;

    if (channel != PEER_CONTROL)
        return;
    if (find_new_node(network, node) == NULL) {
        log_write(LOG_INFO, "peer connected", "peer=%u", (unsigned)node);
        replica_peer_up(network->node->replica, node, node_now());
        network->node->core.due = true;
        return;
    }
    bootstrap_record_of(network->identity, &record);
    if (!bootstrap_set_departures(&record, network->identity, &network->members, node))
        return; // a node with a newer state will send it
    bootstrap_record_encode(&record, &frame);
    peers_send(network->node->peers, node, PEER_CONTROL, frame.data, frame.length);
    peers_flush(network->node->peers);
    buffer_deinit(&frame);
}

// ---- Receiving frames ---------------------------------------------------------------------------

static void take_report(struct network *network, uint16_t from, const void *data, size_t length)
{
    struct report report;

    if (report_decode(data, length, &report) != ERROR_OK)
        return;
    last_run_note_executed(last_run_of(network, from), from, report.applied);
    bind_times_reported(network->node->bind_times, report.applied, clock_monotonic_ns());
    node_peers_take_report(network->node, from, &report);
}

static void on_receive(void *context, uint16_t from, enum peer_channel channel, const void *data,
                       size_t length)
{
    struct network *network = context;
    struct node *node = network->node;

    (void)channel;
    if (length == 0)
        return;
    switch (*(const uint8_t *)data) {
    case FRAME_PAXOS:
    case FRAME_FORWARD:
    case FRAME_WHEN_CHANGED:
    case FRAME_LAST_CHANGED:
        replica_receive(node->replica, from, data, length, node_now());
        node->core.due = true;
        break;
    case FRAME_OFFER:
    case FRAME_WANT:
    case FRAME_RANGE:
        catchup_thread_add(
            node->catchup,
            &(struct catchup_task){.kind = CATCHUP_RECEIVE,
                                   .node = from,
                                   .bulk = node_peers_bulk_link(node, from),
                                   .executed = replica_status(node->replica)->applied,
                                   .length = length},
            data);
        break;
    case FRAME_REPORT:
        take_report(network, from, data, length);
        break;
    case FRAME_TOUCH:
    case FRAME_TOUCHED:
        session_expiry_receive(node->session_expiry, from, data, length);
        node->core.due = node->core.sessions_due = true;
        break;
    default:
        break;
    }
}

static void on_down(void *context, uint16_t node)
{
    struct network *network = context;

    log_write(LOG_WARNING, "peer disconnected",
              "peer=%u action=\"check that it runs, unless it reconnects\"", (unsigned)node);
    replica_peer_down(network->node->replica, node, node_now());
    network->node->core.due = true;
}

// ---- Questions ----------------------------------------------------------------------------------

static void on_standing(void *context, struct standing *own)
{
    const struct network *network = context;

    node_rivals_standing(network->node, own);
}

static void on_answer(void *context, size_t key, const struct standing *standing)
{
    const struct network *network = context;

    node_rivals_answer(network->node, key, standing);
}

// ---- Changes of membership ----------------------------------------------------------------------

// A node without a member row leaves its identity unchanged: either it has left, or its state is
// from before it joined.
void network_follow(struct network *network)
{
    const struct identity *identity = network->identity;

    registration_members(network->node->registration, &network->members);
    const struct member *own = members_of(&network->members, identity->incarnation);
    if (own == NULL || own->node != identity->node)
        return;
    struct identity_update *change = memory_zalloc(sizeof *change);
    change->follows = true;
    fifo_push(&network->identity_updates, &change->link);
    write_next_update(network);
}

static bool is_disconnected_for(const struct network *network, uint16_t node, uint64_t for_ms)
{
    struct peer_state state;

    peers_state(network->node->peers, node, &state);
    return !state.connected && uv_now(network->loop) >= state.since_ms + for_ms;
}

bool network_find_moved(const struct network *network, struct joiner *moved,
                        char address[HOST_PORT_MAX])
{
    const struct identity *identity = network->identity;

    for (size_t i = 0; i < identity->member_count; i++) {
        const struct cluster_member *member = &identity->members[i];
        const struct member *row = members_of(&network->members, member->incarnation);
        const struct host_port said = addresses_announced(&network->addresses, member->node);
        if (row == NULL || said.port == 0 || is_disconnected_for(network, member->node, 0))
            continue;
        host_port_text(said.host, said.port, address);
        if (strcmp(row->address, address) == 0)
            continue;
        *moved = (struct joiner){.wish = member->node, .address = address};
        return true;
    }
    return false;
}

static void on_seek(uv_timer_t *seek)
{
    struct network *network = seek->data;
    struct identity *identity = network->identity;
    bool moved = false;

    for (size_t i = 0; i < identity->member_count && !network->is_writing; i++) {
        uint16_t node = identity->members[i].node;
        if (node != identity->node && is_disconnected_for(network, node, SEEK_MS))
            moved |= addresses_try_next(&network->addresses, identity, node);
    }
    if (moved)
        dial_members(network);
}

// ---- Start and stop -----------------------------------------------------------------------------

enum error network_open(struct node *node, const struct network_settings *settings,
                        struct failure *failure)
{
    uv_loop_t *loop = &node->core.uv;
    struct identity *identity = &node->identity;
    struct network *network = memory_zalloc(sizeof *network);
    const struct peers_ports peers_ports = {.context = network,
                                            .hello = on_hello,
                                            .unknown_peer = on_unknown_peer,
                                            .is_invited = is_invited,
                                            .receive = on_receive,
                                            .up = on_up,
                                            .down = on_down,
                                            .standing = on_standing,
                                            .answer = on_answer};

    *network =
        (struct network){.node = node, .loop = loop, .settings = *settings, .identity = identity};
    struct network_addresses addresses;
    addresses_take_list(identity, settings->list);
    struct peers_settings peers_settings = network_peers(settings, identity, &addresses);
    enum error error = peers_open(loop, &peers_settings, &peers_ports, &node->peers, failure);
    if (error != ERROR_OK) {
        free(network);
        return error;
    }
    network->addresses =
        (struct addresses_known){.rows = &network->members, .list = settings->list};
    uv_timer_init(loop, &network->seek);
    network->seek.data = network;
    uv_timer_start(&network->seek, on_seek, SEEK_MS, SEEK_MS);
    node->network = network;
    return ERROR_OK;
}

void network_close(struct network *network, uint64_t linger_ms)
{
    network->closed = true;
    uv_close((uv_handle_t *)&network->seek, NULL);
    peers_close(network->node->peers, linger_ms);
}

void network_free(struct network *network)
{
    if (network == NULL)
        return;
    ASSERT(fifo_empty(&network->identity_updates));
    peers_free(network->node->peers);
    free(network);
}
