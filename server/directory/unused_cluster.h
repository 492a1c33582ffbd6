// SPDX-License-Identifier: Apache-2.0
// A node without settings, such as the service of a new package, creates a cluster of one. That
// cluster is *unused* if it has never had another member, an invitation or a write, and does not
// come from restore or adopt. Nothing is lost with it, so it may give way to another cluster.
#pragma once

#include "server/config/options.h"
#include "storage/durable/disk.h"

// Empties options->data_dir, which `disk` has locked, if it provably holds an unused cluster, and
// logs that. Anything else stays, including a damaged directory. Errors: those of erase_node.
enum error unused_cluster_discard(struct disk *disk, const struct options *options, bool *discarded,
                                  struct failure *failure);
