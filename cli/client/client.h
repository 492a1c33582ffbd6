// SPDX-License-Identifier: Apache-2.0
// Sends requests to the cluster. The client tries the nodes in order, repeatedly, until one reports
// the outcome or the timeout expires. Most changes carry a random Idempotency-Key (see takes_key),
// so they are applied only once however often they are sent. After a 401 the client rereads the
// token, and after a 429 it pauses. Then it repeats the request. A reply that is not Curlew's, or
// not whole, is never an outcome (cli/client/reply_check.h).
#pragma once

#include <stdbool.h>

#include "cli/client/exchange.h"

enum { KEY_MAX = 33, CLUSTER_ID_MAX = 33 };
enum { RESTORE_JUMP = 1 << 19 }; // detects a restore, which sets the zxid to Unix time * 2^20

struct client_options {
    const char *cluster;     // the name after @; NULL: none
    unsigned wait_ms;        // timeout for a request, including all retries
    unsigned node_ms;        // timeout for one node while others remain; 0: the default
    unsigned stride;         // after a failure, go so many nodes further; 0: one
    bool retry_connect;      // keep retrying even if no node accepts a connection
    bool agent;              // with one node, do not retry after a bad URL or certificate
    const atomic_bool *stop; // cancels requests when it becomes true; may be NULL
    bool show_requests;      // print them as curl commands on standard error
};

// Whether the tokens in $CURLEW_FENCE, which `curlew lock` sets for its command, belong to this
// client's cluster.
enum fence { FENCE_UNKNOWN, FENCE_OURS, FENCE_OTHER };

struct client {
    const struct settings *settings; // borrowed
    struct client_options options;
    struct exchange *exchange;
    unsigned at;       // index of the node to try first
    char key[KEY_MAX]; // Idempotency-Key of the last request; "": none
    uint64_t haste_ns; // the request's short attempts must end by this time
    enum fence fence;
    atomic_bool is_direct;        // the reply with the cluster's id showed no proxy
    bool in_doubt;                // the last change may have been applied, but no node confirmed it
    atomic_bool in_outage;        // the caller retries: one round over the nodes, unless `in_doubt`
    char token[SECRET_MAX_BYTES]; // sent with each request; "": none
};

void client_init(struct client *client, const struct settings *settings,
                 const struct client_options *options);
void client_deinit(struct client *client);

// Sends the request, with retries. Returns whether the reply is a complete 2xx. Otherwise `reply`
// holds an error reply, or its `trouble` says why there is none.
bool client_send(struct client *client, const struct request *request, struct reply *reply);
// Sends the request only to the node with this index in the settings. Retries only after a 429.
bool client_send_to(struct client *client, unsigned node, const struct request *request,
                    struct reply *reply);
// Reads the cluster's id into `id`. Skips nodes that do not know it yet. Returns false if the
// request fails.
bool client_read_cluster_id(struct client *client, char id[CLUSTER_ID_MAX], struct reply *reply);
// Makes the next request start with the next node, if there are several.
void client_next_node(struct client *client);
// Chooses the order of the nodes at random. A program that runs for long needs that, or else all
// such programs would move to the same node after a failure.
void client_spread(struct client *client);
// If the only address may be a proxy, gives the request up to five short attempts before the last
// one. The request must be safe to repeat, and its reply must usually begin immediately.
void client_hasten(const struct client *client, struct request *request);
// Sets the client's limits for a request that renews an entry with this timeout. Unless it is
// patient, they leave time for other nodes if one hangs (rule 7 of docs/writing-a-client.md).
void client_plan_renewal(struct client *client, const struct request *request, unsigned timeout_ms);
bool request_changes(const struct request *request);
