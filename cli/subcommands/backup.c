// SPDX-License-Identifier: Apache-2.0
// curlew backup: writes all data of the cluster to one file. The file gets its final name only when
// its checksums have been verified.
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files/file.h"
#include "cli/subcommands/subcommands.h"
#include "cli/text/progress.h"
#include "storage/durable/backup_check.h"

enum {
    NAME_MAX_BYTES = 4096,
    SILENCE_MS = 60000, // a checkpoint may have to be written first
    ATTEMPTS = 3,       // of a download that breaks off
};

struct destination {
    FILE *file;
    int error; // errno of a failed write; libcurl changes errno before it returns
    struct backup_check *check;
    size_t bytes;
    bool damaged;
};

static bool take_bytes(void *context, const void *data, size_t length)
{
    struct destination *destination = context;

    destination->damaged = !backup_check_take(destination->check, data, length);
    if (destination->damaged)
        return false;
    destination->bytes += length;
    progress_show("receiving: %zu MB", destination->bytes / 1000000);
    if (fwrite(data, 1, length, destination->file) == length)
        return true;
    destination->error = errno;
    return false;
}

// Returns whether a whole backup has arrived. Otherwise `reply` has the reason.
static bool download(struct client *client, const struct request *request, struct reply *reply)
{
    struct destination *destination = request->context;

    destination->check = backup_check_new();
    destination->bytes = 0;
    destination->damaged = false;
    progress_show("waiting for the node");
    bool sent = client_send(client, request, reply);
    progress_end();
    bool whole = sent && backup_check_is_whole(destination->check);
    backup_check_free(destination->check);
    if (destination->damaged || (sent && !whole)) {
        reply->delivered = true;
        snprintf(reply->trouble, sizeof reply->trouble, "the backup from %s is %s", reply->node,
                 destination->damaged ? "damaged" : "incomplete");
    }
    return whole;
}

// Empties the file for another attempt. Standard output cannot take back what it has got.
static bool start_over(FILE *file)
{
    return file != stdout && !ferror(file) && fseek(file, 0, SEEK_SET) == 0 &&
           ftruncate(fileno(file), 0) == 0;
}

// Downloads the backup and syncs the file. Ignores EINVAL, because a pipe cannot be synced.
static enum status save(struct call *call, const char *name, FILE *file)
{
    struct destination destination = {.file = file};
    const struct request request = {.method = "GET",
                                    .target = "/v1/snapshot",
                                    .sink = take_bytes,
                                    .context = &destination,
                                    .silence_ms = SILENCE_MS};
    struct reply reply = {0};

    bool whole = download(&call->client, &request, &reply);
    for (unsigned tried = 1; !whole && reply.delivered && tried < ATTEMPTS && start_over(file);
         tried++) {
        client_next_node(&call->client);
        whole = download(&call->client, &request, &reply);
    }
    enum status status = whole || ferror(file) ? STATUS_DONE : call_fail(call, &request, &reply);
    reply_deinit(&reply);
    if (!ferror(file) && fflush(file) == 0 && (fsync(fileno(file)) == 0 || errno == EINVAL))
        return status;
    if (destination.error != 0)
        errno = destination.error;
    if (file == stdout && !output_flush())
        return STATUS_OUTPUT; // main reports the reason
    return complain_of_file(name);
}

// Opens and locks the temporary file, so that two concurrent backups cannot both write to it. The
// lock ends with the process, so a leftover file is no obstacle.
static FILE *open_part(const char *part)
{
    int file = open(part, O_WRONLY | O_CREAT | O_CLOEXEC, 0600); // it has all data, even protected
    struct stat opened, named;

    if (file < 0)
        return NULL;
    // Continue without a lock if the file system has none. Compare the inodes, because the previous
    // lock holder may have renamed the file since the open.
    bool ours = (flock(file, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
                fstat(file, &opened) == 0 && stat(part, &named) == 0 &&
                opened.st_ino == named.st_ino;
    if (ours && ftruncate(file, 0) == 0)
        return fdopen(file, "w");
    int cause = ours ? errno : EBUSY;
    close(file);
    errno = cause;
    return NULL;
}

enum status subcommand_backup(struct call *call)
{
    char part[NAME_MAX_BYTES];
    enum status status;

    if (!call_begin(call, NULL, 1, 1, &status))
        return status;
    const char *name = call->operands.at[0];
    bool piped = strcmp(name, "-") == 0;
    if (!piped && !output_may_replace(name))
        return STATUS_OUTPUT;
    if (call->common.dry_run && !call_permits(call, false, "write a backup to %s", name))
        return STATUS_DONE;
    if (piped && call->output.terminal)
        return complain(STATUS_USAGE, "a backup is binary: send it to a file or a pipe");
    if (piped)
        return save(call, "standard output", stdout);
    snprintf(part, sizeof part, "%s.part", name);
    FILE *file = open_part(part);
    if (file == NULL)
        return complain_of_file(part);
    status = save(call, name, file);
    if (status == STATUS_DONE && !file_commit(fileno(file), part, name))
        status = complain_of_file(name);
    if (status != STATUS_DONE)
        unlink(part);
    fclose(file); // also releases the lock
    return status;
}
