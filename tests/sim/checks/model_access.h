// SPDX-License-Identifier: Apache-2.0
// The part of the model for users, tokens and their permissions.
#pragma once

#include "storage/command/command.h"
#include "tests/sim/world.h"
#include "storage/view/view.h"

struct access_model;

struct access_model *access_model_new(struct world *world);
void access_model_free(struct access_model *model);
// Fails the run if the command was executed for a user without permission, or refused for one with
// permission.
void access_model_check(const struct access_model *model, struct command command,
                        const struct result *result);
// Applies an operation on a user or token that was executed at `zxid`.
void access_model_execute(struct access_model *model, const struct entry *entry,
                          const struct requester *requester, const struct op *op,
                          const struct op_result *done, uint64_t zxid);
// Returns whether the requester could read `path` at `zxid`: its token was valid and a grant
// allowed it.
bool access_model_may_read(const struct access_model *model, const struct requester *requester,
                           uint64_t zxid, const char *path, size_t length);
// The first function returns whether the user's grants were set at a zxid in (after, until]. The
// second returns whether they also differ from those at `after`.
bool access_model_grants_set(const struct access_model *model, const struct requester *requester,
                             uint64_t after, uint64_t until);
bool access_model_has_changed(const struct access_model *model, const struct requester *requester,
                              uint64_t after, uint64_t until);
// Fails the run if the state has the wrong number of users or tokens, or a wrong login.
void access_model_compare(const struct access_model *model, struct view *view);
