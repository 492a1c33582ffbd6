// SPDX-License-Identifier: Apache-2.0
// On a mismatch, only the most recent `*` is extended. That is enough, because it can match any
// text that an earlier `*` could have taken.
#include "api/resources/znodes/glob.h"

static bool begins_character(char byte)
{
    return ((unsigned char)byte & 0xc0) != 0x80;
}

static size_t next_character(const char *name, size_t length, size_t at)
{
    at++;
    while (at < length && !begins_character(name[at]))
        at++;
    return at;
}

bool glob_matches(struct glob *glob, const char *name, size_t length)
{
    const char *pattern = glob->pattern;
    size_t at = 0, in_pattern = 0, star = SIZE_MAX, taken = 0;

    glob->effort += GLOB_NAME_EFFORT;
    while (at < length) {
        char wanted = in_pattern < glob->length ? pattern[in_pattern] : '\0';
        glob->effort++;
        if (wanted == '*') {
            star = in_pattern++;
            taken = at;
        } else if (wanted == '?') {
            in_pattern++;
            at = next_character(name, length, at);
        } else if (wanted == name[at]) {
            in_pattern++;
            at++;
        } else if (star != SIZE_MAX) {
            at = taken = next_character(name, length, taken);
            in_pattern = star + 1;
        } else {
            return false;
        }
    }
    while (in_pattern < glob->length && pattern[in_pattern] == '*')
        in_pattern++;
    return in_pattern == glob->length;
}

size_t glob_prefix(const struct glob *glob)
{
    size_t length = 0;

    while (length < glob->length && glob->pattern[length] != '*' && glob->pattern[length] != '?')
        length++;
    return length;
}
