// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/copy/openings.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "cli/client/target.h"
#include "cli/copy/acl.h"

// ---- Moved files --------------------------------------------------------------------------------

// A stray access list does not say whether its file was deleted or moved. A new znode with the same
// name or value is taken as the sign of a move.
struct trace {
    const void *bytes; // the name or the value
    size_t length;
    const struct stray *stray;
};

struct traces {
    struct trace *at; // sorted; owned
    size_t count;
};

static int compare_traces(const void *a, const void *b)
{
    const struct trace *one = a, *other = b;

    if (one->length != other->length)
        return one->length < other->length ? -1 : 1;
    return one->length > 0 ? memcmp(one->bytes, other->bytes, one->length) : 0;
}

static struct trace trace_of_name(const char *path, const struct stray *stray)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash : path;

    return (struct trace){name, strlen(name), stray};
}

// Returns the traces of the strays. With `in_target`, only of those whose znode is still protected
// in the target.
static struct traces collect_traces(const struct merge *merge, bool in_target)
{
    const struct copy *wanted = &merge->wanted;
    struct traces traces = {memory_alloc((2 * wanted->stray_count + 1) * sizeof *traces.at), 0};

    for (size_t i = 0; i < wanted->stray_count; i++) {
        const struct stray *stray = &wanted->strays[i];
        const struct item *there =
            stray->path != NULL ? copy_find(&merge->there, stray->path) : NULL;
        bool is_protected = there != NULL && (copy_is_denied(there) || !acl_is_open(there->acl));
        if (is_protected || !in_target)
            traces.at[traces.count++] = trace_of_name(stray->own, stray);
        if (is_protected && there->value.length > 0)
            traces.at[traces.count++] =
                (struct trace){there->value.data, there->value.length, stray};
    }
    qsort(traces.at, traces.count, sizeof *traces.at, compare_traces);
    return traces;
}

static bool creates_without_list(const struct step *step)
{
    return step->kind == STEP_CREATE && step->there == NULL && step->wanted->acl == NULL;
}

// Returns the stray that seems to belong to the znode that the step creates, or NULL.
static const struct stray *find_stray(const struct traces *traces, const struct step *step)
{
    if (!creates_without_list(step))
        return NULL;
    const struct trace keys[] = {trace_of_name(step->path, NULL),
                                 {step->wanted->value.data, step->wanted->value.length, NULL}};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        const struct trace *found =
            bsearch(&keys[i], traces->at, traces->count, sizeof *traces->at, compare_traces);
        if (found != NULL)
            return found->stray;
    }
    return NULL;
}

enum status openings_check(struct merge *merge)
{
    struct traces traces = collect_traces(merge, true);
    enum status status = STATUS_DONE;

    for (size_t i = 0; i < merge->plan.count && status == STATUS_DONE; i++) {
        const struct step *step = &merge->plan.steps[i];
        const struct stray *stray = find_stray(&traces, step);
        if (stray != NULL)
            status = complain(STATUS_NO,
                              "%s would have no access list, but seems to be the moved \"%s\". "
                              "Nothing was changed; correct or remove that line of %s",
                              brief(merge_path(merge, step->path)).text, brief(stray->own).text,
                              brief(stray->file).text);
    }
    free(traces.at);
    return status;
}

// ---- The report ---------------------------------------------------------------------------------

// Writes why the step opens its znode, if it does. Returns whether it opens the znode to all
// clients.
static bool explain(const struct step *step, const struct traces *traces, struct buffer *why)
{
    const struct item *wanted = step->wanted, *there = step->there;
    const struct stray *stray = find_stray(traces, step);
    bool sets_list = step->kind == STEP_LIST || (step->kind == STEP_CREATE && there != NULL);

    if (stray != NULL) {
        buffer_printf(why, "it gets no access list, but may be the moved \"%s\"",
                      brief(stray->own).text);
        return true;
    }
    if (creates_without_list(step) && copy_is_denied(wanted)) {
        buffer_text(why, "it gets no access list, because the export could not read it");
        return true;
    }
    if (!sets_list || !acl_widens(wanted->acl, there->acl, NULL))
        return false;
    if (acl_is_open(wanted->acl)) {
        buffer_text(why, "its access list is removed");
        return true;
    }
    struct buffer gains = {0};
    acl_widens(wanted->acl, there->acl, &gains);
    buffer_printf(why, "its new access list adds %s", brief(target_text(&gains)).text);
    buffer_deinit(&gains);
    return false;
}

// If a list both adds and removes readers, no order of the two steps keeps each value from the
// readers of the other.
static bool shows_new_value(const struct step *step)
{
    const struct item *wanted = step->wanted, *there = step->there;

    return step->kind == STEP_LIST && wanted->valued &&
           !buffer_equal(&wanted->value, &there->value) &&
           !acl_lets_all_read(wanted->acl, there->acl) && !acl_hides(wanted->acl, there->acl);
}

size_t openings_report(struct merge *merge)
{
    const bool dry = merge->call->common.dry_run;
    const size_t most = dry ? SIZE_MAX : COPY_SHOWN_MAX;
    struct traces traces = collect_traces(merge, false);
    struct buffer why = {0};
    size_t count = 0, opened = 0;

    for (size_t i = merge->plan.deletions; i < merge->plan.count; i++) {
        const struct step *step = &merge->plan.steps[i];
        buffer_clear(&why);
        opened += explain(step, &traces, &why);
        if (why.length > 0 && count++ < most)
            notify("%s %s: %s%s", dry ? "would open" : "opening",
                   brief(merge_path(merge, step->path)).text, target_text(&why),
                   shows_new_value(step) ? ". Its old readers can see the new value" : "");
    }
    if (count > most)
        notify("opening %zu more", count - most);
    if (merge->dropped > 0 && merge->plan.count > 0)
        notify("access lists that --drop-acl leaves out: %zu", merge->dropped);
    buffer_deinit(&why);
    free(traces.at);
    return opened;
}
