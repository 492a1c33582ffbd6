// SPDX-License-Identifier: Apache-2.0
// One operation while it is executed, and the checks that operations on znodes share.
#pragma once

#include "storage/command/sum.h"
#include "storage/state/tree.h"

struct step {
    struct tree *tree;
    const struct op *op;
    const struct stamp *stamp;
    struct op_result *result;
    char sum[SUM_TEXT_MAX]; // the new value of a PUT with OP_ADDS
};

// Checks the access list of `node`, whose path is the first `length` bytes of the op's path.
enum error step_may(const struct step *step, const struct node *node, size_t length,
                    uint32_t permissions);
void step_set_stat(struct step *step, const struct node *node);
// Checks If-Match and If-None-Match for an existing znode.
enum error step_check_match(struct step *step, const struct node *node);
// Checks these and the version.
enum error step_check_node(struct step *step, const struct node *node);

// What ZooKeeper checks before it looks at the tree.
bool op_has_slash_and_no_nul(const struct op *op);
bool op_has_match(const struct op *op);
bool op_mzxid_matches(const struct op *op, uint64_t mzxid);
