// SPDX-License-Identifier: Apache-2.0
// Reaches a znode whose path does not fit into a URL, by putting the path into the body of a multi.
// Use a multi after a reply for which long_path_is_needed is true.
#pragma once

#include "cli/client/call.h"

bool long_path_is_needed(const struct reply *reply);
// Like client_send, for a change whose URL may be too long. A node may reset the connection after
// such a URL, which would leave the change in doubt. So a read tries a long URL first.
bool long_path_try(struct client *client, const struct request *request, struct reply *reply);
// Returns an operation of a multi, for a path as users type it.
struct json_object *long_path_op(const char *name, const char *path);
// Sends the operation, and releases it. Like client_send, returns whether it has succeeded. `reply`
// then has the form of a reply of /v1/znodes: the znode as JSON, or a problem.
bool long_path_send(struct client *client, struct json_object *op, struct reply *reply);
// Like client_send for a GET with ?view=stat, for a path of any length.
bool long_path_stat(struct client *client, const char *path, struct reply *reply);
// Deletes a subtree, leaves first, in as many transactions as it needs. Each requires that the top
// has `version`, unless that is -1. Reports a failure.
enum status long_path_delete_tree(struct call *call, const char *path, int64_t version);
