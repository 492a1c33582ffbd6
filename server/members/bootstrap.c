// SPDX-License-Identifier: Apache-2.0
// The node with the lowest id creates the cluster; the others wait for its bootstrap record. If a
// cluster exists already, a new node asks to join it. That applies to a node that is not in the
// list, and to one whose disk was lost.
#include "server/members/bootstrap.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "server/members/bootstrap_rules.h"
#include "server/members/joining.h"
#include "storage/durable/identity.h"
#include "storage/state/members.h"

enum {
    TICK_MS = 250,
    REPORT_TICKS = 20,
    QUIET_TICKS = 5, // ticks in which an existing cluster reaches one of several nodes
    ALONE_TICKS = 8, // ticks in which it reaches a single node
    STRAY_TICKS = 8, // ticks for which a cluster that dials this node outranks one that admits it
    LINGER_MS = 500,
};

// Another node in the list or, once this node is admitted, a member that knows it.
struct other {
    uint16_t node;
    struct hello hello; // its latest hello; node 0: none yet
};

struct bootstrap {
    const struct bootstrap_settings *settings;
    struct identity *identity;
    struct failure *failure;
    enum error error;
    uv_loop_t uv;
    uv_timer_t timer;
    unsigned ticks;
    struct peers *peers;
    struct hello hello;                      // of this node
    bool cluster_exists;                     // a member of an existing cluster has dialed this node
    bool known;                              // that cluster has admitted this node
    bool cluster_unlisted;                   // none of those members has an address in the list
    struct hello existing_member;            // the latest hello from one of those members
    struct host_port heard[PAXOS_NODES_MAX]; // addresses of those members
    size_t heard_count;
    unsigned offered_tick; // of the first bootstrap record from another cluster; 0: none
    struct other others[PAXOS_VOTERS_MAX];
    size_t other_count;
};

static struct other *other_of(struct bootstrap *bootstrap, uint16_t node)
{
    for (size_t i = 0; i < bootstrap->other_count; i++) {
        if (bootstrap->others[i].node == node)
            return &bootstrap->others[i];
    }
    return NULL;
}

static bool may_create(const struct bootstrap *bootstrap)
{
    return !bootstrap->cluster_exists && bootstrap->settings->only_joins == NULL;
}

// Returns whether this node asks to join a cluster instead of creating one.
static bool joins(const struct bootstrap *bootstrap)
{
    const struct peer_list *list = bootstrap->settings->network.list;

    return !may_create(bootstrap) ||
           (list->count > 0 && peer_list_find(list, bootstrap->identity->node) == NULL);
}

static void finish(struct bootstrap *bootstrap, enum error error)
{
    bootstrap->error = error;
    peers_flush(bootstrap->peers);
    peers_close(bootstrap->peers, LINGER_MS);
    uv_close((uv_handle_t *)&bootstrap->timer, NULL);
}

static enum error store(struct bootstrap *bootstrap, const struct bootstrap_record *record)
{
    struct identity *identity = bootstrap->identity;

    identity->node = bootstrap_record_self(record, identity)->node;
    identity->boot_count += members_first_boot(record->departures);
    enum error error = identity_join(bootstrap->settings->disk, identity, record->cluster,
                                     record->initial_members, record->initial_member_count,
                                     record->members, record->count, bootstrap->failure);
    if (error == ERROR_OK)
        log_write(LOG_INFO,
                  identity_is_initial_member(identity, identity->node)
                      ? "cluster created"
                      : "this node joined the cluster",
                  "members=%zu node=%u", record->count, (unsigned)identity->node);
    return error;
}

// ---- Creating the cluster, on the node with the lowest id ---------------------------------------

static bool is_connected(const struct bootstrap *bootstrap, const struct other *other)
{
    struct peer_state state;

    peers_state(bootstrap->peers, other->node, &state);
    return state.connected;
}

static bool all_are_connected_and_new(const struct bootstrap *bootstrap)
{
    for (size_t i = 0; i < bootstrap->other_count; i++) {
        const struct other *other = &bootstrap->others[i];
        if (!is_connected(bootstrap, other) || other->hello.node == 0 ||
            !hello_has_no_cluster(&other->hello))
            return false;
    }
    return true;
}

// Waits before creating a cluster, because a delay is better than an empty cluster next to the data
// of an older one. That data may be on a member that no listed node knows. The only sign of such a
// member is that it dials its voters.
static bool is_quiet(const struct bootstrap *bootstrap)
{
    return may_create(bootstrap) &&
           bootstrap->ticks >= (bootstrap->other_count > 0 ? QUIET_TICKS : ALONE_TICKS);
}

static void send_to_all(struct bootstrap *bootstrap, const struct bootstrap_record *record)
{
    struct buffer frame = {0};

    bootstrap_record_encode(record, &frame);
    for (size_t i = 0; i < bootstrap->other_count; i++)
        peers_send(bootstrap->peers, bootstrap->others[i].node, PEER_CONTROL, frame.data,
                   frame.length);
    buffer_deinit(&frame);
}

static bool is_first(const struct bootstrap *bootstrap)
{
    const struct peer_list *list = bootstrap->settings->network.list;

    return list->count == 0 || list->entries[0].node == bootstrap->identity->node;
}

static void create_if_complete(struct bootstrap *bootstrap)
{
    struct hello hellos[PAXOS_VOTERS_MAX];
    struct bootstrap_record record;

    if (!is_first(bootstrap) || bootstrap->identity->member_count > 0 || !is_quiet(bootstrap) ||
        !all_are_connected_and_new(bootstrap))
        return;
    for (size_t i = 0; i < bootstrap->other_count; i++)
        hellos[i] = bootstrap->others[i].hello;
    bootstrap_record_make(&bootstrap->hello, hellos, bootstrap->other_count, &record);
    enum error error = store(bootstrap, &record);
    if (error == ERROR_OK)
        send_to_all(bootstrap, &record);
    finish(bootstrap, error);
}

// ---- An existing cluster that dials this node ---------------------------------------------------

static bool is_existing_cluster(const struct bootstrap *bootstrap, const uint8_t *cluster)
{
    return memcmp(cluster, bootstrap->existing_member.cluster,
                  sizeof bootstrap->existing_member.cluster) == 0;
}

// Returns the index of `address` in `heard`, or heard_count if it is not there.
static size_t find_heard(const struct bootstrap *bootstrap, const struct host_port *address)
{
    size_t at = 0;

    while (at < bootstrap->heard_count && (bootstrap->heard[at].port != address->port ||
                                           strcmp(bootstrap->heard[at].host, address->host) != 0))
        at++;
    return at;
}

static void note_existing_member(struct bootstrap *bootstrap, const struct hello *hello)
{
    if (!is_existing_cluster(bootstrap, hello->cluster))
        bootstrap->heard_count = 0;
    bootstrap->existing_member = *hello;
    if (find_heard(bootstrap, &hello->address) == bootstrap->heard_count &&
        bootstrap->heard_count < PAXOS_NODES_MAX)
        bootstrap->heard[bootstrap->heard_count++] = hello->address;
}

// Records that a cluster exists. This node dials the nodes in its list, but the members that dial
// it may be different ones.
static void note_cluster(struct bootstrap *bootstrap, const struct hello *hello)
{
    bool listed = joining_is_listed(bootstrap->settings->network.list, hello);
    bool was_creating = !joins(bootstrap);

    bootstrap->cluster_unlisted =
        !listed && (bootstrap->cluster_unlisted || !bootstrap->cluster_exists);
    bootstrap->cluster_exists = true;
    note_existing_member(bootstrap, hello);
    if (was_creating) // accepted peers may be about to create a cluster with this node
        peers_introduce(bootstrap->peers, &bootstrap->hello);
}

// If a node of another cluster appears at the address of a member that dialed this node, that
// member is gone: its directory was restored or lost. Once all such members are gone, the other
// cluster may admit this node.
static void note_successor(struct bootstrap *bootstrap, const struct hello *hello)
{
    size_t at = find_heard(bootstrap, &hello->address);

    if (at == bootstrap->heard_count || hello->address.port == 0 ||
        is_existing_cluster(bootstrap, hello->cluster))
        return;
    bootstrap->heard[at] = bootstrap->heard[--bootstrap->heard_count];
    if (bootstrap->heard_count == 0)
        note_cluster(bootstrap, hello);
}

// ---- Callbacks of the peer connections ----------------------------------------------------------

static void on_hello(void *context, uint64_t token, const struct hello *hello)
{
    struct bootstrap *bootstrap = context;
    struct other *other = other_of(bootstrap, hello->node);
    struct failure why = {0};

    if (bootstrap_is_armed(hello, bootstrap->settings->network.list))
        return; // it refuses this node with a reason, or is about to join the same cluster
    if (other == NULL || bootstrap_judge(bootstrap->identity, bootstrap->settings->network.list,
                                         hello, &why) == BOOTSTRAP_REFUSE) {
        peers_refuse(bootstrap->peers, token, why.text);
        return;
    }
    if (!may_create(bootstrap) && hello_has_no_cluster(hello))
        return; // do not help new nodes to create a cluster
    note_successor(bootstrap, hello);
    other->hello = *hello;
    peers_accept(bootstrap->peers, token);
}

// The cluster has admitted this data directory under the number `hello->to`. Its current members
// may differ from the list, so from here on this node dials the members that know it.
static void take_number(struct bootstrap *bootstrap, const struct hello *hello)
{
    struct peer_address members[PAXOS_VOTERS_MAX];
    bool news = !bootstrap->known || bootstrap->identity->node != hello->to;

    if (news)
        bootstrap->other_count = 0;
    if (bootstrap->other_count == PAXOS_VOTERS_MAX)
        return;
    bootstrap->known = true;
    bootstrap->hello.node = bootstrap->identity->node = hello->to;
    bootstrap->others[bootstrap->other_count++] =
        (struct other){.node = hello->node, .hello = *hello};
    for (size_t i = 0; i < bootstrap->other_count; i++) {
        const struct hello *other = &bootstrap->others[i].hello;
        members[i] = (struct peer_address){
            .node = other->node, .host = other->address.host, .port = other->address.port};
    }
    if (news)
        peers_introduce(bootstrap->peers, &bootstrap->hello);
    peers_set(bootstrap->peers, members, bootstrap->other_count);
}

// Handles a hello from an unknown peer. If the peer has a cluster, it is looking for this data
// directory, or for the one that was here before. If it is new, it wants to join, and gets no reply
// because this node has no cluster yet.
static void on_unknown_peer(void *context, uint64_t token, const struct hello *hello)
{
    struct bootstrap *bootstrap = context;
    const struct peer_list *list = bootstrap->settings->network.list;
    struct failure why = {0};

    if (bootstrap_is_armed(hello, list))
        return;
    if (bootstrap_same_list(bootstrap->identity, list, hello, &why) != ERROR_OK) {
        peers_refuse(bootstrap->peers, token, why.text);
        return;
    }
    if (hello_has_no_cluster(hello))
        return;
    note_cluster(bootstrap, hello);
    if (hello->to != 0 && hello->node != hello->to &&
        memcmp(hello->known, bootstrap->hello.incarnation, sizeof hello->known) == 0)
        take_number(bootstrap, hello);
}

static void on_up(void *context, uint16_t node, enum peer_channel channel)
{
    struct bootstrap *bootstrap = context;

    (void)node;
    if (channel == PEER_CONTROL)
        create_if_complete(bootstrap);
}

static void on_down(void *context, uint16_t node)
{
    const struct bootstrap *bootstrap = context;
    struct other *other = other_of(context, node);

    if (other != NULL && !bootstrap->known)
        *other = (struct other){.node = node};
}

// The cluster that dials this node gets some time to admit it. If it does not, its members are
// strays without a quorum, and the node joins the cluster that has one. That cluster sends its
// record again over each new connection.
static bool must_wait(struct bootstrap *bootstrap, const struct bootstrap_record *record)
{
    if (!bootstrap->cluster_exists || is_existing_cluster(bootstrap, record->cluster))
        return false;
    if (bootstrap->offered_tick == 0)
        bootstrap->offered_tick = bootstrap->ticks;
    return bootstrap->ticks < bootstrap->offered_tick + STRAY_TICKS;
}

static void on_receive(void *context, uint16_t from, enum peer_channel channel, const void *data,
                       size_t length)
{
    struct bootstrap *bootstrap = context;
    struct bootstrap_record record;
    struct failure why = {0};

    (void)channel;
    if (bootstrap->identity->member_count > 0)
        return;
    enum error error = bootstrap_record_decode(data, length, bootstrap->identity,
                                               bootstrap->settings->network.list, &record, &why);
    if (error == ERROR_OK && !must_wait(bootstrap, &record)) {
        finish(bootstrap, store(bootstrap, &record));
    } else if (error == ERROR_FOREIGN) {
        char quoted[LOG_QUOTED_MAX];
        log_write(LOG_ERROR, "refused the bootstrap record of a cluster", "from=%u reason=%s",
                  (unsigned)from, log_quote(quoted, why.text));
    }
}

// ---- Waiting ------------------------------------------------------------------------------------

// Sets the startup status to a peer's refusal, if there is one, because that says more than a list
// of missing nodes.
static bool show_refusal(const struct bootstrap *bootstrap)
{
    struct peer_state state;

    for (size_t i = 0; i < bootstrap->other_count; i++) {
        peers_state(bootstrap->peers, bootstrap->others[i].node, &state);
        if (state.refused[0] == '\0')
            continue;
        start_status_set(bootstrap->settings->start, "%s", state.refused);
        return true;
    }
    return false;
}

// Lists the unconnected nodes, as in "node 2 (b.example:2190), node 3 (c.example:2190)".
static void list_missing(const struct bootstrap *bootstrap, struct buffer *into)
{
    char endpoint[PEER_TEXT_MAX];

    for (size_t i = 0; i < bootstrap->other_count; i++) {
        const struct other *other = &bootstrap->others[i];
        const struct peer_entry *entry =
            peer_list_find(bootstrap->settings->network.list, other->node);
        if (entry == NULL || is_connected(bootstrap, other))
            continue;
        peer_entry_text(entry, endpoint);
        buffer_printf(into, "%snode %u (%s)", into->length > 0 ? ", " : "", (unsigned)other->node,
                      endpoint);
    }
    buffer_u8(into, 0);
}

// Returns whether none of the nodes that this node dials can admit it. If so, writes the reason to
// `into`.
static bool explain_unlisted_cluster(const struct bootstrap *bootstrap, struct buffer *into)
{
    const struct hello *existing_member = &bootstrap->existing_member;
    char endpoint[HOST_PORT_MAX];

    if (!bootstrap->cluster_unlisted || bootstrap->known)
        return false;
    bool has_address = joining_address(existing_member, endpoint);
    buffer_printf(
        into,
        "node %u, at %s, expects the data directory that was here, but no node in --peers "
        "answers for its cluster: see \"A data directory is lost\" in "
        "docs/troubleshooting.md",
        (unsigned)existing_member->node, has_address ? endpoint : "an invalid address");
    return true;
}

// Returns whether only --create-cluster keeps this node from creating a cluster with the others.
static bool is_held_back(const struct bootstrap *bootstrap)
{
    const struct peer_list *list = bootstrap->settings->network.list;

    if (bootstrap->settings->only_joins == NULL || bootstrap->cluster_exists ||
        (list->count > 0 && peer_list_find(list, bootstrap->identity->node) == NULL))
        return false;
    for (size_t i = 0; i < bootstrap->other_count; i++) {
        if (bootstrap->others[i].hello.node != 0) // only hellos with a cluster are accepted
            return false;
    }
    return true;
}

static void update_start_status(const struct bootstrap *bootstrap)
{
    struct buffer missing = {0};
    char endpoint[HOST_PORT_MAX];

    if (show_refusal(bootstrap))
        return;
    if (explain_unlisted_cluster(bootstrap, &missing)) {
        buffer_u8(&missing, 0);
        start_status_set(bootstrap->settings->start, "this node has an empty data directory: %s",
                         (const char *)missing.data);
        buffer_deinit(&missing);
        return;
    }
    if (is_held_back(bootstrap)) {
        start_status_set(bootstrap->settings->start, "%s", bootstrap->settings->only_joins);
        return;
    }
    if (!joins(bootstrap) && is_first(bootstrap) && all_are_connected_and_new(bootstrap)) {
        start_status_set(
            bootstrap->settings->start,
            "this node will create a cluster shortly, unless an existing cluster contacts it");
        return;
    }
    list_missing(bootstrap, &missing);
    if (joins(bootstrap)) {
        const struct host_port *self = &bootstrap->settings->network.self;
        host_port_text(self->host, self->port, endpoint);
        start_status_set(bootstrap->settings->start,
                         bootstrap->identity->node == 0
                             ? "this node, %s, is not in --peers (if it is, set its number with "
                               "--id): waiting to be admitted to the cluster by %s"
                             : "this node, %s, has an empty data directory: waiting to be admitted "
                               "to the cluster by %s",
                         endpoint, missing.length > 1 ? (const char *)missing.data : "its leader");
        buffer_deinit(&missing);
        return;
    }
    start_status_set(bootstrap->settings->start, "waiting for %s to create the cluster",
                     missing.length > 1 ? (const char *)missing.data
                                        : "the node with the lowest number");
    buffer_deinit(&missing);
}

static void report(struct bootstrap *bootstrap)
{
    struct buffer missing = {0};
    char quoted[LOG_QUOTED_MAX];

    if (is_held_back(bootstrap))
        buffer_printf(&missing, "%s", bootstrap->settings->only_joins);
    explain_unlisted_cluster(bootstrap, &missing);
    for (size_t i = 0; i < bootstrap->other_count; i++) {
        struct peer_state state;
        peers_state(bootstrap->peers, bootstrap->others[i].node, &state);
        buffer_printf(&missing, "%snode %u: %s", missing.length > 0 ? "; " : "",
                      (unsigned)bootstrap->others[i].node,
                      state.refused[0] != '\0' ? state.refused
                      : state.connected        ? "is connected"
                                               : "cannot be reached");
    }
    buffer_u8(&missing, 0);
    log_write(LOG_WARNING,
              joins(bootstrap) ? "waiting to join the cluster"
                               : "waiting for all members to create the cluster",
              "members=%s", log_quote(quoted, (const char *)missing.data));
    buffer_deinit(&missing);
}

static void on_tick(uv_timer_t *timer)
{
    struct bootstrap *bootstrap = timer->data;

    update_start_status(bootstrap);
    if (++bootstrap->ticks % REPORT_TICKS == 0) {
        report(bootstrap);
        if (joins(bootstrap)) // either side may have lost the request to join
            peers_introduce(bootstrap->peers, &bootstrap->hello);
        else
            peers_ask_again(bootstrap->peers);
    }
    create_if_complete(bootstrap);
}

static void note_others(struct bootstrap *bootstrap)
{
    const struct peer_list *list = bootstrap->settings->network.list;

    for (size_t i = 0; i < list->count; i++) {
        if (list->entries[i].node != bootstrap->identity->node)
            bootstrap->others[bootstrap->other_count++].node = list->entries[i].node;
    }
}

enum error bootstrap_run(const struct bootstrap_settings *settings, struct identity *identity,
                         struct failure *failure)
{
    struct bootstrap bootstrap = {.settings = settings, .identity = identity, .failure = failure};
    const struct peers_ports ports = {.context = &bootstrap,
                                      .hello = on_hello,
                                      .unknown_peer = on_unknown_peer,
                                      .receive = on_receive,
                                      .up = on_up,
                                      .down = on_down};
    struct network_addresses addresses;

    note_others(&bootstrap);
    int failed = uv_loop_init(&bootstrap.uv);
    ASSERT(failed == 0);
    struct peers_settings peers_settings = network_peers(&settings->network, identity, &addresses);
    bootstrap.hello = peers_settings.hello;
    enum error error =
        peers_open(&bootstrap.uv, &peers_settings, &ports, &bootstrap.peers, failure);
    if (error == ERROR_OK) {
        uv_timer_init(&bootstrap.uv, &bootstrap.timer);
        bootstrap.timer.data = &bootstrap;
        uv_timer_start(&bootstrap.timer, on_tick, 0, TICK_MS);
    }
    uv_run(&bootstrap.uv, UV_RUN_DEFAULT);
    peers_free(bootstrap.peers);
    int busy = uv_loop_close(&bootstrap.uv);
    ASSERT(busy == 0);
    return error != ERROR_OK ? error : bootstrap.error;
}
