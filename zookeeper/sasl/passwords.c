// SPDX-License-Identifier: Apache-2.0
// A password is the rest of its line, with all blanks and quotes, because it must be what the
// clients already have.
#include "zookeeper/sasl/passwords.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/credentials/secret_text.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/utf8.h"
#include "storage/command/acl.h"

struct account {
    const char *name, *password; // in the table's `text`
    unsigned line;
};

struct table {
    char *text;
    size_t length;
    struct buffer accounts; // struct account, sorted by name
};

struct passwords {
    pthread_mutex_t lock;
    struct table table;
    atomic_uint_fast64_t generation;
};

struct passwords *passwords_new(void)
{
    struct passwords *passwords = memory_zalloc(sizeof *passwords);

    pthread_mutex_init(&passwords->lock, NULL);
    return passwords;
}

static void table_deinit(struct table *table)
{
    if (table->text != NULL)
        explicit_bzero(table->text, table->length);
    free(table->text);
    buffer_deinit(&table->accounts);
}

static size_t count_of(const struct table *table)
{
    return table->accounts.length / sizeof(struct account);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct account *)a)->name, ((const struct account *)b)->name);
}

// This function and the next ones return NULL, or else what is wrong.
static const char *add_line(struct table *table, char *line, unsigned number)
{
    size_t length = strlen(line);

    if (length > 0 && line[length - 1] == '\r')
        line[length - 1] = '\0';
    if (strchr(line, '\r') != NULL)
        return "has a carriage return; end each line with a line feed";
    char first = line[strspn(line, " \t")], *colon = strchr(line, ':');
    if (first == '\0' || first == '#')
        return NULL;
    if (strncmp(line + strspn(line, " \t"), "user_", 5) == 0 && line[strcspn(line, ":=")] == '=')
        return "is in the form of JAAS; write NAME:PASSWORD, without user_ and quotes";
    if (colon == NULL || colon == line)
        return "is not NAME:PASSWORD";
    if (first != line[0] || colon[-1] == ' ' || colon[-1] == '\t')
        return "has a blank before or after the name";
    if (!acl_is_id(SCHEME_SASL, line, (size_t)(colon - line)))
        return "has a name that cannot be in an access list, or has more than 500 bytes";
    if (secret_text_is_placeholder(colon + 1))
        return "has no password, or a placeholder, so anybody could log in; fill in the password";
    *colon = '\0';
    buffer_append(&table->accounts, &(struct account){line, colon + 1, number},
                  sizeof(struct account));
    return NULL;
}

static const char *sort(struct table *table, unsigned *line)
{
    struct account *all = (struct account *)(void *)table->accounts.data;

    if (count_of(table) > 0)
        qsort(all, count_of(table), sizeof *all, by_name);
    for (size_t i = 1; i < count_of(table); i++) {
        *line = all[i].line > all[i - 1].line ? all[i].line : all[i - 1].line;
        if (by_name(&all[i], &all[i - 1]) == 0)
            return "repeats a name";
    }
    return NULL;
}

// *line stays 0 if the problem concerns the whole file. An empty file is refused, because that is
// what a program leaves that has begun to rewrite it.
static const char *parse(const struct small_file *file, struct table *table, unsigned *line)
{
    const char *problem = NULL;

    if (utf8_is_wide(file->bytes, file->length))
        return "it " UTF8_WIDE;
    if (strlen(file->bytes) != file->length)
        return "it is not text";
    char *rest = table->text = memory_string(file->bytes);
    table->length = file->length;
    rest += utf8_mark_length(rest, file->length);
    if (rest[strspn(rest, " \t\r\n")] == '\0')
        return "it is empty; write lines of NAME:PASSWORD, or only a comment with # to have none";
    while (rest != NULL && problem == NULL)
        problem = add_line(table, strsep(&rest, "\n"), ++*line);
    return problem != NULL ? problem : sort(table, line);
}

// Returns why the password may not be the one that was meant, or NULL.
static const char *doubt_about(const char *password)
{
    char last = password[strlen(password) - 1];
    if (strchr(" \t", password[0]) != NULL || strchr(" \t", last) != NULL)
        return "it begins or ends with a blank, which counts";
    return last == password[0] && strchr("\"'", last) != NULL ? "it is in quotes, which count"
                                                              : NULL;
}

static void announce(const struct table *table, const char *path, bool replaces)
{
    const struct account *all = (const struct account *)(const void *)table->accounts.data;
    char quoted[LOG_QUOTED_MAX];

    log_quote(quoted, path);
    if (replaces)
        log_write(LOG_INFO, "new SASL passwords are in use", "file=%s names=%zu", quoted,
                  count_of(table));
    for (size_t i = 0; i < count_of(table); i++) {
        const char *doubt = doubt_about(all[i].password);
        if (doubt == NULL)
            continue;
        log_write(LOG_WARNING, "a SASL password may not be the one that was meant",
                  "file=%s line=%u reason=\"%s\"", quoted, all[i].line, doubt);
        return;
    }
}

enum error passwords_take(struct passwords *passwords, const struct small_file *file,
                          struct failure *failure)
{
    const char *problem = small_file_secret_problem(file), *path = secret_text_shown(file->path);
    struct table table = {0};
    unsigned line = 0;

    if (problem != NULL)
        return failure_set(
            failure, ERROR_IO,
            "the SASL passwords in %s cannot be used: %s (this process runs as user %u)", path,
            problem, (unsigned)geteuid());
    problem = parse(file, &table, &line);
    if (problem != NULL) {
        char where[32] = "";
        if (line > 0)
            snprintf(where, sizeof where, "line %u ", line);
        table_deinit(&table);
        return failure_set(failure, ERROR_IO, "the SASL passwords in %s cannot be used: %s%s", path,
                           where, problem);
    }
    pthread_mutex_lock(&passwords->lock);
    struct table before = passwords->table;
    passwords->table = table;
    atomic_fetch_add(&passwords->generation, 1);
    pthread_mutex_unlock(&passwords->lock);
    announce(&table, file->path, before.text != NULL);
    table_deinit(&before);
    return ERROR_OK;
}

uint64_t passwords_generation(const struct passwords *passwords)
{
    return atomic_load(&passwords->generation);
}

char *passwords_find(struct passwords *passwords, const char *name)
{
    const struct table *table = &passwords->table;
    const struct account *found = NULL;

    pthread_mutex_lock(&passwords->lock);
    if (count_of(table) > 0)
        found = bsearch(&(struct account){.name = name}, table->accounts.data, count_of(table),
                        sizeof *found, by_name);
    char *password = found != NULL ? memory_string(found->password) : NULL;
    pthread_mutex_unlock(&passwords->lock);
    return password;
}

void passwords_forget(char *password)
{
    if (password != NULL)
        explicit_bzero(password, strlen(password));
    free(password);
}

void passwords_free(struct passwords *passwords)
{
    if (passwords == NULL)
        return;
    table_deinit(&passwords->table);
    pthread_mutex_destroy(&passwords->lock);
    free(passwords);
}
