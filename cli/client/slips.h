// SPDX-License-Identifier: Apache-2.0
// Notices slips: operands that probably name another target than the user means, mostly because a
// variable is not set. It covers all subcommands that change something at a path.
#pragma once

#include "cli/client/client.h"
#include "cli/text/arguments.h"

enum { SLIP_MAX = 512 };

struct slip {
    bool refused;        // the operands have no sensible meaning; otherwise they may be intended
    bool usual;          // at a terminal: completion ends paths with a slash
    char text[SLIP_MAX]; // what is wrong, and what to write instead; "": there is no slip
};

// `after_dashes` is the number of operands that follow `--`. Sends a request only for a path such
// as @prod:/config.
struct slip slips_find(const char *subcommand, const struct operands *operands, int after_dashes,
                       struct client *client);
