// SPDX-License-Identifier: Apache-2.0
// Counts how often the node was killed for lack of memory, in a file of the live directory.
//
// A limit can be hidden from the node, for example on the parent of its container. The node then
// takes too much memory for its database, and would do so at each start. After two kills it keeps
// the database in its file, until a cgroup limit that it can read changes.
//
// A process cannot see what kills it. But the kernel counts the processes that it has killed for
// lack of memory, so a running node keeps that count in the file. If the next start finds a higher
// one, the node was probably among them. After a reboot, or on another machine, the count says
// nothing. Two such ends then count if no start between them has loaded the database.
//
// Errors of the file are ignored. Thread: one at a time, except for kills_forbid_memory.
#pragma once

#include <stdbool.h>

#define KILLS_FILE "memory-kills"

struct kills;

// Judges how the last run has ended, logs the result, and records that a node runs. `root` is as in
// memory_limit.h. Ownership: kills_close.
struct kills *kills_open(const char *root, const char *directory);
// Returns whether the database must stay in its file. NULL is allowed.
bool kills_forbid_memory(const struct kills *kills);
// Records that the node has loaded its database, and has survived all kills so far. Call it after
// the load, and regularly afterwards. NULL is allowed.
void kills_note_alive(struct kills *kills);
// Records an orderly end. Removes the file if it counts no kill. NULL is allowed.
void kills_close(struct kills *kills);
