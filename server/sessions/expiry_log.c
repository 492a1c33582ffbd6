// SPDX-License-Identifier: Apache-2.0
// The session's znodes are gone, so the history of watchers supplies the path.
#include "server/sessions/expiry_log.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/log.h"
#include "storage/view/history.h"

enum { LINES_PER_MINUTE = 100 };

struct first_change {
    uint64_t zxid;
    char path[256]; // a longer one is cut
};

static bool note_path(void *context, const struct history_change *change)
{
    struct first_change *first = context;

    if (change->zxid == first->zxid)
        snprintf(first->path, sizeof first->path, "%.*s", (int)change->path_length, change->path);
    return false;
}

void expiry_log(struct live *live, const struct session_info *session, uint32_t ephemerals,
                uint64_t zxid)
{
    // A freed lock can leave an empty session behind. Those must not crowd the others out.
    static struct log_pace of_owners = {.period_s = 60}, of_empty = {.period_s = 60};
    char name[LOG_QUOTED_MAX], path[LOG_QUOTED_MAX];
    struct first_change first = {.zxid = zxid};
    struct live_view view;
    uint64_t left_out;

    if (!log_pace_allows(ephemerals > 0 ? &of_owners : &of_empty, LINES_PER_MINUTE, &left_out))
        return;
    if (ephemerals > 0 && live_acquire(live, &view) == ERROR_OK) {
        history_read(view.view, WATCHED_ID, zxid - 1, note_path, &first);
        live_release(live, &view);
    }
    log_write(LOG_INFO, "a session has expired",
              "session=0x%" PRIx64 " client=%s name=%s timeout_ms=%" PRIu32 " ephemerals=%" PRIu32
              " path=%s left_out=%" PRIu64,
              session->id, session->address[0] != '\0' ? session->address : "unknown",
              log_quote(name, session->name), session->timeout_ms, ephemerals,
              log_quote(path, first.path), left_out);
}
