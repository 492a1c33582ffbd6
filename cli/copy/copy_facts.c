// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/copy/copy_facts.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "cli/copy/acl.h"
#include "cli/copy/copy_files.h"
#include "cli/copy/copy_lines.h"
#include "cli/copy/line_check.h"

#define NO_LINE "is not a valid line of an export"
#define NO_LIST NO_LINE ". Expected a line like {\"path\":\"/name\",\"acl\":[\"sasl:web:r\"]}"

void facts_deinit(struct facts *facts)
{
    free(facts->directory);
    free(facts->part);
    free(facts->record);
    free(facts->lists);
    *facts = (struct facts){0};
}

// ---- Finding the files --------------------------------------------------------------------------

// Returns the path of the regular file `entry` in the directory, or NULL. The caller frees it.
static char *find_file(const char *directory, const char *entry)
{
    char *file = memory_format("%s/%s", directory, entry);
    struct stat status;

    if (stat(file, &status) == 0 && S_ISREG(status.st_mode))
        return file;
    free(file);
    return NULL;
}

struct facts facts_in(const char *directory)
{
    return (struct facts){memory_string(directory), memory_string(""),
                          find_file(directory, FILE_RECORD), find_file(directory, FILE_LISTS)};
}

struct survey {
    struct copy *written;
    bool mixed;
    size_t lines;
};

static const char *take_written(void *context, struct json_object *line, struct json_place *place)
{
    struct survey *survey = context;

    (void)place;
    if (json_is_null(line, "path") && json_is_null(line, "complete"))
        return NO_LINE;
    survey->lines++;
    survey->mixed |= json_flag(line, "mixed");
    if (!json_is_null(line, "path"))
        copy_gather(survey->written, json_text(line, "path"));
    return NULL;
}

// Returns false if the file is not even the start of a FILE_RECORD.
static bool survey_record(const char *record, struct survey *survey)
{
    bool read = json_read_file(record, NULL, take_written, survey);

    copy_sort(survey->written);
    return read || survey->lines > 0 || access(record, R_OK) != 0;
}

bool facts_read_mixed(const char *directory, struct copy *written)
{
    struct survey survey = {.written = written};
    char *record = find_file(directory, FILE_RECORD);

    if (record != NULL)
        survey_record(record, &survey);
    free(record);
    return survey.mixed;
}

// Returns whether `part`, which is relative to the record's directory, belongs to that export.
static bool covers(const char *record, const char *part)
{
    struct copy written = {0};
    struct survey survey = {.written = &written};
    bool is_record = survey_record(record, &survey), listed = false;
    char *first = memory_format("%.*s", 1 + (int)strcspn(part + 1, "/"), part);

    for (size_t i = 0; i < written.count && survey.mixed && !listed; i++) {
        char *name = name_encode(written.items[i].path);
        listed = strcmp(name, first) == 0;
        free(name);
    }
    free(first);
    copy_deinit(&written);
    return is_record && (listed || !survey.mixed);
}

// Forgets a file that has another owner than `name`, because every user can write to /tmp.
static void check_owner(char **file, const char *name, bool warns)
{
    struct stat status, own;

    if (*file == NULL ||
        (lstat(*file, &status) == 0 && stat(name, &own) == 0 && own.st_uid == status.st_uid))
        return;
    if (warns)
        notify("%s is not used, because it has another owner than %s", brief(*file).text,
               brief(name).text);
    free(*file);
    *file = NULL;
}

// Searches the ancestors of an absolute name, nearest first.
static struct facts search_above(const char *name, bool warns)
{
    for (size_t at = strlen(name); at-- > 0;) {
        if (name[at] != '/')
            continue;
        char *directory = memory_format("%.*s", (int)at, name);
        struct facts facts = facts_in(directory);
        free(directory);
        check_owner(&facts.record, name, warns);
        check_owner(&facts.lists, name, warns);
        if (facts.record != NULL && covers(facts.record, name + at)) {
            free(facts.part);
            facts.part = memory_string(name + at);
            return facts;
        }
        if (facts.record == NULL && facts.lists != NULL && warns)
            notify("%s is not used, because its directory has no " FILE_RECORD
                   ". To use its access lists, name that directory",
                   brief(facts.lists).text);
        facts_deinit(&facts);
    }
    return (struct facts){0};
}

// Returns the absolute form of a name, with its links unresolved. Returns NULL if that form does
// not resolve to `real`, as with `..` after a link.
static char *absolute_name(const char *name, const char *real)
{
    char *start = name[0] == '/' ? NULL : realpath(".", NULL);
    char *whole = memory_format("%s/%s", start != NULL ? start : "", name), *rest = whole;
    char *result = memory_zalloc(strlen(whole) + 1);

    for (const char *word; (word = strsep(&rest, "/")) != NULL;) {
        if (strcmp(word, "..") == 0 && result[0] != '\0')
            *strrchr(result, '/') = '\0';
        else if (word[0] != '\0' && strcmp(word, ".") != 0 && strcmp(word, "..") != 0)
            stpcpy(stpcpy(result + strlen(result), "/"), word);
    }
    char *again = realpath(result, NULL);
    if (again == NULL || strcmp(again, real) != 0) {
        free(result);
        result = NULL;
    }
    free(again);
    free(whole);
    free(start);
    return result;
}

// A link can lead into an export. It can also lead out of one, because exports write through links.
struct facts facts_above(const char *name, bool warns)
{
    char *real = realpath(name, NULL), *typed = real != NULL ? absolute_name(name, real) : NULL;
    struct facts facts = real != NULL ? search_above(real, warns) : (struct facts){0};

    if (facts.record == NULL && typed != NULL && strcmp(typed, real) != 0)
        facts = search_above(typed, false);
    free(typed);
    free(real);
    return facts;
}

// ---- Reading the files --------------------------------------------------------------------------

struct reading {
    const struct facts *facts;
    struct copy *copy;
    const char *path; // the item of facts->part
    bool complete;    // FILE_RECORD says that the export was finished
};

// Returns the item path for the path in a line, or NULL if the line is about another part of the
// export. The caller frees it.
static char *item_path(const struct reading *reading, const char *own)
{
    const char *part = reading->facts->part;
    char *name = name_encode(own);
    bool inside = copy_is_below(name, part);

    free(name);
    if (!inside)
        return NULL;
    for (const char *slash = strchr(part, '/'); slash != NULL; slash = strchr(slash + 1, '/'))
        own += 1 + strcspn(own + 1, "/");
    return memory_format("%s%s", reading->path, own);
}

// Applies a line of FILE_RECORD. Ignores lines for files that were removed after the export.
static const char *take_record(void *context, struct json_object *line, struct json_place *place)
{
    struct reading *reading = context;
    const char *own = json_text(line, "path");

    reading->complete = json_flag(line, "complete");
    if (json_is_null(line, "path") || !copy_is_safe_path(own))
        return json_is_null(line, "complete") ? NO_LINE : NULL;
    const char *wrong = line_check(line, false, place);
    char *path = wrong == NULL ? item_path(reading, own) : NULL;
    if (path == NULL)
        return wrong;
    bool adds = json_flag(line, "denied") || json_flag(line, "ephemeral") ||
                (!name_fits(own) && copy_parent(reading->copy, path) != NULL);
    struct item *item = adds ? copy_put(reading->copy, path) : copy_find(reading->copy, path);
    free(path);
    if (item == NULL && (json_number(line, "ttl_ms") > 0 || json_flag(line, "container")))
        json_warn(place,
                  "gives \"%s\" a ttl or container flag, but matches no file. Correct its path, or "
                  "remove the line",
                  brief(own).text);
    return item != NULL ? copy_take_line(item, line) : NULL;
}

// Returns whether the file for a line about another part of the export is missing. It may have been
// moved into the part that is read. Only the top of a copy checks this, so that each line is
// reported once.
static bool is_missing_elsewhere(const struct reading *reading, const char *own)
{
    if (reading->path[0] != '\0' || !name_fits(own))
        return false;
    char *name = name_encode(own), *file = memory_format("%s%s", reading->facts->directory, name);
    bool missing = !copy_is_safe_path(own) || access(file, F_OK) != 0;
    free(file);
    free(name);
    return missing;
}

// Applies a line of FILE_LISTS. The first list for a znode counts.
static const char *take_list(void *context, struct json_object *line, struct json_place *place)
{
    const struct reading *reading = context;
    const char *own = json_text(line, "path"), *file = reading->facts->lists;
    struct json_object *acl = json_member(line, "acl");
    const char *wrong =
        json_object_is_type(line, json_type_object) ? line_check(line, false, place) : NULL;

    if (wrong != NULL || acl == NULL || json_is_null(line, "path"))
        return wrong != NULL ? wrong : NO_LIST;
    char *path = item_path(reading, own);
    struct item *item = path != NULL ? copy_find(reading->copy, path) : NULL;
    if (item == NULL && (path != NULL || is_missing_elsewhere(reading, own)))
        copy_add_stray(reading->copy, file, own, path);
    else if (item != NULL && item->acl == NULL)
        item->acl = json_object_get(acl);
    else if (item != NULL && !acl_same(item->acl, acl))
        wrong = json_fault(place, "has a second access list for \"%s\". Remove one of the two",
                           brief(own).text);
    free(path);
    return wrong;
}

enum status facts_apply(const struct facts *facts, struct copy *copy, const char *path)
{
    struct reading reading = {.facts = facts, .copy = copy, .path = path};

    if (facts->record != NULL &&
        (!json_read_file(facts->record, NO_LINE, take_record, &reading) || !reading.complete))
        return complain(STATUS_OUTPUT,
                        "%s is an unfinished export; export it again. Nothing was changed. If it "
                        "is no export, remove its " FILE_RECORD,
                        facts->directory[0] != '\0' ? facts->directory : "/");
    copy->has_lists |= facts->lists != NULL;
    return facts->lists == NULL || json_read_file(facts->lists, NO_LIST, take_list, &reading)
               ? STATUS_DONE
               : STATUS_OUTPUT;
}
