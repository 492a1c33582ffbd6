// SPDX-License-Identifier: Apache-2.0
// A grant is encoded as u8 level, u16 length, path. In byte order, a path comes after all paths
// that cover it. So the last grant that covers a path is the longest.
#include "storage/command/grants.h"

#include <stdlib.h>
#include <string.h>

#include "storage/command/path.h"

enum { GRANT_HEADER_BYTES = 3 };

static const char *const level_names[LEVEL_COUNT] = {"none", "read", "write", "admin"};

const char *level_name(enum level level)
{
    return level_names[level];
}

enum level level_parse(const char *text, size_t length)
{
    enum level level = LEVEL_NONE;

    while (level < LEVEL_COUNT &&
           (strlen(level_names[level]) != length || memcmp(level_names[level], text, length) != 0))
        level++;
    return level;
}

// ---- Lists -------------------------------------------------------------------------------------

static int compare_paths(const struct grant *a, const struct grant *b)
{
    size_t shorter = a->path_length < b->path_length ? a->path_length : b->path_length;
    int order = memcmp(a->path, b->path, shorter);

    if (order != 0)
        return order;
    return (a->path_length > b->path_length) - (a->path_length < b->path_length);
}

static int compare_grants(const void *a, const void *b)
{
    return compare_paths(a, b);
}

static void write_grant(struct buffer *into, const struct grant *grant)
{
    buffer_u8(into, grant->level);
    buffer_u16(into, (uint16_t)grant->path_length);
    buffer_append(into, grant->path, grant->path_length);
}

static enum error refuse(const char **reason, const char *text)
{
    *reason = text;
    return ERROR_BAD_ARGUMENTS;
}

enum error grants_write(struct buffer *into, struct grant *grants, size_t count,
                        const char **reason)
{
    size_t bytes = 0;

    if (count > GRANTS_MAX)
        return refuse(reason, "there are more than 64 of them");
    for (size_t i = 0; i < count; i++) {
        if (path_validate(grants[i].path, grants[i].path_length, FORMAT_NEWEST, reason) != ERROR_OK)
            return ERROR_BAD_ARGUMENTS;
        if (path_validate(grants[i].path, grants[i].path_length, FORMAT_18, NULL) != ERROR_OK)
            return refuse(reason,
                          "a component is longer than 500 bytes; use the path of its parent");
        bytes += GRANT_HEADER_BYTES + grants[i].path_length;
    }
    if (bytes > GRANTS_BYTES_MAX)
        return refuse(reason, "their paths have more than 8192 bytes");
    if (count > 0)
        qsort(grants, count, sizeof *grants, compare_grants);
    for (size_t i = 1; i < count; i++) {
        if (compare_paths(&grants[i - 1], &grants[i]) == 0)
            return refuse(reason, "a path is listed twice");
    }
    for (size_t i = 0; i < count; i++)
        write_grant(into, &grants[i]);
    return ERROR_OK;
}

bool grants_next(struct grants *rest, struct grant *grant)
{
    if (rest->length == 0)
        return false;
    *grant = (struct grant){.path = (const char *)rest->data + GRANT_HEADER_BYTES,
                            .path_length = bytes_get_u16(rest->data + 1),
                            .level = rest->data[0]};
    size_t taken = GRANT_HEADER_BYTES + grant->path_length;
    rest->data += taken;
    rest->length -= taken;
    return true;
}

bool grants_plausible(struct grants grants)
{
    struct grant before = {.path = ""}, grant;
    unsigned count = 0;

    if (grants.length > GRANTS_BYTES_MAX)
        return false;
    while (grants.length > 0) {
        if (grants.length < GRANT_HEADER_BYTES ||
            grants.length - GRANT_HEADER_BYTES < bytes_get_u16(grants.data + 1))
            return false;
        grants_next(&grants, &grant);
        if (grant.level >= LEVEL_COUNT || ++count > GRANTS_MAX ||
            path_validate(grant.path, grant.path_length, FORMAT_18, NULL) != ERROR_OK ||
            compare_paths(&before, &grant) >= 0)
            return false;
        before = grant;
    }
    return true;
}

// ---- Looking up levels -------------------------------------------------------------------------

// Whether `path` is at or below `top`.
static bool covers(const char *top, size_t top_length, const char *path, size_t length)
{
    if (top_length == 1) // "/"
        return true;
    return length >= top_length && memcmp(path, top, top_length) == 0 &&
           (length == top_length || path[top_length] == '/');
}

enum level grants_level(struct grants grants, const char *path, size_t length,
                        struct grant *because)
{
    struct grant grant, decisive = {0};

    while (grants_next(&grants, &grant)) {
        if (covers(grant.path, grant.path_length, path, length))
            decisive = grant;
    }
    if (because != NULL)
        *because = decisive;
    return (enum level)decisive.level;
}

enum level grants_lowest(struct grants grants, const char *path, size_t length,
                         struct grant *because)
{
    enum level lowest = grants_level(grants, path, length, because);
    struct grant grant;

    while (grants_next(&grants, &grant)) {
        if (grant.level >= lowest || !covers(path, length, grant.path, grant.path_length))
            continue;
        lowest = (enum level)grant.level;
        if (because != NULL)
            *because = grant;
    }
    return lowest;
}

static void lower_to(struct grants other, struct grant *grant)
{
    enum level level = grants_level(other, grant->path, grant->path_length, NULL);

    if (level < grant->level)
        grant->level = (uint8_t)level;
}

void grants_merge(struct buffer *into, struct grants a, struct grants b)
{
    const struct grants all_a = a, all_b = b;
    struct grant first, second;
    bool in_a = grants_next(&a, &first), in_b = grants_next(&b, &second);

    while (in_a || in_b) {
        int order = !in_a ? 1 : !in_b ? -1 : compare_paths(&first, &second);
        struct grant next = order <= 0 ? first : second;
        lower_to(order <= 0 ? all_b : all_a, &next);
        write_grant(into, &next);
        if (order <= 0)
            in_a = grants_next(&a, &first);
        if (order >= 0)
            in_b = grants_next(&b, &second);
    }
}
