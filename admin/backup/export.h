// SPDX-License-Identifier: Apache-2.0
// `curlewd export BACKUP [PATH]`: prints the znodes of a backup as the JSON lines that a node
// returns for view=tree&detail=data. This lets an operator inspect old data or write part of it
// back.
#pragma once

#include "server/config/options.h"

// Prints the subtree `path` (NULL: everything) of the backup `name` ("-": standard input). Returns
// the exit status.
int export_run(const struct options *options, const char *name, const char *path);
