// SPDX-License-Identifier: Apache-2.0
// What the handlers that read the past share.
#pragma once

#include "api/request.h"
#include "storage/state/history.h"

// Whether the client may see the tree as it was at that zxid. Errors: HISTORY_GONE.
enum error history_check_at(const struct request *request, struct view *view, uint64_t at,
                            struct problem *problem);
// Says that the old value of a znode is not known. Returns HISTORY_GONE.
enum error history_explain_gone(const char *path, size_t length, struct problem *problem);
