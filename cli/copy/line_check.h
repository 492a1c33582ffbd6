// SPDX-License-Identifier: Apache-2.0
// Checks the members of JSON lines that people may have written. A member that would be misread is
// an error. In a line with "data", another unknown member gets a warning, because it may be a
// comment, or come from the export of a later release.
#pragma once

#include "cli/text/json_input.h"

// Advice for input that is not a znode's line.
#define LINE_OR_OBJECT "For one object of settings, write its file or /dev/stdin in place of -"

// Returns NULL, or what is wrong with the line of a znode. The line must be an object.
// `has_values`: the values are in the lines, and not in files beside them.
const char *line_check(struct json_object *line, bool has_values, struct json_place *place);
// Returns the name of a member that seems to be meant as the member `known`, or NULL. In the
// object, `known` itself must be absent or null.
const char *line_find_misnamed(struct json_object *object, const char *known);
