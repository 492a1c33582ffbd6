// SPDX-License-Identifier: Apache-2.0
// curlew import: copies a directory, JSON or a subtree of ZooKeeper into a subtree of the cluster.
#include <stdlib.h>
#include <string.h>

#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"
#include "cli/copy/copy_object.h"
#include "cli/copy/merge.h"
#include "cli/copy/sizes.h"
#include "cli/subcommands/subcommands.h"

static enum status load(const struct merge *merge, struct copy *copy)
{
    const char *source = merge->call->operands.at[0];

    if (ensemble_is_url(source))
        return ensemble_load(source, copy);
    if (strcmp(source, "-") == 0)
        return copy_read_input(merge->top, &merge->keys, copy);
    if (copy_is_object_file(source))
        return copy_read_object(source, merge->deletes, copy);
    return copy_read_directory(source, merge->all_files, SIZES_VALUE_MAX, copy);
}

static enum status take_key_options(const char *source, const char *prefix, const char *bad,
                                    enum bad_keys *into)
{
    if ((prefix != NULL || bad != NULL) && strcmp(source, "-") != 0)
        return complain(STATUS_USAGE,
                        "--strip-prefix and --bad-keys are for an export of Consul or etcd on "
                        "standard input: `curlew import - PATH <FILE`");
    if (prefix != NULL && prefix[0] == '\0')
        return complain(STATUS_USAGE, "the prefix is empty: is a variable not set?");
    if (bad != NULL && strcmp(bad, "leave-out") != 0 && strcmp(bad, "rename") != 0)
        return complain(STATUS_USAGE, "--bad-keys must be leave-out or rename");
    *into = bad == NULL ? BAD_KEYS_REFUSE : bad[0] == 'l' ? BAD_KEYS_LEAVE_OUT : BAD_KEYS_RENAME;
    return STATUS_DONE;
}

enum status subcommand_import(struct call *call)
{
    struct merge merge = {.call = call, .load = load, .target = &merge_cluster, .url = ""};
    const char *stripped = NULL, *bad = NULL;
    const struct argument rows[] = {
        {0, "all", ARGUMENT_FLAG, &merge.all_files, NULL,
         "include files such as .git, .DS_Store and *~"},
        {0, "delete", ARGUMENT_FLAG, &merge.deletes, NULL,
         "also delete znodes that are not in the copy"},
        {0, "drop-acl", ARGUMENT_FLAG, &merge.drops_lists, NULL, "do not copy access lists"},
        {0, "strip-prefix", ARGUMENT_TEXT, &stripped, "KEY",
         "remove this path from the keys of Consul or etcd"},
        {0, "bad-keys", ARGUMENT_TEXT, &bad, "HOW",
         "leave-out or rename keys that cannot be znodes"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 2, 2, &status))
        return status;
    if (call->operands.at[1][0] == '\0')
        return complain(STATUS_USAGE, "PATH is empty: is a variable not set?");
    status = take_key_options(call->operands.at[0], stripped, bad, &merge.keys.bad);
    if (status != STATUS_DONE)
        return status;
    char *top = copy_top(call->operands.at[1]);
    char *prefix = stripped != NULL ? copy_top(stripped) : NULL;
    merge.top = top;
    merge.keys.prefix = prefix;
    merge.source = strcmp(call->operands.at[0], "-") == 0 ? "the copy on standard input"
                                                          : call->operands.at[0];
    merge.with_zookeeper = ensemble_is_url(merge.source);
    status = merge_run(&merge);
    free(prefix);
    free(top);
    return status;
}
