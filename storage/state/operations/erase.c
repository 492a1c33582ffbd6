// SPDX-License-Identifier: Apache-2.0
// history.c and past.c erase their own rows, because only they know the encodings.
#include "storage/state/operations/erase.h"

#include "storage/state/former_lists.h"
#include "storage/state/past.h"

// The history of watchers comes last, so that earlier steps reset no watcher.
enum error erase_execute(struct tree *tree, const struct op *op, struct op_result *result)
{
    struct erasure erasure = {.op = op};
    enum error error = path_validate(op->path, op->path_length, tree->position->format, NULL);

    if (error == ERROR_OK && op->kind == ERASE_CHANGES && op->path_length > 1)
        error = ERROR_BAD_ARGUMENTS;
    if (error == ERROR_OK)
        error = past_erase(tree, &erasure);
    if (error == ERROR_OK && !erasure.more)
        error = history_erase(tree->transaction, tree->position, &erasure);
    if (error == ERROR_OK && !erasure.more && op->kind == ERASE_CHANGES)
        error = list_log_erase(tree);
    if (error == ERROR_OK)
        error = former_lists_sweep(tree, erasure.rows);
    result->deleted = erasure.changes;
    if (erasure.more)
        result->flags |= RESULT_MORE;
    return error;
}

bool erase_is_unfinished(const struct blob *encoded)
{
    struct op_result done = {0};
    struct result result;

    if (result_decode(encoded->data, encoded->length, &result) == ERROR_OK && result.op_count == 1)
        result_next_op(&result, &done);
    return done.type == OP_HISTORY_ERASE && (done.flags & RESULT_MORE) != 0;
}
