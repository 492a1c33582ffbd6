// SPDX-License-Identifier: Apache-2.0
// curlew diff: compares two subtrees, directories or JSON files. Both are read as copies and
// written to temporary files in the same way; diff(1) compares those.
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "cli/copy/acl.h"
#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"
#include "cli/copy/copy_object.h"
#include "cli/copy/ensemble.h"
#include "cli/copy/hidden.h"
#include "cli/text/process.h"
#include "cli/text/progress.h"
#include "cli/subcommands/subcommands.h"

#define FILE_URL "file://"

// Loads a subtree of another cluster, such as "@prod:/config", with the client options of the call.
static enum status load_other(const struct call *call, const char *source, struct copy *copy)
{
    const char *colon = strchr(source, ':');
    struct failure failure = {0};
    struct call other = *call;
    enum status status;

    if (colon == NULL)
        return complain(STATUS_USAGE, "%s has no path; use @CLUSTER:/PATH", source);
    char *name = memory_format("%.*s", (int)(colon - source - 1), source + 1);
    if (settings_load(name, &other.settings, &failure) != ERROR_OK) {
        status = complain(STATUS_USAGE, "%s", failure.text);
    } else {
        client_init(&other.client, &other.settings, &call->client.options);
        status = copy_load(&other, colon + 1, copy);
        client_deinit(&other.client);
    }
    settings_deinit(&other.settings);
    free(name);
    return status;
}

// A shell passes a pipe as an absolute path, as in `curlew diff <(yq -o json a.yaml) /a`.
static bool is_znode(const char *source)
{
    bool is_descriptor = strcmp(source, "/dev/stdin") == 0 ||
                         strstr(source, "/dev/fd/") == source ||
                         strstr(source, "/proc/self/fd/") == source;

    return source[0] == '/' && !(is_descriptor && copy_is_object_file(source));
}

static enum status load_side(struct call *call, const char *source, struct copy *copy)
{
    if (ensemble_is_url(source))
        return ensemble_load(source, copy);
    if (source[0] == '@')
        return load_other(call, source, copy);
    if (is_znode(source)) {
        if (source[1] != '\0' && access(source, F_OK) == 0)
            notify("%s is read as a znode; for the %s write " FILE_URL "%s", source,
                   copy_is_object_file(source) ? "file" : "directory", source);
        return copy_load(call, source, copy);
    }
    const char *file = source + (strstr(source, FILE_URL) == source ? strlen(FILE_URL) : 0);
    return copy_is_object_file(file) ? copy_read_object(file, true, copy)
                                     : copy_read_directory(file, false, SIZE_MAX, copy);
}

// Prints a line for each znode of a cluster that may not be read, and returns their number. Takes
// the znode out of the other side too, or diff(1) would show a difference that may not exist.
static size_t print_unknown(const char *source, const struct copy *side, struct copy *other)
{
    int length = (int)strlen(source);
    size_t count = 0;

    if (source[0] != '@' && !is_znode(source))
        return 0;
    while (length > 0 && source[length - 1] == '/')
        length--;
    for (size_t i = 0; i < side->count; i++) {
        if (!copy_is_unreadable(&side->items[i]))
            continue;
        struct item *twin = copy_find(other, side->items[i].path);
        if (twin != NULL)
            twin->implied = true;
        printf("? %.*s%s\n", length, source, side->items[i].path);
        count++;
    }
    return count;
}

// Writes one side into the directory, with only its names, values and access lists. Always creates
// FILE_LISTS, or diff would not show a list that only the other side has.
static bool lay_out(struct copy *copy, const char *directory, char side, bool lists)
{
    char *name = memory_format("%s/%c", directory, side);

    copy_keep_only(copy, copy_is_named);
    copy_put(copy, "");
    copy_add_parents(copy);
    for (size_t i = 0; i < copy->count; i++) {
        struct item *item = &copy->items[i];
        item->valued = true, item->null = item->container = false, item->ttl_ms = 0;
    }
    if (!lists)
        copy_drop_lists(copy);
    bool written = copy_write_directory(copy, name, false, false);
    progress_end();
    written = written && process_shell(": >>\"$1\"/" FILE_LISTS, name, NULL, NULL) == 0;
    free(name);
    return written;
}

// Returns whether the item would be a file of its own, and nothing else.
static bool is_plain_file(const struct copy *copy, const struct item *item)
{
    return copy_is_named(item) && item->acl == NULL && name_fits(item->path) &&
           (item + 1 == copy->items + copy->count || !copy_is_below(item[1].path, item->path));
}

// Keeps lay_out from writing files that are the same on both sides. The first of each run of
// siblings stays, so that their parent remains a directory.
static void skip_equal_files(struct copy *sides)
{
    const struct item *run = NULL; // the parent of the previous item, if that is such a file

    for (size_t i = 0; i < sides[0].count; i++) {
        struct item *item = &sides[0].items[i], *other = copy_find(&sides[1], item->path);
        bool same = is_plain_file(&sides[0], item) && is_plain_file(&sides[1], other) &&
                    buffer_equal(&item->value, &other->value);
        const struct item *parent = same ? copy_parent(&sides[0], item->path) : NULL;
        if (parent != NULL && parent == run)
            item->implied = other->implied = true;
        run = parent;
    }
}

// Reports the access lists that may differ although diff(1) shows no difference.
static void report_uncompared(const struct call *call, const struct copy *sides)
{
    size_t masked = 0;

    for (int i = 0; i < 2; i++) {
        size_t count = copy_count_lists(&sides[i]);
        if (count > 0 && !sides[1 - i].has_lists)
            notify("access lists are not compared, because %s has no " FILE_LISTS "; %s has %zu",
                   call->operands.at[1 - i], call->operands.at[i], count);
    }
    for (size_t i = 0; i < sides[0].count; i++) {
        const struct item *item = &sides[0].items[i], *other = copy_find(&sides[1], item->path);
        masked += other != NULL && !acl_is_whole(item->acl) && acl_same(item->acl, other->acl);
    }
    if (masked > 0)
        notify("access lists with hidden digests, whose passwords are not compared: %zu", masked);
}

// A helper shell removes the temporary files when its input ends, even if this process is killed.
static enum status compare(struct copy *sides)
{
    char directory[] = "/tmp/curlew-diff-XXXXXX", line[128];
    bool lists = sides[0].has_lists && sides[1].has_lists;
    int ended = -1;

    if (mkdtemp(directory) == NULL)
        return complain_of_file(directory);
    snprintf(line, sizeof line, "trap '' HUP INT QUIT TERM; read -r nothing; rm -rf %s", directory);
    FILE *cleaner = popen(line, "we");
    if (cleaner != NULL && lay_out(&sides[0], directory, 'a', lists) &&
        lay_out(&sides[1], directory, 'b', lists))
        ended = process_shell("cd \"$1\" && exec diff -ru a b", directory, NULL, NULL);
    if (cleaner != NULL)
        pclose(cleaner);
    return ended == 0 ? STATUS_DONE : ended == 1 ? STATUS_NO : STATUS_OUTPUT;
}

enum status subcommand_diff(struct call *call)
{
    struct copy sides[2] = {0};
    size_t missing = 0, unknown = 0;
    enum status status;

    if (!call_begin(call, NULL, 2, 2, &status))
        return status;
    for (int i = 0; i < 2 && status == STATUS_DONE; i++) {
        const char *source = call->operands.at[i];
        status = load_side(call, source, &sides[i]);
        if (status == STATUS_DONE && sides[i].count == 0 && ++missing > 0)
            notify("there is no znode %s", source);
        sides[i].has_lists |= sides[i].count == 0;
        copy_report_left_out(&sides[i], source);
        copy_report_strays(&sides[i]);
    }
    for (int i = 0; i < 2 && status == STATUS_DONE; i++) {
        char *top = copy_top(call->operands.at[i]);
        if (is_znode(call->operands.at[i]))
            status = copy_load_named(call, top, &sides[1 - i], &sides[i]);
        free(top);
    }
    if (status == STATUS_DONE && missing < 2) {
        report_uncompared(call, sides);
        progress_end();
        for (int i = 0; i < 2; i++)
            unknown += print_unknown(call->operands.at[i], &sides[i], &sides[1 - i]);
        skip_equal_files(sides);
        status = output_flush() ? compare(sides) : STATUS_OUTPUT;
    }
    progress_end();
    copy_deinit(&sides[0]);
    copy_deinit(&sides[1]);
    if (unknown > 0 && (status == STATUS_DONE || status == STATUS_NO))
        return complain(STATUS_DENIED,
                        "the comparison is incomplete: you may not read the znodes with ?. Use a "
                        "token that may read them, or compare smaller subtrees");
    return status == STATUS_DONE && missing > 0 ? STATUS_NO : status;
}
