// SPDX-License-Identifier: Apache-2.0
// Steps through a JSON text, for code that needs what a tree loses: the exact text of numbers, the
// layout and positions. Nothing here checks the syntax, so the text must have passed strict.h.
#pragma once

#include <stdbool.h>

static inline bool json_is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static inline const char *json_skip_space(const char *at, const char *end)
{
    while (at < end && json_is_space(*at))
        at++;
    return at;
}

static inline bool json_is_punctuation(char c)
{
    return c == '{' || c == '}' || c == '[' || c == ']' || c == ',' || c == ':';
}

// Returns the end of the string, number, literal or punctuation mark at `at`.
static inline const char *json_skip_token(const char *at, const char *end)
{
    if (json_is_punctuation(*at))
        return at + 1;
    if (*at == '"') {
        for (at++; *at != '"'; at++)
            at += *at == '\\';
        return at + 1;
    }
    while (at < end && !json_is_punctuation(*at) && !json_is_space(*at))
        at++;
    return at;
}
