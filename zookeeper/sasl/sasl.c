// SPDX-License-Identifier: Apache-2.0
// Implements sasl.h and login.h. The thread `login` may hang in a file for ever, so nothing waits
// for it while it checks a ticket. It then frees that login, and if need be the whole `sasl`.
#include "zookeeper/sasl/sasl.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/credentials/secret_text.h"
#include "base/memory.h"
#include "zookeeper/sasl/mechanisms.h"

enum { TOKEN_MAX = 64 << 10 }; // bytes; a ticket of Active Directory lists the user's groups

struct sasl_login {
    struct sasl *sasl;
    void (*done)(void *context);
    void *context;
    struct digest_exchange *digest;
    struct kerberos_exchange *kerberos;
    struct login_result result;
    struct buffer ticket;         // while it waits
    TAILQ_ENTRY(sasl_login) link; // in `queue`
    bool is_queued;               // protected by the lock
};

struct sasl {
    struct passwords *passwords; // NULL: no DIGEST-MD5
    struct digest *digest;
    struct kerberos kerberos; // its keytab is NULL without Kerberos
    pthread_t thread;         // only with Kerberos
    pthread_mutex_t lock;     // protects the members below
    pthread_cond_t wake;
    TAILQ_HEAD(, sasl_login) queue;
    struct sasl_login *running; // NULL if it was freed meanwhile
    bool is_busy, is_closed;
};

static void free_login(struct sasl_login *login)
{
    digest_end(login->digest);
    kerberos_end(login->kerberos);
    buffer_deinit(&login->result.answer);
    buffer_deinit(&login->ticket);
    free(login);
}

static void free_sasl(struct sasl *sasl)
{
    digest_close(sasl->digest);
    passwords_free(sasl->passwords);
    free(sasl->kerberos.keytab);
    free(sasl->kerberos.replays);
    pthread_cond_destroy(&sasl->wake);
    pthread_mutex_destroy(&sasl->lock);
    free(sasl);
}

// ---- The thread --------------------------------------------------------------------------------

// Requires the lock, and releases it while it uses the files.
static void check_ticket(struct sasl *sasl, struct sasl_login *login)
{
    TAILQ_REMOVE(&sasl->queue, login, link);
    login->is_queued = false;
    sasl->running = login;
    sasl->is_busy = true;
    pthread_mutex_unlock(&sasl->lock);
    kerberos_accept(&sasl->kerberos, &login->kerberos, login->ticket.data, login->ticket.length,
                    &login->result);
    buffer_deinit(&login->ticket);
    pthread_mutex_lock(&sasl->lock);
    if (sasl->running == login)
        login->done(login->context);
    else
        free_login(login);
    sasl->running = NULL;
    sasl->is_busy = false;
}

static void *run(void *argument)
{
    struct sasl *sasl = argument;
    bool is_abandoned = false;

    pthread_setname_np(pthread_self(), "login");
    pthread_mutex_lock(&sasl->lock);
    while (!sasl->is_closed) {
        if (TAILQ_EMPTY(&sasl->queue)) {
            pthread_cond_wait(&sasl->wake, &sasl->lock);
            continue;
        }
        check_ticket(sasl, TAILQ_FIRST(&sasl->queue));
        is_abandoned = sasl->is_closed;
    }
    pthread_mutex_unlock(&sasl->lock);
    if (is_abandoned)
        free_sasl(sasl);
    return NULL;
}

static void enqueue(struct sasl *sasl, struct sasl_login *login)
{
    pthread_mutex_lock(&sasl->lock);
    login->is_queued = true;
    TAILQ_INSERT_TAIL(&sasl->queue, login, link);
    pthread_cond_signal(&sasl->wake);
    pthread_mutex_unlock(&sasl->lock);
}

// ---- The mechanisms' files ---------------------------------------------------------------------

static enum error take_passwords(void *context, const struct small_file files[LOADER_PATHS],
                                 struct failure *failure)
{
    return passwords_take(context, &files[0], failure);
}

static enum error take_keytab(void *context, const struct small_file files[LOADER_PATHS],
                              struct failure *failure)
{
    const char *problem = small_file_secret_problem(&files[0]);

    (void)context;
    if (problem == NULL)
        return ERROR_OK;
    return failure_set(failure, ERROR_IO,
                       "the keytab %s cannot be used: %s (this process runs as user %u)",
                       secret_text_shown(files[0].path), problem, (unsigned)geteuid());
}

static enum error open_kerberos(struct sasl *sasl, const struct sasl_settings *settings,
                                struct loader *loader, struct failure *failure)
{
    const struct loader_use use = {.paths = {settings->keytab}, .take = take_keytab};

    sasl->kerberos = (struct kerberos){
        .keytab = memory_format("FILE:%s", settings->keytab),
        .replays = memory_format("file2:%s/kerberos-replays", settings->directory),
        .removes_host = settings->removes_host,
        .removes_realm = settings->removes_realm};
    enum error error = loader_add(loader, &use, failure);
    return error == ERROR_OK ? kerberos_check(&sasl->kerberos, settings->keytab, failure) : error;
}

static enum error open_digest(struct sasl *sasl, const char *path, struct loader *loader,
                              struct failure *failure)
{
    sasl->passwords = passwords_new();
    const struct loader_use use = {
        .paths = {path},
        .take = take_passwords,
        .context = sasl->passwords,
        .refusal = "the new SASL passwords cannot be used; the earlier ones stay"};

    enum error error = digest_open(sasl->passwords, &sasl->digest, failure);
    return error == ERROR_OK ? loader_add(loader, &use, failure) : error;
}

// The passwords come last, because the loader uses them from then on.
enum error sasl_open(const struct sasl_settings *settings, struct loader *loader,
                     struct sasl **sasl, struct failure *failure)
{
    struct sasl *made = memory_zalloc(sizeof *made);
    enum error error = ERROR_OK;

    pthread_mutex_init(&made->lock, NULL);
    pthread_cond_init(&made->wake, NULL);
    TAILQ_INIT(&made->queue);
    if (settings->keytab != NULL)
        error = open_kerberos(made, settings, loader, failure);
    if (error == ERROR_OK && settings->passwords != NULL)
        error = open_digest(made, settings->passwords, loader, failure);
    if (error != ERROR_OK) {
        free_sasl(made);
        return error;
    }
    int failed = settings->keytab != NULL ? pthread_create(&made->thread, NULL, run, made) : 0;
    ASSERT(failed == 0);
    *sasl = made;
    return ERROR_OK;
}

bool sasl_is_enabled(const struct sasl *sasl)
{
    return sasl->passwords != NULL || sasl->kerberos.keytab != NULL;
}

bool sasl_has_password(struct sasl *sasl, const char *name)
{
    char *password = sasl->passwords != NULL ? passwords_find(sasl->passwords, name) : NULL;
    bool has = password != NULL;

    passwords_forget(password);
    return has;
}

uint64_t sasl_generation(const struct sasl *sasl)
{
    return sasl->passwords != NULL ? passwords_generation(sasl->passwords) : 0;
}

// Any realm may be a trusted one, so Kerberos can prove every name that has one.
bool sasl_may_prove(struct sasl *sasl, const char *name, size_t length)
{
    const struct kerberos *kerberos = &sasl->kerberos;
    char *text = memory_format("%.*s", (int)length, name);
    bool is_short = kerberos->removes_realm && !(kerberos->removes_host && strchr(text, '/'));
    bool may = sasl_has_password(sasl, text) ||
               (kerberos->keytab != NULL && (is_short || strchr(text, '@')));

    free(text);
    return may;
}

// The rest of exit() would destroy the state of GSSAPI, which the thread may still be using.
static void end_process(int status, void *unused)
{
    (void)unused;
    _exit(status);
}

void sasl_close(struct sasl *sasl)
{
    if (sasl == NULL)
        return;
    pthread_mutex_lock(&sasl->lock);
    pthread_t thread = sasl->thread;
    bool is_busy = sasl->is_busy;
    sasl->is_closed = true;
    pthread_cond_signal(&sasl->wake);
    pthread_mutex_unlock(&sasl->lock);
    if (is_busy) {
        pthread_detach(thread);
        on_exit(end_process, NULL);
        return;
    }
    if (sasl->kerberos.keytab != NULL)
        pthread_join(thread, NULL);
    free_sasl(sasl);
}

// ---- Logins ------------------------------------------------------------------------------------

struct sasl_login *login_new(struct sasl *sasl, void (*done)(void *context), void *context)
{
    struct sasl_login *login = memory_zalloc(sizeof *login);

    login->sasl = sasl;
    login->done = done;
    login->context = context;
    return login;
}

bool login_step(struct sasl_login *login, const void *token, size_t length)
{
    struct sasl *sasl = login->sasl;
    struct login_result *result = &login->result;

    buffer_clear(&result->answer);
    if (login->digest == NULL && login->kerberos == NULL)
        result->mechanism = login_mechanism_of(length);
    if (length > TOKEN_MAX) {
        login_fail(result, LOGIN_MALFORMED, "its token has %zu bytes, more than 64 KiB", length);
    } else if (result->mechanism == LOGIN_DIGEST && sasl->passwords == NULL) {
        login_fail(result, LOGIN_NO_PASSWORDS, "it uses DIGEST-MD5, which is not enabled");
    } else if (result->mechanism == LOGIN_DIGEST) {
        digest_step(sasl->digest, &login->digest, token, length, result);
    } else if (sasl->kerberos.keytab == NULL) {
        login_fail(result, LOGIN_NO_KEYTAB, "it uses Kerberos, which is not enabled");
    } else if (login->kerberos != NULL) {
        kerberos_step(login->kerberos, token, length, result);
    } else {
        buffer_append(&login->ticket, token, length);
        enqueue(sasl, login);
        return false;
    }
    return true;
}

const struct login_result *login_result(const struct sasl_login *login)
{
    return &login->result;
}

bool login_free(struct sasl_login *login)
{
    if (login == NULL)
        return false;
    struct sasl *sasl = login->sasl;
    pthread_mutex_lock(&sasl->lock);
    bool is_queued = login->is_queued, is_running = sasl->running == login;
    if (is_queued)
        TAILQ_REMOVE(&sasl->queue, login, link);
    if (is_running)
        sasl->running = NULL;
    pthread_mutex_unlock(&sasl->lock);
    if (!is_running)
        free_login(login);
    return is_queued || is_running;
}
