// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/update.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/jobs/kept_file.h"
#include "cli/text/process.h"

#define FILE_ERROR "the file cannot be written"

static bool memo_is(const struct memo *memo, const struct buffer *text)
{
    return memo->known && buffer_equal(&memo->text, text);
}

// A NULL `text` clears the memo.
static void memo_set(struct memo *memo, const struct buffer *text)
{
    buffer_clear(&memo->text);
    memo->known = text != NULL;
    if (text != NULL)
        buffer_append(&memo->text, text->data, text->length);
}

// ---- Signals ------------------------------------------------------------------------------------

static volatile sig_atomic_t updating; // if set, the first signal waits for the update to end
static volatile sig_atomic_t deferred_signal; // the deferred signal; 0: none

// Ends the process with this signal. The _exit is for process 1 of a container, which survives its
// own signal.
static _Noreturn void die_by_signal(int number)
{
    signal(number, SIG_DFL);
    raise(number);
    _exit(128 + number);
}

static void take_signal(int number)
{
    if (updating == 0 || deferred_signal != 0)
        die_by_signal(number);
    deferred_signal = number;
}

void update_catch_signals(void)
{
    static const int endings[] = {SIGTERM, SIGINT, SIGHUP};
    const struct sigaction take = {.sa_handler = take_signal, .sa_flags = SA_RESTART | SA_NODEFER};
    struct sigaction before;

    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        if (sigaction(endings[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN)
            sigaction(endings[i], &take, NULL);
    }
    signal(SIGCHLD, SIG_DFL); // if it is ignored, the command's exit status is lost
}

// ---- Updates ------------------------------------------------------------------------------------

// Returns the exit status.
static int run_command(struct updater *updater, const struct buffer *text)
{
    char *const *command = updater->options->command;

    if (command[0] == NULL)
        return 0;
    int status = process_run(command, text, NULL);
    if (status != 0)
        notify("%s exited with status %d", command[0], status);
    updater->has_run = true;
    return status;
}

// Unless the command succeeds for the old text, `owed` stays set: it may have loaded the new one.
static void restore_old(struct updater *updater, const struct kept_file *file)
{
    bool applies = updater->options->apply_old;

    if (!kept_file_write(file, &file->old))
        return;
    notify("restored the previous contents of %s; %s", file->name,
           applies ? "running the command for them"
                   : "to run the command for them too, add --apply-old");
    if (applies)
        updater->owed = run_command(updater, &file->old) != 0;
}

// Writes the text and runs the command. If the command fails, restores the old text, if there was
// one.
static bool update_open_file(struct updater *updater, const struct kept_file *file,
                             const struct buffer *text)
{
    bool changes = !file->has_old || !buffer_equal(&file->old, text);

    updater->owed |= changes;
    if (!updater->owed)
        return true;
    if (changes && !kept_file_write(file, text)) {
        snprintf(updater->error, UPDATE_ERROR_MAX, FILE_ERROR);
        return false;
    }
    int status = run_command(updater, text);
    updater->owed = status != 0;
    if (status == 0)
        return true;
    // After a failure of the filter, the command gets the old text, and is not the cause.
    if (text != &file->old)
        snprintf(updater->error, UPDATE_ERROR_MAX, "the command exited with status %d", status);
    if (changes && file->has_old)
        restore_old(updater, file);
    return false;
}

// If `text` is NULL, leaves the file unchanged. If the file exists, a command that is `owed` still
// runs.
static enum update_result update_file(struct updater *updater, const struct buffer *text)
{
    struct kept_file file;
    enum kept_file_state state = kept_file_open(&file, updater->options->into);

    if (state == KEPT_FILE_FAILED)
        snprintf(updater->error, UPDATE_ERROR_MAX, FILE_ERROR);
    if (state != KEPT_FILE_OPEN)
        return state == KEPT_FILE_BUSY ? UPDATE_POSTPONED : UPDATE_FAILED;
    updater->owed |= file.mark >= 0 ? file.was_marked : !updater->opened;
    updater->opened = true;
    // Another agent may have written the new text and run its own command, so run ours too.
    if (text != NULL && file.has_old && buffer_equal(&file.old, text))
        updater->owed |= updater->done.known && !memo_is(&updater->done, text);
    if (text == NULL && file.has_old)
        text = &file.old;
    bool done = text == NULL || update_open_file(updater, &file, text);
    kept_file_close(&file, updater->owed);
    return done ? UPDATE_DONE : UPDATE_FAILED;
}

// Without --into, a failed command is not retried, because it may have had effects, such as sending
// a mail.
static enum update_result use_text(struct updater *updater, const struct buffer *text)
{
    enum update_result result = UPDATE_DONE;

    updating = 1;
    if (updater->options->into != NULL)
        result = update_file(updater, text);
    else if (text != NULL && !memo_is(&updater->done, text))
        run_command(updater, text);
    updating = 0;
    if (deferred_signal != 0)
        die_by_signal(deferred_signal);
    if (result == UPDATE_DONE && text != NULL)
        memo_set(&updater->done, text);
    return result;
}

// Returns the value after --filter, or NULL if the filter fails.
static const struct buffer *make_text(struct updater *updater, const struct buffer *value,
                                      struct buffer *filtered)
{
    const char *filter = updater->options->filter, *into = updater->options->into;

    if (filter == NULL)
        return value;
    int status = process_shell(filter, NULL, value, filtered);
    if (status != 0) {
        notify("the filter `%s` exited with status %d", filter, status);
        snprintf(updater->error, UPDATE_ERROR_MAX, "the filter exited with status %d", status);
        return NULL;
    }
    // A pipeline has the status of its last command, so a failure may show only as no output.
    if (filtered->length == 0 && value->length > 0 && into != NULL) {
        notify(
            "the filter printed nothing, so %s stays; if it may be empty, end the filter with "
            "`&& echo`",
            into);
        snprintf(updater->error, UPDATE_ERROR_MAX, "the filter printed nothing");
        return NULL;
    }
    return filtered;
}

enum update_result update_run(struct updater *updater, const struct buffer *value, bool retries)
{
    struct buffer filtered = {0};
    const struct buffer *text = value != NULL ? make_text(updater, value, &filtered) : NULL;
    bool is_again = text != NULL && memo_is(&updater->failed, text);
    enum update_result result = is_again && !retries ? UPDATE_FAILED : use_text(updater, text);

    if (result == UPDATE_DONE && value != NULL && text == NULL)
        result = UPDATE_FAILED;
    if (result == UPDATE_DONE)
        updater->error[0] = '\0';
    if (result != UPDATE_POSTPONED || text == NULL) // `error` must belong to the memo
        memo_set(&updater->failed, result == UPDATE_FAILED ? text : NULL);
    buffer_deinit(&filtered);
    return result == UPDATE_FAILED && is_again ? UPDATE_FAILED_AGAIN : result;
}

void updater_deinit(struct updater *updater)
{
    buffer_deinit(&updater->done.text);
    buffer_deinit(&updater->failed.text);
}
