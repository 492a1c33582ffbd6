// SPDX-License-Identifier: Apache-2.0
// Operators must act on the error messages in this file.
#include "server/members/genesis.h"

#include <string.h>

#include "base/assert.h"
#include "base/hash_bytes.h"
#include "base/random.h"
#include "server/replication/forward.h"
#include "storage/durable/identity.h"
#include "storage/state/command.h"
#include "storage/state/members.h"

// Returns the hash of the list that all initial members share. Returns zero, which matches any
// list, if there was only one initial member: it may list any nodes, and joining nodes may have any
// list.
static struct hash128 list_of(const struct identity *identity, const struct peer_list *list)
{
    return identity->founder_count == 1 ? (struct hash128){0} : peer_list_hash(list);
}

static bool same_list(const struct identity *identity, const struct peer_list *list,
                      const struct hello *hello)
{
    const struct hash128 none = {0};
    struct hash128 own = list_of(identity, list);

    return hash128_equal(own, hello->members) || hash128_equal(own, none) ||
           hash128_equal(hello->members, none);
}

struct hello genesis_hello(const struct identity *identity, const struct peer_list *list)
{
    struct hello hello = {.protocol = PEER_PROTOCOL,
                          .node = identity->node,
                          .boot = identity->boot_count,
                          .run = identity->runs.of[identity->boot_count % PAXOS_RUNS_KEPT],
                          .runs = identity->runs,
                          .format = FORMAT_FIRST, // until the state is read
                          .newest_format = FORMAT_NEWEST,
                          .members = list_of(identity, list)};

    memcpy(hello.cluster, identity->cluster, sizeof hello.cluster);
    memcpy(hello.incarnation, identity->incarnation, sizeof hello.incarnation);
    return hello;
}

// ---- Checking a peer's hello --------------------------------------------------------------------

// Returns whether the node is a member that has not received its bootstrap record yet. A node that
// has connected as a member did receive it, so this hello comes from an older copy of its
// directory.
static bool awaits_genesis(const struct identity *identity, const struct hello *hello)
{
    const struct cluster_member *member = identity_member(identity, hello->node);

    return member != NULL && member->boot == 0 &&
           memcmp(member->incarnation, hello->incarnation, sizeof hello->incarnation) == 0;
}

// Judges a new node's hello on a node that has a cluster.
static enum genesis_verdict judge_new_node(const struct identity *identity,
                                           const struct hello *hello, struct failure *failure)
{
    if (awaits_genesis(identity, hello))
        return GENESIS_GIVE;
    failure_set(failure, ERROR_FOREIGN,
                "the data directory of node %u is empty, but the cluster knows that node with "
                "another one: its votes are lost, so it cannot continue under that number",
                (unsigned)hello->node);
    return GENESIS_REFUSE;
}

enum error genesis_same_list(const struct identity *identity, const struct peer_list *list,
                             const struct hello *hello, struct failure *failure)
{
    if (same_list(identity, list, hello))
        return ERROR_OK;
    return failure_set(failure, ERROR_FOREIGN,
                       "node %u is not among the members that node %u was started with: start all "
                       "nodes with the same members",
                       (unsigned)hello->node, (unsigned)identity->node);
}

enum genesis_verdict genesis_judge(const struct identity *identity, const struct peer_list *list,
                                   const struct hello *hello, struct failure *failure)
{
    bool founded = identity->member_count > 0;

    if (!same_list(identity, list, hello)) {
        failure_set(failure, ERROR_FOREIGN,
                    "nodes %u and %u were started with different lists of members; give every node "
                    "the same --peers",
                    (unsigned)identity->node, (unsigned)hello->node);
        return GENESIS_REFUSE;
    }
    if (founded && hello_has_no_cluster(hello))
        return judge_new_node(identity, hello, failure);
    if (!founded || memcmp(hello->cluster, identity->cluster, sizeof hello->cluster) == 0)
        return GENESIS_ACCEPT;
    failure_set(failure, ERROR_FOREIGN,
                "node %u belongs to another cluster than node %u: one of the two has the wrong "
                "data directory or address",
                (unsigned)hello->node, (unsigned)identity->node);
    return GENESIS_REFUSE;
}

// ---- The bootstrap record -----------------------------------------------------------------------

static void add_member(struct genesis *genesis, uint16_t node, const uint8_t *incarnation,
                       const struct host_port *address)
{
    size_t at = genesis->count++;

    for (; at > 0 && genesis->members[at - 1].node > node; at--)
        genesis->members[at] = genesis->members[at - 1];
    genesis->members[at] = (struct cluster_member){.node = node, .address = *address};
    memcpy(genesis->members[at].incarnation, incarnation, sizeof genesis->members[at].incarnation);
}

static void add_founder(struct genesis *genesis, const struct hello *hello)
{
    add_member(genesis, hello->node, hello->incarnation, &hello->address);
}

void genesis_make(const struct hello *own, const struct hello *others, size_t count,
                  struct genesis *genesis)
{
    *genesis = (struct genesis){0};
    random_bytes(genesis->cluster, sizeof genesis->cluster);
    add_founder(genesis, own);
    for (size_t i = 0; i < count; i++) {
        ASSERT(hello_has_no_cluster(&others[i]) && others[i].node > own->node);
        add_founder(genesis, &others[i]);
    }
    for (size_t i = 0; i < genesis->count; i++)
        genesis->founders[genesis->founder_count++] = genesis->members[i].node;
}

void genesis_of(const struct identity *identity, struct genesis *genesis)
{
    ASSERT(identity->member_count > 0);
    *genesis = (struct genesis){.founder_count = identity->founder_count};
    memcpy(genesis->cluster, identity->cluster, sizeof genesis->cluster);
    memcpy(genesis->founders, identity->founders, sizeof genesis->founders);
    for (size_t i = 0; i < identity->member_count; i++) {
        const struct cluster_member *member = &identity->members[i];
        add_member(genesis, member->node, member->incarnation, &member->address);
    }
}

bool genesis_set_departures(struct genesis *genesis, const struct identity *identity,
                            const struct members *rows, uint16_t receiver)
{
    const struct cluster_member *member = identity_member(identity, receiver);
    const struct member *row = member != NULL ? members_of(rows, member->incarnation) : NULL;

    if (row == NULL || row->node != receiver)
        return identity_is_founder(identity, receiver);
    genesis->departures = row->epoch != 0 ? rows->departures : 0;
    return true;
}

void genesis_encode(const struct genesis *genesis, struct buffer *into)
{
    buffer_clear(into);
    buffer_u8(into, FRAME_GENESIS);
    buffer_append(into, genesis->cluster, sizeof genesis->cluster);
    buffer_u8(into, (uint8_t)genesis->founder_count);
    for (size_t i = 0; i < genesis->founder_count; i++)
        buffer_u16(into, genesis->founders[i]);
    buffer_u8(into, (uint8_t)genesis->count);
    for (size_t i = 0; i < genesis->count; i++) {
        const struct cluster_member *member = &genesis->members[i];
        buffer_u16(into, member->node);
        buffer_append(into, member->incarnation, sizeof member->incarnation);
        buffer_u16(into, member->address.port);
        buffer_string(into, member->address.host, strlen(member->address.host));
    }
    if (genesis->departures != 0)
        buffer_u32(into, genesis->departures);
    buffer_seal(into);
}

static bool decode_founders(struct reader *reader, struct genesis *genesis)
{
    genesis->founder_count = reader_u8(reader);
    if (genesis->founder_count == 0 || genesis->founder_count > PAXOS_VOTERS_MAX)
        return false;
    for (size_t i = 0; i < genesis->founder_count; i++) {
        genesis->founders[i] = reader_u16(reader);
        if (genesis->founders[i] <= (i > 0 ? genesis->founders[i - 1] : 0))
            return false;
    }
    return true;
}

static bool decode_member(struct reader *reader, struct genesis *genesis)
{
    struct host_port address = {0};
    size_t length;
    uint16_t node = reader_u16(reader);
    const uint8_t *incarnation = reader_bytes(reader, sizeof genesis->members[0].incarnation);

    address.port = reader_u16(reader);
    const uint8_t *host = reader_string(reader, sizeof address.host - 1, &length);
    if (reader->failed ||
        node <= (genesis->count > 0 ? genesis->members[genesis->count - 1].node : 0))
        return false;
    memcpy(address.host, host, length);
    add_member(genesis, node, incarnation, &address);
    return true;
}

static bool is_founder(const struct genesis *genesis, uint16_t node)
{
    for (size_t i = 0; i < genesis->founder_count; i++) {
        if (genesis->founders[i] == node)
            return true;
    }
    return false;
}

static bool decode(const void *data, size_t length, struct genesis *genesis)
{
    struct reader reader;

    if (!reader_unseal(&reader, data, length))
        return false;
    *genesis = (struct genesis){0};
    bool right = reader_u8(&reader) == FRAME_GENESIS;
    const uint8_t *cluster = reader_bytes(&reader, sizeof genesis->cluster);
    if (!right || cluster == NULL || !decode_founders(&reader, genesis))
        return false;
    memcpy(genesis->cluster, cluster, sizeof genesis->cluster);
    size_t count = reader_u8(&reader);
    if (count > PAXOS_NODES_MAX)
        return false;
    while (genesis->count < count) {
        if (!decode_member(&reader, genesis))
            return false;
    }
    if (!reader_done(&reader))
        genesis->departures = reader_u32(&reader);
    return reader_done(&reader);
}

const struct cluster_member *genesis_self(const struct genesis *genesis,
                                          const struct identity *identity)
{
    for (size_t i = 0; i < genesis->count; i++) {
        if (memcmp(genesis->members[i].incarnation, identity->incarnation,
                   sizeof identity->incarnation) == 0)
            return &genesis->members[i];
    }
    return NULL;
}

static bool same_nodes(const uint16_t *founders, size_t count, const struct peer_list *list)
{
    if (count != list->count)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (founders[i] != list->entries[i].node)
            return false;
    }
    return true;
}

enum error genesis_decode(const void *data, size_t length, const struct identity *identity,
                          const struct peer_list *list, struct genesis *genesis,
                          struct failure *failure)
{
    ASSERT(identity->member_count == 0);
    if (!decode(data, length, genesis))
        return failure_set(failure, ERROR_CORRUPT, "a malformed bootstrap record was received");
    const struct cluster_member *self = genesis_self(genesis, identity);
    if (self == NULL)
        return failure_set(failure, ERROR_FOREIGN,
                           "the cluster was created with another data directory of this node");
    if (is_founder(genesis, self->node) &&
        !same_nodes(genesis->founders, genesis->founder_count, list))
        return failure_set(
            failure, ERROR_FOREIGN,
            "the cluster was created with members that differ from this node's --peers");
    return ERROR_OK;
}

static void write_ids(struct buffer *into, const uint16_t *nodes, size_t count)
{
    for (size_t i = 0; i < count; i++)
        buffer_printf(into, "%s%u", i > 0 ? "," : "", (unsigned)nodes[i]);
    buffer_u8(into, 0);
}

enum error genesis_check_list(const struct identity *identity, const struct peer_list *list,
                              struct failure *failure)
{
    uint16_t listed[PAXOS_VOTERS_MAX];
    struct buffer stored = {0}, given = {0};
    size_t count = list->count;

    if (identity->founder_count == 1)
        return ERROR_OK;
    for (size_t i = 0; i < list->count; i++)
        listed[i] = list->entries[i].node;
    if (count == identity->founder_count &&
        memcmp(listed, identity->founders, count * sizeof *listed) == 0)
        return ERROR_OK;
    write_ids(&stored, identity->founders, identity->founder_count);
    write_ids(&given, listed, count);
    failure_set(failure, ERROR_FOREIGN,
                "the data directory belongs to a cluster of the nodes %s, but --peers names %s: "
                "the members cannot be changed by editing the list, which gives addresses only; "
                "start with the nodes %s",
                (const char *)stored.data, count > 0 ? (const char *)given.data : "no nodes",
                (const char *)stored.data);
    buffer_deinit(&stored);
    buffer_deinit(&given);
    return ERROR_FOREIGN;
}
