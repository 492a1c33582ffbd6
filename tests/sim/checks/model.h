// SPDX-License-Identifier: Apache-2.0
// A second, minimal implementation of the state: which znodes exist, who owns them, and which
// sessions exist. It follows the decided log command by command and predicts each change. The run
// fails if a result or the real state differs.
#pragma once

#include "storage/command/command.h"
#include "tests/sim/world.h"
#include "storage/view/view.h"

struct model;
struct access_model;

struct model_change {
    uint64_t zxid;
    uint8_t kind;     // enum change_kind
    const char *path; // valid as long as the model
};

struct model_session {
    uint64_t id;
    uint32_t timeout_ms;
    uint64_t generation;
    struct session_binding binding;
    bool lives;
};

struct model *model_new(struct world *world);
void model_free(struct model *model);

// Call before an entry is executed, because it may switch the format.
void model_enter(struct model *model, const struct entry *entry);
// Applies a command of `entry` at its first execution. Fails the run if `result` is impossible.
void model_execute(struct model *model, const struct entry *entry, const uint8_t *data,
                   size_t length, const struct result *result);
// Compares the znodes, sessions and history rows that changed since the last call with `view`.
// Fails the run if they differ.
void model_compare(struct model *model, struct view *view);
// Compares the whole model with `view`.
void model_compare_all(struct model *model, struct view *view);

// Returns all changes, in order.
const struct model_change *model_changes(const struct model *model, size_t *count);
// Returns the model of users and tokens.
const struct access_model *model_access(const struct model *model);
