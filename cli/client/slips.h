// SPDX-License-Identifier: Apache-2.0
// Notices slips: operands that probably name another target than the user means, mostly because a
// variable is not set. It covers all subcommands that change something at a path.
#pragma once

#include "cli/client/client.h"
#include "cli/text/arguments.h"

enum { SLIP_MAX = 512 };

enum slip_kind {
    SLIP_POSSIBLE, // a znode may well have this name: a script goes on
    SLIP_LIKELY,   // only a person at the terminal may go on
    SLIP_CERTAIN,  // the operands have no sensible meaning
};

struct slip {
    enum slip_kind kind;
    char text[SLIP_MAX]; // what is wrong, and what to write instead; "": there is no slip
};

// `after_dashes` is the number of operands that follow `--`. Sends a request only for a path such
// as @prod:/config.
struct slip slips_find(const char *subcommand, const struct operands *operands, int after_dashes,
                       struct client *client);
