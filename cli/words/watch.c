// SPDX-License-Identifier: Apache-2.0
// curlew watch: a line for each change; or a file that has the value, and a command that is run, whenever the value is another one. Long
// polls do the latter: what changes while the command runs is found by the next one, so there is one run for it, never two at once.
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/process.h"
#include "cli/source.h"
#include "cli/target.h"
#include "cli/words/changes.h"
#include "cli/words/words.h"

enum { POLL_S = 10, SILENCE_MS = 15000, PAUSE_S = 1, RETRY_S = 5, NAME_MAX_BYTES = 4096 };

struct keeper {
    struct call *call;
    const char *path;
    bool group;           // its members are the value, a line each
    const char *filter;   // line of a shell that makes the text from the value; NULL: none
    const char *into;     // file that has the text; NULL: none
    char *const *command; // its first word is NULL: none
    struct buffer text;   // that was handled last
    bool handled;         // there was one
    char zxid[ZXID_MAX];  // of the last answer that is done with; "": none
};

// ---- The file ------------------------------------------------------------------------------------

// What only its owner may read is so from the beginning, and stays his as far as this program may give it away.
static FILE *open_fresh(const char *name, const struct stat *old)
{
    int file = open(name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, old != NULL ? 0600 : 0666);

    if (file >= 0 && old != NULL &&
        ((fchown(file, old->st_uid, old->st_gid) != 0 && errno != EPERM) ||
         fchmod(file, old->st_mode & 07777) != 0)) {
        close(file);
        return NULL;
    }
    return file >= 0 ? fdopen(file, "w") : NULL;
}

static bool replace(const char *name, const struct buffer *text)
{
    char fresh[NAME_MAX_BYTES];
    struct stat old;

    // Another process may keep the same file, and is woken by the same change.
    snprintf(fresh, sizeof fresh, "%s.curlew-%d", name, (int)getpid());
    FILE *file = open_fresh(fresh, stat(name, &old) == 0 ? &old : NULL);
    bool written = file != NULL && source_copy(text, file) && fflush(file) == 0 &&
                   fsync(fileno(file)) == 0 && rename(fresh, name) == 0;
    int cause = errno;
    if (file != NULL)
        fclose(file);
    if (!written)
        unlink(fresh);
    errno = cause;
    return written;
}

// Readers see the old text or the new one, never a part. Links stay.
static bool replace_file(const char *name, const struct buffer *text)
{
    char *real = realpath(name, NULL);
    bool replaced = replace(real != NULL ? real : name, text);

    if (!replaced)
        fprintf(stderr, "curlew: %s cannot be replaced: %s\n", name, strerror(errno));
    free(real);
    return replaced;
}

// ---- Who is asked to end -------------------------------------------------------------------------

static const int endings[] = {SIGTERM, SIGINT, SIGHUP};
enum { ENDINGS = sizeof endings / sizeof endings[0] };

static volatile sig_atomic_t asked; // the signal that has come meanwhile; 0: none

static void note_signal(int number)
{
    asked = number;
}

// Until it is known whether the command takes the new text. A second signal ends this program at once, and the command gets all of
// them as they were: a handler ends with exec.
static void put_off(struct sigaction before[ENDINGS])
{
    const struct sigaction note = {.sa_handler = note_signal,
                                   .sa_flags = (int)(SA_RESTART | SA_RESETHAND)};

    for (size_t i = 0; i < ENDINGS; i++) {
        sigaction(endings[i], NULL, &before[i]);
        if (before[i].sa_handler != SIG_IGN)
            sigaction(endings[i], &note, NULL);
    }
}

static void catch_up(const struct sigaction before[ENDINGS])
{
    for (size_t i = 0; i < ENDINGS; i++)
        sigaction(endings[i], &before[i], NULL);
    if (asked != 0)
        raise(asked);
}

// ---- One value -----------------------------------------------------------------------------------

static bool is_same(const struct buffer *a, const struct buffer *b)
{
    return a->length == b->length && (a->length == 0 || memcmp(a->data, b->data, a->length) == 0);
}

static bool run_command(const struct keeper *keeper, const struct buffer *text)
{
    if (keeper->command[0] == NULL)
        return true;
    int status = process_run(keeper->command, text, NULL);
    if (status != 0)
        fprintf(stderr, "curlew: %s has ended with %d\n", keeper->command[0], status);
    return status == 0;
}

// What the command does not take is taken back, so that the file has what is in force. Returns whether the text is done with.
static bool apply(const struct keeper *keeper, const struct buffer *text)
{
    struct sigaction before[ENDINGS];
    struct buffer old = {0};

    if (keeper->into == NULL) {
        run_command(keeper, text);
        return true;
    }
    bool existed = access(keeper->into, F_OK) == 0 && source_read_file(keeper->into, &old);
    bool same = existed && is_same(&old, text);
    put_off(before);
    bool replaced = same || replace_file(keeper->into, text);
    if (!same && replaced && !run_command(keeper, text) && existed &&
        replace_file(keeper->into, &old))
        fprintf(stderr, "curlew: %s has its old text again\n", keeper->into);
    catch_up(before);
    buffer_deinit(&old);
    return replaced;
}

static bool make_text(const struct keeper *keeper, const struct buffer *value, struct buffer *text)
{
    if (keeper->filter == NULL) {
        buffer_append(text, value->data, value->length);
        return true;
    }
    int status = process_shell(keeper->filter, NULL, value, text);
    if (status != 0)
        fprintf(stderr, "curlew: `%s` has ended with %d, the value is passed over\n",
                keeper->filter, status);
    return status == 0;
}

// False: it has to be tried again.
static bool take_value(struct keeper *keeper, const struct buffer *value)
{
    struct buffer text = {0};

    if (!make_text(keeper, value, &text) || (keeper->handled && is_same(&text, &keeper->text))) {
        buffer_deinit(&text);
        return true;
    }
    bool done = apply(keeper, &text);
    buffer_deinit(&keeper->text);
    keeper->text = text;
    keeper->handled = done;
    return done;
}

// ---- Waiting -------------------------------------------------------------------------------------

// Asks for the value, or for its next change behind the last answer. Returns whether there was one.
static bool poll(const struct keeper *keeper, struct reply *reply)
{
    struct buffer target = {0};

    target_path(&target, keeper->group ? "/v1/groups" : "/v1/znodes", keeper->path);
    buffer_text(&target, "?raw");
    if (keeper->zxid[0] != '\0')
        buffer_printf(&target, "&wait=%ds&since=%s", POLL_S, keeper->zxid);
    const struct request request = {.method = "GET",
                                    .target = target_text(&target),
                                    .silence_ms = keeper->zxid[0] != '\0' ? SILENCE_MS : 0};
    client_send(&keeper->call->client, &request, reply);
    buffer_deinit(&target);
    return reply->zxid[0] != '\0' && reply->whole && (reply->status < 300 || reply->status == 404);
}

// Whether another try may bring an answer: not where it is refused.
static bool may_recover(struct keeper *keeper, const struct reply *reply)
{
    bool for_now = reply->status == 408 || reply->status == 429;

    if (reply->status == 412) // the cluster has begun anew, from a backup
        keeper->zxid[0] = '\0';
    return reply->status < 400 || reply->status >= 500 || reply->status == 412 || for_now;
}

// Returns only when it is refused, or when there is no first answer, of which a person waits to hear. Otherwise it lives through
// whatever happens to the nodes.
static enum status keep(struct keeper *keeper)
{
    static const struct request request = {.method = "GET"};
    struct reply reply = {0};
    bool answered = false;

    for (;;) {
        struct timespec pause = {0};
        if (!poll(keeper, &reply)) {
            if (!answered || !may_recover(keeper, &reply))
                break;
            pause.tv_sec = PAUSE_S;
        } else if (reply.status == 200 && !take_value(keeper, &reply.body)) {
            pause.tv_sec = RETRY_S;
        } else {
            memcpy(keeper->zxid, reply.zxid, ZXID_MAX);
        }
        answered = true;
        nanosleep(&pause, NULL);
    }
    enum status status = call_fail(keeper->call, &request, &reply);
    reply_deinit(&reply);
    return status;
}

enum status word_watch(struct call *call)
{
    bool recursive = false;
    struct keeper keeper = {.call = call};
    const struct argument rows[] = {
        {'r', "recursive", ARGUMENT_FLAG, &recursive, NULL,
         "also print changes of all znodes below PATH"},
        {0, "group", ARGUMENT_FLAG, &keeper.group, NULL,
         "watch a group; its value has one line per member"},
        {0, "into", ARGUMENT_TEXT, &keeper.into, "FILE",
         "keep the value in FILE; run CMD after each update"},
        {0, "filter", ARGUMENT_TEXT, &keeper.filter, "CMD",
         "pipe the value through this shell command first"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 1, -1, &status))
        return status;
    keeper.path = call->operands.at[0];
    keeper.command = call->operands.at + 1;
    if (keeper.into == NULL && keeper.filter == NULL && keeper.command[0] == NULL)
        return changes_follow(call, keeper.path, recursive || keeper.group);
    if (keeper.into != NULL && strcmp(keeper.into, "-") == 0)
        return complain(STATUS_USAGE,
                        "--into takes a file; `curlew watch PATH cat` prints each value");
    if (keeper.into != NULL && !output_may_replace(keeper.into))
        return STATUS_OUTPUT;
    if (call->common.dry_run) {
        call_permits(call, false, "follow %s", keeper.path);
        return STATUS_DONE;
    }
    status = keep(&keeper);
    buffer_deinit(&keeper.text);
    return status;
}
