// SPDX-License-Identifier: Apache-2.0
// curlew tree: prints a subtree, indented by level, and with -d also the values.
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "cli/client/pages.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

enum { INDENT = 2, PIPED_BYTES_MAX = 100 };

struct drawing {
    const struct call *call;
    bool values;
    int top;        // depth of the first znode; -1 before it is printed
    int64_t denied; // znodes that the user may not read
    struct brief first_denied;
};

static int depth_of(const char *path)
{
    int slashes = 0;

    for (const char *at = path; *at != '\0'; at++)
        slashes += *at == '/' && at[1] != '\0';
    return slashes;
}

// Prints as much of the first line as fits beside the name, which has taken `used` columns.
static void print_line(const char *text, size_t whole, int used)
{
    const char *end = memchr(text, '\n', whole);
    size_t length = end != NULL ? (size_t)(end - text) : whole;
    bool more = length + 1 < whole;
    int columns = output_columns();

    if (columns == 0 && length > PIPED_BYTES_MAX) {
        more = true;
        for (length = PIPED_BYTES_MAX; utf8_continues((uint8_t)text[length]);)
            length--;
    }
    used += printf(" = ");
    output_cut(text, length, more, columns > 0 ? columns - used : INT_MAX);
}

static void print_value(struct json_object *node, int used)
{
    struct buffer value = {0};

    json_value(node, &value);
    const char *text = (const char *)value.data;
    if (value.length > 0 && !utf8_valid(text, value.length))
        printf(" = %zu bytes", value.length);
    else if (value.length > 0)
        print_line(text, value.length, used);
    buffer_deinit(&value);
}

// A pipe gets only the name, because scripts read it.
static void note_denied(struct drawing *drawing, const char *path)
{
    if (drawing->call->output.terminal)
        fputs(" (denied)", stdout);
    else if (drawing->denied++ == 0)
        drawing->first_denied = brief(path);
}

static void draw(void *context, struct json_object *node)
{
    struct drawing *drawing = context;
    const char *path = json_text(node, "path"), *name = strrchr(path, '/');
    int indent = 0;

    if (drawing->call->common.json) {
        json_print(node);
        return;
    }
    if (drawing->top < 0) {
        drawing->top = depth_of(path);
        name = path; // the top is shown with its full path
    } else {
        indent = printf("%*s", INDENT * (depth_of(path) - drawing->top), "");
        name++;
    }
    output_text(name, strlen(name));
    if (json_flag(node, "denied"))
        note_denied(drawing, path);
    else if (drawing->values)
        print_value(node, indent + output_width(name, strlen(name)));
    putchar('\n');
}

enum status subcommand_tree(struct call *call)
{
    int64_t levels = -1;
    struct drawing drawing = {.call = call, .top = -1};
    const struct argument rows[] = {
        {'L', "levels", ARGUMENT_NUMBER, &levels, "N", "show at most N levels below PATH"},
        {'d', "data", ARGUMENT_FLAG, &drawing.values, NULL,
         "also show values, shortened to fit on a line"},
        {0},
    };
    struct buffer target = {0};
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    target_path(&target, "/v1/znodes", call->operands.count > 0 ? call->operands.at[0] : "/");
    buffer_text(&target, drawing.values ? "?view=tree&detail=data" : "?view=tree");
    if (levels >= 0)
        buffer_printf(&target, "&depth=%" PRId64, levels);
    struct pages pages = {
        .target = target_text(&target), .member = "nodes", .item = draw, .context = &drawing};
    status = pages_read(call, &pages);
    if (drawing.denied == 1)
        notify("you may not read %s, so only its name is shown, and nothing below it",
               drawing.first_denied.text);
    else if (drawing.denied > 1)
        notify("you may not read %s and %" PRId64
               " more, so only their names are shown, and nothing below them",
               drawing.first_denied.text, drawing.denied - 1);
    buffer_deinit(&target);
    return status;
}
