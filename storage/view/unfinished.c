// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "storage/view/unfinished.h"

#include "storage/state/unfinished_rows.h"
#include "storage/view/view_internal.h"

enum error view_marks(struct view *view, enum mark_state state, const char *path, size_t length,
                      unfinished_visit visit, void *context)
{
    return unfinished_search(&view->transaction, state, path, length, visit, context);
}

static bool take_first(void *context, const struct unfinished *mark)
{
    *(struct unfinished *)context = *mark;
    return false;
}

enum error view_first_unfinished(struct view *view, const char *path, size_t length,
                                 struct unfinished *mark)
{
    *mark = (struct unfinished){0};
    enum error error = view_marks(view, MARK_OPEN, path, length, take_first, mark);

    return error == ERROR_OK && mark->path == NULL ? ERROR_MISSING : error;
}

enum error view_last_finish(struct view *view, uint64_t *zxid)
{
    return unfinished_last_end(&view->transaction, zxid);
}
