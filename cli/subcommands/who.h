// SPDX-License-Identifier: Apache-2.0
// Reads and prints the entries of locks and groups, for `who` and `unlock`.
#pragma once

#include "cli/client/call.h"
#include "cli/text/json.h"

// Reads the entries at `path`. `resource` is /v1/locks or /v1/groups. The caller releases *list
// with json_object_put.
enum status who_read(struct call *call, const char *resource, const char *path,
                     struct json_object **list);
// Reports on standard error that a job is skipped, and which client holds its lock.
void who_report_holder(struct call *call, const char *path);
// Prints a lock's `held` and `waiting`, or a group's `members`. Any of them may be missing.
void who_print(const struct call *call, struct json_object *list);
