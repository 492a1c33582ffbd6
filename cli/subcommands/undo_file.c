// SPDX-License-Identifier: Apache-2.0
// See the header. A file is a sequence of frames: the progress, the head, and the parts. A frame is
// a length, the content and a checksum. Only the progress is overwritten, always with equal length.
#include "cli/subcommands/undo_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/files/directory_lock.h"
#include "base/files/file.h"
#include "base/hash_bytes.h"
#include "base/memory.h"
#include "cli/client/target.h"

enum { FILE_VERSION = 1, FRAME_MAX = 64 << 20, PREFIX_MAX = 32 };
#define DRAFT "draft" // the name of a file that is not complete

// ---- The folder ---------------------------------------------------------------------------------

// Returns the directory of all folders, or NULL if the environment names none.
static char *state_directory(void)
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

    if (state != NULL && state[0] == '/')
        return memory_format("%s/curlew", state);
    return home != NULL && home[0] == '/' ? memory_format("%s/.local/state/curlew", home) : NULL;
}

// Writes the start of a folder's name. The cluster's id follows it.
static void name_prefix(const char *path, char prefix[PREFIX_MAX])
{
    struct buffer plain = {0};

    target_path(&plain, "undo", path); // the same for all spellings of the path
    snprintf(prefix, PREFIX_MAX, "undo-%016" PRIx64 "-", hash64(plain.data, plain.length, 0));
    buffer_deinit(&plain);
}

bool undo_folder_exists(const char *path)
{
    char *state = state_directory(), prefix[PREFIX_MAX];
    DIR *directory = state != NULL ? opendir(state) : NULL;
    bool found = false;

    free(state);
    if (directory == NULL)
        return false;
    name_prefix(path, prefix);
    for (const struct dirent *entry; !found && (entry = readdir(directory)) != NULL;)
        found = strncmp(entry->d_name, prefix, strlen(prefix)) == 0;
    closedir(directory);
    return found;
}

// A failure shows when the caller opens the directory.
static void make_directories(char *name)
{
    for (char *slash = name; (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        mkdir(name, 0700);
        *slash = '/';
    }
    mkdir(name, 0700);
}

// The files hold values, and their operations run with this user's token.
static bool is_private(int descriptor)
{
    struct stat about;

    return fstat(descriptor, &about) == 0 && about.st_uid == geteuid() &&
           (about.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

enum status undo_folder_open(struct undo_folder *folder, const char cluster[CLUSTER_ID_MAX],
                             const char *path, bool create)
{
    char *state = state_directory(), prefix[PREFIX_MAX];

    if (state == NULL)
        return STATUS_DONE;
    name_prefix(path, prefix);
    char *name = memory_format("%s/%s%.*s", state, prefix, (int)strspn(cluster, "0123456789abcdef"),
                               cluster);
    free(state);
    if (create)
        make_directories(name);
    int descriptor = open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum error error =
        descriptor >= 0 && is_private(descriptor) ? directory_lock_try(descriptor) : ERROR_IO;
    if (error == ERROR_OK) {
        unlinkat(descriptor, DRAFT, 0); // its process has ended before the first write
        *folder = (struct undo_folder){.name = name, .descriptor = descriptor};
        return STATUS_DONE;
    }
    if (descriptor >= 0)
        close(descriptor);
    free(name);
    if (error != ERROR_LOCKED)
        return STATUS_DONE;
    return complain(STATUS_CONFLICT, "another undo of %s is running; wait until it has ended",
                    brief(path).text);
}

void undo_folder_list(const struct undo_folder *folder, struct buffer *names)
{
    DIR *directory = folder->name != NULL ? opendir(folder->name) : NULL;

    if (directory == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (entry->d_name[strspn(entry->d_name, "0123456789")] != '\0')
            continue;
        buffer_printf(names, "%s/%s", folder->name, entry->d_name);
        buffer_u8(names, '\0');
    }
    closedir(directory);
}

void undo_folder_close(struct undo_folder *folder)
{
    if (folder->name == NULL)
        return;
    rmdir(folder->name);
    close(folder->descriptor);
    free(folder->name);
    folder->name = NULL;
}

// ---- Writing ------------------------------------------------------------------------------------

static const char *name_of(const struct undo_file *file)
{
    return file->name != NULL ? file->name : "the temporary file of the undo";
}

static void encode_frame(struct buffer *frame, const struct buffer *content)
{
    buffer_string(frame, content->data, content->length);
    buffer_seal(frame);
}

static enum status append_frame(struct undo_file *file, const struct buffer *content)
{
    struct buffer frame = {0};

    encode_frame(&frame, content);
    bool written = fwrite(frame.data, frame.length, 1, file->stream) == 1;
    enum status status = written ? STATUS_DONE : complain_of_file(name_of(file));
    buffer_deinit(&frame);
    return status;
}

static void encode_progress(struct buffer *content, const struct undo_progress *progress)
{
    buffer_u32(content, FILE_VERSION);
    buffer_u64(content, progress->parts);
    buffer_u64(content, progress->done);
    buffer_u64(content, progress->kept);
    buffer_u64(content, progress->time_ms);
}

static int open_temporary(void)
{
    const char *directory = getenv("TMPDIR");
    char *name = memory_format("%s/curlew-undo-XXXXXX",
                               directory != NULL && directory[0] != '\0' ? directory : "/tmp");

    int descriptor = mkostemp(name, O_CLOEXEC);
    if (descriptor >= 0)
        unlink(name);
    free(name);
    return descriptor;
}

enum status undo_file_create(struct undo_file *file, const struct undo_folder *folder,
                             struct json_object *head)
{
    struct buffer content = {0};
    int descriptor = -1;

    *file = (struct undo_file){.head = head};
    if (folder->name != NULL)
        descriptor = openat(folder->descriptor, DRAFT, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (descriptor >= 0)
        file->name = memory_format("%s/" DRAFT, folder->name);
    else
        descriptor = open_temporary();
    if (descriptor < 0 || (file->stream = fdopen(descriptor, "r+")) == NULL)
        return complain_of_file(name_of(file));
    encode_progress(&content, &file->progress);
    enum status status = append_frame(file, &content);
    buffer_clear(&content);
    json_append(&content, json_object_get(head), "");
    if (status == STATUS_DONE)
        status = append_frame(file, &content);
    buffer_deinit(&content);
    return status;
}

enum status undo_file_add(struct undo_file *file, const struct buffer *part)
{
    file->progress.parts++;
    return append_frame(file, part);
}

enum status undo_file_note(struct undo_file *file)
{
    struct buffer content = {0}, frame = {0};
    int descriptor = fileno(file->stream);

    file->progress.time_ms = clock_wall_ms();
    encode_progress(&content, &file->progress);
    encode_frame(&frame, &content);
    bool written = pwrite(descriptor, frame.data, frame.length, 0) == (ssize_t)frame.length &&
                   (file->name == NULL || fdatasync(descriptor) == 0);
    enum status status = written ? STATUS_DONE : complain_of_file(name_of(file));
    buffer_deinit(&content);
    buffer_deinit(&frame);
    return status;
}

enum status undo_file_commit(struct undo_file *file, const struct undo_folder *folder)
{
    if (fflush(file->stream) != 0)
        return complain_of_file(name_of(file));
    enum status status = undo_file_note(file);
    if (status != STATUS_DONE || file->name == NULL)
        return status;
    char *name = memory_format("%s/%" PRId64, folder->name, json_number(file->head, "at"));
    if (!file_commit(fileno(file->stream), file->name, name))
        status = complain_of_file(name);
    // If only the last flush has failed, undo_file_remove must find the file by its new name.
    if (status != STATUS_DONE && access(file->name, F_OK) == 0) {
        free(name);
        return status;
    }
    free(file->name);
    file->name = name;
    return status;
}

// ---- Reading ------------------------------------------------------------------------------------

static enum status complain_of_damage(const struct undo_file *file)
{
    return complain(STATUS_OUTPUT,
                    "%s holds an unfinished undo, but is damaged or from a newer release; remove "
                    "the file to give that undo up",
                    name_of(file));
}

// Reads the next frame into `frame`, and points `content` at its content.
static bool read_frame(struct undo_file *file, struct buffer *frame, struct reader *content)
{
    enum { LENGTH = sizeof(uint32_t), CHECKSUM = sizeof(uint64_t) };

    if (fread(buffer_reserve(frame, LENGTH), LENGTH, 1, file->stream) != 1)
        return false;
    frame->length = LENGTH;
    size_t rest = (size_t)bytes_get_u32(frame->data) + CHECKSUM;
    if (rest > FRAME_MAX || fread(buffer_reserve(frame, rest), rest, 1, file->stream) != 1 ||
        !reader_unseal(content, frame->data, LENGTH + rest))
        return false;
    reader_u32(content);
    return true;
}

// Returns NULL if the frame is damaged.
static struct json_object *read_json(struct undo_file *file)
{
    struct buffer frame = {0};
    struct reader content;

    struct json_object *object =
        read_frame(file, &frame, &content) ? json_read(content.at, reader_left(&content)) : NULL;
    buffer_deinit(&frame);
    return object;
}

// Reads the progress and the head, so that the first part is next.
static bool read_start(struct undo_file *file, struct undo_progress *progress,
                       struct json_object **head)
{
    struct buffer frame = {0};
    struct reader content;

    bool valid = fseek(file->stream, 0, SEEK_SET) == 0 && read_frame(file, &frame, &content) &&
                 reader_u32(&content) == FILE_VERSION;
    if (valid) {
        progress->parts = reader_u64(&content);
        progress->done = reader_u64(&content);
        progress->kept = reader_u64(&content);
        progress->time_ms = reader_u64(&content);
    }
    *head = valid && reader_done(&content) ? read_json(file) : NULL;
    buffer_deinit(&frame);
    return *head != NULL;
}

enum status undo_file_open(struct undo_file *file, const char *name)
{
    *file = (struct undo_file){.name = memory_string(name)};
    file->stream = fopen(name, "r+e");
    if (file->stream == NULL)
        return complain_of_file(name);
    return read_start(file, &file->progress, &file->head) ? STATUS_DONE : complain_of_damage(file);
}

enum status undo_file_each(struct undo_file *file, undo_visit visit, void *context)
{
    const uint64_t first = file->progress.done;
    struct undo_progress stored;
    struct json_object *head;

    enum status status = read_start(file, &stored, &head) ? STATUS_DONE : complain_of_damage(file);
    json_object_put(head);
    for (uint64_t i = 0; i < file->progress.parts && status == STATUS_DONE; i++) {
        struct json_object *part = read_json(file), *ops = json_member(part, "ops");
        if (!json_object_is_type(ops, json_type_array))
            status = complain_of_damage(file);
        else if (i >= first)
            status = visit(context, ops);
        json_object_put(part);
    }
    return status;
}

void undo_file_remove(struct undo_file *file)
{
    if (file->name != NULL && unlink(file->name) != 0)
        complain_of_file(file->name);
}

void undo_file_close(struct undo_file *file)
{
    if (file->stream != NULL)
        fclose(file->stream);
    free(file->name);
    json_object_put(file->head);
    *file = (struct undo_file){0};
}
