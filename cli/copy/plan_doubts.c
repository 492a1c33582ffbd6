// SPDX-License-Identifier: Apache-2.0
// See the header. Each of these plans can also be intended, so --yes permits it.
#include "cli/copy/plan_doubts.h"

// The keys of Consul and etcd are whole paths, so an export of /e that is imported to /e lands in
// /e/e.
static bool warn_of_nesting(struct merge *merge)
{
    const struct copy *wanted = &merge->wanted;
    const char *top = merge->top;

    if (!wanted->whole_keys || top[0] == '\0')
        return false;
    for (size_t i = 0; i < wanted->count; i++) {
        if (copy_is_named(&wanted->items[i]) && !copy_is_below(wanted->items[i].path, top))
            return false;
    }
    struct brief shown = brief(top);
    notify(
        "all keys begin with %s, so they land in %s%s. To import them to %s itself, add "
        "`--strip-prefix %s`",
        shown.text, shown.text, shown.text, shown.text, shown.text);
    return true;
}

// "/apps/$NAME" with an unset variable names all applications.
static bool warn_of_overlap(struct merge *merge)
{
    if (merge->plan.deletions == 0)
        return false;
    for (size_t i = 1; i < merge->wanted.count; i++) {
        if (copy_find(&merge->there, merge->wanted.items[i].path) != NULL)
            return false;
    }
    notify("%s has nothing in common with %s, so --delete replaces all that is below it",
           brief(merge_path(merge, "")).text, brief(merge->source).text);
    return true;
}

// In an export, a directory without a value file is an empty znode, and a znode without a line in
// the record is persistent. A directory that a person made below an export may not mean that.
static bool warn_of_record(struct merge *merge)
{
    const struct copy *wanted = &merge->wanted;

    for (size_t i = 0; i < merge->plan.count && wanted->above != NULL; i++) {
        const struct step *step = &merge->plan.steps[i];
        const struct item *item = step->wanted;
        bool empties = step->kind == STEP_SET && item->value.length == 0 &&
                       step->there->value.length > 0 && item + 1 < wanted->items + wanted->count &&
                       copy_is_below(item[1].path, item->path);
        if (!empties && !(step->joined && !item->container && item->ttl_ms == 0))
            continue;
        notify(
            "%s loses its %s, because %s makes %s part of an export. If it is not, move it "
            "out of that export",
            brief(merge_path(merge, step->path)).text, empties ? "value" : "ttl or container flag",
            brief(wanted->above).text, brief(merge->source).text);
        return true;
    }
    return false;
}

// "/$NAME" with an unset variable is the root, and one common name hides that. A copy from or to a
// ZooKeeper is usually meant to be whole.
static bool warn_of_root(const struct merge *merge)
{
    if (merge->top[0] != '\0' || merge->with_zookeeper || merge->plan.deletions == 0)
        return false;
    notify("PATH is the root, so --delete applies to all znodes: is a variable not set?");
    return true;
}

bool plan_doubts_report(struct merge *merge)
{
    bool loses = warn_of_record(merge);

    return warn_of_nesting(merge) || warn_of_overlap(merge) || warn_of_root(merge) || loses;
}
