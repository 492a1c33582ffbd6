// SPDX-License-Identifier: Apache-2.0
// Asks the cluster: one node after the other, and again, until one of them has told what became of the request or the
// patience is over. Each change carries a random Idempotency-Key, so that it is done once however often it is sent.
// After a 401 the client reads the token again, and after a 429 it pauses. Then it repeats the request.
#pragma once

#include <stdbool.h>

#include "cli/exchange.h"

enum { KEY_MAX = 33 };

struct client_options {
    unsigned wait_ms;        // for the outcome of a request
    unsigned node_ms;        // for one node, while others can be asked; 0: what is usual
    bool patient;            // goes on for as long where no node can be connected, too
    bool agent;              // its caller decides about a malformed URL or a bad certificate
    const atomic_bool *stop; // gives up when it becomes true; NULL: nothing does that
    bool show_requests;      // as lines for curl, on standard error
};

// Whether the tokens of $CURLEW_FENCE, which `curlew lock` gives to its command, are of the cluster that is asked.
enum fence { FENCE_UNKNOWN, FENCE_OURS, FENCE_OTHER };

struct client {
    const struct settings *settings; // borrowed
    struct client_options options;
    struct exchange *exchange;
    unsigned at;       // the node that has answered last
    char key[KEY_MAX]; // of the last change
    enum fence fence;
    bool in_doubt;         // whether it may have happened although nobody said so
    atomic_bool in_outage; // the caller pauses between requests, so each node is asked only once
    char token[SECRET_MAX_BYTES]; // that requests are sent with; "": none
};

void client_init(struct client *client, const struct settings *settings,
                 const struct client_options *options);
void client_deinit(struct client *client);

// Returns whether the reply is a good one (2xx) and whole. Otherwise it is a problem, or says in `trouble` why there is none.
bool client_send(struct client *client, const struct request *request, struct reply *reply);
// Asks this node of the settings only. The request is repeated only after a 429.
bool client_send_to(struct client *client, unsigned node, const struct request *request,
                    struct reply *reply);
// The next request begins with another node, if there is one.
void client_next_node(struct client *client);
bool request_changes(const struct request *request);
