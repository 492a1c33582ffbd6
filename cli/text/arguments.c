// SPDX-License-Identifier: Apache-2.0
// getopt_long_only does the parsing; this file builds its tables.
#include "cli/text/arguments.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "base/text.h"

enum { ROWS_MAX = 24, NUMBERED = 256, HELP_COLUMN = 26, LETTER_HELP = 'h' };
enum { OPERAND = 1 }; // getopt's result for an operand

struct table {
    struct argument rows[ROWS_MAX];
    size_t count;
};

static void add_rows(struct table *table, const struct argument *rows)
{
    for (; rows != NULL && rows->name != NULL; rows++) {
        ASSERT(table->count < ROWS_MAX);
        table->rows[table->count++] = *rows;
    }
}

static void add_common(struct table *table, struct common *common, bool *help)
{
    const struct argument rows[] = {
        {'j', "json", ARGUMENT_FLAG, &common->json, NULL,
         "print the API's JSON, one object per line"},
        {0, "curl", ARGUMENT_FLAG, &common->show_requests, NULL,
         "show each request as a curl command"},
        {0, "dry-run", ARGUMENT_FLAG, &common->dry_run, NULL,
         "show what would change, but change nothing"},
        {'y', "yes", ARGUMENT_FLAG, &common->yes, NULL, "do not ask for confirmation"},
        {0, "wait", ARGUMENT_DURATION, &common->wait_ms, "TIME",
         "how long to wait for a reply; default: 10s"},
        {'v', "verbose", ARGUMENT_FLAG, &common->verbose, NULL, "show more details of errors"},
        {LETTER_HELP, "help", ARGUMENT_FLAG, help, NULL, "print this help"},
        {0},
    };
    add_rows(table, rows);
}

// ---- Help ---------------------------------------------------------------------------------------

static void print_row(const struct argument *row)
{
    char left[64];
    int length = row->letter != 0
                     ? snprintf(left, sizeof left, "  -%c, --%s", row->letter, row->name)
                     : snprintf(left, sizeof left, "      --%s", row->name);

    if (row->value != NULL)
        snprintf(left + length, sizeof left - (size_t)length, " %s", row->value);
    printf("%-*s %s\n", HELP_COLUMN, left, row->help);
}

static void print_help(const struct subcommand *subcommand, const struct table *table)
{
    printf("Usage: curlew [@CLUSTER] %s [OPTION]... %s\n%s.\n\n", subcommand->name,
           subcommand->operands, subcommand->about);
    if (subcommand->details != NULL)
        printf("%s\n", subcommand->details);
    for (size_t i = 0; i < table->count; i++)
        print_row(&table->rows[i]);
}

static void print_names(const struct table *table)
{
    for (size_t i = 0; i < table->count; i++)
        printf("--%s\n", table->rows[i].name);
}

// ---- Values -------------------------------------------------------------------------------------

// Like text_duration, but a whole number without a unit is seconds. A fraction needs its unit,
// because `undo --to 12.30` more likely means a time of day.
static const char *read_duration(const char *text, int64_t *ms)
{
    static const struct text_unit seconds[] = {{"", 1000}, {NULL, 0}};
    uint64_t bare;

    if (!text_amount(text, seconds, &bare) || bare > INT64_MAX)
        return text_duration(text, ms);
    *ms = (int64_t)bare;
    return NULL;
}

int64_t duration_parse(const char *text)
{
    int64_t ms;

    return read_duration(text, &ms) == NULL ? ms : -1;
}

static bool set_duration(const struct argument *row, const char *text)
{
    const char *wanted = read_duration(text, row->into);

    if (wanted != NULL)
        fprintf(stderr, "curlew: --%s is \"%s\"; it must be %s\n", row->name, text, wanted);
    return wanted == NULL;
}

static bool number_parse(const char *text, int64_t *number)
{
    char *end;

    errno = 0;
    *number = strtoll(text, &end, 10);
    return errno == 0 && end != text && *end == '\0';
}

static bool add_text(const struct argument *row, const char *text)
{
    struct argument_texts *texts = row->into;

    if (texts->count == ARGUMENT_TEXTS_MAX) {
        fprintf(stderr, "curlew: --%s can be given at most %d times\n", row->name,
                ARGUMENT_TEXTS_MAX);
        return false;
    }
    texts->at[texts->count++] = text;
    return true;
}

static bool set_value(const struct argument *row, const char *text)
{
    switch (row->type) {
    case ARGUMENT_FLAG:
        *(bool *)row->into = true;
        return true;
    case ARGUMENT_TEXT:
        *(const char **)row->into = text;
        return true;
    case ARGUMENT_TEXTS:
        return add_text(row, text);
    case ARGUMENT_NUMBER:
        if (number_parse(text, row->into))
            return true;
        fprintf(stderr, "curlew: --%s is \"%s\"; it must be a number\n", row->name, text);
        return false;
    case ARGUMENT_DURATION:
        return set_duration(row, text);
    }
    UNREACHABLE();
}

// ---- Parsing ------------------------------------------------------------------------------------

struct getopt_tables {
    char letters[2 * ROWS_MAX + 2];
    struct option names[ROWS_MAX + 1];
};

// `order` is getopt's '+' (stop at an operand) or '-' (return operands too), or 0.
static void make_tables(const struct table *table, struct getopt_tables *into, char order)
{
    size_t length = 0;

    *into = (struct getopt_tables){0};
    if (order != 0)
        into->letters[length++] = order;
    for (size_t i = 0; i < table->count; i++) {
        const struct argument *row = &table->rows[i];
        bool valued = row->type != ARGUMENT_FLAG;
        into->names[i] = (struct option){row->name, valued ? required_argument : no_argument, NULL,
                                         NUMBERED + (int)i};
        if (row->letter != 0)
            into->letters[length++] = row->letter;
        if (row->letter != 0 && valued)
            into->letters[length++] = ':';
    }
}

static const struct argument *find_row(const struct table *table, int found)
{
    if (found >= NUMBERED)
        return &table->rows[found - NUMBERED];
    for (size_t i = 0; i < table->count; i++) {
        if (table->rows[i].letter == found)
            return &table->rows[i];
    }
    return NULL;
}

static bool has_dashes(char **arguments)
{
    for (; *arguments != NULL; arguments++) {
        if (strcmp(*arguments, "--") == 0)
            return true;
    }
    return false;
}

// Returns whether options end at the first operand. They do for `lock`, `elect` and `join` if there
// is no `--`, because later options may belong to the command.
static bool ends_with_operands(char **arguments, int least, int most)
{
    return !has_dashes(arguments) && least > 1 && most < 0;
}

void arguments_explain_address(char *const *arguments)
{
    static const char names[][10] = {"endpoints", "http-addr", "server", "host", "url"};

    for (; *arguments != NULL && strcmp(*arguments, "--") != 0; arguments++) {
        const char *name = *arguments + strspn(*arguments, "-");
        size_t length = strcspn(name, "=");
        for (size_t i = 0; i < sizeof names / sizeof names[0] && name != *arguments; i++) {
            if (strlen(names[i]) == length && strncmp(names[i], name, length) == 0) {
                notify("there is no option --%s; set CURLEW_URL=HOST:PORT to name the nodes",
                       names[i]);
                return;
            }
        }
    }
}

// Detects `--into $UNSET`, where getopt takes the next option as the value. `apart` is true if the
// value is a separate argument, so `--label=--json` remains possible.
static bool is_missing_value(const struct table *table, const char *value, bool apart)
{
    if (strncmp(value, "--", 2) != 0)
        return false;
    for (size_t i = 0; i < table->count && apart; i++) {
        if (strcmp(table->rows[i].name, value + 2) == 0)
            return true;
    }
    return value[2] == '\0';
}

static bool parse(const struct table *table, int count, char **arguments, bool ordered)
{
    struct getopt_tables tables;
    int found;

    make_tables(table, &tables, ordered ? '+' : 0);
    optind = 0; // resets getopt
    // Long options also work with a single dash, as in `find -name`.
    while ((found = getopt_long_only(count, arguments, tables.letters, tables.names, NULL)) != -1) {
        const struct argument *row = find_row(table, found);
        if (row == NULL) {
            arguments_explain_address(arguments);
            return false;
        }
        if (row->type != ARGUMENT_FLAG &&
            is_missing_value(table, optarg, optarg == arguments[optind - 1])) {
            notify("--%s has no value before %s: is a variable not set?", row->name, optarg);
            return false;
        }
        if (!set_value(row, optarg))
            return false;
    }
    return true;
}

// Returns whether only the value is missing from the operands. For `api`, only the body of a write
// to a znode counts as a value.
static bool lacks_value(const struct subcommand *subcommand, char *const *operands, int count)
{
    if (strcmp(subcommand->name, "put") == 0)
        return count == 1;
    return strcmp(subcommand->name, "api") == 0 && count == 2 && operands[0][0] == 'P' &&
           strncmp(operands[1], "/v1/znodes", strlen("/v1/znodes")) == 0;
}

// These are options even in the position of the value. Otherwise they would overwrite the data that
// they are meant to protect.
static bool is_never_a_value(const char *argument)
{
    return strcmp(argument, "--") == 0 || strcmp(argument, "--new") == 0 ||
           strcmp(argument, "--dry-run") == 0 || strcmp(argument, "--help") == 0 ||
           strcmp(argument, "-h") == 0 ||
           strncmp(argument, "--if-version=", strlen("--if-version=")) == 0;
}

static bool ends_with_value(const struct subcommand *subcommand, const struct table *table,
                            int count, char **arguments)
{
    struct getopt_tables tables;
    int found;

    if (is_never_a_value(arguments[count - 1]))
        return false;
    char **others = memory_copy(arguments, (size_t)count * sizeof *others); // getopt reorders them
    make_tables(table, &tables, 0);
    optind = opterr = 0;
    do {
        found = getopt_long_only(count - 1, others, tables.letters, tables.names, NULL);
    } while (found != -1 && found != '?');
    bool lacks = found == -1 && lacks_value(subcommand, others + optind, count - 1 - optind);
    opterr = 1;
    free(others);
    return lacks;
}

static bool is_long_option(const struct table *table, const char *argument)
{
    size_t length = strcspn(argument, "=");

    for (size_t i = 0; i < table->count && strncmp(argument, "--", 2) == 0; i++) {
        const char *name = table->rows[i].name;
        if (length == strlen(name) + 2 && strncmp(argument + 2, name, length - 2) == 0)
            return true;
    }
    return false;
}

// Returns how many arguments are searched for options. The rest belongs to a command that begins
// without `--` before it. `watch` also takes its long options after such a command, until the
// command has an option itself. --object is always the command's there, as the manual says.
static int count_own(const struct subcommand *subcommand, const struct table *table, int count,
                     char **arguments)
{
    bool watches = strcmp(subcommand->name, "watch") == 0;
    struct getopt_tables tables;
    int found = 0, operands = 0;

    if (!watches && strcmp(subcommand->name, "lock") != 0 && strcmp(subcommand->name, "elect") != 0)
        return count;
    make_tables(table, &tables, '-');
    optind = opterr = 0;
    while (operands < 2 && found != -1) {
        found = getopt_long_only(count, arguments, tables.letters, tables.names, NULL);
        operands += found == OPERAND;
    }
    opterr = 1;
    int own = operands < 2 ? count : optind;
    while (watches && own < count && strcmp(arguments[own], "--object") != 0 &&
           (arguments[own][0] != '-' || is_long_option(table, arguments[own])))
        own++;
    return own;
}

static bool fits(const struct subcommand *subcommand, const struct operands *operands, int least,
                 int most)
{
    int count = operands->count;

    if (count > 0 && operands->at[0][0] == '\0') {
        fputs("curlew: the first argument is empty: is a variable not set?\n", stderr);
        return false;
    }
    if (count >= least && (most < 0 || count <= most))
        return true;
    fprintf(stderr, "curlew: %s; usage: curlew %s [OPTION]... %s\n",
            count < least ? "missing argument" : "too many arguments", subcommand->name,
            subcommand->operands);
    return false;
}

enum argument_end arguments_take(const struct subcommand *subcommand, char **arguments,
                                 const struct argument *rows, struct common *common,
                                 struct operands *operands, int least, int most)
{
    struct table table = {0};
    bool help = false;
    int count = 0;

    while (arguments[count] != NULL)
        count++;
    add_rows(&table, rows);
    add_common(&table, common, &help);
    if (count == 2 && strcmp(arguments[1], ARGUMENTS_LIST) == 0) {
        print_names(&table);
        return ARGUMENTS_HELPED;
    }
    int own = count > 2 && ends_with_value(subcommand, &table, count, arguments)
                  ? count - 1
                  : count_own(subcommand, &table, count, arguments);
    bool parsed = parse(&table, own, arguments, ends_with_operands(arguments, least, most));
    // The --help of `run /app node app.js --help` is the command's, and `--` is missing.
    if (strcmp(subcommand->name, "run") == 0 && count - optind > 1 && !has_dashes(arguments))
        help = false;
    if (parsed && help) {
        print_help(subcommand, &table);
        return ARGUMENTS_HELPED;
    }
    *operands = (struct operands){arguments + optind, count - optind};
    return parsed && fits(subcommand, operands, least, most) ? ARGUMENTS_OK : ARGUMENTS_WRONG;
}
