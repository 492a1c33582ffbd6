// SPDX-License-Identifier: Apache-2.0
// Each page has a limit on bytes and on time, because other long reads wait for it. A value is
// always searched whole, because a cursor holds only a path.
#include "api/resources/znodes/znode_search.h"

#include <string.h>

#include "base/clock.h"
#include "base/numbers.h"
#include "base/utf8.h"

enum {
    PAGE_BYTES = 4 << 20,
    PAGE_NS = 20 * 1000 * 1000,
    EXCERPT_BYTES = 200,
    // An excerpt stays closer than this to the start of the match, so it never includes part of a
    // character that is cut at this distance.
    REACH_BYTES = EXCERPT_BYTES + 4,
};

void search_begin(struct search *search, const void *text, size_t length)
{
    needle_init(&search->needle, text, length);
    search->deadline_ns = clock_monotonic_ns() + PAGE_NS;
    search->znodes = search->bytes = 0;
}

bool search_admits(struct search *search, const struct znode *node, bool denied)
{
    search->bytes += denied ? 0 : node->stat.data_length;
    return search->znodes++ == 0 ||
           (search->bytes <= PAGE_BYTES && clock_monotonic_ns() < search->deadline_ns);
}

// Only the end of the path is searched, so that every match ends within the znode's own name.
bool search_matches(struct search *search, const struct znode *node)
{
    const struct needle *needle = &search->needle;
    const char *path = node->name, *slash = memrchr(path, '/', node->name_length);
    size_t start = utf8_back(path, (size_t)(slash + 1 - path), needle->count - 1);
    size_t length = node->name_length - start;

    search->bytes += length;
    search->in_path = needle_find(needle, path + start, length, &search->match);
    search->in_value = needle_find(needle, node->data, node->stat.data_length, &search->match);
    return search->in_path || search->in_value;
}

// ---- The excerpt -------------------------------------------------------------------------------

// Replaces each byte that is not valid UTF-8 with U+FFFD.
static void append_as_text(struct buffer *into, const uint8_t *at, const uint8_t *end)
{
    uint32_t code_point;

    while (at < end) {
        const uint8_t *character = at;
        if (utf8_next(&at, end, &code_point)) {
            buffer_append(into, character, (size_t)(at - character));
        } else {
            buffer_text(into, "\xef\xbf\xbd");
            at++;
        }
    }
}

// Copies the line around the start of the match, as far as an excerpt can reach. Returns the offset
// of the match in the copy.
static size_t copy_line(struct buffer *into, const uint8_t *value, size_t length, size_t start)
{
    const uint8_t *match = value + start;
    const uint8_t *from = match - smaller(start, REACH_BYTES);
    const uint8_t *to = match + smaller(length - start, REACH_BYTES);
    const uint8_t *before = memrchr(from, '\n', (size_t)(match - from));
    const uint8_t *after = memchr(match, '\n', (size_t)(to - match));

    if (after != NULL)
        to = after > match && after[-1] == '\r' ? after - 1 : after;
    append_as_text(into, before != NULL ? before + 1 : from, match);
    size_t offset = into->length;
    append_as_text(into, match, to);
    return offset;
}

// Centres the excerpt on the match, unless the line ends earlier on one side.
static void write_excerpt(struct json_writer *json, const struct znode *node,
                          struct needle_match match)
{
    struct buffer line = {0};

    size_t start = copy_line(&line, node->data, node->stat.data_length, match.start);
    size_t room = EXCERPT_BYTES - smaller(match.end - match.start, EXCERPT_BYTES);
    size_t to = smaller(start - smaller(start, room / 2) + EXCERPT_BYTES, line.length);
    size_t from = to - smaller(to, EXCERPT_BYTES);
    buffer_u8(&line, '\0');
    while (utf8_continues(line.data[from]))
        from++;
    while (utf8_continues(line.data[to]))
        to--;
    json_member_text(json, "excerpt", line.data + from, to - from);
    buffer_deinit(&line);
}

void search_write_members(const struct search *search, struct json_writer *json,
                          const struct znode *node)
{
    size_t line = 1;

    if (search->in_path)
        json_member_boolean(json, "in_path", true);
    if (!search->in_value)
        return;
    for (size_t i = 0; i < search->match.start; i++)
        line += node->data[i] == '\n';
    json_member_number(json, "line", line);
    write_excerpt(json, node, search->match);
}
