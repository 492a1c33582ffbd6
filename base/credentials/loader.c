// SPDX-License-Identifier: Apache-2.0
// A file's thread may outlive loader_stop, so it touches only the loader's memory, and the last
// thread frees that. Times are counted in rounds, so a process that was suspended warns of nothing.
#include "base/credentials/loader.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/condition.h"
#include "base/credentials/reloads.h"
#include "base/log.h"
#include "base/memory.h"

enum {
    ROUND_NS = 250000000, // a change takes up to two: one to be read, and one to be passed on
    REFUSED_ROUNDS = 5,
    SILENT_ROUNDS = 8,
};

struct file {
    LIST_ENTRY(file) link;
    struct loader *loader;
    char *path;
    bool followed;          // it is read again when it changes
    struct small_file copy; // only the file's thread replaces it
    uint64_t version;       // of `copy`; 0: not read yet
    bool busy;              // its thread is in a call on the file
    uint64_t busy_rounds;
};

struct user {
    LIST_ENTRY(user) link;
    struct loader_use use;
    struct file *files[LOADER_PATHS];
    uint64_t versions;       // the sum over its files, at the last `take`
    uint64_t refused_rounds; // 0: the last `take` succeeded
    struct failure failure;
};

struct loader {
    pthread_mutex_t lock;   // protects all three structs; never held during a call on a file
    pthread_cond_t stopped; // signals `stopping`
    pthread_cond_t read;    // signals a new version of a file
    LIST_HEAD(, file) files;
    LIST_HEAD(, user) users;
    void (*tick)(void *context);
    void *tick_context;
    pthread_t thread;    // runs if there is a file
    unsigned references; // the owner, and the threads of files
    bool stopping;
};

// Unlocks the loader, and frees it if this was the last reference.
static void leave(struct loader *loader)
{
    bool is_last = --loader->references == 0;

    pthread_mutex_unlock(&loader->lock);
    if (!is_last)
        return;
    for (struct file *file = LIST_FIRST(&loader->files), *next; file != NULL; file = next) {
        next = LIST_NEXT(file, link);
        small_file_deinit(&file->copy);
        free(file->path);
        free(file);
    }
    for (struct user *user = LIST_FIRST(&loader->users), *next; user != NULL; user = next) {
        next = LIST_NEXT(user, link);
        reloads_clear(user);
        free(user);
    }
    pthread_cond_destroy(&loader->read);
    pthread_cond_destroy(&loader->stopped);
    pthread_mutex_destroy(&loader->lock);
    free(loader);
}

// Returns false if the loader stops. Requires the lock.
static bool await_round(struct loader *loader)
{
    struct timespec until = condition_after(ROUND_NS);

    while (!loader->stopping &&
           pthread_cond_timedwait(&loader->stopped, &loader->lock, &until) == 0)
        continue;
    return !loader->stopping;
}

// ---- The thread of a file ----------------------------------------------------------------------

// Releases the lock while it waits for the file.
static void refresh(struct file *file)
{
    struct loader *loader = file->loader;
    struct small_file copy = {0};
    char quoted[LOG_QUOTED_MAX];

    file->busy = true;
    pthread_mutex_unlock(&loader->lock);
    bool is_stale = file->version == 0 || small_file_is_stale(&file->copy);
    if (is_stale)
        copy = small_file_read(file->path);
    pthread_mutex_lock(&loader->lock);
    if (file->busy_rounds >= SILENT_ROUNDS && !loader->stopping)
        log_write(LOG_INFO, "a file answers again", "file=%s", log_quote(quoted, file->path));
    reloads_clear(file);
    file->busy = false;
    file->busy_rounds = 0;
    if (!is_stale || (copy.problem != NULL && copy.problem == file->copy.problem))
        return;
    small_file_deinit(&file->copy);
    file->copy = copy;
    file->version++;
    pthread_cond_broadcast(&loader->read);
}

static void *run_file(void *argument)
{
    struct file *file = argument;

    pthread_setname_np(pthread_self(), "file");
    pthread_mutex_lock(&file->loader->lock);
    do
        refresh(file);
    while (file->followed && await_round(file->loader));
    leave(file->loader);
    return NULL;
}

// ---- The loader's thread -----------------------------------------------------------------------

static uint64_t versions_of(const struct user *user)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < LOADER_PATHS; i++)
        sum += user->files[i] != NULL ? user->files[i]->version : 0;
    return sum;
}

static enum error hand_over(struct user *user, struct failure *failure)
{
    struct small_file copies[LOADER_PATHS] = {0};

    for (size_t i = 0; i < LOADER_PATHS; i++) {
        if (user->files[i] != NULL)
            copies[i] = user->files[i]->copy;
    }
    user->versions = versions_of(user);
    return user->use.take(user->use.context, copies, failure);
}

static void serve(struct user *user)
{
    char quoted[LOG_QUOTED_MAX];
    bool refused = user->refused_rounds > 0;

    if (user->versions != versions_of(user))
        refused = hand_over(user, &user->failure) != ERROR_OK;
    user->refused_rounds = refused ? user->refused_rounds + 1 : 0;
    if (user->refused_rounds == REFUSED_ROUNDS)
        log_write(LOG_ERROR, user->use.refusal, "reason=%s", log_quote(quoted, user->failure.text));
    if (user->refused_rounds >= REFUSED_ROUNDS)
        reloads_fail(user, user->failure.text, 0);
    else
        reloads_clear(user);
}

static void watch(struct file *file)
{
    char quoted[LOG_QUOTED_MAX];

    if (!file->busy || ++file->busy_rounds != SILENT_ROUNDS)
        return;
    log_write(LOG_WARNING, "a file does not answer", "file=%s effect=\"%s\" action=\"%s\"",
              log_quote(quoted, file->path),
              file->version == 0 ? "the start waits for it" : "its last content stays in use",
              "repair its file system");
    char *reason = memory_format("%s does not answer", file->path);
    reloads_fail(file, reason, 0);
    free(reason);
}

static void *run(void *argument)
{
    struct loader *loader = argument;
    struct file *file;
    struct user *user;

    pthread_setname_np(pthread_self(), "loader");
    pthread_mutex_lock(&loader->lock);
    while (await_round(loader)) {
        LIST_FOREACH (file, &loader->files, link)
            watch(file);
        LIST_FOREACH (user, &loader->users, link)
            serve(user);
        if (loader->tick != NULL)
            loader->tick(loader->tick_context);
    }
    pthread_mutex_unlock(&loader->lock);
    return NULL;
}

// ---- The owner's thread ------------------------------------------------------------------------

struct loader *loader_new(void)
{
    struct loader *loader = memory_zalloc(sizeof *loader);

    pthread_mutex_init(&loader->lock, NULL);
    condition_init(&loader->stopped);
    condition_init(&loader->read);
    loader->references = 1;
    return loader;
}

// Returns the file once it has been read. Users that follow the same path share a thread.
static struct file *await_file(struct loader *loader, const char *path, bool followed)
{
    struct file *file;
    pthread_t thread;

    LIST_FOREACH (file, &loader->files, link) {
        if (followed && file->followed && strcmp(file->path, path) == 0)
            return file;
    }
    if (LIST_EMPTY(&loader->files))
        ASSERT(pthread_create(&loader->thread, NULL, run, loader) == 0);
    file = memory_alloc(sizeof *file);
    *file = (struct file){.loader = loader, .path = memory_string(path), .followed = followed};
    LIST_INSERT_HEAD(&loader->files, file, link);
    loader->references++;
    ASSERT(pthread_create(&thread, NULL, run_file, file) == 0);
    pthread_detach(thread);
    while (file->version == 0)
        pthread_cond_wait(&loader->read, &loader->lock);
    return file;
}

static enum error read_here(const struct loader_use *use, struct failure *failure)
{
    struct small_file copies[LOADER_PATHS] = {0};

    for (size_t i = 0; i < LOADER_PATHS; i++) {
        if (use->paths[i] != NULL)
            copies[i] = small_file_read(use->paths[i]);
    }
    enum error error = use->take(use->context, copies, failure);
    for (size_t i = 0; i < LOADER_PATHS; i++)
        small_file_deinit(&copies[i]);
    return error;
}

enum error loader_add(struct loader *loader, const struct loader_use *use, struct failure *failure)
{
    struct user user = {.use = *use};

    if (loader == NULL)
        return read_here(use, failure);
    pthread_mutex_lock(&loader->lock);
    for (size_t i = 0; i < LOADER_PATHS; i++) {
        if (use->paths[i] != NULL)
            user.files[i] = await_file(loader, use->paths[i], use->refusal != NULL);
    }
    enum error error = hand_over(&user, failure);
    if (error == ERROR_OK && use->refusal != NULL) {
        struct user *kept = memory_copy(&user, sizeof user);
        LIST_INSERT_HEAD(&loader->users, kept, link);
    }
    pthread_mutex_unlock(&loader->lock);
    return error;
}

void loader_set_tick(struct loader *loader, void (*tick)(void *context), void *context)
{
    pthread_mutex_lock(&loader->lock);
    loader->tick = tick;
    loader->tick_context = context;
    pthread_mutex_unlock(&loader->lock);
}

void loader_stop(struct loader *loader)
{
    if (loader == NULL)
        return;
    pthread_mutex_lock(&loader->lock);
    loader->stopping = true;
    pthread_cond_broadcast(&loader->stopped);
    pthread_mutex_unlock(&loader->lock);
    if (!LIST_EMPTY(&loader->files))
        pthread_join(loader->thread, NULL);
    pthread_mutex_lock(&loader->lock);
    leave(loader);
}
