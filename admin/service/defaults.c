// SPDX-License-Identifier: Apache-2.0
// Reads the usual lines as systemd does: blanks around the name and the value, and quotes around
// the value, are dropped.
#include "admin/service/defaults.h"

#include <stdlib.h>
#include <string.h>

#include "admin/service/text_file.h"
#include "base/files/small_file.h"
#include "base/memory.h"
#include "server/config/paths.h"
#include "admin/service/key_store.h"

#define BEGIN  "# BEGIN curlewd %s"
#define GIVEN  "# Given to the command, and kept when it is repeated:"
#define END    "# END curlewd %s"
#define BLANKS " \t\r"

static char *trim(char *text)
{
    text += strspn(text, BLANKS);
    size_t length = strlen(text);
    while (length > 0 && strchr(BLANKS, text[length - 1]) != NULL)
        text[--length] = '\0';
    return text;
}

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

void defaults_take_assignment(char *text, struct properties *into)
{
    const char *name = trim(strsep(&text, "="));

    if (text == NULL || !begins(name, "CURLEW_") || into->count == PROPERTIES_MAX)
        return;
    char *value = trim(text);
    size_t length = strlen(value);
    if (length >= 2 && strchr("\"'", value[0]) != NULL && value[length - 1] == value[0]) {
        value[length - 1] = '\0';
        value++;
    }
    properties_set(into, name, value);
}

// The value may be a secret.
static void warn_of_export(const char *line)
{
    const char *word = line + strspn(line, BLANKS);

    if (!begins(word, "export"))
        return;
    word += strlen("export");
    size_t gap = strspn(word, BLANKS);
    if (gap > 0 && begins(word + gap, "CURLEW_"))
        fprintf(stderr,
                "curlewd: systemd ignores the line for %.*s in " DEFAULTS_FILE
                ": remove the word export\n",
                (int)strcspn(word + gap, "=" BLANKS), word + gap);
}

enum error defaults_read(const char *command, struct defaults *defaults, struct failure *failure)
{
    char begin[64], end[64];
    struct properties given = {0};
    bool inside = false, is_given = false;

    *defaults = (struct defaults){.command = command};
    snprintf(begin, sizeof begin, BEGIN, command);
    snprintf(end, sizeof end, END, command);
    struct small_file file = small_file_read(DEFAULTS_FILE);
    enum error error = small_file_error(&file, failure);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_OK : error;
    buffer_text(&defaults->whole, file.bytes);
    for (char *rest = file.bytes; rest != NULL && rest[0] != '\0';) {
        char *line = strsep(&rest, "\n");
        inside |= begins(line, begin);
        if (!inside)
            buffer_printf(&defaults->rest, "%s\n", line);
        inside &= !begins(line, end);
        is_given = inside && (is_given || begins(line, GIVEN));
        warn_of_export(line);
        defaults_take_assignment(line, is_given ? &given
                                       : inside ? &defaults->block
                                                : &defaults->own);
    }
    properties_set_all(&defaults->block, &given);
    for (size_t i = 0; i < given.count; i++) {
        if (properties_get(&defaults->own, given.items[i].key) == NULL)
            properties_set(&defaults->given, given.items[i].key, given.items[i].value);
    }
    properties_deinit(&given);
    small_file_deinit(&file);
    if (!inside)
        return ERROR_OK;
    return failure_set(failure, ERROR_CORRUPT,
                       DEFAULTS_FILE " lacks the line \"%s\": add it, or remove that block", end);
}

static void compose(const struct defaults *defaults, const struct properties *derived,
                    struct buffer *text)
{
    buffer_printf(text, BEGIN ", which rewrites this block. Lines below it override it.\n",
                  defaults->command);
    properties_print(derived, text);
    if (defaults->given.count > 0)
        buffer_text(text, GIVEN "\n");
    properties_print(&defaults->given, text);
    buffer_printf(text, END "\n", defaults->command);
    buffer_append(text, defaults->rest.data, defaults->rest.length);
}

// The node may not have the operator's lines yet, so one that contradicts the block is a change.
bool defaults_would_change(const struct defaults *defaults, const struct properties *derived)
{
    struct properties before = {0}, after = {0};

    properties_set_all(&before, &defaults->own);
    properties_set_all(&before, &defaults->block);
    properties_set_all(&after, derived);
    properties_set_all(&after, &defaults->given);
    properties_set_all(&after, &defaults->own);
    bool differs = before.count != after.count;
    for (size_t i = 0; i < after.count && !differs; i++) {
        const char *value = properties_get(&before, after.items[i].key);
        differs = value == NULL || strcmp(value, after.items[i].value) != 0;
    }
    properties_deinit(&before);
    properties_deinit(&after);
    return differs;
}

enum error defaults_write(const struct defaults *defaults, const struct properties *derived,
                          struct failure *failure)
{
    struct buffer text = {0};

    compose(defaults, derived, &text);
    enum error error = text_file_replace(DEFAULTS_FILE, text.data, text.length, failure);
    buffer_deinit(&text);
    return error;
}

enum error defaults_restore(const struct defaults *defaults, struct failure *failure)
{
    return text_file_replace(DEFAULTS_FILE, defaults->whole.data, defaults->whole.length, failure);
}

void defaults_print(const struct defaults *defaults, const struct properties *derived)
{
    struct buffer text = {0};

    properties_print(&defaults->given, &text);
    properties_print(derived, &text);
    fwrite(text.data, 1, text.length, stdout);
    fflush(stdout);
    buffer_deinit(&text);
}

void defaults_deinit(struct defaults *defaults)
{
    buffer_deinit(&defaults->whole);
    buffer_deinit(&defaults->rest);
    properties_deinit(&defaults->own);
    properties_deinit(&defaults->block);
    properties_deinit(&defaults->given);
}

// ---- The options of the command ----------------------------------------------------------------

// systemd, Docker and the shell would each read some characters in their own way.
static bool is_plain(const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' || strchr("\"'\\", *at) != NULL)
            return false;
    }
    return true;
}

// Ownership: free.
static char *value_of(const struct option_given *given, bool is_service)
{
    bool is_path = given->is_input || (given->is_output && strcmp(given->text, "-") != 0);

    if (is_service && strcmp(given->variable, KEY_STORE_VARIABLE) == 0 && given->text[0] != '\0')
        return memory_string(KEY_STORE_FILE);
    return is_path && given->text[0] != '\0' ? path_absolute(given->text)
                                             : memory_string(given->text);
}

static enum error take_option(struct defaults *defaults, const struct option_given *given,
                              struct properties *own, struct failure *failure)
{
    if (given->is_input && path_check_input(given->variable, given->text, failure))
        return ERROR_IO;
    char *value = value_of(given, defaults->command != NULL);
    const char *line = properties_get(&defaults->own, given->variable);
    bool plain = is_plain(value), overridden = line != NULL && strcmp(line, value) != 0;
    properties_set(own, given->variable, value);
    properties_set(&defaults->given, given->variable, value);
    free(value);
    if (overridden)
        return failure_set(failure, ERROR_IO,
                           "%s has another value in " DEFAULTS_FILE ": change or remove that line",
                           given->variable);
    if (plain)
        return ERROR_OK;
    return failure_set(failure, ERROR_IO,
                       "%s cannot be stored with a quote, a backslash or a control character",
                       given->variable);
}

enum error defaults_take_options(struct defaults *defaults, const struct options *options,
                                 struct properties *own, struct failure *failure)
{
    struct option_given given = {0};
    enum error error = ERROR_OK;

    while (error == ERROR_OK && options_next_given(options, &given))
        error = take_option(defaults, &given, own, failure);
    return error;
}

static void export_all(const struct properties *variables)
{
    for (size_t i = 0; i < variables->count; i++)
        setenv(variables->items[i].key, variables->items[i].value, 1);
}

enum error defaults_parse(const struct properties *own, const struct properties *derived,
                          struct options *node, struct failure *failure)
{
    export_all(own);
    export_all(derived);
    return options_parse(0, NULL, node, failure);
}
