// SPDX-License-Identifier: Apache-2.0
// Colours are names and not values, so that the console can choose a shade for each of its themes.
#include "edge/cluster_name.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static const char name_bytes[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
static const char *const colours[] = {"red", "orange", "yellow", "green", "blue", "purple", "grey"};

static bool is_colour(const char *text)
{
    for (size_t i = 0; i < sizeof colours / sizeof colours[0]; i++) {
        if (strcmp(text, colours[i]) == 0)
            return true;
    }
    return false;
}

enum error cluster_name_parse(const char *text, struct cluster_name *parsed,
                              struct failure *failure)
{
    size_t length = strcspn(text, ":");
    const char *colour = text[length] == ':' ? text + length + 1 : NULL;

    *parsed = (struct cluster_name){0};
    if (text[0] == '\0')
        return ERROR_OK;
    if (length == 0 || length > CLUSTER_NAME_MAX || strspn(text, name_bytes) != length)
        return failure_set(failure, ERROR_USAGE,
                           "--cluster-name is \"%.100s\"; the name must have 1 to %d characters: "
                           "ASCII letters, digits, '.', '_' or '-'",
                           text, CLUSTER_NAME_MAX);
    if (colour != NULL && !is_colour(colour))
        return failure_set(failure, ERROR_USAGE,
                           "--cluster-name is \"%.100s\"; the colour after ':' must be red, "
                           "orange, yellow, green, blue, purple or grey",
                           text);
    memcpy(parsed->name, text, length);
    snprintf(parsed->colour, sizeof parsed->colour, "%s", colour != NULL ? colour : "");
    return ERROR_OK;
}
