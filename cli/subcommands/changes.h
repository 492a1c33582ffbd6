// SPDX-License-Identifier: Apache-2.0
// Prints one line per change of a znode: past changes for `curlew log`, and new ones for `curlew
// watch`.
#pragma once

#include "cli/client/call.h"
#include "cli/text/json.h"

// Returns the mark for a kind of event, such as "+" for "created", or NULL if such events are not
// shown.
const char *changes_mark(const char *kind);
// Prints a stream event or a change from the history, unless it has no mark. At a terminal, also
// prints the value of a stream event that has one.
void changes_print(const struct call *call, struct json_object *change, bool with_zxid);
// Prints new changes as they happen, until a request fails permanently or the output is closed.
enum status changes_follow(struct call *call, const char *path, bool recursive);
