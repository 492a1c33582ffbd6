// SPDX-License-Identifier: Apache-2.0
// curlew export: copies a subtree to files, to JSON lines or to ZooKeeper.
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/copy/copy_facts.h"
#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"
#include "cli/copy/hidden.h"
#include "cli/copy/merge.h"
#include "cli/subcommands/subcommands.h"
#include "cli/text/progress.h"

static bool is_lasting(const struct item *item)
{
    return !item->live;
}

// An import of the copy would pass half of an unfinished change on to programs.
static enum status load_whole(struct call *call, const char *top, struct copy *copy)
{
    struct unfinished before;

    progress_show("waiting for the node");
    enum status status = unfinished_read(&before, call, top);
    if (status == STATUS_DONE)
        status = copy_load(call, top, copy);
    if (status == STATUS_DONE && before.possible)
        status = unfinished_check_whole(&before, top);
    unfinished_deinit(&before);
    return status;
}

// For an export to ZooKeeper, an unreadable znode is an error, because ZooKeeper cannot mark it as
// left out.
static enum status load(const struct merge *merge, struct copy *copy)
{
    enum status status = load_whole(merge->call, merge->source_top, copy);
    bool swapped = merge->call->operands.at[1][0] == '/' &&
                   (merge->source[0] != '/' || access(merge->source, F_OK) == 0);

    if (status == STATUS_DONE && copy->count == 0)
        return complain(STATUS_NO, "%s does not exist%s", brief(merge->source).text,
                        swapped ? "; the znode comes first" : "");
    for (size_t i = 0; i < copy->count && merge->url[0] != '\0'; i++) {
        if (copy_is_denied(&copy->items[i]))
            return complain(STATUS_DENIED,
                            "you may not read %s%s. Nothing was changed; set CURLEW_TOKEN_FILE "
                            "to a token that may",
                            merge->source_top, brief(copy->items[i].path).text);
    }
    return status;
}

// Returns whether the directory looks like an earlier copy of this subtree.
static bool is_related(const struct surplus *surplus)
{
    return surplus->shared > 0 && (surplus->exported || surplus->shared >= surplus->count);
}

// Returns whether a plain export makes the directory mixed (see copy_files.h). Without that mark,
// --delete would trust a directory that it refuses before the export.
static bool becomes_mixed(const struct surplus *surplus)
{
    struct surplus whole = {surplus->copy, surplus->directory, .whole = true};

    return surplus->foreign > 0 && !surplus->exported &&
           (!is_related(surplus) || !copy_find_surplus(&whole) || !is_related(&whole));
}

static enum status write_files(struct call *call, const struct copy *copy, const char *directory,
                               bool deletes)
{
    struct copy written = {0};
    bool mixed = facts_read_mixed(directory, &written);
    struct surplus surplus = {copy, directory, .whole = deletes, .written = &written};
    bool found = copy_find_surplus(&surplus);

    copy_deinit(&written);
    progress_end();
    if (!found)
        return STATUS_OUTPUT;
    deletes &= surplus.count > 0;
    if (deletes && !is_related(&surplus))
        return complain(STATUS_NO,
                        "%s is not empty, and contains %s of this copy: is it the right directory?",
                        directory, surplus.shared == 0 ? "nothing" : "little");
    if (deletes && mixed && surplus.foreign > 0)
        return complain(STATUS_NO,
                        "%s has %zu files that no export wrote: is it the right directory? Nothing "
                        "was changed; move them away, or export into an empty directory",
                        directory, surplus.foreign);
    // A plain export does not look into surplus directories, so it keeps the mark while any remain.
    mixed = !deletes && (mixed ? surplus.count > 0 : becomes_mixed(&surplus));
    if (deletes ? !call_permits(call, true, "write %zu znodes to %s, deleting %zu files there",
                                copy->count, directory, surplus.count)
                : call->common.dry_run &&
                      !call_permits(call, false, "write %zu znodes to %s", copy->count, directory))
        return call_declined(call);
    if (call->settings.token != NULL || call->settings.certificate != NULL)
        mkdir(directory, 0700); // data that needed credentials stays private
    if (!copy_write_directory(copy, directory, deletes, mixed))
        return STATUS_OUTPUT;
    if (!deletes && surplus.count > 0)
        notify("files in %s that are not part of this copy: %zu. An import would include them",
               directory, surplus.count);
    return STATUS_DONE;
}

static enum status require_whole(const struct copy *copy)
{
    for (size_t i = 0; i < copy->count; i++) {
        if (copy_is_denied(&copy->items[i]))
            return complain(STATUS_DENIED,
                            "the export is incomplete; use a token that may read all of it, or if "
                            "the rest is enough, accept status 77");
    }
    return STATUS_DONE;
}

static enum status export_copy(const struct merge *merge, const char *where, bool all)
{
    struct copy copy = {0};
    enum status status = load(merge, &copy);

    copy_report_left_out(&copy, merge->source_top);
    if (status == STATUS_DONE && strcmp(where, "-") != 0)
        status = copy_refresh_hidden(merge->call, merge->source_top, where, &copy);
    if (!all)
        copy_keep_only(&copy, is_lasting);
    if (merge->drops_lists)
        copy_drop_lists(&copy);
    if (status == STATUS_DONE && copy.count == 0)
        status = complain(STATUS_NO, "%s is ephemeral; use --all to export it",
                          brief(merge->source).text);
    else if (status == STATUS_DONE && strcmp(where, "-") == 0)
        copy_print(&copy, merge->source_top);
    else if (status == STATUS_DONE)
        status = write_files(merge->call, &copy, where, merge->deletes);
    progress_end();
    if (status == STATUS_DONE)
        status = require_whole(&copy);
    copy_deinit(&copy);
    return status;
}

enum status subcommand_export(struct call *call)
{
    struct ensemble ensemble = {.socket = -1};
    struct merge merge = {.call = call,
                          .load = load,
                          .target = &merge_ensemble,
                          .with_zookeeper = true,
                          .ensemble = &ensemble};
    bool all = false;
    const struct argument rows[] = {
        {'a', "all", ARGUMENT_FLAG, &all, NULL, "include ephemeral znodes"},
        {0, "delete", ARGUMENT_FLAG, &merge.deletes, NULL,
         "also delete from DIR what is not in the subtree"},
        {0, "drop-acl", ARGUMENT_FLAG, &merge.drops_lists, NULL, "do not copy access lists"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 2, 2, &status))
        return status;
    const char *where = call->operands.at[1];
    if (where[0] == '\0')
        return complain(STATUS_USAGE, "DIR is empty: is a variable not set?");
    bool is_url = ensemble_is_url(where);
    if (is_url && all)
        return complain(STATUS_USAGE, "ephemeral znodes cannot be copied to a ZooKeeper");
    char *source = copy_top(call->operands.at[0]);
    char *top = copy_top(is_url ? ensemble_path(where) : "");
    merge.source = call->operands.at[0];
    merge.source_top = source;
    merge.url = is_url ? where : "";
    merge.top = top;
    status = is_url ? merge_run(&merge) : export_copy(&merge, where, all);
    free(top);
    free(source);
    return status;
}
