// SPDX-License-Identifier: Apache-2.0
// The subcommands. To add one, declare its function here and add a row to the table in
// subcommands.c.
#pragma once

#include "cli/client/call.h"

struct json_object;

extern const struct subcommand subcommands[]; // ends with a row whose name is NULL

// Returns the subcommand with this name, or NULL.
const struct subcommand *subcommands_find(const char *name);

enum status subcommand_api(struct call *call);
enum status subcommand_backup(struct call *call);
enum status subcommand_browser_pem(struct call *call);
enum status subcommand_diff(struct call *call);
enum status subcommand_edit(struct call *call);
enum status subcommand_elect(struct call *call);
enum status subcommand_export(struct call *call);
enum status subcommand_find(struct call *call);
enum status subcommand_get(struct call *call);
enum status subcommand_groups(struct call *call);
enum status subcommand_import(struct call *call);
enum status subcommand_join(struct call *call);
enum status subcommand_lock(struct call *call);
enum status subcommand_log(struct call *call);
enum status subcommand_ls(struct call *call);
enum status subcommand_members(struct call *call);
enum status subcommand_new_cluster(struct call *call);
enum status subcommand_put(struct call *call);
enum status subcommand_rm(struct call *call);
enum status subcommand_rollout(struct call *call);
enum status subcommand_run(struct call *call);
enum status subcommand_sessions(struct call *call);
enum status subcommand_status(struct call *call);
enum status subcommand_token(struct call *call);
enum status subcommand_tree(struct call *call);
enum status subcommand_unlock(struct call *call);
enum status subcommand_undo(struct call *call);
enum status subcommand_upgrade(struct call *call);
enum status subcommand_user(struct call *call);
enum status subcommand_watch(struct call *call);
enum status subcommand_who(struct call *call);
enum status subcommand_whoami(struct call *call);

// Registers the token that `body` describes, with POST /v1/tokens. Otherwise like call_send.
enum status token_register(struct call *call, struct json_object *body, struct reply *reply);
// Prints a line about the `upgrade` of /v1/cluster.
void upgrade_print(struct json_object *upgrade);
