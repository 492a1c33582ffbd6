// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/copy/plan_print.h"

#include <string.h>

static void print_line(struct merge *merge, FILE *to, char sign, const char *path)
{
    int server = merge->url[0] != '\0' ? (int)(ensemble_path(merge->url) - merge->url) : 0;

    fprintf(to, "%c %.*s%s\n", sign, server, merge->url, merge_path(merge, path));
}

size_t plan_print(struct merge *merge, FILE *to, size_t most)
{
    const struct plan *plan = &merge->plan;
    size_t count = 0;

    for (size_t i = 0; i < plan->count; i++) {
        const struct step *step =
            &plan->steps[i < plan->lists ? (i + plan->deletions) % plan->lists : i];
        if (step->sign != 0 && count++ < most)
            print_line(merge, to, step->sign, step->path);
    }
    return count;
}

enum status plan_print_for_review(struct merge *merge)
{
    const struct plan *plan = &merge->plan;

    plan_print(merge, stdout, SIZE_MAX);
    for (size_t i = 0; i < plan->unknown_count; i++)
        print_line(merge, stdout, '?', plan->unknown[i]);
    if (plan->unknown_count == 0)
        return STATUS_DONE;
    fflush(stdout);
    return complain(STATUS_DENIED,
                    "the plan is incomplete, because you may not read the znodes with ?. An import "
                    "with more rights could change or delete them. Use a token that may read them, "
                    "or move them out of %s",
                    brief(merge_path(merge, "")).text);
}

// The steps were sent in their order. Each kind has its own limit, so that none hides another.
void plan_print_done(struct merge *merge, enum status status)
{
    static const char signs[] = "-+~@";
    static const char *const words[] = {"deleted", "created", "changed", "with a new access list"};
    size_t counts[sizeof signs] = {0}, shown = 0;
    struct buffer sum = {0};

    if (merge->done == 0) {
        if (status == STATUS_DONE)
            notify("nothing to change at or below %s", brief(merge_path(merge, "")).text);
        return;
    }
    for (size_t i = 0, made = 0; i < merge->plan.count && made < merge->done; i++) {
        const struct step *step = &merge->plan.steps[i];
        made += step->sign != 0;
        if (step->sign != 0 && counts[strchr(signs, step->sign) - signs]++ < COPY_SHOWN_MAX) {
            print_line(merge, stderr, step->sign, step->path);
            shown++;
        }
    }
    if (shown < merge->done)
        fprintf(stderr, "and %zu more\n", merge->done - shown);
    for (size_t i = 0; signs[i] != '\0'; i++) {
        if (counts[i] > 0)
            buffer_printf(&sum, "%s%zu %s", sum.length > 0 ? ", " : "", counts[i], words[i]);
    }
    notify("%zu change%s made: %s%s", merge->done, merge->done == 1 ? "" : "s",
           (const char *)sum.data,
           status != STATUS_DONE && status != STATUS_CONFLICT
               ? "; run the command again to make the rest"
               : "");
    buffer_deinit(&sum);
}
