// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/remnant.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/text/source.h"

enum { DIGITS = 10 };

// The names of entries end with a counter, and so do those of ZooKeeper's clients.
static bool is_entry(const char *name, struct json_object *value)
{
    size_t length = strlen(name);

    return json_object_is_type(value, json_type_string) && length > DIGITS &&
           strspn(name + length - DIGITS, "0123456789") == DIGITS;
}

// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth to 32
static bool contains_setting(struct json_object *value)
{
    if (!json_object_is_type(value, json_type_object))
        return json_object_get_string_len(value) > 0;
    json_object_object_foreach(value, name, member)
    {
        if (!is_entry(name, member) && contains_setting(member))
            return true;
    }
    return false;
}

static bool has_settings(const struct agent_options *options, const struct buffer *value)
{
    if (!options->object)
        return value->length > 0;
    struct json_object *object = json_read(value->data, value->length);
    bool has = contains_setting(object);
    json_object_put(object);
    return has;
}

// The file stands for the last value of an earlier run. The result of a filter does not show
// whether that value had settings.
void remnant_init(struct remnant *remnant, const struct agent_options *options)
{
    struct buffer text = {0};
    struct stat file;

    *remnant = (struct remnant){.options = options};
    if (options->group || options->filter != NULL || options->into == NULL ||
        stat(options->into, &file) != 0 || !S_ISREG(file.st_mode) ||
        access(options->into, R_OK) != 0)
        return;
    remnant->had_settings = source_read_file(options->into, &text) && has_settings(options, &text);
    remnant->file_ms = file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / 1000000;
    buffer_deinit(&text);
}

bool remnant_needs_stat(struct remnant *remnant, const struct reply *reply)
{
    const struct agent_options *options = remnant->options;

    remnant->is_found = false;
    remnant->zxid = strtoll(reply->zxid, NULL, 10);
    if (remnant->zxid < remnant->last_zxid) // the cluster has lost its data, and counts again
        remnant->last_zxid = 0;
    if (options->group || reply->status != 200)
        return false;
    remnant->has_settings = has_settings(options, &reply->body);
    return !remnant->has_settings &&
           (remnant->had_settings || (!remnant->had_value && !options->object));
}

bool remnant_judge(struct remnant *remnant, struct json_object *stat)
{
    const struct agent_options *options = remnant->options;
    bool is_newer = remnant->had_value ? json_number(stat, "czxid") > remnant->last_zxid
                                       : json_number(stat, "ctime") > remnant->file_ms;
    // A single znode that has never had a child was created for its own, empty value.
    bool is_parent = options->object || json_number(stat, "numChildren") > 0 ||
                     json_number(stat, "cversion") > 0;

    if (stat == NULL || json_number(stat, "mzxid") > remnant->zxid)
        return false;
    remnant->is_found =
        remnant->had_settings && is_newer && is_parent && json_number(stat, "version") == 0;
    if (!remnant->is_found && !remnant->had_value && !options->object &&
        json_number(stat, "numChildren") > 0)
        notify(
            "%s has children, but its own value is empty; use --group for the members of a "
            "group, and --object or `curlew export` for a subtree",
            options->path);
    return true;
}

void remnant_accept(struct remnant *remnant)
{
    remnant->had_value = true;
    remnant->had_settings = remnant->has_settings;
    remnant->last_zxid = remnant->zxid;
}
