// SPDX-License-Identifier: Apache-2.0
// The strict parser validates the text. The copy then comes from the text and not from the tree,
// which has no lines and rounds large numbers. The limit on the depth bounds all recursion.
#include "cli/copy/copy_object.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/json/strict.h"
#include "base/json/tokens.h"
#include "base/memory.h"
#include "base/utf8.h"
#include "cli/text/source.h"
#include "storage/command/path.h"
#include "storage/state/lock_entries.h"

#define USE_INPUT "use `curlew import - PATH <FILE`"

enum {
    LEVELS_MAX = 30,       // of znodes, as in view=object
    PATHS_MAX = 128 << 20, // bytes of all paths, in which a long name is repeated for each child
};

static const struct json_limits limits = {
    .depth = 64,
    .containers = 200000,
    .scalars = 2000000,
    .too_many = "it has more than 1,000,000 settings, or 200,000 objects and lists; split it",
    .duplicates = true, // take_name finds them, and knows their lines
    .lines = true};

struct reading {
    const char *file;
    const char *start, *at, *end; // of the text
    struct copy *copy;
    bool whole;
    size_t path_bytes;
};

// ---- Tokens -------------------------------------------------------------------------------------

static size_t line_of(const struct reading *reading, const char *place)
{
    size_t line = 1;

    for (const char *at = reading->start; at < place; at++)
        line += *at == '\n';
    return line;
}

// Reports what is wrong at the current token, and evaluates to false.
#define refuse(reading, format, ...)                                                               \
    (notify("%s: line %zu " format, brief((reading)->file).text, line_of(reading, (reading)->at),  \
            __VA_ARGS__),                                                                          \
     false)

static char peek(struct reading *reading)
{
    reading->at = json_skip_space(reading->at, reading->end);
    return *reading->at;
}

// Skips the next token if it is this punctuation mark, and returns whether it is.
static bool take(struct reading *reading, char mark)
{
    bool found = peek(reading) == mark;

    reading->at += found;
    return found;
}

static bool parse(const char *text, size_t length, struct json_object **root,
                  struct failure *failure)
{
    errno = 0;
    enum error error = json_parse_strictly(text, length, &limits, root, failure);
    if (errno == ENOMEM) // json-c continues with a shorter string
        memory_exhausted();
    return error == ERROR_OK;
}

// Appends the next string, number or boolean. If `as_json` is set, a string keeps its quotes, and
// gets only the escapes that JSON requires, because formatters differ in the others.
static void take_scalar(struct reading *reading, bool as_json, struct buffer *into)
{
    bool unquotes = peek(reading) == '"' && !as_json;
    const char *start = reading->at;
    struct json_object *string;

    reading->at = json_skip_token(start, reading->end);
    size_t length = (size_t)(reading->at - start);
    if (memchr(start, '\\', length) == NULL) {
        buffer_append(into, start + unquotes, unquotes ? length - 2 : length);
        return;
    }
    parse(start, length, &string, &(struct failure){0});
    if (as_json) {
        json_append(into, string, "");
        return;
    }
    buffer_append(into, json_object_get_string(string), (size_t)json_object_get_string_len(string));
    json_object_put(string);
}

// Reads the name of a member, and its colon. `seen` has the offsets of the object's earlier names.
// Returns the name, which the caller frees, or NULL if it is repeated.
static char *take_name(struct reading *reading, struct json_object *seen)
{
    struct buffer text = {0};

    take_scalar(reading, false, &text);
    buffer_u8(&text, '\0');
    char *name = (char *)text.data;
    if (json_is_null(seen, name)) {
        json_add_number(seen, name, reading->at - reading->start);
        take(reading, ':');
        return name;
    }
    (void)refuse(reading, "repeats the name \"%s\" of line %zu. Remove one of the two",
                 brief(name).text, line_of(reading, reading->start + json_number(seen, name)));
    free(name);
    return NULL;
}

// ---- Values -------------------------------------------------------------------------------------

static bool take_json_name(struct reading *reading, struct json_object *seen, struct buffer *into)
{
    struct reading again = *reading;
    char *name = take_name(reading, seen);
    bool is_new = name != NULL;

    free(name);
    take_scalar(&again, true, into);
    buffer_u8(into, ':');
    return is_new;
}

// Appends the next value as JSON without white space.
static bool take_json(struct reading *reading, struct buffer *into)
{
    char opening = peek(reading), closing = opening == '{' ? '}' : ']';
    bool valid = true;

    if (!take(reading, '{') && !take(reading, '[')) {
        take_scalar(reading, true, into);
        return true;
    }
    struct json_object *seen = opening == '{' ? json_object_new_object() : NULL;
    buffer_u8(into, (uint8_t)opening);
    while (valid && !take(reading, closing)) {
        if (take(reading, ','))
            buffer_u8(into, ',');
        valid = (opening == '[' || take_json_name(reading, seen, into)) && take_json(reading, into);
    }
    buffer_u8(into, (uint8_t)closing);
    json_object_put(seen);
    return valid;
}

static bool take_value(struct reading *reading, struct item *item)
{
    char first = peek(reading);

    if (first == 'n')
        return refuse(reading,
                      "has null for \"%s\". Write \"\" for an empty value, or remove the member",
                      brief(item->path + (item->path[0] == '/')).text);
    if (first == '{')
        return refuse(reading, "has an object under the name \"\", %s",
                      "which is the parent's own value. Write a string, or give the object a name");
    item->valued = true;
    if (first == '[')
        return take_json(reading, &item->value);
    take_scalar(reading, false, &item->value);
    return true;
}

// ---- Znodes -------------------------------------------------------------------------------------

// Recognises the names that Curlew, Curator and kazoo give to entries. As a persistent znode, an
// entry would hold its lock for ever.
static bool is_entry(const char *name)
{
    static const char *const marks[] = {"__lock__", "__rlock__", "-lock-",   "-latch-",
                                        "-lease-",  READER_MARK, WRITER_MARK};
    size_t length = strlen(name);

    if (length <= 10 || strspn(name + length - 10, "0123456789") != 10)
        return false;
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        size_t size = strlen(marks[i]);
        if (length >= size + 10 && memcmp(name + length - 10 - size, marks[i], size) == 0)
            return true;
    }
    return strstr(name, SLOT_MARK) == name || strstr(name, MEMBER_MARK) == name;
}

static bool check_path(struct reading *reading, const char *path, const char *name, unsigned level)
{
    const char *reason = NULL;
    size_t length = strlen(path);

    if (strchr(name, '/') != NULL)
        return refuse(reading, "has the name \"%s\", but a name cannot contain /. Nest objects",
                      brief(name).text);
    if (path_validate(path, length, FORMAT_NEWEST, &reason) != ERROR_OK)
        return refuse(reading, "has the name \"%s\", which cannot be a znode: %s. Rename it",
                      brief(name).text, reason);
    if (is_entry(name))
        return refuse(reading,
                      "has \"%s\", an entry of a lock or group. Remove it, or make the file with "
                      "`curlew get --object --persistent`",
                      brief(name).text);
    if (level > LEVELS_MAX)
        return refuse(reading, "is more than %d levels deep. Nest fewer objects", LEVELS_MAX);
    reading->path_bytes += length;
    if (reading->path_bytes > PATHS_MAX)
        return refuse(reading, "exceeds the limit of %d MiB for all paths. Split the file",
                      PATHS_MAX >> 20);
    return true;
}

// Adds the znode that the next value stands for, and its descendants.
static bool take_znode(struct reading *reading, const char *path, unsigned level)
{
    size_t own = reading->copy->count;
    struct item *item = copy_append(reading->copy, path);
    bool valid = true;

    if (!take(reading, '{'))
        return take_value(reading, item);
    item->valued = reading->whole;
    struct json_object *seen = json_object_new_object();
    while (valid && !take(reading, '}')) {
        take(reading, ',');
        char *name = take_name(reading, seen);
        if (name == NULL || name[0] == '\0') {
            valid = name != NULL && take_value(reading, &reading->copy->items[own]);
        } else {
            char *child = memory_format("%s/%s", path, name);
            valid = check_path(reading, child, name, level + 1) &&
                    take_znode(reading, child, level + 1);
            free(child);
        }
        free(name);
    }
    json_object_put(seen);
    return valid;
}

// ---- The file -----------------------------------------------------------------------------------

// Recognizes the single line that a leaf's export has, and an export of etcd. `get --object` prints
// neither, because it has no numbers.
static bool is_export(struct json_object *root)
{
    struct json_object *count = json_member(json_member(root, "stat"), "numChildren"),
                       *header = json_member(root, "header");

    return (json_text(root, "path")[0] == '/' && json_object_is_type(count, json_type_int)) ||
           (json_object_is_type(json_member(header, "revision"), json_type_int) &&
            !json_is_null(header, "cluster_id"));
}

static bool check_syntax(const struct reading *reading)
{
    struct json_object *root;
    struct failure failure;
    const struct brief file = brief(reading->file);

    if (!parse(reading->start, (size_t)(reading->end - reading->start), &root, &failure)) {
        notify("%s: %s%s", file.text, failure.text,
               strstr(failure.text, JSON_MORE_TEXT) != NULL ? ". For JSON lines, " USE_INPUT : "");
        return false;
    }
    bool exported = is_export(root);
    json_object_put(root);
    if (exported)
        notify("%s is an export, and not an object of settings; " USE_INPUT, file.text);
    return !exported;
}

// A text that begins with / is left to the parser, which names the comment.
static bool check_start(struct reading *reading)
{
    size_t length = (size_t)(reading->end - reading->start);

    if (utf8_is_wide(reading->start, length)) {
        notify("%s " UTF8_WIDE, brief(reading->file).text);
        return false;
    }
    char first = peek(reading);
    if (reading->at == reading->end) {
        notify("%s is empty. Expected one JSON object, such as {\"port\":80}",
               brief(reading->file).text);
        return false;
    }
    if (first == '{' || first == '/')
        return true;
    return refuse(reading, "%s",
                  first == '[' ? "does not begin a JSON object. For an export of Consul, " USE_INPUT
                  : first == '#'
                      ? "is a comment, which JSON does not have. Remove it, or convert YAML with "
                        "`yq -o json`"
                      : "does not begin a JSON object, such as {\"port\":80}. Convert YAML with "
                        "`yq -o json`");
}

bool copy_is_object_file(const char *file)
{
    struct stat status;

    return stat(file, &status) == 0 && !S_ISDIR(status.st_mode);
}

enum status copy_read_object(const char *file, bool whole, struct copy *copy)
{
    struct buffer text = {0};
    // Linux cannot open standard input again if it is a socket, or the pipe of another user.
    bool valid =
        strcmp(file, "/dev/stdin") == 0 ? source_read("-", &text) : source_read_file(file, &text);
    size_t length = text.length;

    buffer_u8(&text, '\0');
    const char *bytes = (const char *)text.data, *start = bytes + utf8_mark_length(bytes, length);
    struct reading reading = {file, start, start, bytes + length, copy, .whole = whole};
    valid = valid && check_start(&reading) && check_syntax(&reading) && take_znode(&reading, "", 0);
    copy_sort(copy);
    buffer_deinit(&text);
    return valid ? STATUS_DONE : STATUS_OUTPUT;
}
