// SPDX-License-Identifier: Apache-2.0
// The file is written in place and stays locked, so a reader can detect whether its node still
// runs.
#include "edge/access/root_token.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/credentials/cluster_key.h"
#include "base/credentials/secret_text.h"
#include "base/files/directory_lock.h"
#include "base/host_port.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"

enum { RANDOM_BYTES = 16 };

static const char prefix[] = "clw_node";

// Padded with zeros, so that the whole array can be compared.
struct text {
    char bytes[TOKEN_TEXT_MAX + 1];
    size_t length;
};

struct root_token {
    pthread_mutex_t lock; // protects `given`
    struct text own;
    struct text given; // length 0: there is none
    atomic_uint_fast64_t generation;
    int file; // descriptor, locked
};

// ---- Texts -------------------------------------------------------------------------------------

bool token_text_valid(const char *text, size_t length)
{
    return length >= TOKEN_TEXT_MIN && length <= TOKEN_TEXT_MAX &&
           secret_text_has_token_form(text, length) &&
           secret_text_variety(text, length) >= TOKEN_TEXT_VARIETY;
}

static void make_text(uint16_t node, struct text *text)
{
    uint8_t bytes[RANDOM_BYTES];

    random_bytes(bytes, sizeof bytes);
    text->length =
        (size_t)snprintf(text->bytes, sizeof text->bytes, "%s%u_", prefix, (unsigned)node);
    for (size_t i = 0; i < sizeof bytes; i++)
        text->length += (size_t)snprintf(text->bytes + text->length,
                                         sizeof text->bytes - text->length, "%02x", bytes[i]);
}

uint16_t root_token_node(const char *text, size_t length)
{
    size_t start = sizeof prefix - 1;

    if (length <= start || memcmp(text, prefix, start) != 0)
        return 0;
    const char *end = memchr(text + start, '_', length - start);
    if (end == NULL || text + length - end != 1 + 2 * RANDOM_BYTES)
        return 0;
    return host_port_number(text + start, (size_t)(end - text) - start);
}

static bool is_equal(const struct text *a, const struct text *b)
{
    return (gnutls_memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0) & (a->length == b->length);
}

bool root_token_is(struct root_token *token, const char *text, size_t length)
{
    struct text shown = {.length = length};

    if (token == NULL || length == 0 || length > TOKEN_TEXT_MAX)
        return false;
    memcpy(shown.bytes, text, length);
    pthread_mutex_lock(&token->lock);
    bool given = is_equal(&shown, &token->given);
    pthread_mutex_unlock(&token->lock);
    return is_equal(&shown, &token->own) | given;
}

uint64_t root_token_generation(const struct root_token *token)
{
    return token != NULL ? atomic_load(&token->generation) : 0;
}

// ---- The operator's file -----------------------------------------------------------------------

// Sets *doubt if the token can be used, but may not be the one that was meant.
static const char *parse(const struct small_file *file, struct text *text, const char **doubt)
{
    struct secret_token found;

    const char *problem = secret_text_token(file->bytes, file->length, &found);
    if (problem != NULL && cluster_key_lines_problem(file) != NULL)
        return cluster_key_lines_problem(file);
    if (problem != NULL || found.has_more)
        return problem != NULL ? problem : found.doubt;
    if (!token_text_valid(found.value.text, found.value.length))
        return "it must be one line of 32 to 200 letters, digits and -._~+/=, ten of them "
               "different";
    memcpy(text->bytes, found.value.text, found.value.length);
    text->length = found.value.length;
    *doubt = found.doubt;
    return NULL;
}

static enum error take_given(void *context, const struct small_file files[LOADER_PATHS],
                             struct failure *failure)
{
    struct root_token *token = context;
    struct text text = {.length = 0};
    char quoted[LOG_QUOTED_MAX], reason[LOG_QUOTED_MAX];
    const char *doubt = NULL;

    const char *problem = small_file_secret_problem(&files[0]);
    if (problem == NULL)
        problem = parse(&files[0], &text, &doubt);
    if (problem != NULL)
        return failure_set(failure, ERROR_IO,
                           "the root token in %s cannot be used: %s (this process runs as user %u)",
                           secret_text_shown(files[0].path), problem, (unsigned)geteuid());
    if (doubt != NULL)
        log_write(LOG_WARNING, "the root token may not be the one that was meant",
                  "file=%s reason=%s", log_quote(quoted, files[0].path), log_quote(reason, doubt));
    pthread_mutex_lock(&token->lock);
    bool is_new = !is_equal(&text, &token->given);
    token->given = text;
    pthread_mutex_unlock(&token->lock);
    gnutls_memset(&text, 0, sizeof text);
    if (is_new && atomic_fetch_add(&token->generation, 1) > 0)
        log_write(LOG_INFO, "a new root token is in use", "file=%s",
                  log_quote(quoted, files[0].path));
    return ERROR_OK;
}

// ---- The generated token's file ----------------------------------------------------------------

static enum error write_text(struct root_token *token, const char *path, struct failure *failure)
{
    char line[sizeof token->own.bytes + 1];
    int length = snprintf(line, sizeof line, "%s\n", token->own.bytes);

    token->file = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    enum error error = token->file < 0 ? ERROR_IO : directory_lock_try(token->file);
    if (error == ERROR_OK &&
        (fchmod(token->file, 0600) != 0 || pwrite(token->file, line, (size_t)length, 0) != length ||
         ftruncate(token->file, length) != 0))
        error = errno == ENOSPC || errno == EDQUOT ? ERROR_DISK_FULL : ERROR_IO;
    gnutls_memset(line, 0, sizeof line);
    if (error == ERROR_OK)
        return ERROR_OK;
    return failure_set(failure, error, "cannot write the root token to %s: %s", path,
                       error == ERROR_LOCKED ? "another node uses this live directory"
                                             : strerror(errno));
}

static enum error write_own(struct root_token *token, const char *directory,
                            struct failure *failure)
{
    if (mkdir(directory, 0700) != 0 && errno != EEXIST)
        return failure_set(failure, ERROR_IO, "cannot create the live directory \"%s\": %s",
                           directory, strerror(errno));
    char *path = memory_format("%s/" ROOT_TOKEN_FILE, directory);
    enum error error = write_text(token, path, failure);
    free(path);
    return error;
}

enum error root_token_open(uint16_t node, const char *directory, const char *given,
                           struct loader *loader, struct root_token **token,
                           struct failure *failure)
{
    struct root_token *made = memory_zalloc(sizeof *made);
    const struct loader_use use = {.paths = {given},
                                   .take = take_given,
                                   .context = made,
                                   .refusal =
                                       "the new root token cannot be used; the earlier one stays"};

    made->file = -1;
    pthread_mutex_init(&made->lock, NULL);
    make_text(node, &made->own);
    enum error error = write_own(made, directory, failure);
    if (error == ERROR_OK && given != NULL)
        error = loader_add(loader, &use, failure);
    if (error == ERROR_OK)
        *token = made;
    else
        root_token_close(made);
    return error;
}

void root_token_close(struct root_token *token)
{
    if (token == NULL)
        return;
    if (token->file >= 0)
        close(token->file);
    pthread_mutex_destroy(&token->lock);
    gnutls_memset(token, 0, sizeof *token);
    free(token);
}

// ---- Reading the file from another process -----------------------------------------------------

static bool is_held(int file)
{
    return flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

enum error root_token_read(const char *directory, char into[TOKEN_TEXT_MAX + 1],
                           struct failure *failure)
{
    char *path = memory_format("%s/" ROOT_TOKEN_FILE, directory);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    int saved = errno;
    enum error error = ERROR_OK;

    if (file < 0 && saved != ENOENT)
        error = failure_set(failure, ERROR_IO, "cannot read %s: %s%s", path, strerror(saved),
                            saved == EACCES ? "; run this as the node's user or as root" : "");
    else if (file < 0 || !is_held(file))
        error = failure_set(
            failure, ERROR_MISSING,
            "no node runs with the live directory %s: start the node, or check --data-dir",
            directory);
    ssize_t got = error == ERROR_OK ? pread(file, into, TOKEN_TEXT_MAX, 0) : 0;
    into[got > 0 ? got : 0] = '\0';
    into[strcspn(into, "\n")] = '\0';
    if (error == ERROR_OK && into[0] == '\0')
        error = failure_set(failure, ERROR_MISSING, "the node is just starting: try again");
    if (file >= 0)
        close(file);
    free(path);
    return error;
}
