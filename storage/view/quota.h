// SPDX-License-Identifier: Apache-2.0
// Reads quotas.
#pragma once

#include "storage/state/quota.h"
#include "storage/view/view.h"

// Finds the quota that covers a path. Errors: MISSING, CORRUPT.
enum error view_quota(struct view *view, const char *path, size_t length, struct quota *quota);
// Visits the quotas in path order until `visit` returns false. Starts after the path `after`, or at
// the first quota if its length is 0.
typedef bool (*quota_visit)(void *context, const struct quota *quota);
enum error view_quotas(struct view *view, const char *after, size_t after_length, quota_visit visit,
                       void *context);
