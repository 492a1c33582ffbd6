// SPDX-License-Identifier: Apache-2.0
// Helpers shared by the handlers that read the history.
#pragma once

#include "api/wire/json_writer.h"
#include "api/request.h"
#include "api/resources/list_page.h"
#include "storage/view/timeline.h"

// Checks that the client may see the tree as it was at zxid `at`. Errors: HISTORY_GONE.
enum error history_check_at(const struct request *request, struct view *view, uint64_t at,
                            struct problem *problem);
// Reports in `problem` that the old value of a znode is not available. Returns HISTORY_GONE.
enum error history_explain_gone(const char *path, size_t length, struct problem *problem);

// Returns whether the change is in the requested subtree, and no grant or access list hides it.
bool history_is_shown(const struct request *request, const struct history_change *change);
// Like history_is_shown, for a list of changes. Notes a hidden one as denied.h describes.
bool history_admits(struct denied *denied, const struct request *request, struct view *view,
                    const struct history_change *change);
// Opens a JSON object and writes the members that every listed change has.
void history_open_item(struct json_writer *json, const struct history_change *change);

// Validates the path, ?since and ?limit of a GET, and fills in `list` with list_page_parse.
enum error history_parse(const struct request *request, struct list_page *list,
                         struct problem *problem);
// Answers a GET without ?summary.
void history_page_get(struct request *request);
