// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "storage/state/operations/step.h"

#include <string.h>

#include "storage/state/acl_rows.h"
#include "storage/state/operations/operations.h"

bool operation_error_is_fatal(enum error error)
{
    return error == ERROR_IO || error == ERROR_DISK_FULL || error == ERROR_CORRUPT;
}

enum error step_may(const struct step *step, const struct node *node, size_t length,
                    uint32_t permissions)
{
    return acl_check(step->tree->transaction, node->acl, step->stamp->principal, step->op->path,
                     length, permissions);
}

void step_set_stat(struct step *step, const struct node *node)
{
    step->result->flags |= RESULT_HAS_STAT;
    step->result->stat = node_stat(node);
}

bool op_has_slash_and_no_nul(const struct op *op)
{
    return op->path_length > 0 && memchr(op->path, '/', op->path_length) != NULL &&
           memchr(op->path, 0, op->path_length) == NULL;
}

bool op_has_match(const struct op *op)
{
    return op->match_count > 0 || (op->flags & OP_MUST_EXIST) != 0;
}

bool op_mzxid_matches(const struct op *op, uint64_t mzxid)
{
    for (unsigned i = 0; i < op->match_count; i++) {
        if (op->match[i] == mzxid)
            return true;
    }
    return op->match_count == 0;
}

// Returns `refusal`, and adds the znode's stat to the result if the requester may read it.
static enum error refuse(struct step *step, const struct node *node, enum error refusal)
{
    enum error error = step_may(step, node, step->op->path_length, PERMISSION_READ);

    if (error == ERROR_OK)
        step_set_stat(step, node);
    return operation_error_is_fatal(error) ? error : refusal;
}

enum error step_check_match(struct step *step, const struct node *node)
{
    if (op_mzxid_matches(step->op, node->mzxid) && (step->op->flags & OP_MUST_NOT_EXIST) == 0)
        return ERROR_OK;
    return refuse(step, node, ERROR_PRECONDITION_FAILED);
}

static enum error check_version(struct step *step, const struct node *node)
{
    if (step->op->version == -1 || step->op->version == node->version)
        return ERROR_OK;
    return refuse(step, node, ERROR_BAD_VERSION);
}

enum error step_check_node(struct step *step, const struct node *node)
{
    enum error error = step_check_match(step, node);

    return error != ERROR_OK ? error : check_version(step, node);
}
