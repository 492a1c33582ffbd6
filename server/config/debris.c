// SPDX-License-Identifier: Apache-2.0
// Debris is never removed from a value, because a directory with that name may hold data.
#include "server/config/debris.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"

// Returns whether `text` begins or ends with one of `marks`.
static bool has_at_an_end(const char *text, const char *const *marks)
{
    size_t length = strlen(text);

    for (; *marks != NULL; marks++) {
        size_t size = strlen(*marks);
        if (size <= length &&
            (memcmp(text, *marks, size) == 0 || memcmp(text + length - size, *marks, size) == 0))
            return true;
    }
    return false;
}

static bool has_variable(const char *text)
{
    for (const char *at = text; (at = strchr(at, '$')) != NULL; at++) {
        if (isalpha((unsigned char)at[1]) || at[1] == '_' || at[1] == '{' || at[1] == '(')
            return true;
    }
    return strstr(text, "{{") != NULL || (text[0] == '%' && isalpha((unsigned char)text[1]));
}

const char *debris_find(const char *text)
{
    static const char *const quotes[] = {"\"",     "'",      "`",      "\u2018", "\u2019",
                                         "\u201c", "\u201d", "\u201e", NULL};
    static const char *const blanks[] = {" ", "\t", "\u00a0", "\u200b", UTF8_MARK, NULL};

    if (strchr(text, '\r') != NULL)
        return "has a carriage return: save the settings with Unix line ends";
    if (strchr(text, '\n') != NULL)
        return "has a line end: remove it";
    if (text[0] == '#' || strstr(text, " #") != NULL || strstr(text, "\t#") != NULL ||
        strstr(text, " ; ") != NULL)
        return "has a comment, which systemd and Docker keep: move it to a line of its own";
    if (has_at_an_end(text, quotes))
        return "has quotes, which docker --env-file keeps: remove them";
    if (has_at_an_end(text, blanks))
        return "begins or ends with a blank: remove it";
    if (text[0] == '~')
        return "begins with a ~ that no shell has expanded: write the full path";
    if (has_variable(text))
        return "has a variable that was not expanded: write its value";
    if (strncmp(text, "--", 2) == 0)
        return "is followed by another option instead of its value: add the value";
    return NULL;
}

void debris_explain(const char *subject, const char *text, struct failure *failure)
{
    const char *debris = debris_find(text);
    size_t length = strlen(failure->text);

    if (debris != NULL)
        snprintf(failure->text + length, sizeof failure->text - length, "; %s %s", subject, debris);
}

void debris_print(const struct failure *failure)
{
    char line[2 * sizeof failure->text];
    size_t length = 0;

    for (const char *at = failure->text; *at != '\0'; at++) {
        if (*at == '\r' || *at == '\n') {
            line[length++] = '\\';
            line[length++] = *at == '\r' ? 'r' : 'n';
        } else {
            line[length++] = *at;
        }
    }
    fprintf(stderr, "curlewd: %.*s\n", (int)length, line);
}
