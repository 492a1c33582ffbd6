// SPDX-License-Identifier: Apache-2.0
// What requests about sessions have in common.
#pragma once

#include "api/resources/list_page.h"
#include "storage/state/session.h"

// Whether the credential that was given names the session of the path; else the reply is a problem. That
// its secret is right is seen when it is used.
bool session_is_holder(struct request *request);
// Reads a session from this node's newest state, without a barrier. Errors: SESSION_EXPIRED.
enum error session_find(const struct request *request, uint64_t id, struct session_info *session);

// A page of a list in the order of ids: sessions, the tokens of locks, or the znodes of a session.
struct id_page {
    struct list_page list; // first, for list_page_open
    uint64_t last;         // the last id that was looked at; at first the one before the page
};

// Puts the page that ?limit and ?cursor name into request->kept. Otherwise the reply is a problem.
bool id_page_keep(struct request *request);
// As list_page_close.
void id_page_close(struct id_page *page, enum error error);
