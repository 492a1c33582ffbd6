// SPDX-License-Identifier: Apache-2.0
// Line parsing for files that people edit: the settings and token files.
#pragma once

#include <stdbool.h>
#include <string.h>

// Removes a byte order mark and the white space at both ends.
static inline char *line_trim(char *text)
{
    text += strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    text += strspn(text, " \t\r\n");
    size_t length = strlen(text);
    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        length--;
    text[length] = '\0';
    return text;
}

// Returns whether the line is empty or a comment. A comment begins with # or ; followed by white
// space or nothing, because a token may begin with either character.
static inline bool line_is_blank(const char *line)
{
    return line[0] == '\0' || (strchr("#;", line[0]) != NULL && strchr(" \t", line[1]) != NULL);
}
