// SPDX-License-Identifier: Apache-2.0
// The source address of a connection does not count, because it may be that of a NAT or a proxy.
#include "paxos/net/claim.h"

#include <stdio.h>

static bool fits_number(const struct peers *peers, const struct tls *tls, uint16_t node)
{
    const struct peer *peer = table_peer(peers, node);

    for (size_t i = 0; i < peers->listed_count; i++) {
        if (peers->listed[i].node == node && tls_peer_is(tls, peers->listed[i].host))
            return true;
    }
    return peer != NULL && tls_peer_is(tls, peer->host);
}

static bool may_move(const struct peers *peers, const struct hello *hello)
{
    return !peers->shared_authority || (peers->ports.is_invited != NULL &&
                                        peers->ports.is_invited(peers->ports.context, hello));
}

bool claim_holds(const struct inbound *inbound, const struct hello *hello, bool is_unknown,
                 char sentence[SENTENCE_MAX])
{
    const struct tls *tls = connection_tls(inbound->connection);
    const struct peer *peer = is_unknown ? NULL : table_peer(inbound->peers, hello->node);
    bool has_address = hello->address.port != 0;
    bool joins = is_unknown && has_address && hello_has_no_cluster(hello);
    char name[sizeof "node 65535"] = "a new node";

    if (tls == NULL || (!joins && fits_number(inbound->peers, tls, hello->node)))
        return true;
    if (!joins)
        snprintf(name, sizeof name, "node %u", (unsigned)hello->node);
    if (!has_address || !tls_peer_is(tls, hello->address.host))
        snprintf(sentence, SENTENCE_MAX,
                 "the certificate of %s is not valid for its address%s%.100s: give that node a "
                 "--peer-certificate for the host under which the others dial it",
                 name, has_address ? " " : "", has_address ? hello->address.host : "");
    else if (peer != NULL && peer->links[PEER_CONTROL].up)
        snprintf(sentence, SENTENCE_MAX,
                 "%s still answers at %.60s, so a certificate for %.60s cannot take its number: "
                 "stop a node before you move it",
                 name, peer->host, hello->address.host);
    else if (!is_unknown && !may_move(inbound->peers, hello))
        snprintf(
            sentence, SENTENCE_MAX,
            "%s is not invited to move to %.60s: run `curlew members add` with its address. If "
            "only this node has missed the move, put that into its --peers, or move the "
            "leadership",
            name, hello->address.host);
    else
        return true;
    return false;
}
