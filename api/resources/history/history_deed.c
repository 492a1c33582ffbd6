// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "api/resources/history/history_deed.h"

#include <string.h>

#include "storage/command/path.h"

void deed_add(struct deed *deed, const struct history_change *change)
{
    if (deed_size(deed) == 0)
        *deed = (struct deed){.first = change->zxid,
                              .last = change->zxid,
                              .time_ms = change->time_ms,
                              .path = change->path,
                              .user = change->user,
                              .path_length = (uint32_t)change->path_length,
                              .user_length = (uint32_t)change->user_length};
    size_t common = history_common_length(change, deed->path, deed->path_length);
    deed->deletes_path = (deed->deletes_path && common == deed->path_length) ||
                         (change->kind == CHANGE_DELETED && common == change->path_length);
    deed->path_length = (uint32_t)common;
    deed->created += change->kind == CHANGE_CREATED;
    deed->changed += change->kind == CHANGE_CHANGED;
    deed->deleted += change->kind == CHANGE_DELETED;
}

bool deed_ends_run(const struct deed *deed)
{
    return deed->deletes_path && deed->deleted == deed_size(deed);
}

bool deed_extend(struct deed *run, const struct deed *earlier)
{
    if (earlier->deleted != deed_size(earlier) || !deed_is_close(run, earlier->time_ms) ||
        !path_is_within(earlier->path, earlier->path_length, run->path, run->path_length) ||
        earlier->user_length != run->user_length ||
        (run->user_length > 0 && memcmp(earlier->user, run->user, run->user_length) != 0))
        return false;
    run->first = earlier->first;
    run->time_ms = earlier->time_ms;
    run->deleted += earlier->deleted;
    return true;
}
