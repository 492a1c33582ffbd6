// SPDX-License-Identifier: Apache-2.0
// See the header. console/reports.js has the same rule for the members that are present.
#include "cli/subcommands/rollout_agents.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "cli/jobs/lock_entry.h"

enum { BYTES_MAX = 64 << 20 };

const char *etag_without_weakness(const char *etag)
{
    return strncmp(etag, "W/", 2) == 0 ? etag + 2 : etag;
}

// ---- Reading reports ----------------------------------------------------------------------------

static bool is_text_or_missing(struct json_object *report, const char *name)
{
    return json_member(report, name) == NULL || json_plain_member(report, name)[0] != '\0';
}

// Returns the watched path, which the caller frees, or NULL if the value is no report. An invalid
// path is never requested, because a proxy may resolve `..` to another route.
static char *path_of(struct json_object *report)
{
    bool is_object = json_member(report, "object") != NULL;
    const char *given = json_plain_member(report, is_object ? "object" : "znode");

    if (given[0] == '\0' || (is_object && json_member(report, "znode") != NULL) ||
        !json_object_is_type(json_member(report, "host"), json_type_string) ||
        !is_text_or_missing(report, "etag") || !is_text_or_missing(report, "error"))
        return NULL;
    return lock_entry_whole_path(given);
}

static void free_watched(struct json_object *holder, void *watched)
{
    (void)holder;
    free(((struct watched *)watched)->path);
    free(watched);
}

static struct watched *find_watched(struct reporters *reporters, const char *path, bool is_object)
{
    char *key = memory_format("%d%s", is_object, path);

    if (json_member(reporters->values, key) == NULL) {
        struct watched *watched = memory_alloc(sizeof *watched);
        *watched = (struct watched){.path = memory_string(path), .is_object = is_object};
        json_add_flag(reporters->values, key);
        json_object_set_userdata(json_member(reporters->values, key), watched, free_watched);
        reporters->bytes += sizeof *watched + 2 * strlen(key);
    }
    struct watched *found = json_object_get_userdata(json_member(reporters->values, key));
    free(key);
    return found;
}

// A member's name can come again if its group is deleted and created again.
static struct reporter *find_reporter(struct reporters *reporters, struct json_object *member)
{
    char *key =
        memory_format("%" PRId64 " %s", json_number(member, "ctime"), json_text(member, "path"));
    size_t count = reporters->count;

    if (json_member(reporters->places, key) == NULL) {
        if ((count & (count + 1)) == 0) // room for 1, 3, 7, ...
            reporters->at = memory_realloc(reporters->at, (2 * count + 1) * sizeof *reporters->at);
        reporters->at[reporters->count++] = (struct reporter){.first_list = reporters->lists};
        json_add_number(reporters->places, key, (int64_t)count);
        reporters->bytes += sizeof *reporters->at + strlen(key);
    }
    struct reporter *found = &reporters->at[json_number(reporters->places, key)];
    free(key);
    return found;
}

static bool take_member(struct reporters *reporters, struct json_object *member)
{
    const char *text = json_plain_member(member, "value");
    struct json_object *report = json_read(text, strlen(text));
    char *path = path_of(report);
    bool is_report = path != NULL;

    if (is_report) {
        struct reporter *reporter = find_reporter(reporters, member);
        reporter->host = brief(json_text(report, "host"));
        reporter->etag = brief(etag_without_weakness(json_text(report, "etag")));
        reporter->error = brief(json_text(report, "error"));
        reporter->watched = find_watched(reporters, path, json_member(report, "object") != NULL);
        reporter->last_list = reporters->lists;
    }
    free(path);
    json_object_put(report);
    return is_report;
}

bool reporters_take(struct reporters *reporters, struct json_object *members)
{
    if (reporters->lists++ == 0) {
        reporters->places = json_object_new_object();
        reporters->values = json_object_new_object();
    }
    for (size_t i = 0; i < json_length(members); i++) {
        struct json_object *member = json_object_array_get_idx(members, i);
        if (!take_member(reporters, member))
            return complain(false,
                            "the member %s is no report; give a group that only "
                            "`curlew watch --report` uses",
                            brief(json_text(member, "path")).text);
        if (reporters->bytes > BYTES_MAX)
            return complain(false, "too many agents have joined the group; use several groups");
    }
    return true;
}

void reporters_deinit(struct reporters *reporters)
{
    json_object_put(reporters->places);
    json_object_put(reporters->values);
    free(reporters->at);
}

// ---- Judging ------------------------------------------------------------------------------------

bool reporters_has_left(const struct reporters *reporters, const struct reporter *reporter)
{
    return reporter->last_list != reporters->lists;
}

enum verdict reporters_judge(const struct reporters *reporters, const struct reporter *reporter)
{
    const struct watched *watched = reporter->watched;

    if (reporter->is_replaced)
        return VERDICT_NONE;
    if (watched->why[0] != '\0' || watched->etag[0] == '\0' ||
        strcmp(reporter->etag.text, watched->etag) != 0)
        return VERDICT_BEHIND;
    if (reporter->error.text[0] != '\0')
        return VERDICT_REFUSED;
    return reporters_has_left(reporters, reporter) ? VERDICT_NONE : VERDICT_CURRENT;
}

// Returns how well a new member fits as the replacement of an agent that has left; 0: not at all.
// The restart of a current agent must not make up for a frozen one.
static int fitness(const struct reporters *reporters, const struct reporter *member,
                   const struct reporter *gone)
{
    if (gone->is_replaced || gone->watched != member->watched ||
        gone->first_list >= member->first_list)
        return 0;
    return 1 + (reporters_judge(reporters, gone) == VERDICT_NONE) +
           2 * (strcmp(gone->host.text, member->host.text) == 0);
}

// `gone` has the indexes of the agents that have left.
static void replace_one(struct reporters *reporters, struct reporter *member, const size_t *gone,
                        size_t count)
{
    struct reporter *best = NULL;
    int best_fitness = 0;

    for (size_t i = 0; i < count; i++) {
        int found = fitness(reporters, member, &reporters->at[gone[i]]);
        if (found > best_fitness) {
            best = &reporters->at[gone[i]];
            best_fitness = found;
        }
    }
    if (best != NULL)
        best->is_replaced = member->replaces = true;
}

void reporters_replace(struct reporters *reporters)
{
    size_t *gone = memory_alloc((reporters->count + 1) * sizeof *gone), count = 0;

    for (size_t i = 0; i < reporters->count; i++) {
        if (reporters_has_left(reporters, &reporters->at[i]) && !reporters->at[i].is_replaced)
            gone[count++] = i;
    }
    for (size_t i = 0; i < reporters->count; i++) {
        if (reporters->at[i].first_list > 1 && !reporters->at[i].replaces)
            replace_one(reporters, &reporters->at[i], gone, count);
    }
    free(gone);
}
