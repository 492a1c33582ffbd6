// SPDX-License-Identifier: Apache-2.0
// One table describes the settings for both the environment and the file. To add a setting, add a
// field to struct settings and a row to `rows`.
#include "cli/client/settings.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/credentials/secret_text.h"
#include "base/credentials/tls_files.h"
#include "base/memory.h"
#include "base/utf8.h"
#include "cli/text/notify.h"

#define BLANKS        " \t\r\n"
#define BETWEEN_NODES ",;" BLANKS
#define QUOTES        "\"'"
#define DEFAULT_PORT  "2181"
#define DEFAULT_NODE  "http://127.0.0.1:" DEFAULT_PORT

#define NO_BREAK_SPACE "\xc2\xa0" // comes with text that is copied from a web page

typedef enum error (*setter)(struct settings *settings, const char *value, struct failure *failure);

// ---- Text around a value ------------------------------------------------------------------------

// Removes a byte order mark, and the characters of `set` at both ends.
static char *strip(char *text, const char *set)
{
    text += utf8_mark_length(text, strlen(text));
    text += strspn(text, set);
    size_t length = strlen(text);
    while (length > 0 && strchr(set, text[length - 1]) != NULL)
        length--;
    text[length] = '\0';
    return text;
}

// A comment is a # between blanks, or at the end.
static char *without_comment(char *text)
{
    for (char *at = text; *at != '\0'; at++) {
        if (strchr(" \t", at[0]) != NULL && at[1] == '#' && strchr(BLANKS, at[2]) != NULL)
            *at = at[1] = '\0';
    }
    return strip(text, BLANKS);
}

static bool is_quoted(const char *text)
{
    return text[0] != '\0' && strchr(QUOTES, text[0]) != NULL &&
           strchr(text + 1, text[0]) == text + strlen(text) - 1;
}

static char *without_quotes(char *text)
{
    if (!is_quoted(text))
        return text;
    text[strlen(text) - 1] = '\0';
    return text + 1;
}

// ---- Values -------------------------------------------------------------------------------------

static bool has_other_scheme(const char *node)
{
    return strstr(node, "://") != NULL && strncasecmp(node, "http://", 7) != 0 &&
           strncasecmp(node, "https://", 8) != 0;
}

// Expands "n1" to http://n1:2181. A URL with a scheme gets no default port.
static char *url_of(const char *node)
{
    const char *port = strrchr(node, ':');
    bool complete = strstr(node, "://") != NULL;
    bool has_port = port != NULL && strchr(port, ']') == NULL;
    char *url = memory_format("%s%s%s", complete ? "" : "http://", node,
                              complete || has_port ? "" : ":" DEFAULT_PORT);
    const char *host = strstr(url, "://") + 3;

    for (char *end = url + strlen(url); end > host && end[-1] == '/'; end--)
        end[-1] = '\0';
    return url;
}

// Returns a copy of the URL without "user:password@".
static char *without_login(const char *url)
{
    const char *host = strstr(url, "://") + 3, *at = memrchr(host, '@', strcspn(host, "/?#"));

    return memory_format("%.*s%s", (int)(host - url), url, at != NULL ? at + 1 : host);
}

// Returns whether the URL has "host:" and then no port. A password that is cut looks like that.
static bool has_bad_port(const char *url)
{
    const char *host = strstr(url, "://") + 3, *port = host + strcspn(host, ":/?#");

    return host[0] != '[' && port[0] == ':' &&
           strchr("/?#", port[1 + strspn(port + 1, "0123456789")]) == NULL;
}

// `has_login`: one of the URLs in the same value has an @.
static enum error add_node(struct settings *settings, const char *node, bool has_login,
                           struct failure *failure)
{
    if (settings->node_count == SETTINGS_NODES_MAX)
        return failure_set(failure, ERROR_USAGE, "more than %d URLs", SETTINGS_NODES_MAX);
    if (strncmp(node, "clw_", 4) == 0 && strchr(node, '@') == NULL && secret_text_is_pasted(node))
        return failure_set(failure, ERROR_USAGE,
                           "a URL looks like a token; name the node, such as " DEFAULT_NODE);
    settings->is_bare[settings->node_count] = strstr(node, "://") == NULL;
    char *full = settings->full_urls[settings->node_count] = url_of(node);
    char *url = settings->nodes[settings->node_count++] = without_login(full);
    if (has_login && has_bad_port(url))
        return failure_set(failure, ERROR_USAGE,
                           "a URL has a password with a blank or one of ,;/?#: write these as "
                           "%%20, %%2C, %%3B, %%2F, %%3F and %%23, or use a token file");
    if (has_other_scheme(url))
        return failure_set(failure, ERROR_USAGE,
                           "%s is not a node's URL: it must begin with http:// or https://", url);
    const char *path = strchr(strstr(url, "://") + 3, '/');
    if (path != NULL && strcmp(strrchr(path, '/'), "/v1") == 0)
        notify(
            "the URL %s ends in /v1, which curlew adds itself; remove it, unless a proxy "
            "expects /v1/v1",
            url);
    return ERROR_OK;
}

// libcurl would take the beginning of the path for the host of "http://".
static bool lacks_host(const char *node)
{
    const char *scheme_end = strstr(node, "://");

    return scheme_end != NULL && scheme_end[1 + strspn(scheme_end + 1, "/")] == '\0';
}

static enum error set_nodes(struct settings *settings, const char *value, struct failure *failure)
{
    char *copy = memory_string(value), *rest = NULL;
    enum error error = ERROR_OK;
    bool skipped = false;

    for (char *word = strtok_r(copy, BETWEEN_NODES, &rest);
         word != NULL && word[0] != '#' && error == ERROR_OK;
         word = strtok_r(NULL, BETWEEN_NODES, &rest)) {
        const char *node = strip(word, QUOTES);
        skipped |= lacks_host(node);
        if (node[0] != '\0' && !lacks_host(node))
            error = add_node(settings, node, strchr(value, '@') != NULL, failure);
    }
    free(copy);
    if (skipped && settings->node_count == 0)
        return failure_set(failure, ERROR_USAGE, "the URL has no host: is a variable not set?");
    if (skipped)
        notify("a URL has no host, and is skipped: is a variable not set?");
    return error;
}

const char *settings_full_url(const struct settings *settings, const char *node)
{
    for (unsigned i = 0; i < settings->node_count; i++) {
        if (settings->nodes[i] == node)
            return settings->full_urls[i];
    }
    return node;
}

static void replace(char **field, const char *value)
{
    free(*field);
    *field = memory_string(value);
}

// The content of a file in place of its name is dropped here, so that nothing can print it.
static void replace_file(char **field, const char *value)
{
    bool is_content =
        strstr(value, "-----BEGIN") != NULL || strstr(value, "LS0tLS1CRUdJTi") != NULL;

    replace(field, is_content ? "(not shown: it is the content of a file, not its name)" : value);
}

static enum error set_authority(struct settings *settings, const char *value,
                                struct failure *failure)
{
    (void)failure;
    replace_file(&settings->authority, value);
    return ERROR_OK;
}

static enum error set_certificate(struct settings *settings, const char *value,
                                  struct failure *failure)
{
    (void)failure;
    replace_file(&settings->certificate, value);
    return ERROR_OK;
}

static enum error set_key(struct settings *settings, const char *value, struct failure *failure)
{
    (void)failure;
    replace_file(&settings->key, value);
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
        return failure_set(failure, ERROR_USAGE, "confirm is \"%s\"; it must be yes or no",
                           secret_text_shown(value));
    return ERROR_OK;
}

// A pipe or a PKCS#11 URL is left to libcurl.
static bool can_check(const char *name)
{
    struct stat file;

    return name != NULL && strncmp(name, "pkcs11:", 7) != 0 &&
           (stat(name, &file) != 0 || S_ISREG(file.st_mode) || S_ISDIR(file.st_mode));
}

bool settings_explain_tls(const struct settings *settings, char *into, size_t size)
{
    const char *key = settings->key != NULL ? settings->key : settings->certificate;
    struct failure failure;
    enum error error = ERROR_OK;

    if (can_check(settings->authority)) {
        struct small_file file = small_file_read(settings->authority);
        error = tls_files_check_authority(&file, &failure);
        small_file_deinit(&file);
    }
    if (error == ERROR_OK && can_check(settings->certificate) && can_check(key)) {
        struct small_file files[] = {small_file_read(settings->certificate), small_file_read(key)};
        error = tls_files_check_pair(&files[0], &files[1], &failure);
        small_file_deinit(&files[0]);
        small_file_deinit(&files[1]);
    }
    const char *lone = can_check(key) ? key : settings->certificate; // the other one is a pipe
    if (error == ERROR_OK && settings->certificate != NULL && can_check(lone) &&
        access(lone, R_OK) != 0)
        error = failure_set(&failure, ERROR_IO, "%s cannot be read: %s", secret_text_shown(lone),
                            strerror(errno));
    if (error != ERROR_OK)
        snprintf(into, size, "%s", failure.text);
    return error != ERROR_OK;
}

// ---- The table ----------------------------------------------------------------------------------

static const struct row {
    const char *name;     // in the file
    const char *variable; // in the environment; NULL: none
    setter set;
    bool is_file;
    const char *guesses; // what people write after CURLEW_ instead; none is an option of the daemon
} rows[] = {
    {"url", "CURLEW_URL", set_nodes, false,
     " URLS URI HOST HOSTS SERVER SERVERS ENDPOINT ENDPOINTS ADDR NODES "},
    {"authority", "CURLEW_AUTHORITY", set_authority, true,
     " CA CA_FILE CAFILE CACERT CA_CERT CA_BUNDLE AUTHORITY_FILE "},
    {"certificate", "CURLEW_CERTIFICATE", set_certificate, true,
     " CERT CERT_FILE CLIENT_CERT CERTIFICATE_FILE "},
    {"key", "CURLEW_KEY", set_key, true, " KEY_FILE CLIENT_KEY "},
    {"token-file", "CURLEW_TOKEN_FILE", set_token_file, true,
     " TOKEN TOKENFILE TOKEN_PATH TOKEN_COMMAND API_TOKEN AUTH_TOKEN PASSWORD "},
    {"token-command", NULL, set_token_command, false, ""},
    {"confirm", NULL, set_confirm, false, ""},
};
enum { ROW_COUNT = sizeof rows / sizeof rows[0] };

void settings_file_name(char into[PATH_MAX])
{
    const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

    if (config != NULL && config[0] != '\0')
        snprintf(into, PATH_MAX, "%s/curlew/config", config);
    else
        snprintf(into, PATH_MAX, "%s/.config/curlew/config", home != NULL ? home : "");
}

// Returns a new copy of a file's name, in which "~/" is the home directory. With `beside`, a
// relative name that is not in the current directory is relative to the settings file.
static char *resolve(const char *name, bool beside)
{
    const char *home = getenv("HOME");
    char own[PATH_MAX];

    if (name[0] == '/' || access(name, F_OK) == 0)
        return memory_string(name);
    if (strncmp(name, "~/", 2) == 0 && home != NULL)
        return memory_format("%s%s", home, name + 1);
    if (!beside)
        return memory_string(name);
    settings_file_name(own);
    char *path = memory_format("%s/%s", dirname(own), name);
    if (secret_text_is_pasted(name) && access(path, F_OK) != 0)
        replace(&path, name); // so that messages can recognise it
    return path;
}

// Quotes and a comment count as a part of a file's name only if that file exists.
static char *find_file(char *value, bool beside)
{
    char *path = resolve(value, beside);

    if (access(path, F_OK) == 0)
        return path;
    free(path);
    const char *name = without_quotes(without_comment(value));
    return name[0] != '\0' || beside ? resolve(name, beside) : memory_string("");
}

// ---- The environment ----------------------------------------------------------------------------

// Checks for a variable that was probably meant as the row's, which is not set. A missing
// credential only gets a request refused, but a missing URL or authority would send it to the wrong
// place.
static enum error check_guesses(const struct row *row, struct failure *failure)
{
    static bool warned[ROW_COUNT];
    char word[32];

    for (char **entry = environ; *entry != NULL && !warned[row - rows]; entry++) {
        size_t length = strcspn(*entry, "=");
        if (strncmp(*entry, "CURLEW_", 7) != 0 || length >= sizeof word ||
            strlen(*entry) <= length + 1)
            continue;
        snprintf(word, sizeof word, " %.*s ", (int)length - 7, *entry + 7);
        if (strstr(row->guesses, word) == NULL)
            continue;
        failure_set(failure, ERROR_USAGE, "%.*s has no effect; set %s%s", (int)length, *entry,
                    row->variable, row->is_file ? " to the name of a file" : "");
        if (row->set == set_nodes || row->set == set_authority)
            return ERROR_USAGE;
        notify("%s", failure->text);
        warned[row - rows] = true;
    }
    return ERROR_OK;
}

static enum error set_variable(const struct row *row, struct settings *settings,
                               struct failure *failure)
{
    const char *given = getenv(row->variable);
    char *value = memory_string(given != NULL ? given : "");
    char *text = row->is_file ? find_file(value, false) : memory_string(value);
    enum error error = ERROR_OK;

    if (text[0] != '\0')
        error = row->set(settings, text, failure);
    else
        error = check_guesses(row, failure);
    free(text);
    free(value);
    return error;
}

static enum error set_from_environment(struct settings *settings, struct failure *failure)
{
    enum error error = ERROR_OK;

    for (size_t i = 0; i < ROW_COUNT && error == ERROR_OK; i++) {
        if (rows[i].variable != NULL)
            error = set_variable(&rows[i], settings, failure);
    }
    if (error == ERROR_OK && settings->node_count == 0)
        error = set_nodes(settings, DEFAULT_NODE, failure);
    return error == ERROR_OK ? read_token(settings, failure) : error;
}

// ---- The file -----------------------------------------------------------------------------------

struct config {
    char path[PATH_MAX];
    struct small_file file;
    char *rest; // the lines that are not read yet; NULL: none
    const char *line_end;
    unsigned line;           // the number of the last line read
    unsigned set[ROW_COUNT]; // the last line that has set each row; 0: none
};

// Returns NULL, or why the file cannot be used. In both cases the caller frees `file`.
static const char *config_read(struct config *config)
{
    *config = (struct config){.line_end = "\n"};
    settings_file_name(config->path);
    config->file = small_file_take(config->path, open(config->path, O_RDONLY | O_CLOEXEC));
    if (config->file.problem != NULL)
        return config->file.problem;
    char *text = config->file.bytes;
    size_t length = config->file.length;
    if (utf8_is_wide(text, length))
        return "it " UTF8_WIDE;
    if (strlen(text) < length && memchr(text + strlen(text), '\n', length - strlen(text)) != NULL)
        return "it has a NUL byte; save it as plain text";
    for (char *at = text; (at = strstr(at, NO_BREAK_SPACE)) != NULL; at += 2) {
        if (at == text || strchr("=" BLANKS, at[-1]) != NULL || strchr("=" BLANKS, at[2]) != NULL)
            at[0] = at[1] = ' ';
    }
    if (strchr(text, '\n') == NULL)
        config->line_end = "\r";
    config->rest = text;
    return NULL;
}

// Returns the next line without the blanks around it, or NULL at the end.
static char *config_next(struct config *config)
{
    char *line = strsep(&config->rest, config->line_end);

    config->line++;
    return line != NULL ? strip(line, BLANKS) : NULL;
}

// Returns the name in a line that begins with "[", or NULL if the bracket is not closed.
static const char *section_of(char *line)
{
    char *end = strrchr(without_comment(line), ']');

    if (end == NULL || strchr("#;", end[1 + strspn(end + 1, BLANKS)]) == NULL)
        return NULL;
    *end = '\0';
    return strip(line + 1, BLANKS);
}

// The shell handles quotes and comments in a command. Only quotes around a whole command with
// arguments are removed, unless they may protect a program's path.
static char *command_of(char *value)
{
    bool has_arguments = value[strcspn(value, " /$")] == ' ';

    return has_arguments ? without_quotes(value) : value;
}

static enum error set_row(const struct row *row, char *value, struct settings *settings,
                          struct failure *failure)
{
    value = row->set == set_token_command ? command_of(value) : without_comment(value);
    if (row->set == set_confirm)
        value = without_quotes(value);
    char *text = row->is_file ? find_file(value, true) : memory_string(value);
    enum error error = row->set(settings, text, failure);
    free(text);
    return error;
}

// Shows no more of a wrong line than a short word, because it may be a pasted secret.
static enum error refuse_line(const struct config *config, const char *name,
                              struct failure *failure)
{
    size_t length = strlen(name);

    if (length > 24 || secret_text_is_pasted(name) || strpbrk(name, ":@") != NULL)
        name = "...";
    return failure_set(failure, ERROR_USAGE,
                       "there is no setting \"%s\" (line %u); use url, authority, certificate, "
                       "key, token-file, token-command or confirm",
                       name, config->line);
}

static enum error set_line(struct config *config, char *line, struct settings *settings,
                           struct failure *failure)
{
    char *value = strchr(line, '=');

    if (value == NULL)
        return failure_set(failure, ERROR_USAGE, "line %u is not of the form NAME = VALUE",
                           config->line);
    *value++ = '\0';
    const char *name = strip(line, BLANKS);
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (strcmp(rows[i].name, name) != 0)
            continue;
        value = strip(value, BLANKS);
        if (config->set[i] != 0)
            return failure_set(failure, ERROR_USAGE, "lines %u and %u both set %s; keep one line",
                               config->set[i], config->line, name);
        if (value[0] == '\0')
            return failure_set(failure, ERROR_USAGE,
                               "line %u has no value for %s; fill it in, or remove the line",
                               config->line, name);
        config->set[i] = config->line;
        return set_row(&rows[i], value, settings, failure);
    }
    return refuse_line(config, name, failure);
}

static enum error read_section(struct config *config, const char *name, struct settings *settings,
                               struct failure *failure)
{
    bool inside = false, found = false;
    enum error error = ERROR_OK;

    for (char *line; error == ERROR_OK && (line = config_next(config)) != NULL;) {
        if (line[0] == '[') {
            const char *section = section_of(line);
            inside = section != NULL && strcmp(section, name) == 0;
            if (inside && found)
                error = failure_set(failure, ERROR_USAGE,
                                    "line %u has [%s] again; rename or remove one of the two",
                                    config->line, name);
            found |= inside;
        } else if (inside && strchr("#;", line[0]) == NULL) {
            error = set_line(config, line, settings, failure);
        }
    }
    return error;
}

static enum error set_from_file(const char *name, struct settings *settings,
                                struct failure *failure)
{
    struct config config;
    struct failure cause = {0};

    const char *problem = config_read(&config);
    enum error error = read_section(&config, name, settings, &cause);
    small_file_deinit(&config.file);
    if (problem != NULL)
        return failure_set(failure, ERROR_USAGE, "cannot look up @%s in %s: %s", name, config.path,
                           problem);
    if (error == ERROR_OK && settings->node_count == 0)
        return failure_set(failure, ERROR_USAGE, "%s has no [%s] with a url", config.path, name);
    if (error == ERROR_OK)
        error = read_token(settings, &cause);
    if (error != ERROR_OK)
        return failure_set(failure, error, "%.200s, [%s]: %s", config.path, name, cause.text);
    return ERROR_OK;
}

void settings_list(const char *begin)
{
    struct config config;

    config_read(&config);
    for (char *line; (line = config_next(&config)) != NULL;) {
        const char *section = line[0] == '[' ? section_of(line) : NULL;
        if (section != NULL && strncmp(section, begin, strlen(begin)) == 0)
            printf("@%s\n", section);
    }
    small_file_deinit(&config.file);
}

bool settings_has(const char *name)
{
    struct config config;
    bool found = false;

    config_read(&config);
    for (char *line; !found && (line = config_next(&config)) != NULL;) {
        const char *section = line[0] == '[' ? section_of(line) : NULL;
        found = section != NULL && strcmp(section, name) == 0;
    }
    small_file_deinit(&config.file);
    return found;
}

const char *settings_file_problem(void)
{
    struct config config;
    const char *problem = config_read(&config);

    small_file_deinit(&config.file);
    return access(config.path, F_OK) == 0 ? problem : NULL;
}

enum error settings_load(const char *name, struct settings *settings, struct failure *failure)
{
    *settings = (struct settings){0};
    return name != NULL ? set_from_file(name, settings, failure)
                        : set_from_environment(settings, failure);
}

void settings_deinit(struct settings *settings)
{
    for (unsigned i = 0; i < settings->node_count; i++) {
        free(settings->nodes[i]);
        free(settings->full_urls[i]);
    }
    free(settings->authority);
    free(settings->certificate);
    free(settings->key);
    free(settings->token);
    token_source_free(settings->source);
    *settings = (struct settings){0};
}
