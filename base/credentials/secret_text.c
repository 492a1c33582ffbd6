// SPDX-License-Identifier: Apache-2.0
// A secret may contain any printable character, so each rule asks for more than one sign.
#include "base/credentials/secret_text.h"

#include <string.h>
#include <strings.h>

#include "base/utf8.h"

#define LOWER  "abcdefghijklmnopqrstuvwxyz"
#define UPPER  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"
#define BLANKS " \t"

// ---- Spans -------------------------------------------------------------------------------------

static bool is_in(char byte, const char *set)
{
    return byte != '\0' && strchr(set, byte) != NULL;
}

static struct secret_span after(struct secret_span span, size_t count)
{
    return (struct secret_span){span.text + count, span.length - count};
}

// Returns how many bytes at the start are in `set`, or with `inside` false, how many are not.
static size_t run(struct secret_span span, const char *set, bool inside)
{
    size_t count = 0;

    while (count < span.length && is_in(span.text[count], set) == inside)
        count++;
    return count;
}

static bool begins(struct secret_span span, const char *start)
{
    return span.length >= strlen(start) && strncasecmp(span.text, start, strlen(start)) == 0;
}

static struct secret_span trim(struct secret_span span)
{
    while (span.length > 0 &&
           (span.text[span.length - 1] == '\0' || is_in(span.text[span.length - 1], BLANKS)))
        span.length--;
    return after(span, run(span, BLANKS, true));
}

static struct secret_span without(struct secret_span span, const char *start)
{
    return begins(span, start) ? trim(after(span, strlen(start))) : span;
}

// Removes the indentation, and a byte order mark.
static struct secret_span bare(struct secret_span span)
{
    span = trim(span);
    return trim(after(span, utf8_mark_length(span.text, span.length)));
}

// ---- A line ------------------------------------------------------------------------------------

static bool is_comment(struct secret_span line)
{
    if (run(line, "#;/*=-", true) == line.length || begins(line, "-----BEGIN ") ||
        begins(line, "-----END "))
        return true;
    return (is_in(line.text[0], "#;") || begins(line, "//")) &&
           run(line, BLANKS, false) < line.length;
}

static bool names_a_secret(struct secret_span name)
{
    for (; name.length > 0; name = after(name, 1)) {
        if (begins(name, "token") || begins(name, "secret") || begins(name, "password") ||
            begins(name, "authorization") || begins(name, "_key"))
            return true;
    }
    return false;
}

// Removes "NAME=", "export NAME=" or "NAME: ". The padding of base64 is not such a sign.
static struct secret_span without_name(struct secret_span line)
{
    struct secret_span name = without(line, "export ");
    size_t length = run(name, LOWER UPPER DIGITS "_-", true);
    struct secret_span rest = trim(after(name, length));

    name.length = length;
    if (!names_a_secret(name) || begins(rest, "==") || !(begins(rest, "=") || begins(rest, ": ")))
        return line;
    if (rest.length == 1 && run(name, LOWER, false) < name.length)
        return line;
    return trim(after(rest, 1));
}

static struct secret_span without_comment(struct secret_span line)
{
    for (size_t i = 1; i + 1 < line.length; i++) {
        if (line.text[i] == '#' && is_in(line.text[i - 1], BLANKS) &&
            is_in(line.text[i + 1], BLANKS))
            return trim((struct secret_span){line.text, i});
    }
    return line;
}

static struct secret_span without_quotes(struct secret_span line)
{
    if (line.length < 2 || !is_in(line.text[0], "\"'") ||
        line.text[line.length - 1] != line.text[0])
        return line;
    return trim((struct secret_span){line.text + 1, line.length - 2});
}

static bool is_placeholder(struct secret_span value)
{
    static const char *const pairs[][2] = {{"{{", "}"}, {"${", "}"}, {"$(", ")"}, {"<", ">"}};

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        if (begins(value, pairs[i][0]) && value.text[value.length - 1] == pairs[i][1][0])
            return true;
    }
    return value.length == 0 ||
           (begins(value, "$") && run(after(value, 1), UPPER "_", true) == value.length - 1);
}

static bool is_binary(struct secret_span line)
{
    for (size_t i = 0; i < line.length; i++) {
        if ((unsigned char)line.text[i] < ' ' && line.text[i] != '\t')
            return true;
    }
    return false;
}

static void classify(struct secret_line *line)
{
    struct secret_span text = bare(line->whole);

    line->value = without(without_quotes(without_name(without_comment(text))), "Bearer ");
    if (is_comment(text))
        line->kind = SECRET_COMMENT;
    else if (is_binary(text))
        line->kind = SECRET_BINARY;
    else
        line->kind = is_placeholder(line->value) ? SECRET_PLACEHOLDER : SECRET_VALUE;
}

bool secret_text_next(struct secret_reader *reader, struct secret_line *line)
{
    while (reader->rest.length > 0) {
        struct secret_span whole = {reader->rest.text, run(reader->rest, "\r\n", false)};
        struct secret_span end = after(reader->rest, whole.length);
        reader->rest = after(end, begins(end, "\r\n") ? 2 : end.length > 0);
        reader->lines++;
        while (whole.length > 0 && is_in(whole.text[whole.length - 1], BLANKS))
            whole.length--;
        if (whole.length == 0)
            continue;
        *line = (struct secret_line){.number = reader->lines, .whole = whole};
        classify(line);
        return true;
    }
    return false;
}

struct secret_span secret_text_setting(const char *text, size_t length, const char *name)
{
    struct secret_reader reader = {.rest = {text, length}};
    struct secret_line line;

    while (secret_text_next(&reader, &line)) {
        struct secret_span rest = without(bare(line.whole), name);
        if (begins(bare(line.whole), name) && begins(rest, "="))
            return without(rest, "=");
    }
    return (struct secret_span){0};
}

bool secret_text_is_placeholder(const char *text)
{
    return is_placeholder(without_quotes(trim((struct secret_span){text, strlen(text)})));
}

bool secret_text_is_wrapped(const struct secret_line *line)
{
    return (line->value.length == 64 || line->value.length == 76) &&
           run(line->value, LOWER UPPER DIGITS "+/", true) == line->value.length;
}

// ---- Tokens ------------------------------------------------------------------------------------

bool secret_text_has_token_form(const char *text, size_t length)
{
    return run((struct secret_span){text, length}, LOWER UPPER DIGITS "-._~+/=", true) == length;
}

unsigned secret_text_variety(const char *text, size_t length)
{
    bool seen[256] = {false};
    unsigned variety = 0;

    for (size_t i = 0; i < length; i++) {
        variety += !seen[(unsigned char)text[i]];
        seen[(unsigned char)text[i]] = true;
    }
    return variety;
}

static const char *find_member(struct secret_span json, struct secret_token *token)
{
    static const char name[] = "\"token\"";

    for (; json.length > 0; json = after(json, 1)) {
        if (!begins(json, name))
            continue;
        struct secret_span rest = without(json, name);
        if (!begins(rest, ":") || !begins(without(rest, ":"), "\""))
            continue;
        rest = after(without(rest, ":"), 1);
        token->value = (struct secret_span){rest.text, run(rest, "\"", false)};
        if (token->value.length > 0 && token->value.length < rest.length &&
            secret_text_has_token_form(rest.text, token->value.length))
            return NULL;
    }
    return "it is JSON without a \"token\" that can be used; save only the token";
}

// Skips comments. A line such as "#abc" counts only if no other value follows, because it is more
// likely a token that is commented out.
static bool next_value(struct secret_reader *reader, struct secret_line *line)
{
    struct secret_line next;
    bool found = false;

    while (secret_text_next(reader, &next)) {
        if (next.kind == SECRET_COMMENT)
            continue;
        bool is_marked = is_in(bare(next.whole).text[0], "#;");
        if (!found || !is_marked)
            *line = next;
        if (!is_marked)
            return true;
        found = true;
    }
    return found;
}

const char *secret_text_token(const char *text, size_t length, struct secret_token *token)
{
    struct secret_reader reader = {.rest = {text, length}};
    struct secret_line line, next;

    *token = (struct secret_token){0};
    if (utf8_is_wide(text, length))
        return "it " UTF8_WIDE;
    bool has_pem = length > 0 && memmem(text, length, "-----BEGIN ", 11) != NULL;
    if (has_pem)
        token->value = secret_text_setting(text, length, SECRET_TEXT_ROOT_TOKEN);
    if (token->value.length > 0)
        return NULL;
    if (!next_value(&reader, &line))
        return "it is empty, or has only comments; save the token in it";
    if (line.kind == SECRET_BINARY)
        return SECRET_TEXT_BINARY;
    if (line.kind == SECRET_PLACEHOLDER)
        return "it has a placeholder or a name without a value; fill in the token";
    if (begins(line.value, "{"))
        return find_member(
            after((struct secret_span){text, length}, (size_t)(line.value.text - text)), token);
    const struct secret_span whole = bare(line.whole);
    token->value = secret_text_has_token_form(whole.text, whole.length) ? whole : line.value;
    token->has_more = next_value(&reader, &next) && !is_in(bare(next.whole).text[0], "#;");
    if (has_pem && secret_text_setting(text, length, "peers").length > 0)
        token->doubt = "it is a cluster key without a root token; name a token's file, or none";
    else if (token->value.length != line.value.length)
        token->doubt =
            "its line begins with NAME=, which counts as a part of the token; save only "
            "the token";
    else if (token->has_more && secret_text_is_wrapped(&line))
        token->doubt = SECRET_TEXT_WRAPPED;
    else if (!secret_text_has_token_form(token->value.text, token->value.length))
        token->doubt =
            "its line has other characters than letters, digits and -._~+/=; save only "
            "the token";
    else if (token->has_more)
        token->doubt = "it has several lines; save only the token";
    return NULL;
}

// ---- A secret in place of a name ---------------------------------------------------------------

static int class_of(char byte)
{
    return is_in(byte, LOWER) ? 1 : is_in(byte, UPPER) ? 2 : is_in(byte, DIGITS) ? 3 : 0;
}

// Random text changes between small letters, capitals and digits far more often than a name.
static bool is_random(const char *text, size_t length)
{
    size_t changes = 0;

    for (size_t i = 1; i < length; i++)
        changes += class_of(text[i - 1]) != 0 && class_of(text[i]) != 0 &&
                   class_of(text[i - 1]) != class_of(text[i]);
    return 4 * changes >= length || text[length - 1] == '=' ||
           (length >= 32 && strspn(text, DIGITS "abcdefABCDEF-") == length);
}

// Returns whether the name ends like that of a file, as in .key or .keytab.
static bool has_extension(const char *name)
{
    const char *dot = strrchr(name, '.');
    size_t length = dot != NULL ? strlen(dot + 1) : 0;

    return length >= 2 && length <= 6 && strspn(dot + 1, LOWER) == length;
}

bool secret_text_is_pasted(const char *name)
{
    const char *token = strstr(name, "clw_");
    size_t length = strlen(name), top = strspn(name + (name[0] == '/'), LOWER ".~");

    if (strstr(name, "-----BEGIN") != NULL ||
        (token != NULL && strspn(token + 4, LOWER DIGITS "_") >= 32))
        return true;
    bool is_path = name[0] == '/' ? top >= 3 && name[1 + top] == '/'
                                  : is_in(name[0], ".~") && name[top] == '/';
    // A token that a user has chosen need not look random.
    bool is_long_word = length >= 32 && strpbrk(name, "/.") == NULL;
    return !is_path && !has_extension(name) &&
           (is_long_word || (length >= 16 && is_random(name, length)));
}

const char *secret_text_shown(const char *name)
{
    return secret_text_is_pasted(name) ? "(not shown: it looks like a secret, not like a name)"
                                       : name;
}
