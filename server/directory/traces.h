// SPDX-License-Identifier: Apache-2.0
// The files and directories that a start creates before it can fail, apart from the node's data.
#pragma once

#include "server/config/options.h"

enum { TRACES_INSIDE = 9 };

// Each path is owned, and NULL if it existed before the start.
struct traces {
    char *inside[TRACES_INSIDE]; // belong to the process that has locked the data directory
    char *audit;
    char *data_dir;
};

// Notes which of the paths do not exist yet. Ownership: traces_deinit.
void traces_init(struct traces *traces, const struct options *options);
// Removes them, except for a directory or audit log that is not empty. `locked`: this process holds
// the lock of the data directory.
void traces_remove(const struct traces *traces, bool locked);
void traces_deinit(struct traces *traces);
