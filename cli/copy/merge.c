// SPDX-License-Identifier: Apache-2.0
// See the header. Checks and trials find most predictable failures before the first change.
#include "cli/copy/merge.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "cli/copy/acl.h"
#include "cli/copy/openings.h"
#include "cli/copy/plan_doubts.h"
#include "cli/copy/plan_print.h"
#include "cli/copy/sizes.h"
#include "cli/text/progress.h"
#include "storage/command/command.h"
#include "storage/command/path.h"

#define TRIED     "/curlew-tries-this"
#define UNCHANGED "Nothing was changed"

enum {
    TRIALS_MAX = 300,     // access lists to test; further ones fail only when they are sent
    LARGE_VALUE = 900000, // bytes; with default limits, both targets accept smaller values
    BODY_MAX = 1000000,   // bytes; the largest value that a node imports by default
    COUNT_MAX = 10000000, // limit for count_up, which takes minutes to reach it
};

static const struct item empty_item = {.null = true};

enum status merge_conflict(const struct merge *merge, const char *whole_path)
{
    char before[64] = UNCHANGED;

    if (merge->tried != NULL)
        return STATUS_DONE;
    if (merge->done > 0)
        snprintf(before, sizeof before, "%zu changes were already made", merge->done);
    return complain(STATUS_CONFLICT,
                    "%s has changed since it was compared. %s; run the import again",
                    brief(whole_path).text, before);
}

// ---- Sending ------------------------------------------------------------------------------------

static enum status flush(struct merge *merge)
{
    enum status status = merge->count > 0 ? merge->target->send(merge) : STATUS_DONE;

    for (; merge->count > 0; merge->count--)
        merge->done += status == STATUS_DONE && merge->pending[merge->count - 1].sign != 0;
    buffer_clear(&merge->ops);
    return status;
}

// Adds steps that must be in one transaction. Sends the pending steps first if the new ones do not
// fit.
static enum status enqueue(struct merge *merge, const struct step *steps, size_t count)
{
    size_t before = merge->ops.length;
    bool alone = steps[0].kind == STEP_LIST || merge->pending[0].kind == STEP_LIST;

    for (size_t i = 0; i < count; i++)
        merge->target->encode(merge, &steps[i]);
    if (merge->count > 0 && (alone || merge->count + count > MERGE_OPS_MAX ||
                             merge->ops.length > merge->target->bytes_max)) {
        merge->ops.length = before;
        merge->splits = true;
        enum status status = flush(merge);
        return status == STATUS_DONE ? enqueue(merge, steps, count) : status;
    }
    memcpy(&merge->pending[merge->count], steps, count * sizeof *steps);
    merge->count += count;
    return STATUS_DONE;
}

// Advances a znode's sequence counter by creating and deleting children, because ZooKeeper cannot
// set the counter.
static enum status count_up(struct merge *merge, const struct step *step)
{
    char *child = memory_format("%s/curlew-counts-up", step->path);
    const struct step both[] = {{.kind = STEP_CREATE, .path = child, .wanted = &empty_item},
                                {.kind = STEP_DELETE, .path = child}};
    enum status status = STATUS_DONE;

    for (int64_t i = 0; i < step->uncounted && status == STATUS_DONE; i++) {
        status = enqueue(merge, both, 2);
        for (size_t j = 1; j <= 2 && status == STATUS_DONE; j++)
            merge->pending[merge->count - j].path = step->path; // for messages: `child` is freed
    }
    free(child);
    return status;
}

static enum status send_steps(struct merge *merge, size_t begin, size_t end)
{
    enum status status = STATUS_DONE;
    size_t changes = 0;

    for (size_t i = 0; i < merge->plan.count; i++)
        changes += merge->plan.steps[i].sign != 0;
    for (size_t i = begin; i < end && status == STATUS_DONE;) {
        size_t count = merge->plan.steps[i].joined ? 2 : 1;
        progress_show("writing: %zu of %zu changes", merge->done, changes);
        status = enqueue(merge, &merge->plan.steps[i], count);
        i += count;
        if (status == STATUS_DONE && !merge->target->sets_numbers)
            status = count_up(merge, &merge->plan.steps[i - 1]);
    }
    status = status == STATUS_DONE ? flush(merge) : status;
    progress_end();
    return status;
}

// The mark ends before the last access lists, because these may take away the right to end it.
static enum status send_plan(struct merge *merge)
{
    size_t values = merge->plan.count;

    while (values > 0 && merge->plan.steps[values - 1].kind == STEP_LIST)
        values--;
    enum status status = unfinished_end(&merge->change, send_steps(merge, 0, values));
    if (status == STATUS_DONE)
        status = send_steps(merge, values, merge->plan.count);
    plan_print_done(merge, status);
    if (merge->last_zxid != merge->first_zxid)
        problem_report_undo(&merge->call->client, merge->first_zxid, merge->top);
    return status;
}

// ---- Trials -------------------------------------------------------------------------------------

// Runs a trial: creates a test znode like that of the step, and uses it as the plan will. The last
// operation creates it a second time, so the transaction fails and changes nothing.
static enum status try_step(struct merge *merge, const struct step *step)
{
    const struct item *item = step->wanted;
    const struct item made = {
        .acl = item->acl, .value = item->value, .valued = item->value.length > LARGE_VALUE};
    struct step steps[6] = {{.kind = STEP_CREATE, .path = "", .wanted = &empty_item}};
    size_t count = merge->there.count > 0 ? 0 : 1;

    steps[count++] = (struct step){.kind = STEP_CREATE, .path = TRIED, .wanted = &made};
    steps[count++] = (struct step){.kind = STEP_CHECK, .path = TRIED};
    if (step->kind == STEP_SET)
        steps[count++] = (struct step){.kind = STEP_SET, .path = TRIED, .wanted = &empty_item};
    if (item->created > 0 && step->kind == STEP_CREATE)
        steps[count++] =
            (struct step){.kind = STEP_CREATE, .path = TRIED "/a", .wanted = &empty_item};
    steps[count++] = (struct step){.kind = STEP_CREATE, .path = TRIED, .wanted = &empty_item};
    merge->tried = item;
    enqueue(merge, steps, count);
    return flush(merge);
}

static bool is_same_trial(const struct step *a, const struct step *b)
{
    return a->kind == b->kind && (a->wanted->created > 0) == (b->wanted->created > 0) &&
           acl_same(a->wanted->acl, b->wanted->acl);
}

// Runs a trial for each access list, because it may lock this client out, and for the largest value
// if that exceeds LARGE_VALUE.
static enum status try_plan(struct merge *merge)
{
    const struct step *tried[TRIALS_MAX], *largest = &(struct step){.wanted = &empty_item};
    enum status status = STATUS_DONE;
    size_t count = 0;

    for (size_t i = merge->plan.deletions; i < merge->plan.count && status == STATUS_DONE; i++) {
        const struct step *step = &merge->plan.steps[i];
        bool lists =
            step->wanted->acl != NULL && (step->kind == STEP_CREATE || i >= merge->plan.lists);
        bool writes = step->kind == STEP_CREATE || step->kind == STEP_SET;
        if (writes && step->wanted->value.length > largest->wanted->value.length)
            largest = step;
        for (size_t j = 0; j < count && lists; j++)
            lists = !is_same_trial(step, tried[j]);
        if (lists && count < TRIALS_MAX)
            status = try_step(merge, tried[count++] = step);
    }
    if (status == STATUS_DONE && largest->wanted->value.length > LARGE_VALUE)
        status = try_step(merge, largest);
    merge->tried = NULL;
    return status;
}

// ---- Comparing ----------------------------------------------------------------------------------

static enum status check_items(struct merge *merge)
{
    size_t wrong = 0;

    for (size_t i = 0; i < merge->wanted.count && wrong < COPY_SHOWN_MAX; i++) {
        const struct item *item = &merge->wanted.items[i];
        const char *path = merge_path(merge, item->path);
        const char *reason = copy_is_below(path, "/zookeeper") ? "/zookeeper is read-only" : NULL;
        if (item->left_out != NULL)
            continue;
        if (!acl_is_whole(item->acl))
            return complain(STATUS_DENIED,
                            "the access list for %s has hidden digests: reading them needs the "
                            "right to set it at "
                            "the source. " UNCHANGED "; --drop-acl copies without access lists",
                            brief(path).text);
        path_validate(path, strlen(path), FORMAT_NEWEST, &reason);
        if (reason != NULL)
            notify("bad path (%s): %s cannot be a znode. " UNCHANGED, reason,
                   brief(item->file != NULL ? item->file : path).text);
        wrong += reason != NULL;
    }
    return wrong > 0 ? STATUS_USAGE : STATUS_DONE;
}

// Returns the format whose path rules the cluster applies. Nodes of 0.6.0 may still have the first
// one. A failure gives that too, because the caller then deletes less.
static uint32_t ask_format(struct merge *merge)
{
    char *target = memory_format("/v1/whoami?path=/%0*d", ZNODE_NAME_MAX + 1, 0);
    const struct request request = {.method = "GET", .target = target};
    struct reply reply = {0};

    bool takes_long_names = client_send(&merge->call->client, &request, &reply);
    reply_deinit(&reply);
    free(target);
    return takes_long_names ? FORMAT_NEWEST : FORMAT_FIRST;
}

// Returns which part of a ZooKeeper znode (value, name or access list) the cluster cannot store, or
// NULL. Such a znode keeps its whole subtree out of the cluster. `wanted` is the cluster's znode at
// that path, or NULL. *format is 0 until a path needs it.
static const char *unsupported_part(struct merge *merge, const struct item *there,
                                    const struct item *wanted, uint32_t *format)
{
    const char *path = copy_path(&merge->path, merge->source_top, there->path);
    size_t length = strlen(path);

    if (there->value.length > (wanted != NULL ? DATA_MAX : BODY_MAX))
        return "value";
    if (wanted != NULL)
        return NULL;
    if (*format == 0 && path_validate(path, length, FORMAT_FIRST, NULL) != ERROR_OK)
        *format = ask_format(merge);
    if (path_is_reserved(path, length) ||
        path_validate(path, length, *format != 0 ? *format : FORMAT_FIRST, NULL) != ERROR_OK)
        return "name";
    return merge->drops_lists || acl_fits(there->acl) ? NULL : "access list";
}

// Puts ZooKeeper's access list into the copy if the cluster could not have stored it. Returns
// whether it did.
static bool keep_list(struct merge *merge, const struct item *there, struct item *wanted)
{
    if (merge->drops_lists || there->acl == NULL || acl_same(there->acl, wanted->acl) ||
        (acl_fits(there->acl) && !acl_is_substitute(wanted->acl)))
        return false;
    json_object_put(wanted->acl);
    wanted->acl = json_object_get(there->acl);
    return true;
}

// Protects data in ZooKeeper that the cluster could not store. The cluster lacks it although no
// client deleted or replaced it, so an export back to ZooKeeper must leave it unchanged.
static void keep_unsupported(struct merge *merge)
{
    const char *spared = NULL; // top of the last protected subtree
    uint32_t format = 0;
    size_t count = 0;

    merge->unequal = 0;
    for (size_t i = 0; i < merge->there.count; i++) {
        struct item *there = &merge->there.items[i];
        struct item *wanted = copy_find(&merge->wanted, there->path);
        bool stays = wanted == NULL &&
                     (!merge->deletes || (spared != NULL && copy_is_below(there->path, spared)));
        if (there->live || stays)
            continue;
        const char *part = there->left_out = unsupported_part(merge, there, wanted, &format);
        if (part != NULL && (spared == NULL || !copy_is_below(there->path, spared)))
            spared = there->path;
        if (part != NULL && wanted != NULL)
            wanted->valued = false;
        else if (wanted != NULL && keep_list(merge, there, wanted))
            part = "access list";
        merge->unequal += part != NULL && copy_is_named(wanted);
        if (part != NULL && !merge->rechecks && count++ < COPY_SHOWN_MAX)
            notify("kept %s%s: Curlew cannot store its %s",
                   there->left_out != NULL ? "" : "the access list of ",
                   brief(merge_path(merge, there->path)).text, part);
    }
    if (count > COPY_SHOWN_MAX)
        notify("kept %zu more", count - COPY_SHOWN_MAX);
}

static void forget(struct merge *merge)
{
    copy_deinit(&merge->wanted);
    copy_deinit(&merge->there);
    free(merge->plan.steps);
    free(merge->plan.unknown);
    merge->plan = (struct plan){0};
}

static enum status compare(struct merge *merge)
{
    struct copy *wanted = &merge->wanted;
    enum status status = merge->load(merge, wanted);

    if (status != STATUS_DONE)
        return status;
    if (wanted->count == 0 || (wanted->count == 1 && wanted->items[0].live))
        return complain(STATUS_NO, "%s has no znodes", merge->source);
    if (wanted->lack != NULL)
        notify("the copy is incomplete: %s%s", wanted->lack,
               merge->deletes ? ". " UNCHANGED "; --delete needs a complete copy" : "");
    if (wanted->lack != NULL && merge->deletes)
        return STATUS_OUTPUT;
    if (merge->drops_lists) {
        merge->dropped = copy_count_lists(wanted);
        copy_drop_lists(wanted);
    }
    copy_report_strays(wanted);
    if (merge->call->common.yes)
        wanted->last = NULL;
    status = check_items(merge);
    copy_add_parents(wanted);
    if (status == STATUS_DONE)
        status = merge->target->load(merge, &merge->there);
    if (status != STATUS_DONE)
        return status;
    progress_show("comparing: %zu znodes", wanted->count);
    if (merge->ensemble != NULL)
        keep_unsupported(merge);
    merge->plan = plan_make(wanted, &merge->there, merge->deletes);
    return STATUS_DONE;
}

// Refuses plans that cannot work, and deletions from an empty source. An empty source is usually a
// mistake, such as an unmounted disk or the wrong cluster.
static enum status check_plan(struct merge *merge)
{
    const struct plan *plan = &merge->plan;
    size_t of_disk = copy_is_named(copy_find(&merge->wanted, "/lost+found"));
    bool empty = merge->wanted.items[0].value.length + merge->wanted.items[0].unread == 0 &&
                 copy_count_named(&merge->wanted, 1) == of_disk;

    if (empty && plan->deletions + plan->withheld > 0)
        return complain(
            STATUS_NO,
            "%s is empty, so nothing was deleted; use `curlew rm -r` to delete a subtree",
            merge->source);
    if (plan->obstacle != NULL && (plan->obstacle->live || !merge->call->common.dry_run))
        return complain(plan->obstacle->live ? STATUS_CONFLICT : STATUS_DENIED,
                        "%s %s, so it cannot be set",
                        brief(merge_path(merge, plan->obstacle->path)).text,
                        plan->obstacle->live ? "is ephemeral" : "may not be read");
    for (size_t i = 0; i < plan->count && !merge->target->sets_numbers; i++) {
        if (plan->steps[i].uncounted > COUNT_MAX)
            return complain(STATUS_NO,
                            "the sequence counter of %s is too high to reproduce in ZooKeeper",
                            brief(merge_path(merge, plan->steps[i].path)).text);
    }
    enum status status = openings_check(merge);
    if (status == STATUS_DONE && merge->ensemble == NULL)
        status = sizes_check(merge);
    if (status == STATUS_DONE)
        merge->wanted.doubtful |= plan_doubts_report(merge) || merge->wanted.lack != NULL;
    return status;
}

// ---- Running a merge ----------------------------------------------------------------------------

static enum status check_result(struct merge *merge)
{
    forget(merge);
    merge->rechecks = true;
    enum status status = compare(merge);
    progress_end();
    size_t left = plan_print(merge, stderr, COPY_SHOWN_MAX);

    if (left > 0)
        return complain(
            STATUS_NO,
            "%zu znodes have changed in the meantime; run the command again to copy them", left);
    if (status == STATUS_DONE)
        printf("%zu znodes are the same on both sides\n",
               copy_count_named(&merge->wanted, 0) - merge->unequal);
    return status;
}

static enum status carry_out(struct merge *merge)
{
    const struct plan *plan = &merge->plan;

    copy_report_left_out(&merge->wanted, merge->top);
    if (plan->withheld > 0)
        notify(
            "the input has no child counts and may be truncated. %zu znodes after %s "
            "are not deleted; --yes deletes them too",
            plan->withheld, brief(merge_path(merge, merge->wanted.last)).text);
    size_t opened = openings_report(merge);
    if (merge->call->common.dry_run)
        return plan_print_for_review(merge);
    char opening[64] = "";
    if (opened > 0)
        snprintf(opening, sizeof opening, " and opening %zu to all clients", opened);
    bool doubtful = opened > 0 || (merge->wanted.doubtful && plan->count > 0);
    if (doubtful && call_check_doubt(merge->call) != STATUS_DONE)
        return STATUS_NO;
    if (!call_permits(
            merge->call, plan->deletions > 0 || doubtful, "import into %s, deleting %zu znodes%s",
            merge->url[0] != '\0' ? merge->url : merge_path(merge, ""), plan->deletions, opening))
        return STATUS_NO;
    enum status status = try_plan(merge);
    if (status == STATUS_DONE)
        status = send_plan(merge);
    if (merge->ensemble != NULL)
        ensemble_close(merge->ensemble); // reading both sides can outlast the session timeout
    if (status != STATUS_DONE || !merge->with_zookeeper)
        return status;
    if (plan->kept > 0)
        notify("znodes that are kept although the source lacks them: %zu", plan->kept);
    return check_result(merge);
}

// An import leaves nothing of an earlier one that sets the same znodes, whatever their values and
// the name of the source. With --delete, it leaves nothing of any earlier change.
static enum status plan_marks(struct merge *merge)
{
    char *command = memory_format("curlew import %s%s %s", merge->deletes ? "--delete " : "",
                                  shell_word(merge->call->operands.at[0]).text,
                                  shell_word(merge_path(merge, "")).text);
    uint64_t identity = merge->deletes;

    for (size_t i = 0; i < merge->wanted.count; i++) {
        const struct item *item = &merge->wanted.items[i];
        identity = hash64(item->path, strlen(item->path), identity + item->valued);
    }
    enum status status = unfinished_plan(&merge->change, merge->top, command, identity,
                                         merge->deletes ? 0 : INT64_MAX);
    free(command);
    return status;
}

enum status merge_run(struct merge *merge)
{
    enum status status = compare(merge);

    if (status == STATUS_DONE && merge->ensemble == NULL)
        status = plan_marks(merge);
    if (status == STATUS_DONE)
        status = check_plan(merge);
    progress_end();
    if (status == STATUS_DONE)
        status = carry_out(merge);
    progress_end();
    forget(merge);
    unfinished_deinit(&merge->change);
    buffer_deinit(&merge->ops);
    buffer_deinit(&merge->path);
    return status;
}
