// SPDX-License-Identifier: Apache-2.0
// The part of the model for the tenants' subtrees. It predicts the result of each of their commands
// from access lists, quotas, kept histories, versions and TTLs.
#pragma once

#include "storage/command/command.h"
#include "tests/sim/world.h"
#include "storage/view/view.h"

struct tenant_model;

struct tenant_model *tenant_model_new(struct world *world);
void tenant_model_free(struct tenant_model *model);
// Applies a command at its first execution, if it concerns the tenants' subtrees or a kept history.
// Fails the run if `result` differs from the prediction.
void tenant_model_execute(struct tenant_model *model, const struct entry *entry, uint32_t format,
                          struct command command, const struct result *result);
// Fails the run if the znodes, access lists or quotas of these subtrees differ from the model.
void tenant_model_compare(const struct tenant_model *model, struct view *view);
