// SPDX-License-Identifier: Apache-2.0
// json_parse validates both texts, and builds the tree of the patch. Then one pass copies the text
// of the value, and looks each name up in that tree. So the code that reads the value needs no
// checks of syntax, and the limit on the depth bounds all recursion.
#include "api/resources/znodes/json_merge.h"

#include <json.h>
#include <string.h>

#include "api/wire/json_reader.h"

static const struct json_limits limits = {
    .depth = JSON_MERGE_DEPTH,
    .containers = 20000,
    .scalars = 200000,
    .too_many =
        "the JSON is too large to merge; the limits are 20,000 objects and arrays, and "
        "200,000 names and other values"};

struct span {
    const char *start;
    const char *end;
};

struct merge {
    const char *at;  // the next byte of the value
    const char *end; // of the value
    struct buffer *into;
    size_t length; // of the result; `into` stops growing when this exceeds `most`
    size_t most;
    struct buffer name; // of the current member, unescaped and with a NUL
    struct problem *problem;
    enum error error;
};

static size_t length_of(struct span span)
{
    return (size_t)(span.end - span.start);
}

static struct span span_of(const char *text)
{
    return (struct span){text, text + strlen(text)};
}

// ---- Reading the value --------------------------------------------------------------------------

static struct span take_value(struct merge *merge)
{
    const char *start = merge->at;
    int depth = 0;

    do {
        const char *token = json_skip_space(merge->at, merge->end);
        depth += (*token == '{' || *token == '[') - (*token == '}' || *token == ']');
        merge->at = json_skip_token(token, merge->end);
    } while (depth > 0);
    return (struct span){start, merge->at};
}

// Takes white space, with the `mark` in it if there is one.
static struct span take_gap(struct merge *merge, char mark)
{
    const char *start = merge->at;

    merge->at = json_skip_space(start, merge->end);
    if (*merge->at == mark)
        merge->at = json_skip_space(merge->at + 1, merge->end);
    return (struct span){start, merge->at};
}

// Returns the name that a quoted string stands for. It is valid until the next call.
static const char *unquote(struct merge *merge, struct span quoted)
{
    struct json_document *document = NULL;
    struct problem ignored = {0};

    buffer_clear(&merge->name);
    if (memchr(quoted.start, '\\', length_of(quoted)) != NULL &&
        json_parse(quoted.start, length_of(quoted), &limits, &document, &ignored) == ERROR_OK)
        buffer_text(&merge->name, json_object_get_string(json_root(document)));
    else
        buffer_append(&merge->name, quoted.start + 1, length_of(quoted) - 2);
    json_free(document);
    buffer_u8(&merge->name, '\0');
    return (const char *)merge->name.data;
}

// ---- Layout -------------------------------------------------------------------------------------

// How a member is written, and so how new text beside or inside it is written.
struct layout {
    const char *line_end; // before each member; NULL: the members share a line
    struct span indent;   // of the member's line
    struct span step;     // what each deeper level adds to the indentation
    const char *colon;
    const char *comma; // between members that share a line
};

static size_t count_lines(struct span span)
{
    size_t count = 0;

    for (const char *at = span.start; at < span.end; at++)
        count += *at == '\n';
    return count;
}

// Returns the last line end in a gap, or NULL if it has none. A gap is never the start of the
// value.
static const char *line_end_in(struct span gap)
{
    const char *last = memrchr(gap.start, '\n', length_of(gap));

    return last == NULL ? NULL : last[-1] == '\r' ? "\r\n" : "\n";
}

// Returns the layout of a member, from the text before its name and around its colon. `outer` is
// the layout of the member that contains it.
static struct layout layout_of(struct span gap, struct span colon, const struct layout *outer)
{
    static const char *const colons[2][2] = {{":", ": "}, {" :", " : "}};
    struct layout layout = *outer;
    bool spaced = colon.end[-1] != ':';

    layout.colon = colons[colon.start[0] != ':'][spaced];
    layout.line_end = line_end_in(gap);
    if (layout.line_end != NULL) {
        layout.indent.start = (const char *)memrchr(gap.start, '\n', length_of(gap)) + 1;
        layout.indent.end = json_skip_space(layout.indent.start, gap.end);
        if (length_of(layout.indent) >= length_of(outer->indent))
            layout.step =
                (struct span){layout.indent.start + length_of(outer->indent), layout.indent.end};
    } else if (memchr(gap.start, ',', length_of(gap)) != NULL) {
        spaced = gap.end[-1] != ',';
    }
    layout.comma = spaced ? ", " : ",";
    return layout;
}

// ---- Writing ------------------------------------------------------------------------------------

// Many new lines with a long indentation could fill the memory, so only count what is too much.
static void copy(struct merge *merge, struct span span)
{
    merge->length += length_of(span);
    if (merge->length <= merge->most)
        buffer_append(merge->into, span.start, length_of(span));
}

static void put(struct merge *merge, const char *text)
{
    copy(merge, span_of(text));
}

// Returns the JSON text of a value, without white space. The value owns it.
static const char *text_of(struct json_object *value)
{
    return json_object_to_json_string_ext(value, JSON_C_TO_STRING_NOSLASHESCAPE);
}

// Begins a line that is `level` steps deeper than the layout's, if the layout has lines.
static void break_line(struct merge *merge, const struct layout *layout, unsigned level)
{
    if (layout->line_end == NULL)
        return;
    put(merge, layout->line_end);
    copy(merge, layout->indent);
    for (unsigned i = 0; i < level; i++)
        copy(merge, layout->step);
}

static void begin_item(struct merge *merge, const struct layout *layout, unsigned level, bool first)
{
    if (!first)
        put(merge, layout->line_end != NULL ? "," : layout->comma);
    break_line(merge, layout, level);
}

static void write_name(struct merge *merge, const char *name, const struct layout *layout)
{
    struct json_object *string = json_object_new_string(name);

    put(merge, text_of(string));
    put(merge, layout->colon);
    json_object_put(string);
}

// Writes a value of the patch. Null members are left out, except inside an array (`whole`).
static void write_new(struct merge *merge, struct json_object *value, const struct layout *layout,
                      unsigned level, bool whole)
{
    bool array = json_object_is_type(value, json_type_array);
    size_t count = 0;

    if (!array && !json_object_is_type(value, json_type_object)) {
        put(merge, text_of(value));
        return;
    }
    put(merge, array ? "[" : "{");
    if (array) {
        for (; count < json_object_array_length(value); count++) {
            begin_item(merge, layout, level + 1, count == 0);
            write_new(merge, json_object_array_get_idx(value, count), layout, level + 1, true);
        }
    } else {
        json_object_object_foreach(value, name, member)
        {
            if (member == NULL && !whole)
                continue;
            begin_item(merge, layout, level + 1, count++ == 0);
            write_name(merge, name, layout);
            write_new(merge, member, layout, level + 1, whole);
        }
    }
    if (count > 0)
        break_line(merge, layout, level);
    put(merge, array ? "]" : "}");
}

// ---- Merging ------------------------------------------------------------------------------------

// An object of the value, while it is merged.
struct object {
    struct json_object *patch;
    struct json_object *done; // the names of the patch that the object has
    struct span opening;      // the white space after the brace
    struct span gap;          // the comma and white space to write before the next member
    size_t gap_lines;         // its line ends
    size_t written;           // members
    struct layout layout;     // of the last member that was read
};

static void merge_value(struct merge *merge, struct json_object *patch, const struct layout *outer);

// Returns whether the patch has a member of this name, and sets *change to it.
static bool find_change(struct merge *merge, struct object *object, struct span quoted,
                        struct json_object **change)
{
    const char *name = unquote(merge, quoted);

    if (merge->error != ERROR_OK || !json_object_object_get_ex(object->patch, name, change))
        return false;
    if (json_object_object_get_ex(object->done, name, NULL))
        merge->error = problem_set(merge->problem, ERROR_WRONG_VALUE,
                                   "an object in the znode's value has two members named "
                                   "\"%.100s\"; remove one, and store the value with PUT",
                                   name);
    json_object_object_add(object->done, name, NULL);
    return true;
}

// Of the gaps around removed members, the one with the most line ends stays. So an empty line still
// separates the same groups of members.
static void merge_member(struct merge *merge, struct object *object, struct span gap,
                         const struct layout *outer)
{
    struct span name = take_value(merge), colon = take_gap(merge, ':');
    struct json_object *change = NULL;
    bool changed = find_change(merge, object, name, &change);
    size_t lines = count_lines(gap);

    object->layout = layout_of(gap, colon, outer);
    if (lines >= object->gap_lines) {
        object->gap = gap;
        object->gap_lines = lines;
    }
    if (changed && change == NULL) {
        take_value(merge);
        return;
    }
    copy(merge, object->written++ == 0 ? object->opening : object->gap);
    object->gap_lines = 0;
    copy(merge, (struct span){name.start, colon.end});
    if (changed)
        merge_value(merge, change, &object->layout);
    else
        copy(merge, take_value(merge));
}

static void add_members(struct merge *merge, struct object *object)
{
    json_object_object_foreach(object->patch, name, member)
    {
        if (member == NULL || json_object_object_get_ex(object->done, name, NULL))
            continue;
        if (object->written++ == 0)
            copy(merge, object->opening);
        else
            begin_item(merge, &object->layout, 0, false);
        write_name(merge, name, &object->layout);
        write_new(merge, member, &object->layout, 0, false);
    }
}

// Requires an object that has members.
static void merge_object(struct merge *merge, struct json_object *patch, const struct layout *outer)
{
    struct object object = {.patch = patch, .done = json_object_new_object()};

    put(merge, "{");
    merge->at++;
    struct span gap = object.opening = take_gap(merge, ',');
    for (; *merge->at != '}'; gap = take_gap(merge, ','))
        merge_member(merge, &object, gap, outer);
    merge->at++;
    add_members(merge, &object);
    if (object.written > 0)
        copy(merge, gap);
    put(merge, "}");
    json_object_put(object.done);
}

// Returns whether two JSON texts differ only in white space. `plain` has none.
static bool is_same(struct span text, struct span plain)
{
    while (text.start < text.end) {
        struct span token = {json_skip_space(text.start, text.end), NULL};
        text.start = token.end = json_skip_token(token.start, text.end);
        if (length_of(token) > length_of(plain) ||
            memcmp(token.start, plain.start, length_of(token)) != 0)
            return false;
        plain.start += length_of(token);
    }
    return plain.start == plain.end;
}

static bool only_removes(struct json_object *patch)
{
    json_object_object_foreach(patch, name, member)
    {
        (void)name;
        if (member != NULL)
            return false;
    }
    return true;
}

// An object or array keeps its choice between one line and several, unless it is a bare {} or [].
static void merge_value(struct merge *merge, struct json_object *patch, const struct layout *outer)
{
    bool container = *merge->at == '{' || *merge->at == '[';
    bool objects = *merge->at == '{' && json_object_is_type(patch, json_type_object);
    struct layout layout = *outer;

    if (objects && *json_skip_space(merge->at + 1, merge->end) != '}') {
        merge_object(merge, patch, outer);
        return;
    }
    struct span old = take_value(merge);
    if (container && length_of(old) > 2)
        layout.line_end = line_end_in(old);
    if (objects ? only_removes(patch) : is_same(old, span_of(text_of(patch))))
        copy(merge, old);
    else
        write_new(merge, patch, &layout, 0, false);
}

// `root` is `value` without the white space around it, and may be empty.
static enum error write_merged(struct span value, struct span root, struct json_object *patch,
                               struct merge *merge)
{
    const struct layout plain = {
        .indent = span_of(""), .step = span_of("  "), .colon = ":", .comma = ","};

    merge->at = root.start;
    merge->end = root.end;
    copy(merge, (struct span){value.start, root.start});
    if (length_of(root) > 0)
        merge_value(merge, patch, &plain);
    else
        write_new(merge, patch, &plain, 0, false);
    copy(merge, (struct span){root.end, value.end});
    if (merge->error == ERROR_OK && merge->length > merge->most)
        return problem_set(merge->problem, ERROR_BODY_TOO_LARGE,
                           "the merged value has %zu bytes, the limit is %zu (--max-body-bytes)",
                           merge->length, merge->most);
    return merge->error;
}

// ---- Checking -----------------------------------------------------------------------------------

// The tree of the patch is written back, so its numbers must be exact.
static enum error parse_patch(struct json_put_text patch, struct json_document **document,
                              struct problem *problem)
{
    struct json_limits exact = limits;

    exact.exact = true;
    enum error error = json_parse(patch.data, patch.length, &exact, document, problem);
    if (error != ERROR_OK || json_object_is_type(json_root(*document), json_type_object))
        return error;
    return problem_set(problem, ERROR_BAD_JSON,
                       "the body must be a JSON object with the members to change; PUT replaces "
                       "the whole value, and ?add= adds to a number");
}

static enum error check_value(struct span value, struct problem *problem)
{
    struct json_limits lenient = limits;
    struct json_document *document = NULL;
    struct problem wrong = {0};

    lenient.duplicates = true;
    if (json_parse(value.start, length_of(value), &lenient, &document, &wrong) != ERROR_OK)
        return problem_set(problem, ERROR_WRONG_VALUE,
                           "the znode's value cannot be parsed as JSON for the merge: %s",
                           wrong.detail);
    enum json_type type = json_object_get_type(json_root(document));
    json_free(document);
    if (type != json_type_int)
        return ERROR_OK;
    return problem_set(problem, ERROR_WRONG_VALUE,
                       "the znode's value is a whole number, which a merge would discard; ?add= "
                       "adds to it, and PUT replaces it");
}

enum error json_merge(struct json_put_text value, struct json_put_text patch, size_t most,
                      struct buffer *into, struct problem *problem)
{
    const char *text = value.length > 0 ? value.data : "";
    const struct json_string_value trimmed = json_trim(text, value.length);
    const struct span whole = {text, text + value.length};
    const struct span root = {trimmed.text, trimmed.text + trimmed.length};
    struct merge merge = {.into = into, .most = most, .problem = problem};
    struct json_document *changes = NULL;

    enum error error = parse_patch(patch, &changes, problem);
    if (error == ERROR_OK && trimmed.length > 0)
        error = check_value(whole, problem);
    if (error == ERROR_OK)
        error = write_merged(whole, root, json_root(changes), &merge);
    if (error != ERROR_OK)
        buffer_clear(into);
    buffer_deinit(&merge.name);
    json_free(changes);
    return error;
}
