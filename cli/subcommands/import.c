// SPDX-License-Identifier: Apache-2.0
// curlew import: copies files, JSON lines or a subtree of ZooKeeper into a subtree of the cluster.
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"
#include "cli/copy/merge.h"
#include "cli/subcommands/subcommands.h"

static enum status load(const struct merge *merge, struct copy *copy)
{
    const char *source = merge->call->operands.at[0];
    struct stat file;

    if (ensemble_is_url(source))
        return ensemble_load(source, copy);
    if (strcmp(source, "-") == 0)
        return copy_read_input(merge->top, copy);
    if (stat(source, &file) == 0 && S_ISREG(file.st_mode))
        return complain(STATUS_OUTPUT, "%s is a file; use `curlew import - PATH <FILE`",
                        brief(source).text);
    return copy_read_directory(source, merge->all_files, copy);
}

enum status subcommand_import(struct call *call)
{
    struct merge merge = {.call = call, .load = load, .target = &merge_cluster, .url = ""};
    const struct argument rows[] = {
        {0, "all", ARGUMENT_FLAG, &merge.all_files, NULL,
         "include files such as .git, .DS_Store and *~"},
        {0, "delete", ARGUMENT_FLAG, &merge.deletes, NULL,
         "also delete znodes that are not in the copy"},
        {0, "drop-acl", ARGUMENT_FLAG, &merge.drops_lists, NULL, "do not copy access lists"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 2, 2, &status))
        return status;
    if (call->operands.at[1][0] == '\0')
        return complain(STATUS_USAGE, "PATH is empty: is a variable not set?");
    char *top = copy_top(call->operands.at[1]);
    merge.top = top;
    merge.source = strcmp(call->operands.at[0], "-") == 0 ? "the copy on standard input"
                                                          : call->operands.at[0];
    merge.checks = ensemble_is_url(merge.source);
    status = merge_run(&merge);
    free(top);
    return status;
}
