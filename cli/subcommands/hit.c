// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/subcommands/hit.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "cli/client/target.h"

#define COLOUR_MATCH "1;31"

enum { CONTEXT_COLUMNS_MIN = 16 }; // shown around a match, even if the line then wraps

// Prints the text with its match marked. Shortens both sides of the match to fit `room` columns.
static void print_marked(const struct output *output, const char *text, size_t length,
                         const struct needle *wanted, int room)
{
    struct needle_match match = {0};
    size_t from = 0;

    needle_find(wanted, text, length, &match);
    int after = output_width(text + match.end, length - match.end);
    room -= output_width(text + match.start, match.end - match.start);
    room = room > CONTEXT_COLUMNS_MIN ? room : CONTEXT_COLUMNS_MIN;
    after = after < room / 2 ? after : room / 2;
    if (output_width(text, match.start) > room - after) {
        room -= printf("...");
        while (utf8_continues((uint8_t)text[from]) ||
               output_width(text + from, match.start - from) > room - after)
            from++;
    }
    output_text(text + from, match.start - from);
    room -= output_width(text + from, match.start - from);
    output_coloured(output, match.end > 0 ? COLOUR_MATCH : "", text + match.start,
                    match.end - match.start);
    output_cut(text + match.end, length - match.end, false, room);
}

// Copies the excerpt without its indentation. A tab becomes a space, because tabs separate fields.
static void read_excerpt(struct json_object *node, struct buffer *into)
{
    struct json_object *excerpt = json_member(node, "excerpt");
    const char *text = json_text(node, "excerpt");
    size_t length = (size_t)json_object_get_string_len(excerpt);

    for (size_t i = strspn(text, " \t"); i < length; i++)
        buffer_u8(into, text[i] == '\t' ? ' ' : (uint8_t)text[i]);
}

void hit_print(const struct output *output, struct json_object *node, const struct needle *wanted)
{
    const char *path = json_text(node, "path");
    int64_t line = json_number(node, "line");
    struct buffer excerpt = {0};

    read_excerpt(node, &excerpt);
    const char *text = target_text(&excerpt);
    if (json_flag(node, "in_path"))
        print_marked(output, path, strlen(path), wanted, INT_MAX);
    else
        output_text(path, strlen(path));
    if (line > 0) {
        int columns = output_columns();
        int used = output_width(path, strlen(path)) +
                   printf(output->terminal ? ":%" PRId64 ": " : "\t%" PRId64 "\t", line);
        print_marked(output, text, excerpt.length, wanted, columns > 0 ? columns - used : INT_MAX);
    } else if (!output->terminal) {
        fputs("\t-\t-", stdout);
    }
    putchar('\n');
    buffer_deinit(&excerpt);
}
