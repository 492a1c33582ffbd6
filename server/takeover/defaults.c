// SPDX-License-Identifier: Apache-2.0
// Reads the usual lines as systemd does: blanks around the name and the value, and quotes around
// the value, are dropped.
#include "server/takeover/defaults.h"

#include <stdlib.h>
#include <string.h>

#include "server/config/text_file.h"

#define BEGIN  "# BEGIN curlewd take-over"
#define GIVEN  "# Given to the command, and kept when it is repeated:"
#define END    "# END curlewd take-over"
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

enum error defaults_read(struct defaults *defaults, struct failure *failure)
{
    char *text;
    struct properties given = {0};
    bool inside = false, is_given = false;

    *defaults = (struct defaults){0};
    enum error error = text_file_read(DEFAULTS_FILE, &text, NULL, failure);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_OK : error;
    for (char *rest = text; rest != NULL && rest[0] != '\0';) {
        char *line = strsep(&rest, "\n");
        inside |= begins(line, BEGIN);
        if (!inside)
            buffer_printf(&defaults->rest, "%s\n", line);
        inside &= !begins(line, END);
        is_given = inside && (is_given || begins(line, GIVEN));
        if (is_given || !inside)
            defaults_take_assignment(line, is_given ? &given : &defaults->own);
    }
    for (size_t i = 0; i < given.count; i++) {
        if (properties_get(&defaults->own, given.items[i].key) == NULL)
            properties_set(&defaults->given, given.items[i].key, given.items[i].value);
    }
    properties_deinit(&given);
    free(text);
    if (!inside)
        return ERROR_OK;
    return failure_set(failure, ERROR_CORRUPT,
                       DEFAULTS_FILE " lacks the line \"" END "\": add it, or remove that block");
}

enum error defaults_write(const struct defaults *defaults, const struct properties *translated,
                          struct failure *failure)
{
    struct buffer text = {0};

    buffer_text(&text, BEGIN ", which rewrites this block. Lines below it override it.\n");
    properties_print(translated, &text);
    if (defaults->given.count > 0)
        buffer_text(&text, GIVEN "\n");
    properties_print(&defaults->given, &text);
    buffer_text(&text, END "\n");
    buffer_append(&text, defaults->rest.data, defaults->rest.length);
    enum error error = text_file_replace(DEFAULTS_FILE, text.data, text.length, failure);
    buffer_deinit(&text);
    return error;
}

void defaults_deinit(struct defaults *defaults)
{
    buffer_deinit(&defaults->rest);
    properties_deinit(&defaults->own);
    properties_deinit(&defaults->given);
}
