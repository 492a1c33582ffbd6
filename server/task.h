// SPDX-License-Identifier: Apache-2.0
// What curlewd does instead of running a node, when a word stands in front of its options: `health`, `token`, `check BACKUP`,
// `export BACKUP [PATH]`, `restore SOURCE... [--lost LIST] [--up-to-damage] [--without-tokens]`, `adopt DIR...`.
#pragma once

#include "server/adopt/adopt.h"
#include "server/backup/restore.h"

struct task_kind;

struct task {
    const struct task_kind *kind; // NULL: run a node
    struct restore_source source; // what is read; but for `restore` it is one backup
    const char *path;             // of a subtree; NULL: not said
    struct adopt_request adopt;
};

// Takes the words of a task, and its own options, off the arguments; argv[0] stays one that is no option. Errors: USAGE.
enum error task_take(int *argc, char ***argv, struct task *task, struct failure *failure);
// Returns the exit status.
int task_run(const struct task *task, const struct options *options);
