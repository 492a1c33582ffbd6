// SPDX-License-Identifier: Apache-2.0
// Pages of children and subtrees.
#pragma once

#include "api/request.h"

// Answers view=children, also as a long poll, or view=tree.
void znode_list(struct request *request);
