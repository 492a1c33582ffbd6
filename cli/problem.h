// SPDX-License-Identifier: Apache-2.0
// What a reply that is not a good one means: a sentence on standard error and the exit status.
#pragma once

#include <stdio.h>

#include "cli/client.h"
#include "cli/notify.h"

// Tells a person at a terminal how to undo a change of several transactions, from this zxid on.
void problem_name_undo(int64_t first_zxid, const char *path);

// The slug of the problem, "" if the reply is none.
struct problem_slug {
    char text[64];
};
struct problem_slug problem_slug(const struct reply *reply);
enum status problem_status(const struct client *client, const struct request *request,
                           const struct reply *reply);
// Says it and returns the status. `json`: the problem as the API has told it.
enum status problem_tell(const struct client *client, const struct request *request,
                         const struct reply *reply, bool json, bool verbose);
// Reports the reply of a request that an agent will send again.
void problem_tell_retry(const struct settings *settings, const struct reply *reply);
