// SPDX-License-Identifier: Apache-2.0
// The subcommands. To add one, declare its function here and add a row to the table in words.c.
#pragma once

#include "cli/call.h"

struct json_object;

extern const struct word words[]; // ends with a row whose name is NULL

// Returns the subcommand with this name, or NULL.
const struct word *words_find(const char *name);

enum status word_api(struct call *call);
enum status word_backup(struct call *call);
enum status word_diff(struct call *call);
enum status word_edit(struct call *call);
enum status word_elect(struct call *call);
enum status word_export(struct call *call);
enum status word_find(struct call *call);
enum status word_get(struct call *call);
enum status word_import(struct call *call);
enum status word_join(struct call *call);
enum status word_lock(struct call *call);
enum status word_log(struct call *call);
enum status word_ls(struct call *call);
enum status word_members(struct call *call);
enum status word_put(struct call *call);
enum status word_rm(struct call *call);
enum status word_sessions(struct call *call);
enum status word_status(struct call *call);
enum status word_token(struct call *call);
enum status word_tree(struct call *call);
enum status word_unlock(struct call *call);
enum status word_undo(struct call *call);
enum status word_upgrade(struct call *call);
enum status word_user(struct call *call);
enum status word_watch(struct call *call);
enum status word_who(struct call *call);
enum status word_whoami(struct call *call);

// Prints a line about the `upgrade` of /v1/cluster.
void upgrade_print(struct json_object *upgrade);
