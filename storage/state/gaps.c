// SPDX-License-Identifier: Apache-2.0
// A list has few gaps and rarely changes, so each function reads it from the start.
#include "storage/state/gaps.h"

#include <string.h>

#include "storage/command/path.h"

struct gap {
    uint64_t zxid;
    const char *path;
    size_t length;
};

static struct reader reader_of(const void *data, size_t length)
{
    struct reader reader;

    reader_init(&reader, length > 0 ? data : "", length);
    return reader;
}

// Returns false at the end of the list, and if the list is damaged.
static bool next_gap(struct reader *reader, struct gap *gap)
{
    if (reader_left(reader) == 0)
        return false;
    gap->zxid = reader_u64(reader);
    gap->path = (const char *)reader_string(reader, GAP_PATH_MAX, &gap->length);
    return !reader->failed;
}

static void append_gap(struct buffer *gaps, const struct gap *gap)
{
    buffer_u64(gaps, gap->zxid);
    buffer_string(gaps, gap->path, gap->length);
}

uint64_t gaps_add(struct buffer *gaps, uint64_t zxid, const char *path, size_t length)
{
    struct buffer before = *gaps;
    struct reader reader = reader_of(before.data, before.length);
    uint64_t oldest = 0;
    size_t count = 0;
    struct gap gap;

    while (length > GAP_PATH_MAX)
        length = path_parent_length(path, length);
    *gaps = (struct buffer){0};
    while (next_gap(&reader, &gap)) {
        if (path_is_within(gap.path, gap.length, path, length))
            continue;
        if (count++ == 0)
            oldest = gap.zxid;
        append_gap(gaps, &gap);
    }
    append_gap(gaps, &(struct gap){.zxid = zxid, .path = path, .length = length});
    buffer_deinit(&before);
    return count == GAPS_MAX && gaps_drop(gaps, oldest) ? oldest : 0;
}

bool gaps_drop(struct buffer *gaps, uint64_t zxid)
{
    struct reader reader = reader_of(gaps->data, gaps->length);
    size_t left = gaps->length;
    struct gap gap;

    while (next_gap(&reader, &gap) && gap.zxid <= zxid)
        left = reader_left(&reader);
    if (left == gaps->length)
        return false;
    memmove(gaps->data, gaps->data + gaps->length - left, left);
    gaps->length = left;
    return true;
}

static uint64_t find_newest(const struct buffer *gaps, const char *path, size_t length, bool below)
{
    struct reader reader = reader_of(gaps->data, gaps->length);
    uint64_t newest = 0;
    struct gap gap;

    while (next_gap(&reader, &gap)) {
        if (path_is_within(path, length, gap.path, gap.length) ||
            (below && path_is_within(gap.path, gap.length, path, length)))
            newest = gap.zxid;
    }
    return newest;
}

uint64_t gaps_overlapping(const struct buffer *gaps, const char *path, size_t length)
{
    return find_newest(gaps, path, length, true);
}

uint64_t gaps_covering(const struct buffer *gaps, const char *path, size_t length)
{
    return find_newest(gaps, path, length, false);
}

uint64_t gaps_at(const struct buffer *gaps, const char *path, size_t length)
{
    struct reader reader = reader_of(gaps->data, gaps->length);
    struct gap gap;

    while (next_gap(&reader, &gap)) {
        if (gap.length == length && memcmp(gap.path, path, length) == 0)
            return gap.zxid;
    }
    return 0;
}

size_t gaps_common_length(const char *a, size_t a_length, const char *b, size_t b_length)
{
    size_t same = 1;

    if (path_is_within(b, b_length, a, a_length))
        return a_length;
    if (path_is_within(a, a_length, b, b_length))
        return b_length;
    while (same < a_length && same < b_length && a[same] == b[same])
        same++;
    return path_parent_length(a, same);
}

bool gaps_plausible(const void *data, size_t length)
{
    struct reader reader = reader_of(data, length);
    uint64_t previous = 0;
    size_t count = 0;
    struct gap gap;

    for (; next_gap(&reader, &gap); previous = gap.zxid) {
        if (++count > GAPS_MAX || gap.zxid <= previous || gap.length == 0 || gap.path[0] != '/')
            return false;
    }
    return count > 0 && !reader.failed;
}
