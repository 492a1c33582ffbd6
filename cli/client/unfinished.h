// SPDX-License-Identifier: Apache-2.0
// Keeps programs from getting half of an import or an undo. If a change takes several transactions,
// each one ends with the operation mark_unfinished, and a last one ends the mark. Each names the
// mark that came before it, so a change stops when another one has taken over.
#pragma once

#include "cli/client/call.h"

struct unfinished {
    struct call *call;
    bool possible;             // the cluster's format has marks
    struct json_object *found; // the marks that unfinished_read has seen
    // Set by unfinished_plan:
    const char *top;
    char *name;
    struct json_object *ending; // the operations that end the marks below the top
    int64_t czxid, mzxid;       // of the mark at the top; 0: there is none
    bool marking;               // unfinished_encode has been called
    bool has_marked;            // and a transaction has succeeded since then
};

// Reads the marks at, above and below a path. Call it before you read what is to be changed.
enum status unfinished_read(struct unfinished *change, struct call *call, const char *path);
// Decides which of these marks the change finishes: one at its top with the same `identity`, and
// all in its subtree that began after the zxid `replaces_after`. Reports the others, and refuses
// the change if one of them is at its top. The change's own mark is named after `command`, with the
// identity as a comment.
enum status unfinished_plan(struct unfinished *change, const char *top, const char *command,
                            uint64_t identity, int64_t replaces_after);

// Returns whether `top` has no open mark, and a change at or above it was finished after this zxid.
bool unfinished_is_superseded(const struct unfinished *change, const char *top, int64_t zxid);
// Refuses what was read of the path since `before` was, if that may hold a part of a change.
enum status unfinished_check_whole(const struct unfinished *before, const char *path);

// Appends `before` and the last operation for one of several transactions. If the cluster has no
// marks, it says so instead.
void unfinished_encode(struct unfinished *change, struct buffer *ops, const char *before);
// Call it after each transaction that has succeeded.
void unfinished_sent(struct unfinished *change, const struct reply *reply);
// Sends the mark alone, for transactions that cannot take another operation.
enum status unfinished_mark(struct unfinished *change);
// Ends the marks if `status` is STATUS_DONE. Otherwise says what the mark means. Returns the status
// of the whole change.
enum status unfinished_end(struct unfinished *change, enum status status);
void unfinished_deinit(struct unfinished *change);
