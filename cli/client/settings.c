// SPDX-License-Identifier: Apache-2.0
// One table describes the settings for both the environment and the file. To add a setting, add a
// field to struct settings and a row to `rows`.
#include "cli/client/settings.h"

#include <errno.h>
#include <libgen.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/memory.h"
#include "cli/text/lines.h"

#define BETWEEN_NODES ",; \t"
#define DEFAULT_PORT  "2181"
#define DEFAULT_NODE  "http://127.0.0.1:" DEFAULT_PORT

enum { LINE_MAX_BYTES = 4096 };

typedef enum error (*setter)(struct settings *settings, const char *value, struct failure *failure);

// ---- Values -------------------------------------------------------------------------------------

static void cut_comment(char *line)
{
    for (char *at = line; *at != '\0'; at++) {
        if ((at[0] == ' ' || at[0] == '\t') && at[1] == '#' && line_is_blank(at + 1))
            *at = at[1] = '\0';
    }
}

static bool has_other_scheme(const char *node)
{
    return strstr(node, "://") != NULL && strncasecmp(node, "http://", 7) != 0 &&
           strncasecmp(node, "https://", 8) != 0;
}

// Expands "n1" to http://n1:2181. A URL with a scheme gets no default port.
static char *url_of(const char *node)
{
    char url[LINE_MAX_BYTES];
    const char *port = strrchr(node, ':');
    bool complete = strstr(node, "://") != NULL;
    bool has_port = port != NULL && strchr(port, ']') == NULL;

    snprintf(url, sizeof url, "%s%s%s", complete ? "" : "http://", node,
             complete || has_port ? "" : ":" DEFAULT_PORT);
    size_t length = strlen(url);
    while (length > 0 && url[length - 1] == '/')
        url[--length] = '\0';
    return memory_string(url);
}

static enum error set_nodes(struct settings *settings, const char *value, struct failure *failure)
{
    char *copy = memory_string(value), *rest = NULL;
    enum error error = ERROR_OK;

    for (char *node = strtok_r(copy, BETWEEN_NODES, &rest); node != NULL && error == ERROR_OK;
         node = strtok_r(NULL, BETWEEN_NODES, &rest)) {
        if (settings->node_count == SETTINGS_NODES_MAX)
            error = failure_set(failure, ERROR_USAGE, "more than %d URLs", SETTINGS_NODES_MAX);
        else if (has_other_scheme(line_trim(node)))
            error = failure_set(failure, ERROR_USAGE,
                                "%s is not a node's URL: it must begin with http:// or https://",
                                line_trim(node));
        else if (line_trim(node)[0] != '\0')
            settings->nodes[settings->node_count++] = url_of(line_trim(node));
    }
    free(copy);
    return error;
}

static void replace(char **field, const char *value)
{
    free(*field);
    *field = memory_string(value);
}

static enum error set_authority(struct settings *settings, const char *value,
                                struct failure *failure)
{
    (void)failure;
    replace(&settings->authority, value);
    return ERROR_OK;
}

static enum error set_certificate(struct settings *settings, const char *value,
                                  struct failure *failure)
{
    (void)failure;
    replace(&settings->certificate, value);
    return ERROR_OK;
}

static enum error set_key(struct settings *settings, const char *value, struct failure *failure)
{
    (void)failure;
    replace(&settings->key, value);
    return ERROR_OK;
}

static enum error set_token_file(struct settings *settings, const char *value,
                                 struct failure *failure)
{
    (void)failure;
    token_source_free(settings->source);
    settings->source = token_source_new(value, false);
    return ERROR_OK;
}

static enum error set_token_command(struct settings *settings, const char *value,
                                    struct failure *failure)
{
    (void)failure;
    token_source_free(settings->source);
    settings->source = token_source_new(value, true);
    return ERROR_OK;
}

bool settings_take_token(struct settings *settings)
{
    char token[SECRET_MAX_BYTES];

    token_source_copy(settings->source, token);
    if (token[0] != '\0')
        replace(&settings->token, token);
    explicit_bzero(token, sizeof token);
    return settings->token != NULL;
}

static enum error read_token(struct settings *settings, struct failure *failure)
{
    if (settings->source == NULL)
        return ERROR_OK;
    enum error error = token_source_read(settings->source, failure);
    settings_take_token(settings);
    return error;
}

static enum error set_confirm(struct settings *settings, const char *value, struct failure *failure)
{
    settings->confirm = strcmp(value, "yes") == 0;
    if (!settings->confirm && strcmp(value, "no") != 0)
        return failure_set(failure, ERROR_USAGE, "confirm is \"%s\"; it must be yes or no", value);
    return ERROR_OK;
}

// ---- The table ----------------------------------------------------------------------------------

static const struct row {
    const char *name;     // in the file
    const char *variable; // in the environment; NULL: none
    setter set;
    bool is_file;
} rows[] = {
    {"url", "CURLEW_URL", set_nodes, false},
    {"authority", "CURLEW_AUTHORITY", set_authority, true},
    {"certificate", "CURLEW_CERTIFICATE", set_certificate, true},
    {"key", "CURLEW_KEY", set_key, true},
    {"token-file", "CURLEW_TOKEN_FILE", set_token_file, true},
    {"token-command", NULL, set_token_command, false},
    {"confirm", NULL, set_confirm, false},
};
enum { ROW_COUNT = sizeof rows / sizeof rows[0] };

static enum error set_from_environment(struct settings *settings, struct failure *failure)
{
    enum error error = ERROR_OK;

    for (size_t i = 0; i < ROW_COUNT && error == ERROR_OK; i++) {
        const char *value = rows[i].variable != NULL ? getenv(rows[i].variable) : NULL;
        if (value != NULL && value[0] != '\0')
            error = rows[i].set(settings, value, failure);
    }
    if (error == ERROR_OK && settings->node_count == 0)
        error = set_nodes(settings, DEFAULT_NODE, failure);
    return error == ERROR_OK ? read_token(settings, failure) : error;
}

// ---- The file -----------------------------------------------------------------------------------

static void file_name(char *into, size_t size)
{
    const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

    if (config != NULL && config[0] != '\0')
        snprintf(into, size, "%s/curlew/config", config);
    else
        snprintf(into, size, "%s/.config/curlew/config", home != NULL ? home : "");
}

// Resolves a file name from the settings. "~/" is the home directory. A relative name that is not
// in the current directory is relative to the settings file.
static char *find_file(const char *name)
{
    const char *home = getenv("HOME");
    char own[LINE_MAX_BYTES];

    if (name[0] == '/' || access(name, F_OK) == 0)
        return memory_string(name);
    if (strncmp(name, "~/", 2) == 0 && home != NULL)
        return memory_format("%s%s", home, name + 1);
    file_name(own, sizeof own);
    return memory_format("%s/%s", dirname(own), name);
}

// A comment after a token command is left for the shell to handle.
static enum error set_row(const struct row *row, char *value, struct settings *settings,
                          struct failure *failure)
{
    if (row->set != set_token_command)
        cut_comment(value);
    char *text = row->is_file ? find_file(line_trim(value)) : memory_string(line_trim(value));
    enum error error = row->set(settings, text, failure);
    free(text);
    return error;
}

static enum error set_line(struct settings *settings, char *line, struct failure *failure)
{
    char *value = strchr(line, '=');

    if (value == NULL)
        return failure_set(failure, ERROR_USAGE, "\"%s\" is not of the form NAME = VALUE", line);
    *value++ = '\0';
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (strcmp(rows[i].name, line_trim(line)) == 0)
            return set_row(&rows[i], value, settings, failure);
    }
    return failure_set(failure, ERROR_USAGE, "there is no setting \"%s\"", line_trim(line));
}

static bool is_section(char *line, const char *name)
{
    cut_comment(line);
    line = line_trim(line);
    return line[0] == '[' && strncmp(line + 1, name, strlen(name)) == 0 &&
           strcmp(line + 1 + strlen(name), "]") == 0;
}

// Reads the section `name`. Sets *found if it exists.
static enum error read_section(FILE *file, const char *name, struct settings *settings, bool *found,
                               struct failure *failure)
{
    char text[LINE_MAX_BYTES];
    bool inside = false;
    enum error error = ERROR_OK;

    while (error == ERROR_OK && fgets(text, sizeof text, file) != NULL) {
        char *line = line_trim(text);
        if (line[0] == '[')
            inside = is_section(line, name);
        else if (inside && strchr("#;", line[0]) == NULL)
            error = set_line(settings, line, failure);
        *found |= inside;
    }
    return error;
}

static enum error set_from_file(const char *name, struct settings *settings,
                                struct failure *failure)
{
    char path[LINE_MAX_BYTES];
    struct failure cause = {0};
    bool found = false;

    file_name(path, sizeof path);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return failure_set(failure, ERROR_USAGE, "cannot look up @%s in %s: %s", name, path,
                           strerror(errno));
    enum error error = read_section(file, name, settings, &found, &cause);
    fclose(file);
    if (error == ERROR_OK && settings->node_count > 0)
        error = read_token(settings, &cause);
    if (error != ERROR_OK)
        return failure_set(failure, error, "%.200s, [%s]: %s", path, name, cause.text);
    if (!found || settings->node_count == 0)
        return failure_set(failure, ERROR_USAGE, "%s has no [%s] with a url", path, name);
    return ERROR_OK;
}

void settings_list(const char *begin)
{
    char path[LINE_MAX_BYTES], text[LINE_MAX_BYTES];

    file_name(path, sizeof path);
    FILE *file = fopen(path, "re");
    while (file != NULL && fgets(text, sizeof text, file) != NULL) {
        const char *line = line_trim(text);
        if (line[0] == '[' && strncmp(line + 1, begin, strlen(begin)) == 0)
            printf("@%.*s\n", (int)strcspn(line + 1, "]"), line + 1);
    }
    if (file != NULL)
        fclose(file);
}

enum error settings_load(const char *name, struct settings *settings, struct failure *failure)
{
    *settings = (struct settings){0};
    return name != NULL ? set_from_file(name, settings, failure)
                        : set_from_environment(settings, failure);
}

void settings_deinit(struct settings *settings)
{
    for (unsigned i = 0; i < settings->node_count; i++)
        free(settings->nodes[i]);
    free(settings->authority);
    free(settings->certificate);
    free(settings->key);
    free(settings->token);
    token_source_free(settings->source);
    *settings = (struct settings){0};
}
