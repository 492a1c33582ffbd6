// SPDX-License-Identifier: Apache-2.0
// What stands behind a word of the command line. Each word has a table of its options; those that all words have are added
// here. `--help` is made from the same tables.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cli/notify.h"

enum argument_type {
    ARGUMENT_FLAG,   // bool
    ARGUMENT_TEXT,   // const char *
    ARGUMENT_NUMBER, // int64_t
    ARGUMENT_DURATION, // int64_t, milliseconds; "500ms", "10s", "5m", "1h", "7d"; a bare number is seconds
};

struct argument {
    char letter;      // 0: none
    const char *name; // NULL: none, which ends a table
    enum argument_type type;
    void *into;
    const char *value; // placeholder in the help; NULL for flags
    const char *help;
};

struct call;

// A subcommand. cli/words/words.c has the table of all.
struct word {
    const char *name;
    const char *operands; // as the usage shows them
    const char *about;    // one line without a full stop
    const char *details;  // whole lines of at most 80 columns; NULL: none
    enum status (*run)(struct call *call);
};

// As the only argument: prints the names of all options, for the completion of shells.
#define ARGUMENTS_LIST "__options"

// What is the same for all words.
struct common {
    bool json;          // the API's own objects
    bool show_requests; // as curl lines
    bool dry_run;
    bool yes;
    bool verbose;
    int64_t wait_ms; // -1: not given
};

struct operands {
    char **at; // behind them NULL
    int count;
};

enum argument_end {
    ARGUMENTS_OK,
    ARGUMENTS_HELPED, // the help was printed
    ARGUMENTS_WRONG,  // a sentence about it was
};

// Options may stand anywhere up to `--`. The operands must be from least to most (-1: any number).
// If the word lacks only its value, the last argument is that, even if it looks like an option.
enum argument_end arguments_take(const struct word *word, char **arguments,
                                 const struct argument *rows, struct common *common,
                                 struct operands *operands, int least, int most);
// If an argument is an option with which other clients name a server, says how to name nodes.
void arguments_explain_address(char *const *arguments);
// "5m" in milliseconds; -1 if it is no duration.
int64_t duration_parse(const char *text);
