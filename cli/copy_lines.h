// SPDX-License-Identifier: Apache-2.0
// Copies as JSON lines: from a cluster, from standard input, and to standard output.
#pragma once

#include "cli/copy.h"

// Takes the subtree at one moment, with what is live or may not be read as left out. The copy is
// empty if there is no such znode.
enum status copy_load(struct call *call, const char *top, struct copy *copy);
// Reads lines, whose first one is the top, or an export of Consul or etcd.
enum status copy_read_input(const char *target, struct copy *copy);
void copy_print(struct copy *copy, const char *top);

// One line without `stat`. End it with json_object_put.
struct json_object *copy_line_of(const struct item *item, const char *path);
// Sets what a line says. Returns NULL, or what is wrong with the line.
const char *copy_take_line(struct item *item, struct json_object *line);
// The same for what `consul kv export` or `etcdctl get -w json` prints. Keys become paths.
const char *copy_take_foreign(struct copy *copy, struct json_object *value);
