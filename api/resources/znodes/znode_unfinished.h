// SPDX-License-Identifier: Apache-2.0
// Tells readers of the changes that are unfinished at, above or below their path.
#pragma once

#include "api/request.h"

// Replies with a problem, and returns true, if an object of the request's path may hold a part of
// such a change.
bool znode_unfinished_refuses(struct request *request, struct view *view);
// Answers view=unfinished.
void znode_unfinished_list(struct request *request, struct view *view);
