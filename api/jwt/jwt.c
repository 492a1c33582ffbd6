// SPDX-License-Identifier: Apache-2.0
// Before a signature is verified, claims only choose the entry whose keys must verify it. So a
// forged JWT learns nothing about rules or users.
#include "api/jwt/jwt.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/jwt/issuer_file.h"
#include "api/jwt/keyring.h"
#include "api/jwt/rules.h"
#include "base/clock.h"
#include "base/credentials/secret_text.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/utf8.h"

struct settings {
    struct issuer_file file;
    struct key_source *sources[ISSUERS_MAX]; // one for each entry
};

struct jwt_issuers {
    pthread_rwlock_t lock; // protects `settings`
    struct settings settings;
    atomic_uint_fast64_t files; // how many were taken
    struct keyring *keyring;
};

// ---- The file -----------------------------------------------------------------------------------

static void replace_settings(struct jwt_issuers *issuers, const struct settings *settings)
{
    pthread_rwlock_wrlock(&issuers->lock);
    struct settings old = issuers->settings;
    issuers->settings = *settings;
    atomic_fetch_add(&issuers->files, 1);
    pthread_rwlock_unlock(&issuers->lock);
    for (size_t i = 0; i < old.file.count; i++)
        keyring_drop(old.sources[i]);
    issuer_file_deinit(&old.file);
}

static enum error take_file(void *context, const struct small_file files[LOADER_PATHS],
                            struct failure *failure)
{
    struct jwt_issuers *issuers = context;
    const struct small_file *file = &files[0];
    struct settings settings = {0};
    struct problem problem;

    if (file->problem != NULL ||
        issuer_file_parse(file->bytes, file->length, &settings.file, &problem) != ERROR_OK)
        return failure_set(failure, ERROR_USAGE, "cannot use --jwt-issuers %s: %s",
                           secret_text_shown(file->path),
                           file->problem != NULL ? file->problem : problem.detail);
    for (size_t i = 0; i < settings.file.count; i++)
        settings.sources[i] = keyring_add(issuers->keyring, &settings.file.issuers[i].place);
    replace_settings(issuers, &settings);
    log_write(LOG_INFO, "the issuers of JWTs are in use", "entries=%zu", settings.file.count);
    return ERROR_OK;
}

enum error jwt_open(const char *path, struct loader *loader, struct jwt_issuers **issuers,
                    struct failure *failure)
{
    *issuers = memory_alloc(sizeof **issuers);
    // Otherwise a steady flow of checks could keep a new file out for ever.
    **issuers = (struct jwt_issuers){.lock = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP,
                                     .keyring = keyring_new()};
    const struct loader_use use = {
        .paths = {path},
        .take = take_file,
        .context = *issuers,
        .refusal = "cannot use the new issuers of JWTs; the old ones stay in use"};
    return loader_add(loader, &use, failure);
}

void jwt_close(struct jwt_issuers *issuers)
{
    if (issuers == NULL)
        return;
    replace_settings(issuers, &(struct settings){0});
    keyring_close(issuers->keyring);
    pthread_rwlock_destroy(&issuers->lock);
    free(issuers);
}

// ---- Checking a JWT -----------------------------------------------------------------------------

static uint64_t generation_of(const struct jwt_issuers *issuers)
{
    return atomic_load(&issuers->files) + keyring_losses(issuers->keyring);
}

bool jwt_holds(const struct jwt_issuers *issuers, const struct jwt_term *term)
{
    return term->generation == generation_of(issuers) && clock_wall_ms() < term->expires_ms;
}

// The header is a JSON object, and base64 begins a { with an e.
bool jwt_has_form(const char *text, size_t length)
{
    size_t dots = 0;

    for (size_t i = 0; i < length; i++)
        dots += text[i] == '.';
    return dots == 2 && text[0] == 'e';
}

static void write_label(struct json_object *claims, const char *name,
                        char label[TOKEN_LABEL_MAX + 1])
{
    const char *text = name[0] != '\0' ? json_plain_member(claims, name) : "";

    if (text[0] == '\0')
        text = json_plain_member(claims, "sub");
    size_t length = strnlen(text, TOKEN_LABEL_MAX);
    while (utf8_continues((uint8_t)text[length]))
        length--;
    snprintf(label, TOKEN_LABEL_MAX + 1, "%.*s", (int)length, text);
}

static enum error check(const struct settings *settings, const struct signed_jwt *jwt,
                        struct jwt_login *login, struct problem *problem)
{
    const struct issuer *issuer = issuer_file_find(&settings->file, jwt->claims, problem);

    if (issuer == NULL)
        return problem->error;
    struct key_source *source = settings->sources[issuer - settings->file.issuers];
    enum error error = keyring_verify(source, jwt, problem);
    if (error == ERROR_OK)
        error = signed_jwt_check_times(jwt, clock_wall_ms(), &login->term.expires_ms, problem);
    if (error != ERROR_OK)
        return error;
    write_label(jwt->claims, issuer->label, login->label);
    return rules_find_user(issuer->rules, jwt->claims, login->label, login->user, problem);
}

enum error jwt_check(struct jwt_issuers *issuers, const char *text, size_t length,
                     struct jwt_login *login, struct problem *problem)
{
    struct signed_jwt jwt;

    // The generation is read first, so a change during the check causes another one.
    *login = (struct jwt_login){.term.generation = generation_of(issuers)};
    enum error error = signed_jwt_parse(text, length, &jwt, problem);
    if (error == ERROR_OK) {
        pthread_rwlock_rdlock(&issuers->lock);
        error = check(&issuers->settings, &jwt, login, problem);
        pthread_rwlock_unlock(&issuers->lock);
    }
    signed_jwt_deinit(&jwt);
    return error;
}
