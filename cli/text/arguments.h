// SPDX-License-Identifier: Apache-2.0
// Parses the options and operands of a subcommand. Each subcommand has a table of its options, and
// this module adds the common ones. `--help` is generated from the same tables.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cli/text/notify.h"

enum argument_type {
    ARGUMENT_FLAG,   // bool
    ARGUMENT_TEXT,   // const char *
    ARGUMENT_TEXTS,  // struct argument_texts; the option can be repeated
    ARGUMENT_NUMBER, // int64_t
    // int64_t, milliseconds; "500ms", "10s", "5m", "1h", "7d"; a bare number is seconds.
    ARGUMENT_DURATION,
};

enum { ARGUMENT_TEXTS_MAX = 16 };

struct argument_texts {
    const char *at[ARGUMENT_TEXTS_MAX];
    size_t count;
};

struct argument {
    char letter;      // short option; 0: none
    const char *name; // long option; NULL ends a table
    enum argument_type type;
    void *into;
    const char *value; // placeholder in the help; NULL for flags
    const char *help;
};

struct call;

// A subcommand. cli/subcommands/subcommands.c has the table of all.
struct subcommand {
    const char *name;
    const char *operands; // as shown in the usage line
    const char *about;    // one line without a full stop
    const char *details;  // whole lines of at most 80 columns; NULL: none
    enum status (*run)(struct call *call);
};

// If this is the only argument, the subcommand prints the names of its options, for shell
// completion.
#define ARGUMENTS_LIST "__options"

// The options that all subcommands have.
struct common {
    bool json;          // print the API's JSON objects
    bool show_requests; // print requests as curl commands
    bool dry_run;
    bool yes;
    bool verbose;
    int64_t wait_ms; // -1: not given
};

struct operands {
    char **at; // NULL-terminated
    int count;
};

enum argument_end {
    ARGUMENTS_OK,
    ARGUMENTS_HELPED, // the help was printed
    ARGUMENTS_WRONG,  // an error message was printed
};

// Parses the arguments. The number of operands must be from `least` to `most` (-1: no limit).
// Options may appear anywhere before `--` or a command (but see count_own). Without `--`, those of
// `lock`, `elect` and `join` end at the first operand. If `put` or `api` lacks only its value, the
// last argument is the value, even if it looks like an option (but see is_never_a_value).
enum argument_end arguments_take(const struct subcommand *subcommand, char **arguments,
                                 const struct argument *rows, struct common *common,
                                 struct operands *operands, int least, int most);
// Prints a hint about CURLEW_URL if an argument is another client's option for the server address,
// such as --endpoints.
void arguments_explain_address(char *const *arguments);
// Returns a duration such as "5m" in milliseconds, or -1 if the text is invalid.
int64_t duration_parse(const char *text);
