// SPDX-License-Identifier: Apache-2.0
// The node with the lowest id creates the cluster; the others wait for its bootstrap record. If a
// cluster exists already, a new node asks to join it. That applies to a node that is not in the
// list, and to one whose disk was lost.
#include "server/members/founding.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "server/members/genesis.h"
#include "server/members/joining.h"
#include "storage/durable/identity.h"
#include "storage/state/members.h"

enum {
    TICK_MS = 250,
    REPORT_TICKS = 20,
    QUIET_TICKS = 5, // ticks in which an existing cluster reaches one of several nodes
    ALONE_TICKS = 8, // ticks in which it reaches a single node
    LINGER_MS = 500,
};

// Another node in the list or, once this node is admitted, a member that knows it.
struct other {
    uint16_t node;
    struct hello hello; // its latest hello; node 0: none yet
};

struct founding {
    const struct founding_settings *settings;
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
    struct other others[PAXOS_VOTERS_MAX];
    size_t other_count;
};

static struct other *other_of(struct founding *founding, uint16_t node)
{
    for (size_t i = 0; i < founding->other_count; i++) {
        if (founding->others[i].node == node)
            return &founding->others[i];
    }
    return NULL;
}

// Returns whether this node asks to join a cluster instead of creating one.
static bool joins(const struct founding *founding)
{
    const struct peer_list *list = founding->settings->network.list;

    return founding->cluster_exists ||
           (list->count > 0 && peer_list_find(list, founding->identity->node) == NULL);
}

static void finish(struct founding *founding, enum error error)
{
    founding->error = error;
    peers_flush(founding->peers);
    peers_close(founding->peers, LINGER_MS);
    uv_close((uv_handle_t *)&founding->timer, NULL);
}

static enum error store(struct founding *founding, const struct genesis *genesis)
{
    struct identity *identity = founding->identity;

    identity->node = genesis_self(genesis, identity)->node;
    identity->boot_count += members_first_boot(genesis->departures);
    enum error error =
        identity_join(founding->settings->disk, identity, genesis->cluster, genesis->founders,
                      genesis->founder_count, genesis->members, genesis->count, founding->failure);
    if (error == ERROR_OK)
        log_write(LOG_INFO,
                  identity_is_founder(identity, identity->node) ? "cluster created"
                                                                : "this node joined the cluster",
                  "members=%zu node=%u", genesis->count, (unsigned)identity->node);
    return error;
}

// ---- Creating the cluster, on the node with the lowest id ---------------------------------------

static bool is_connected(const struct founding *founding, const struct other *other)
{
    struct peer_state state;

    peers_state(founding->peers, other->node, &state);
    return state.connected;
}

static bool all_are_connected_and_new(const struct founding *founding)
{
    for (size_t i = 0; i < founding->other_count; i++) {
        const struct other *other = &founding->others[i];
        if (!is_connected(founding, other) || other->hello.node == 0 ||
            !hello_has_no_cluster(&other->hello))
            return false;
    }
    return true;
}

// Waits before creating a cluster, because a delay is better than an empty cluster next to the data
// of an older one. That data may be on a member that no listed node knows. The only sign of such a
// member is that it dials its voters.
static bool is_quiet(const struct founding *founding)
{
    return !founding->cluster_exists &&
           founding->ticks >= (founding->other_count > 0 ? QUIET_TICKS : ALONE_TICKS);
}

static void send_to_all(struct founding *founding, const struct genesis *genesis)
{
    struct buffer frame = {0};

    genesis_encode(genesis, &frame);
    for (size_t i = 0; i < founding->other_count; i++)
        peers_send(founding->peers, founding->others[i].node, PEER_CONTROL, frame.data,
                   frame.length);
    buffer_deinit(&frame);
}

static bool is_first(const struct founding *founding)
{
    const struct peer_list *list = founding->settings->network.list;

    return list->count == 0 || list->entries[0].node == founding->identity->node;
}

static void create_if_complete(struct founding *founding)
{
    struct hello hellos[PAXOS_VOTERS_MAX];
    struct genesis genesis;

    if (!is_first(founding) || founding->identity->member_count > 0 || !is_quiet(founding) ||
        !all_are_connected_and_new(founding))
        return;
    for (size_t i = 0; i < founding->other_count; i++)
        hellos[i] = founding->others[i].hello;
    genesis_make(&founding->hello, hellos, founding->other_count, &genesis);
    enum error error = store(founding, &genesis);
    if (error == ERROR_OK)
        send_to_all(founding, &genesis);
    finish(founding, error);
}

// ---- An existing cluster that dials this node ---------------------------------------------------

static bool is_existing_cluster(const struct founding *founding, const uint8_t *cluster)
{
    return memcmp(cluster, founding->existing_member.cluster,
                  sizeof founding->existing_member.cluster) == 0;
}

// Returns the index of `address` in `heard`, or heard_count if it is not there.
static size_t find_heard(const struct founding *founding, const struct host_port *address)
{
    size_t at = 0;

    while (at < founding->heard_count && (founding->heard[at].port != address->port ||
                                          strcmp(founding->heard[at].host, address->host) != 0))
        at++;
    return at;
}

static void note_existing_member(struct founding *founding, const struct hello *hello)
{
    if (!is_existing_cluster(founding, hello->cluster))
        founding->heard_count = 0;
    founding->existing_member = *hello;
    if (find_heard(founding, &hello->address) == founding->heard_count &&
        founding->heard_count < PAXOS_NODES_MAX)
        founding->heard[founding->heard_count++] = hello->address;
}

// Records that a cluster exists. This node dials the nodes in its list, but the members that dial
// it may be different ones.
static void note_cluster(struct founding *founding, const struct hello *hello)
{
    bool listed = joining_is_listed(founding->settings->network.list, hello);
    bool was_creating = !joins(founding);

    founding->cluster_unlisted =
        !listed && (founding->cluster_unlisted || !founding->cluster_exists);
    founding->cluster_exists = true;
    note_existing_member(founding, hello);
    if (was_creating) // accepted peers may be about to create a cluster with this node
        peers_introduce(founding->peers, &founding->hello);
}

// If a node of another cluster appears at the address of a member that dialed this node, that
// member is gone: its directory was restored or lost. Once all such members are gone, the other
// cluster may admit this node.
static void note_successor(struct founding *founding, const struct hello *hello)
{
    size_t at = find_heard(founding, &hello->address);

    if (at == founding->heard_count || hello->address.port == 0 ||
        is_existing_cluster(founding, hello->cluster))
        return;
    founding->heard[at] = founding->heard[--founding->heard_count];
    if (founding->heard_count == 0)
        note_cluster(founding, hello);
}

// ---- Callbacks of the peer connections ----------------------------------------------------------

static void on_hello(void *context, uint64_t token, const struct hello *hello)
{
    struct founding *founding = context;
    struct other *other = other_of(founding, hello->node);
    struct failure why = {0};

    if (other == NULL || genesis_judge(founding->identity, founding->settings->network.list, hello,
                                       &why) == GENESIS_REFUSE) {
        peers_refuse(founding->peers, token, why.text);
        return;
    }
    if (founding->cluster_exists && hello_has_no_cluster(hello))
        return; // a cluster exists, so do not help new nodes to create another
    note_successor(founding, hello);
    other->hello = *hello;
    peers_accept(founding->peers, token);
}

// The cluster has admitted this data directory under the number `hello->to`. Its current members
// may differ from the list, so from here on this node dials the members that know it.
static void take_number(struct founding *founding, const struct hello *hello)
{
    struct peer_address members[PAXOS_VOTERS_MAX];
    bool news = !founding->known || founding->identity->node != hello->to;

    if (news)
        founding->other_count = 0;
    if (founding->other_count == PAXOS_VOTERS_MAX)
        return;
    founding->known = true;
    founding->hello.node = founding->identity->node = hello->to;
    founding->others[founding->other_count++] =
        (struct other){.node = hello->node, .hello = *hello};
    for (size_t i = 0; i < founding->other_count; i++) {
        const struct hello *other = &founding->others[i].hello;
        members[i] = (struct peer_address){
            .node = other->node, .host = other->address.host, .port = other->address.port};
    }
    if (news)
        peers_introduce(founding->peers, &founding->hello);
    peers_set(founding->peers, members, founding->other_count);
}

// Handles a hello from an unknown peer. A member of a cluster is looking for this data directory,
// or for the one that was here before. A new node with the same list that is not in it waits for
// the cluster, and gets no reply until one exists.
static void on_unknown_peer(void *context, uint64_t token, const struct hello *hello)
{
    struct founding *founding = context;
    const struct peer_list *list = founding->settings->network.list;
    struct failure why = {0};

    if (genesis_same_list(founding->identity, list, hello, &why) != ERROR_OK) {
        peers_refuse(founding->peers, token, why.text);
        return;
    }
    if (hello_has_no_cluster(hello))
        return;
    note_cluster(founding, hello);
    if (hello->to != 0 && hello->node != hello->to &&
        memcmp(hello->known, founding->hello.incarnation, sizeof hello->known) == 0)
        take_number(founding, hello);
}

static void on_up(void *context, uint16_t node, enum peer_channel channel)
{
    struct founding *founding = context;

    (void)node;
    if (channel == PEER_CONTROL)
        create_if_complete(founding);
}

static void on_down(void *context, uint16_t node)
{
    const struct founding *founding = context;
    struct other *other = other_of(context, node);

    if (other != NULL && !founding->known)
        *other = (struct other){.node = node};
}

static bool is_of_other_cluster(const struct founding *founding, const struct genesis *genesis)
{
    return founding->cluster_exists && !is_existing_cluster(founding, genesis->cluster);
}

static void on_receive(void *context, uint16_t from, enum peer_channel channel, const void *data,
                       size_t length)
{
    struct founding *founding = context;
    struct genesis genesis;
    struct failure why = {0};

    (void)channel;
    if (founding->identity->member_count > 0)
        return;
    enum error error = genesis_decode(data, length, founding->identity,
                                      founding->settings->network.list, &genesis, &why);
    if (error == ERROR_OK && !is_of_other_cluster(founding, &genesis)) {
        finish(founding, store(founding, &genesis));
    } else if (error == ERROR_FOREIGN) {
        char quoted[LOG_QUOTED_MAX];
        log_write(LOG_ERROR, "refused the bootstrap record of a cluster", "from=%u reason=%s",
                  (unsigned)from, log_quote(quoted, why.text));
    }
}

// ---- Waiting ------------------------------------------------------------------------------------

// Sets the startup status to a peer's refusal, if there is one, because that says more than a list
// of missing nodes.
static bool show_refusal(const struct founding *founding)
{
    struct peer_state state;

    for (size_t i = 0; i < founding->other_count; i++) {
        peers_state(founding->peers, founding->others[i].node, &state);
        if (state.refused[0] == '\0')
            continue;
        start_status_set(founding->settings->start, "%s", state.refused);
        return true;
    }
    return false;
}

// Lists the unconnected nodes, as in "node 2 (b.example:2190), node 3 (c.example:2190)".
static void list_missing(const struct founding *founding, struct buffer *into)
{
    char endpoint[PEER_TEXT_MAX];

    for (size_t i = 0; i < founding->other_count; i++) {
        const struct other *other = &founding->others[i];
        const struct peer_entry *entry =
            peer_list_find(founding->settings->network.list, other->node);
        if (entry == NULL || is_connected(founding, other))
            continue;
        peer_entry_text(entry, endpoint);
        buffer_printf(into, "%snode %u (%s)", into->length > 0 ? ", " : "", (unsigned)other->node,
                      endpoint);
    }
    buffer_u8(into, 0);
}

// Returns whether none of the nodes that this node dials can admit it. If so, writes the reason to
// `into`.
static bool explain_unlisted_cluster(const struct founding *founding, struct buffer *into)
{
    const struct hello *existing_member = &founding->existing_member;
    char endpoint[HOST_PORT_MAX];

    if (!founding->cluster_unlisted || founding->known)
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

static void update_start_status(const struct founding *founding)
{
    struct buffer missing = {0};
    char endpoint[HOST_PORT_MAX];

    if (show_refusal(founding))
        return;
    if (explain_unlisted_cluster(founding, &missing)) {
        buffer_u8(&missing, 0);
        start_status_set(founding->settings->start, "this node has an empty data directory: %s",
                         (const char *)missing.data);
        buffer_deinit(&missing);
        return;
    }
    if (!joins(founding) && is_first(founding) && all_are_connected_and_new(founding)) {
        start_status_set(
            founding->settings->start,
            "this node will create a cluster shortly, unless an existing cluster contacts it");
        return;
    }
    list_missing(founding, &missing);
    if (joins(founding)) {
        const struct host_port *self = &founding->settings->network.self;
        host_port_text(self->host, self->port, endpoint);
        start_status_set(founding->settings->start,
                         founding->identity->node == 0
                             ? "this node, %s, is not in --peers (if it is, set its number with "
                               "--id): waiting to be admitted to the cluster by %s"
                             : "this node, %s, has an empty data directory: waiting to be admitted "
                               "to the cluster by %s",
                         endpoint, missing.length > 1 ? (const char *)missing.data : "its leader");
        buffer_deinit(&missing);
        return;
    }
    start_status_set(founding->settings->start, "waiting for %s to create the cluster",
                     missing.length > 1 ? (const char *)missing.data
                                        : "the node with the lowest number");
    buffer_deinit(&missing);
}

static void report(struct founding *founding)
{
    struct buffer missing = {0};
    char quoted[LOG_QUOTED_MAX];

    explain_unlisted_cluster(founding, &missing);
    for (size_t i = 0; i < founding->other_count; i++) {
        struct peer_state state;
        peers_state(founding->peers, founding->others[i].node, &state);
        buffer_printf(&missing, "%snode %u: %s", missing.length > 0 ? "; " : "",
                      (unsigned)founding->others[i].node,
                      state.refused[0] != '\0' ? state.refused
                      : state.connected        ? "is connected"
                                               : "cannot be reached");
    }
    buffer_u8(&missing, 0);
    log_write(LOG_WARNING,
              joins(founding) ? "waiting to join the cluster"
                              : "waiting for all members to create the cluster",
              "members=%s", log_quote(quoted, (const char *)missing.data));
    buffer_deinit(&missing);
}

static void on_tick(uv_timer_t *timer)
{
    struct founding *founding = timer->data;

    update_start_status(founding);
    if (++founding->ticks % REPORT_TICKS == 0) {
        report(founding);
        if (joins(founding)) // either side may have lost the request to join
            peers_introduce(founding->peers, &founding->hello);
        else
            peers_ask_again(founding->peers);
    }
    create_if_complete(founding);
}

static void note_others(struct founding *founding)
{
    const struct peer_list *list = founding->settings->network.list;

    for (size_t i = 0; i < list->count; i++) {
        if (list->entries[i].node != founding->identity->node)
            founding->others[founding->other_count++].node = list->entries[i].node;
    }
}

enum error founding_run(const struct founding_settings *settings, struct identity *identity,
                        struct failure *failure)
{
    struct founding founding = {.settings = settings, .identity = identity, .failure = failure};
    const struct peers_ports ports = {.context = &founding,
                                      .hello = on_hello,
                                      .unknown_peer = on_unknown_peer,
                                      .receive = on_receive,
                                      .up = on_up,
                                      .down = on_down};
    struct network_addresses addresses;

    note_others(&founding);
    int failed = uv_loop_init(&founding.uv);
    ASSERT(failed == 0);
    struct peers_settings peers_settings = network_peers(&settings->network, identity, &addresses);
    founding.hello = peers_settings.hello;
    enum error error = peers_open(&founding.uv, &peers_settings, &ports, &founding.peers, failure);
    if (error == ERROR_OK) {
        uv_timer_init(&founding.uv, &founding.timer);
        founding.timer.data = &founding;
        uv_timer_start(&founding.timer, on_tick, 0, TICK_MS);
    }
    uv_run(&founding.uv, UV_RUN_DEFAULT);
    peers_free(founding.peers);
    int busy = uv_loop_close(&founding.uv);
    ASSERT(busy == 0);
    return error != ERROR_OK ? error : founding.error;
}
