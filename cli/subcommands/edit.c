// SPDX-License-Identifier: Apache-2.0
// curlew edit: opens a value in the user's editor, and stores the result. If another client has
// changed the value in the meantime, the user decides. If edits are not stored, the temporary file
// stays and its name is printed.
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/utf8.h"
#include "cli/text/process.h"
#include "cli/text/source.h"
#include "cli/client/target.h"
#include "cli/subcommands/subcommands.h"

enum { NAME_MAX_BYTES = 512, SUFFIX_MAX = 16, JSON_DEPTH_MAX = 256, HASTY_NS = 1000000000 };

struct edit {
    struct call *call;
    const char *path;
    struct buffer target;
    struct buffer base;            // the value that the editor began with
    char condition[ETAG_MAX + 32]; // the precondition header for the write
    char file[NAME_MAX_BYTES];
    bool stored;
};

// ---- Files --------------------------------------------------------------------------------------

// Creates the file readable only by its owner, because the temporary directory is shared.
static bool write_file(const char *name, const char *mode, const struct buffer *value)
{
    mode_t usual = umask(077);
    FILE *file = fopen(name, mode);

    umask(usual);
    if (file != NULL) {
        bool written = source_copy(value, file);
        if (fclose(file) == 0 && written)
            return true;
    }
    fprintf(stderr, "curlew: %s cannot be written: %s\n", name, strerror(errno));
    return false;
}

static bool is_json(const struct buffer *value)
{
    size_t mark = utf8_mark_length(value->data, value->length);

    if (value->length == mark)
        return false;
    struct json_tokener *tokener = json_tokener_new_ex(JSON_DEPTH_MAX);
    struct json_object *object = json_tokener_parse_ex(tokener, (const char *)value->data + mark,
                                                       (int)(value->length - mark));
    bool valid = object != NULL;
    json_tokener_free(tokener);
    json_object_put(object);
    return valid;
}

// Returns a suffix for the temporary file, from which editors choose their syntax highlighting.
static const char *suffix_of(const struct edit *edit)
{
    const char *name = strrchr(edit->path, '/'), *dot = name != NULL ? strrchr(name, '.') : NULL;

    if (dot != NULL && strlen(dot) < SUFFIX_MAX)
        return dot;
    return edit->base.length > 0 && strchr("{[", edit->base.data[0]) != NULL && is_json(&edit->base)
               ? ".json"
               : "";
}

static bool make_file(struct edit *edit)
{
    const char *directory = getenv("TMPDIR"), *suffix = suffix_of(edit);

    snprintf(edit->file, sizeof edit->file, "%.*s/curlew-XXXXXX%s", NAME_MAX_BYTES / 2,
             directory != NULL && directory[0] != '\0' ? directory : "/tmp", suffix);
    int file = mkstemps(edit->file, (int)strlen(suffix)); // mode 0600
    if (file < 0) {
        fprintf(stderr, "curlew: %s cannot be created: %s\n", edit->file, strerror(errno));
        return false;
    }
    close(file);
    bool written = write_file(edit->file, "we", &edit->base);
    if (!written)
        unlink(edit->file);
    return written;
}

// ---- The znode ----------------------------------------------------------------------------------

// Reads the value and sets `condition`. A missing znode starts empty, and is created when it is
// stored.
static enum status load(struct edit *edit, struct buffer *value)
{
    struct request request = {.method = "GET", .target = target_text(&edit->target)};
    struct reply reply = {0};
    enum status status = STATUS_DONE;

    buffer_clear(value);
    if (client_send(&edit->call->client, &request, &reply)) {
        buffer_append(value, reply.body.data, reply.body.length);
        snprintf(edit->condition, sizeof edit->condition, "If-Match: %s", reply.etag);
    } else if (reply.status == 404) {
        snprintf(edit->condition, sizeof edit->condition, "If-None-Match: *");
    } else {
        status = call_fail(edit->call, &request, &reply);
    }
    reply_deinit(&reply);
    return status;
}

// Writes the value. Sets *late if another client has changed the znode in the meantime.
static enum status store(struct edit *edit, const struct buffer *value, bool *late)
{
    struct buffer target = {0};
    struct reply reply = {0};

    target_path(&target, "/v1/znodes", edit->path);
    buffer_text(&target, "?parents");
    struct request request = {.method = "PUT",
                              .target = target_text(&target),
                              .body = value->data,
                              .length = value->length,
                              .headers = {edit->condition}};
    enum status status = STATUS_DONE;
    if (!client_send(&edit->call->client, &request, &reply)) {
        *late = reply.status == 412;
        status = *late ? STATUS_CONFLICT : call_fail(edit->call, &request, &reply);
    }
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

// ---- Questions ----------------------------------------------------------------------------------

// Prompts, and returns the letter of the answer. Without a terminal or an answer, returns the last
// of `letters`.
static char ask(const char *question, const char *letters)
{
    char line[64];

    if (isatty(STDIN_FILENO) != 1)
        return letters[strlen(letters) - 1];
    for (;;) {
        fprintf(stderr, "curlew: %s ", question);
        if (fgets(line, sizeof line, stdin) == NULL)
            return letters[strlen(letters) - 1];
        if (line[0] != '\0' && line[0] != '\n' && strchr(letters, line[0]) != NULL)
            return line[0];
    }
}

static void show_difference(const struct edit *edit, const struct buffer *theirs)
{
    static char diff[] = "diff", option[] = "-u", label[] = "--label", before[] = "as you found it",
                after[] = "as it is now", input[] = "-";
    char base[NAME_MAX_BYTES + 8];

    snprintf(base, sizeof base, "%s.base", edit->file);
    char *const command[] = {diff, option, label, before, label, after, base, input, NULL};
    if (write_file(base, "wxe", &edit->base))
        process_run(command, theirs, NULL);
    unlink(base);
}

// Merges the other client's changes into the file; git marks the conflicts. Returns false if that
// fails; the file then has only the user's edits.
static bool merge(const struct edit *edit, const struct buffer *theirs)
{
    static char git[] = "git", word[] = "merge-file", print[] = "-p", label[] = "-L",
                mine[] = "you", old[] = "as you found it", other[] = "the other client";
    char base[NAME_MAX_BYTES + 8], now[NAME_MAX_BYTES + 8], file[NAME_MAX_BYTES];
    struct buffer both = {0};

    snprintf(base, sizeof base, "%s.base", edit->file);
    snprintf(now, sizeof now, "%s.now", edit->file);
    snprintf(file, sizeof file, "%s", edit->file);
    char *const command[] = {git,   word,  print, label, mine, label, old,
                             label, other, file,  base,  now,  NULL};
    bool merged = write_file(base, "wxe", &edit->base) && write_file(now, "wxe", theirs) &&
                  process_run(command, NULL, &both) < PROCESS_FAILED;
    unlink(base);
    unlink(now);
    merged = merged && write_file(edit->file, "we", &both);
    buffer_deinit(&both);
    return merged;
}

// ---- The subcommand -----------------------------------------------------------------------------

static void leave_it_to_the_editor(int number)
{
    (void)number;
}

// Runs the editor so that Ctrl-C affects only the editor. Uses a handler instead of SIG_IGN,
// because exec resets a handler.
static int run_editor(const char *line, const char *file)
{
    const struct sigaction leave = {.sa_handler = leave_it_to_the_editor, .sa_flags = SA_RESTART};
    struct sigaction interrupt, quit;

    sigaction(SIGINT, &leave, &interrupt);
    sigaction(SIGQUIT, &leave, &quit);
    int status = process_shell(line, file, NULL, NULL);
    sigaction(SIGINT, &interrupt, NULL);
    sigaction(SIGQUIT, &quit, NULL);
    return status;
}

static int open_editor(const struct edit *edit)
{
    const char *visual = getenv("VISUAL"), *editor = getenv("EDITOR");
    char line[NAME_MAX_BYTES];

    if (visual != NULL && visual[0] != '\0')
        editor = visual;
    // The shell that starts the editor must survive Ctrl-C too.
    snprintf(line, sizeof line, "trap : INT QUIT; %s \"$1\"",
             editor != NULL && editor[0] != '\0' ? editor : "vi");
    return run_editor(line, edit->file);
}

enum next { NEXT_EDIT, NEXT_STORE, NEXT_END };

// Handles a conflict with another client: shows its change, and asks whether to merge, overwrite or
// leave.
static enum next resolve_conflict(struct edit *edit, enum status *status)
{
    struct buffer theirs = {0};
    enum next next = NEXT_END;

    *status = load(edit, &theirs);
    if (*status == STATUS_DONE) {
        fprintf(stderr, "curlew: another client has changed %s in the meantime:\n", edit->path);
        show_difference(edit, &theirs);
        char answer = ask("[m]erge and edit, [o]verwrite, or [l]eave?", "mol");
        *status = STATUS_CONFLICT;
        if (answer == 'm' && !merge(edit, &theirs))
            answer = ask("git could not merge them: [o]verwrite, or [l]eave?", "ol");
        next = answer == 'm' ? NEXT_EDIT : answer == 'o' ? NEXT_STORE : NEXT_END;
        buffer_clear(&edit->base);
        buffer_append(&edit->base, theirs.data, theirs.length);
    }
    buffer_deinit(&theirs);
    return next;
}

static bool ends_with(const struct buffer *value, uint8_t last)
{
    return value->length > 0 && value->data[value->length - 1] == last;
}

// Reads the edited file. Drops the final LF or CRLF, which editors add, if the original value had
// none and was not empty.
static bool read_back(const struct edit *edit, struct buffer *value)
{
    buffer_clear(value);
    if (!source_read_file(edit->file, value))
        return false;
    if (edit->base.length > 0 && !ends_with(&edit->base, '\n') && ends_with(value, '\n')) {
        value->length--;
        value->length -= ends_with(value, '\r') && !ends_with(&edit->base, '\r');
    }
    return true;
}

static bool has_marks(const struct buffer *value)
{
    static const char mark[] = "<<<<<<< you";

    return value->length > 0 && memmem(value->data, value->length, mark, sizeof mark - 1) != NULL;
}

// Returns why the edited value looks broken, or NULL. Users close an editor out of habit, so such a
// value needs a confirmation.
static const char *find_damage(const struct edit *edit, const struct buffer *value)
{
    if (has_marks(value) && !has_marks(&edit->base))
        return "the text still has git's conflict markers";
    return is_json(&edit->base) && !is_json(value) ? "the value is no longer valid JSON" : NULL;
}

// Decides whether to store the edited value, edit it again, or end.
static enum next decide_next(const struct edit *edit, const struct buffer *value)
{
    char question[NAME_MAX_BYTES];

    if (buffer_equal(value, &edit->base) || value->length == 0) {
        fprintf(stderr, "curlew: %s, nothing was stored\n",
                value->length == 0 ? "the file is empty" : "unchanged");
        return NEXT_END;
    }
    const char *wrong = find_damage(edit, value);
    if (wrong == NULL)
        return NEXT_STORE;
    snprintf(question, sizeof question, "%s: [e]dit again, [s]tore it, or [l]eave?", wrong);
    char answer = ask(question, "esl");
    if (answer == 'l')
        fprintf(stderr, "curlew: %s, nothing was stored\n", wrong);
    return answer == 'e' ? NEXT_EDIT : answer == 's' ? NEXT_STORE : NEXT_END;
}

static enum next try_to_store(struct edit *edit, const struct buffer *value, enum status *status)
{
    bool late = false;

    if (!call_permits(edit->call, false, "set %s", edit->path)) {
        *status = call_declined(edit->call);
        return NEXT_END;
    }
    *status = store(edit, value, &late);
    edit->stored = *status == STATUS_DONE;
    return late ? resolve_conflict(edit, status) : NEXT_END;
}

// Returns when the value is stored or the edit is abandoned.
static enum status edit_until_done(struct edit *edit, struct buffer *value)
{
    enum status status = STATUS_DONE;
    enum next next = NEXT_EDIT;

    while (next != NEXT_END) {
        int failed = next == NEXT_EDIT ? open_editor(edit) : 0;
        if (!read_back(edit, value))
            return STATUS_OUTPUT;
        if (failed != 0)
            return complain(STATUS_NO, "the editor exited with status %d; nothing was stored",
                            failed);
        if (next == NEXT_EDIT) {
            next = decide_next(edit, value);
            status =
                buffer_equal(value, &edit->base) || value->length == 0 ? STATUS_DONE : STATUS_NO;
        }
        if (next == NEXT_STORE)
            next = try_to_store(edit, value, &status);
    }
    return status;
}

static enum status edit_in_file(struct edit *edit)
{
    struct buffer value = {0};

    if (!make_file(edit))
        return STATUS_OUTPUT;
    uint64_t began_ns = clock_monotonic_ns();
    enum status status = edit_until_done(edit, &value);
    bool hasty = clock_monotonic_ns() - began_ns < HASTY_NS;
    if (status == STATUS_DONE && !edit->stored && hasty && buffer_equal(&value, &edit->base))
        notify(
            "the editor returned immediately. If it has a window of its own, make it wait, as in "
            "EDITOR='code --wait'. What you save there stays in %s",
            edit->file);
    else if (status == STATUS_OUTPUT && !edit->stored)
        notify("%s is kept, because it may hold your changes", edit->file);
    else if (edit->stored || value.length == 0 || buffer_equal(&value, &edit->base))
        unlink(edit->file);
    else
        fprintf(stderr, "curlew: what you wrote is in %s\n", edit->file);
    buffer_deinit(&value);
    return status;
}

enum status subcommand_edit(struct call *call)
{
    struct edit edit = {.call = call};
    enum status status;

    if (!call_begin(call, NULL, 1, 1, &status))
        return status;
    edit.path = call->operands.at[0];
    target_path(&edit.target, "/v1/znodes", edit.path);
    buffer_text(&edit.target, "?raw");
    status = load(&edit, &edit.base);
    if (status == STATUS_DONE)
        status = edit_in_file(&edit);
    buffer_deinit(&edit.base);
    buffer_deinit(&edit.target);
    return status;
}
