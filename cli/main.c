// SPDX-License-Identifier: Apache-2.0
// curlew, the command-line client. `curlew [@CLUSTER] SUBCOMMAND ...` runs the subcommand's
// function from the table in cli/subcommands/subcommands.c.
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "cli/client/call.h"
#include "cli/subcommands/complete.h"
#include "cli/subcommands/subcommands.h"
#include "config.h"

enum { SIGNALLED = 128 };

static void print_subcommands(FILE *to)
{
    fputs("Usage: curlew [@CLUSTER] SUBCOMMAND [OPTION]... [ARGUMENT]...\n\n", to);
    for (const struct subcommand *subcommand = subcommands; subcommand->name != NULL; subcommand++)
        fprintf(to, "  %-11s %s\n", subcommand->name, subcommand->about);
    fputs(
        "\n"
        "`curlew help SUBCOMMAND` explains a subcommand and its options.\n"
        "curlew connects to the nodes in $CURLEW_URL (default: http://127.0.0.1:2181),\n"
        "with the token in the file $CURLEW_TOKEN_FILE. @CLUSTER uses the settings of\n"
        "that cluster in ~/.config/curlew/config instead.\n",
        to);
}

static enum status run_subcommand(const char *cluster, const struct subcommand *subcommand,
                                  char **arguments)
{
    struct call call = {.subcommand = subcommand,
                        .cluster = cluster,
                        .arguments = arguments,
                        .output = output_detect()};

    enum status status = subcommand->run(&call);
    call_end(&call);
    return output_finish() ? status : STATUS_OUTPUT;
}

// Returns the equivalent of a subcommand of etcdctl, consul or zkCli, or NULL if there is none.
static const char *advice_for(const char *asked)
{
    static const char *const guesses[][2] = {
        {"set", "`curlew put`"},
        {"create", "`curlew put --new`"},
        {"del", "`curlew rm`"},
        {"delete", "`curlew rm`"},
        {"deleteall", "`curlew rm -r`"},
        {"kv", "`curlew get`, `put`, `ls` or `rm`"},
        {"snapshot", "`curlew backup`"},
        {"restore", "`curlewd restore` for a backup, or `curlew undo`"},
        {"locks", "`curlew who`"},
        {"history", "`curlew log`"},
    };

    for (size_t i = 0; i < sizeof guesses / sizeof guesses[0]; i++) {
        if (strcmp(guesses[i][0], asked) == 0)
            return guesses[i][1];
    }
    return NULL;
}

static enum status refuse(const char *asked)
{
    const char *advice = advice_for(asked);

    if (advice != NULL)
        notify("unknown subcommand \"%s\"; use %s", asked, advice);
    else
        notify("unknown subcommand \"%s\"; `curlew help` lists them", asked);
    return STATUS_USAGE;
}

// `curlew help SUBCOMMAND` is the same as `curlew SUBCOMMAND --help`.
static enum status help(char **arguments)
{
    const struct subcommand *subcommand =
        arguments[1] != NULL ? subcommands_find(arguments[1]) : NULL;
    static char option[] = "--help";
    char *asked[] = {arguments[0], option, NULL};

    if (subcommand != NULL)
        return run_subcommand(NULL, subcommand, asked);
    if (arguments[1] != NULL)
        return refuse(arguments[1]);
    print_subcommands(stdout);
    return STATUS_DONE;
}

// Moves the subcommand to the front, because many users type options before it.
static void subcommand_first(char **arguments)
{
    size_t options = 0;

    while (arguments[options] != NULL && arguments[options][0] == '-')
        options +=
            strcmp(arguments[options], "--wait") == 0 && arguments[options + 1] != NULL ? 2 : 1;
    char *subcommand = arguments[options];
    if (subcommand == NULL)
        return;
    memmove(arguments + 1, arguments, options * sizeof *arguments);
    arguments[0] = subcommand;
}

// Fills closed standard descriptors with /dev/null. Otherwise a socket could get such a number and
// receive the output. Reading standard input and writing standard output still fail.
static void reserve_standard_descriptors(void)
{
    static const int useless[] = {O_WRONLY, O_RDONLY, O_WRONLY}; // stdin, stdout, stderr

    for (int i = 0; i < 3; i++) {
        if (fcntl(i, F_GETFD) < 0 && open("/dev/null", useless[i]) < 0)
            _exit(STATUS_OUTPUT);
    }
}

static void exit_by_signal(int number)
{
    _exit(SIGNALLED + number);
}

// The kernel discards signals for which process 1 has no handler. A subcommand may replace these
// handlers or block the signals. A signal that the parent ignores stays ignored.
static void handle_signals_as_process_one(void)
{
    static const int endings[] = {SIGTERM, SIGINT, SIGHUP};
    const struct sigaction ending = {.sa_handler = exit_by_signal};
    struct sigaction before;

    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        if (sigaction(endings[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN)
            sigaction(endings[i], &ending, NULL);
    }
}

int main(int count, char **arguments)
{
    static char name[] = "curlew"; // the prefix of getopt's messages
    const char *cluster = count > 1 && arguments[1][0] == '@' ? arguments[1] + 1 : NULL;
    char **rest = arguments + (cluster != NULL ? 2 : 1);

    if (getpid() == 1)
        handle_signals_as_process_one();
    reserve_standard_descriptors();
    memory_explain_with("curlew: out of memory; raise the limit, or work on smaller parts\n");
    if (rest[0] == NULL) {
        print_subcommands(stderr);
        return STATUS_USAGE;
    }
    subcommand_first(rest);
    const char *asked = rest[0];
    const struct subcommand *subcommand = subcommands_find(asked);
    rest[0] = name;
    if (subcommand != NULL)
        return (int)run_subcommand(cluster, subcommand, rest);
    if (strcmp(asked, "help") == 0 || strcmp(asked, "--help") == 0 || strcmp(asked, "-h") == 0)
        return (int)help(rest);
    if (strcmp(asked, COMPLETE) == 0)
        return (int)complete(rest + 1);
    if (strcmp(asked, "--version") == 0) {
        puts("curlew " PACKAGE_VERSION);
        return STATUS_DONE;
    }
    arguments_explain_address(rest);
    return (int)refuse(asked);
}
