// SPDX-License-Identifier: Apache-2.0
// Turns a failed request into a message on standard error and an exit status.
#pragma once

#include <stdio.h>

#include "cli/client/client.h"
#include "cli/text/notify.h"

// At a terminal, prints how to undo a change of several transactions that began at `first_zxid`.
void problem_suggest_undo(int64_t first_zxid, const char *path);

// The slug of a problem reply; "" for any other reply.
struct problem_slug {
    char text[64];
};
struct problem_slug problem_slug(const struct reply *reply);
enum status problem_status(const struct client *client, const struct request *request,
                           const struct reply *reply);
// Reports the failure, and returns the exit status. With `json`, prints the API's problem object
// unchanged.
enum status problem_report(const struct client *client, const struct request *request,
                           const struct reply *reply, bool json, bool verbose);
// Reports a failed request that an agent will retry.
void problem_report_retry(const struct settings *settings, const struct reply *reply);
