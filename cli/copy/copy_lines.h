// SPDX-License-Identifier: Apache-2.0
// Copies as JSON lines: reads them from a cluster or standard input, and prints them.
#pragma once

#include "cli/copy/copy_foreign.h"

// Reads a consistent copy of the subtree. Znodes that are `live` or unreadable are marked as left
// out. The copy is empty if `top` does not exist.
enum status copy_load(struct call *call, const char *top, struct copy *copy);
// Adds the subtree at the item path `path` to a copy of `top`. If the subtree may not be read, it
// adds one item that is left out.
enum status copy_load_below(struct call *call, const char *top, const char *path,
                            struct copy *copy);
// Reads standard input: JSON lines, of which the first is the top, or an export of Consul or etcd.
enum status copy_read_input(const char *target, const struct key_rules *rules, struct copy *copy);
void copy_print(struct copy *copy, const char *top);

// Returns the JSON line for an item, without `stat`. Release it with json_object_put.
struct json_object *copy_line_of(const struct item *item, const char *path);
// Fills in the item from a JSON line, which is from a node or has passed line_check. Returns
// NULL, or what is wrong with the line.
const char *copy_take_line(struct item *item, struct json_object *line);
