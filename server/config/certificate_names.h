// SPDX-License-Identifier: Apache-2.0
// The names and addresses in the certificate that a node signs with the cluster key. `self` is the
// node's address for other nodes.
#pragma once

#include "base/bytes.h"
#include "base/host_port.h"
#include "server/config/options.h"

// Those of --allowed-host, six more from the options, three for loopback, and the final NULL.
enum { CERTIFICATE_NAMES_MAX = OPTION_VALUES_MAX + 10 };

// Fills `names`, an array of CERTIFICATE_NAMES_MAX times NULL. The caller frees each name.
void certificate_names_collect(char **names, const struct options *options,
                               const struct host_port *self);
// Appends the names that not every node has, with spaces between them and a final NUL. Returns
// their number, which is 0 if clients see another certificate or none.
size_t certificate_names_own(const struct options *options, const struct host_port *self,
                             struct buffer *text);
