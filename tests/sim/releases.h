// SPDX-License-Identifier: Apache-2.0
// The switch of the format.
#pragma once

#include "tests/sim/node.h"

// The node's core loop looks at itself.
void releases_tick(struct node *node);
