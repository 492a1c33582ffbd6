// SPDX-License-Identifier: Apache-2.0
// One walk over both copies pairs their items; all steps follow from the pairs.
#include "cli/copy/plan.h"

#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "cli/copy/acl.h"

struct pair {
    const char *path;
    struct item *wanted;      // NULL: none
    const struct item *there; // NULL: none
    bool spared;              // it is left out on one side, or is below such a znode
    bool created;             // this plan creates or recreates it
    bool other_list;
};

// ---- Pairs --------------------------------------------------------------------------------------

// Warns if the other copy has the same path in composed Unicode form; macOS writes "ü" as two
// characters. The password normalization of GnuTLS does the composing.
static void warn_of_twin(const char *path, const struct copy *other)
{
    gnutls_datum_t composed = {0};
    const char *at = strrchr(path, '/');

    while (at != NULL && *at != '\0' && (unsigned char)*at < 0x80)
        at++;
    if (at != NULL && *at != '\0' &&
        gnutls_utf8_password_normalize((const unsigned char *)path, (unsigned)strlen(path),
                                       &composed, 0) == 0 &&
        copy_find(other, (const char *)composed.data) != NULL)
        notify("%s and %s look alike, but their bytes differ, so they are two znodes",
               brief(path + 1).text, brief((const char *)composed.data + 1).text);
    gnutls_free(composed.data);
}

static bool is_left_out(const struct item *item)
{
    return item != NULL && item->left_out != NULL;
}

static size_t pair_up(const struct copy *wanted, const struct copy *there, struct pair *pairs)
{
    const char *spared = NULL;
    size_t count = 0;

    for (size_t w = 0, t = 0; w < wanted->count || t < there->count; count++) {
        int order = w == wanted->count  ? 1
                    : t == there->count ? -1
                                        : copy_compare(wanted->items[w].path, there->items[t].path);
        struct pair *pair = &pairs[count];
        pair->path = order <= 0 ? wanted->items[w].path : there->items[t].path;
        pair->wanted = order <= 0 ? &wanted->items[w++] : NULL;
        pair->there = order >= 0 ? &there->items[t++] : NULL;
        if (spared == NULL || !copy_is_below(pair->path, spared))
            spared = is_left_out(pair->wanted) || is_left_out(pair->there) ? pair->path : NULL;
        pair->spared = spared != NULL;
        if (order != 0)
            warn_of_twin(pair->path, order < 0 ? there : wanted);
    }
    return count;
}

static bool has_other_value(const struct pair *pair)
{
    const struct item *wanted = pair->wanted, *there = pair->there;

    return wanted->valued && (!buffer_equal(&wanted->value, &there->value) ||
                              (wanted->exact && wanted->null != there->null));
}

// Returns whether the znode must be recreated because its ttl or container flag differs. A znode
// with masked digests is excluded, because its access list could not be restored.
static bool has_other_type(const struct item *wanted, const struct item *there)
{
    return wanted->typed && there->typed && !is_left_out(there) && acl_is_whole(there->acl) &&
           (wanted->container != there->container || wanted->ttl_ms != there->ttl_ms);
}

// Returns whether the new value has fewer readers than the old one, and so must be set after its
// access list.
static bool is_hidden(const struct pair *pair)
{
    return pair->other_list && has_other_value(pair) &&
           acl_hides(pair->wanted->acl, pair->there->acl);
}

// ---- Steps --------------------------------------------------------------------------------------

static struct step *add(struct plan *plan, enum step_kind kind, char sign, const struct pair *pair)
{
    plan->steps[plan->count] =
        (struct step){kind, pair->path, pair->wanted, pair->there, .sign = sign};
    return &plan->steps[plan->count++];
}

// Returns how far the sequence counter must be advanced. Each child that the plan creates already
// adds one.
static int64_t uncounted_of(const struct pair *pair)
{
    int64_t counted = pair->wanted->created + (pair->created ? 0 : pair->there->sequence);

    return pair->wanted->sequence > counted ? pair->wanted->sequence - counted : 0;
}

// The counter excludes the children that the plan creates later. A value that waits for its access
// list is set after them.
static void add_write(struct plan *plan, enum step_kind kind, char sign, const struct pair *pair)
{
    struct step *step = add(plan, kind, sign, pair);

    step->uncounted = uncounted_of(pair);
    step->sequence = pair->wanted->sequence - (is_hidden(pair) ? 0 : pair->wanted->created);
}

// Adds the deletions, and decides which znodes to create. Runs backwards, so that all children are
// decided before their parent.
static void decide(struct plan *plan, struct pair *pairs, size_t count, const struct copy *wanted,
                   bool deletes)
{
    const char *staying = NULL; // the nearest znode after this one that is not deleted

    while (count > 0) {
        struct pair *pair = &pairs[--count];
        bool holds = staying != NULL && copy_is_below(staying, pair->path);
        bool surplus = deletes && pair->wanted == NULL && !pair->spared;
        bool withheld =
            surplus && wanted->last != NULL && copy_compare(pair->path, wanted->last) > 0;
        if (surplus && !holds && !withheld) {
            add(plan, STEP_DELETE, '-', pair);
            continue;
        }
        plan->withheld += withheld;
        plan->kept += deletes && pair->wanted == NULL && !withheld;
        if (pair->there != NULL)
            staying = pair->path;
        if (pair->wanted != NULL && pair->there == NULL)
            pair->created = copy_is_named(pair->wanted) || pair->wanted->created > 0;
        else if (copy_is_named(pair->wanted))
            pair->created = !holds && has_other_type(pair->wanted, pair->there);
        if (pair->created && pair->path[0] != '\0')
            copy_parent(wanted, pair->path)->created++;
    }
}

// No operation changes a znode's ttl or container flag. An existing znode is therefore deleted and
// recreated, with its access list and sequence counter.
static void add_creation(struct plan *plan, const struct pair *pair, bool all_lists)
{
    struct item *wanted = pair->wanted;

    if (pair->there != NULL) {
        add(plan, STEP_DELETE, 0, pair)->joined = true;
        if (wanted->acl == NULL && !all_lists)
            wanted->acl = json_object_get(pair->there->acl);
        if (wanted->sequence < pair->there->sequence)
            wanted->sequence = pair->there->sequence;
    }
    add_write(plan, STEP_CREATE, pair->there != NULL ? '~' : '+', pair);
}

// Setting an access list checks only the list's version, so a STEP_CHECK verifies that the znode
// itself is unchanged.
static void add_changes(struct plan *plan, struct pair *pair, bool all_lists)
{
    const struct item *wanted = pair->wanted, *there = pair->there;

    if (is_left_out(there)) {
        if (there->live || (wanted->valued && plan->obstacle == NULL))
            plan->obstacle = there;
        return;
    }
    pair->other_list = (wanted->acl != NULL || all_lists) && !acl_same(wanted->acl, there->acl);
    if (!is_hidden(pair) && has_other_value(pair))
        add_write(plan, STEP_SET, '~', pair);
    else if (!is_hidden(pair) && uncounted_of(pair) > 0)
        add_write(plan, STEP_COUNT, 0, pair);
    else if (pair->other_list)
        add(plan, STEP_CHECK, 0, pair);
}

// An unreadable znode may have any value, access list and descendants. No user deletes anything at
// or below a znode that the source has left out.
static void find_unknown(struct plan *plan, const struct pair *pairs, size_t count, bool all_lists,
                         bool deletes)
{
    const char *ignored = NULL;

    plan->unknown = memory_alloc(count * sizeof *plan->unknown);
    for (const struct pair *pair = pairs; pair < pairs + count; pair++) {
        const struct item *wanted = pair->wanted;
        if (ignored == NULL || !copy_is_below(pair->path, ignored))
            ignored = is_left_out(wanted) ? pair->path : NULL;
        bool sets = copy_is_named(wanted) && (wanted->valued || wanted->acl != NULL || all_lists);
        if (copy_is_unreadable(pair->there) && (sets || (deletes && ignored == NULL)))
            plan->unknown[plan->unknown_count++] = pair->there->path;
    }
}

struct plan plan_make(struct copy *wanted, const struct copy *there, bool deletes)
{
    struct pair *pairs = memory_zalloc((wanted->count + there->count) * sizeof *pairs);
    size_t count = pair_up(wanted, there, pairs);
    struct plan plan = {.steps = memory_alloc(3 * count * sizeof *plan.steps)};

    decide(&plan, pairs, count, wanted, deletes);
    plan.deletions = plan.count;
    for (size_t i = 0; i < count; i++) {
        if (pairs[i].created)
            add_creation(&plan, &pairs[i], wanted->all_lists);
        else if (copy_is_named(pairs[i].wanted))
            add_changes(&plan, &pairs[i], wanted->all_lists);
    }
    plan.lists = plan.count;
    for (size_t i = count; i-- > 0;) {
        if (pairs[i].other_list)
            add(&plan, STEP_LIST, '@', &pairs[i]);
        if (is_hidden(&pairs[i]))
            add_write(&plan, STEP_SET, '~', &pairs[i]);
    }
    find_unknown(&plan, pairs, count, wanted->all_lists, deletes);
    free(pairs);
    return plan;
}
