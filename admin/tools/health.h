// SPDX-License-Identifier: Apache-2.0
// `curlewd health`: asks the local node whether it is ready. An orchestrator runs it inside the
// container, which has no other HTTP client.
#pragma once

#include "server/config/options.h"

// Prints one line on standard output and returns the exit status: 0 if the node at options->listen
// is ready, otherwise 1. Exits with status 1 if there is no answer within 2 s.
int health_run(const struct options *options);

// Asks the node at `listen` whether it is ready. Errors, with a message: STARTING if it is not; IO
// if nothing answers; USAGE.
enum error health_ask(const char *listen, struct failure *failure);

// If the node gives no figures, `spares` is 0 and the others are -1.
struct health_figures {
    long long zxid;
    long long voters;
    long long tolerates;
    long long spares;
};

// Returns the numbers of one reply of the node's /v1/cluster.
struct health_figures health_figures(const char *listen, const char *live_dir);
