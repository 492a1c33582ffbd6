// SPDX-License-Identifier: Apache-2.0
// A line for each change of a znode: of those that have been, in curlew log, and of those that come, in curlew watch.
#pragma once

#include "cli/call.h"
#include "cli/json.h"

// The mark of an `event`, such as "+" for "created". NULL for those that a person need not see.
const char *changes_mark(const char *kind);
// Prints an event of a stream or a change of the history; nothing for what a person need not know of.
// A terminal also gets the value, if the event has one.
void changes_print(const struct call *call, struct json_object *change, bool with_zxid);
// Prints what changes from now on, until it is refused or the output ends.
enum status changes_follow(struct call *call, const char *path, bool recursive);
