// SPDX-License-Identifier: Apache-2.0
// Helpers shared by the handlers for sessions, and paging by id.
#pragma once

#include "api/resources/list_page.h"
#include "storage/state/session.h"

// Returns whether the request's credential names the session in the path. If not, replies with a
// problem. The secret is verified later, when it is used.
bool session_is_holder(struct request *request);
// Reads a session from this node's newest state, without a barrier.
// Errors: SESSION_EXPIRED, CORRUPT.
enum error session_find(const struct request *request, uint64_t id, struct session_info *session);

// A page of a list that is sorted by id: sessions, lock tokens, or the znodes of a session.
struct id_page {
    struct list_page list; // must be first, for list_page_open
    uint64_t last;         // the last id scanned; initially the id from the cursor
};

// Parses ?limit and ?cursor into an id_page in request->kept. On an error, replies with a problem
// and returns false.
bool id_page_keep(struct request *request);
// Finishes the reply as list_page_close does, with `last` as the cursor.
void id_page_close(struct id_page *page, enum error error);
