// SPDX-License-Identifier: Apache-2.0
// Prints the line for a znode that `curlew find --text` has found.
#pragma once

#include "base/needle.h"
#include "cli/text/json.h"
#include "cli/text/output.h"

// `node` is an item of a listing with the parameter `contains`, and `wanted` is that parameter's
// text.
void hit_print(const struct output *output, struct json_object *node, const struct needle *wanted);
