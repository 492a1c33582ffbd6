// SPDX-License-Identifier: Apache-2.0
// The subtrees of tenants once more, as plainly as possible: the part of the model that says what each of their commands must
// answer, by access lists, quotas, kept histories, versions and times to live.
#pragma once

#include "storage/state/command.h"
#include "storage/state/state.h"
#include "tests/sim/world.h"

struct tenant_model;

struct tenant_model *tenant_model_new(struct world *world);
void tenant_model_free(struct tenant_model *model);
// A command was executed, for the first time. Fails the run if it is one of theirs, or about a kept history, and the result is not
// what it should be.
void tenant_model_execute(struct tenant_model *model, const struct entry *entry, uint32_t format,
                          struct command command, const struct result *result);
// Fails the run if the state has other znodes, lists or quotas there than it should.
void tenant_model_compare(const struct tenant_model *model, struct view *view);
