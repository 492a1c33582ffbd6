// SPDX-License-Identifier: Apache-2.0
// The number that the options give to this node.
#pragma once

#include "server/config/options.h"
#include "server/config/peer_list.h"

// Returns --id, or else the number of this host's name in `list`, or else that of --peer-address.
// Returns 0 if there is none.
uint16_t own_number(const struct options *options, const struct peer_list *list);
