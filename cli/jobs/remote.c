// SPDX-License-Identifier: Apache-2.0
// See the header. In doubt, a command is not remote, because cron mails every warning.
#include "cli/jobs/remote.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

enum kind {
    WRAPPER,   // runs the command in its arguments
    CONTAINER, // `run` counts too: it cannot pass on SIGKILL, and process 1 may ignore SIGTERM
    SSH,
    SYSTEMCTL,
    SYSTEMD_RUN,
};

static const struct program {
    const char *name;
    enum kind kind;
    const char *valued; // the short options that take a value
} programs[] = {
    {"env", WRAPPER, "Cu"},
    {"nohup", WRAPPER, ""},
    {"nice", WRAPPER, "n"},
    {"sudo", WRAPPER, "CDRTUgprtu"},
    {"timeout", WRAPPER, "ks"},
    {"docker", CONTAINER, "Hcflp"},
    {"docker-compose", CONTAINER, "Hcfp"},
    {"kubectl", CONTAINER, "nsv"},
    {"nerdctl", CONTAINER, "Hafnp"},
    {"podman", CONTAINER, "cfp"},
    {"ssh", SSH, "BDEFIJLOPQRSWbceilmopw"},
    {"systemctl", SYSTEMCTL, "HM"},
    {"systemd-run", SYSTEMD_RUN, "EHMpu"},
};

// Returns whether `word` is one of the words in `list`, which are separated by spaces.
static bool is_among(const char *word, const char *list)
{
    while (word != NULL && *list != '\0') {
        size_t length = strcspn(list, " ");
        if (strlen(word) == length && strncmp(word, list, length) == 0)
            return true;
        list += length + (list[length] == ' ');
    }
    return false;
}

static const struct program *program_of(const char *word)
{
    for (size_t i = 0; word != NULL && i < sizeof programs / sizeof programs[0]; i++) {
        if (strcmp(basename(word), programs[i].name) == 0)
            return &programs[i];
    }
    return NULL;
}

static bool takes_next_word(const struct program *program, const char *option)
{
    if (option[1] == '-')
        return is_among(option,
                        "--config --context --env-file --file --host --kubeconfig "
                        "--namespace --profile --project-directory --project-name");
    const char *letter = strpbrk(option, program->valued);
    return letter != NULL && letter[1] == '\0';
}

// Returns the first word after `at` that is no option, or the end. A wrapper's NAME=VALUE and its
// duration count as options.
static char *const *next_operand(const struct program *program, char *const *at)
{
    while (*at != NULL && *++at != NULL) {
        if (**at == '-')
            at += takes_next_word(program, *at);
        else if (program->kind != WRAPPER || (!strchr(*at, '=') && !isdigit((unsigned char)**at)))
            break;
    }
    return at;
}

// Searches within words too, because ssh often gets its command as one word.
static bool has_own_lock(char *const *at)
{
    for (bool named = false; *at != NULL; at++) {
        named |= strstr(*at, "curlew") != NULL;
        if (named && (is_among("lock", *at) || is_among("elect", *at)))
            return true;
    }
    return false;
}

static char *const *find_word(char *const *at, const char *word)
{
    while (*at != NULL && strcmp(*at, word) != 0)
        at++;
    return *at != NULL ? at : NULL;
}

// Returns the command that remains after wrappers, `curlew run` and `curlew join`.
static char *const *unwrap(char *const *at)
{
    while (*at != NULL) {
        const struct program *program = program_of(*at);
        if (program != NULL && program->kind == WRAPPER)
            at = next_operand(program, at);
        else if (strcmp(basename(*at), "curlew") == 0 && is_among(at[1], "run join") &&
                 find_word(at, "--") != NULL)
            at = find_word(at, "--") + 1;
        else
            break;
    }
    return at;
}

struct remote remote_find(char *const *command)
{
    struct remote remote = {0};

    command = unwrap(command);
    const struct program *program = program_of(*command);
    if (program == NULL || has_own_lock(command))
        return remote;
    char *const *first = next_operand(program, command);
    char *const *second = next_operand(program, first);
    enum kind kind = program->kind;
    if (kind == CONTAINER && is_among(*first, "compose container") && is_among(*second, "exec run"))
        snprintf(remote.name, sizeof remote.name, "%s %s %s", program->name, *first, *second);
    else if ((kind == CONTAINER && is_among(*first, "exec run")) ||
             (kind == SYSTEMCTL && is_among(*first, "start")))
        snprintf(remote.name, sizeof remote.name, "%s %s", program->name, *first);
    else if ((kind == SSH && *second != NULL) ||
             (kind == SYSTEMD_RUN &&
              find_word(command, "--scope") == NULL)) // a scope's job is a child
        snprintf(remote.name, sizeof remote.name, "%s", program->name);
    remote.is_unit = kind == SYSTEMCTL;
    remote.triggers = kind != CONTAINER;
    return remote;
}
