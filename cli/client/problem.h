// SPDX-License-Identifier: Apache-2.0
// Turns a failed request into a message on standard error and an exit status.
#pragma once

#include <stdio.h>

#include "base/errors.h"
#include "cli/client/client.h"
#include "cli/text/notify.h"

// Asks the cluster whether a change of several transactions that began at `first_zxid` can be
// undone. If not, prints a warning, also in scripts. Otherwise prints the command, at a terminal.
void problem_report_undo(struct client *client, int64_t first_zxid, const char *path);
// Prints a warning if the reply says that its change was too large for the history.
void problem_report_not_kept(const struct reply *reply);

// The slug of a problem reply; "" for any other reply.
struct problem_slug {
    char text[64];
};
struct problem_slug problem_slug(const struct reply *reply);
// Returns ERROR_COUNT if the reply is no problem of a node, such as a proxy's error page.
enum error problem_error(const struct reply *reply);
// Returns whether the reply refuses the client's token or grants.
bool problem_is_denial(const struct reply *reply);
// Returns whether there is no reply, or one of a cluster that is away or busy.
bool problem_is_temporary(const struct reply *reply);
enum status problem_status(const struct client *client, const struct request *request,
                           const struct reply *reply);
// Reports the failure, and returns the exit status. With `json`, prints the API's problem object
// unchanged.
enum status problem_report(const struct client *client, const struct request *request,
                           const struct reply *reply, bool json, bool verbose);
// Reports a failed request that an agent will retry.
void problem_report_retry(const struct settings *settings, const struct reply *reply);
