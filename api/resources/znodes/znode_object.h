// SPDX-License-Identifier: Apache-2.0
// view=object: a subtree at one zxid as one JSON object. The reply is whole or an error, because a
// program must not start with a part of its settings.
#pragma once

#include "api/request.h"

// Answers view=object, also as a long poll.
void znode_object(struct request *request);
