// SPDX-License-Identifier: Apache-2.0
// The disk interface on Linux. Every name is resolved relative to one directory descriptor. Errors
// are logged here, once, with the kernel's reason.
#include "storage/durable/disk_posix.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/files/directory_lock.h"
#include "base/log.h"
#include "base/memory.h"

enum {
    LOCK_TEXT_MAX = 24, // a process id and a newline
    FILE_MODE = 0600,
    DIRECTORY_MODE = 0700,
};

struct posix_disk {
    struct disk base;
    int directory; // descriptor of the data directory
    int lock;      // descriptor of the file "lock", locked
};

struct posix_file {
    struct disk_file base;
    int descriptor;
    char *name; // for the log
};

static struct posix_disk *disk_of(struct disk *disk)
{
    return (struct posix_disk *)disk;
}

static struct posix_file *file_of(struct disk_file *file)
{
    return (struct posix_file *)file;
}

static enum error error_of_errno(void)
{
    switch (errno) {
    case ENOENT:
        return ERROR_MISSING;
    case ENOSPC:
    case EDQUOT:
        return ERROR_DISK_FULL;
    default:
        return ERROR_IO;
    }
}

// Logs `errno` and converts it. A missing file is a normal result and is not logged.
static enum error report(const char *operation, const char *name)
{
    char quoted_name[LOG_QUOTED_MAX];
    char quoted_reason[LOG_QUOTED_MAX];
    enum error error = error_of_errno();

    if (error != ERROR_MISSING)
        log_write(LOG_ERROR, "disk operation failed", "operation=%s file=%s reason=%s", operation,
                  log_quote(quoted_name, name), log_quote(quoted_reason, strerror(errno)));
    return error;
}

// Returns whether this errno is one by which devices and file systems report that stored data is
// unreadable.
static bool is_damage(int number)
{
    return number == EIO || number == EUCLEAN || number == EBADMSG || number == ENODATA ||
           number == EILSEQ;
}

static enum error report_reading(const char *operation, const char *name)
{
    bool damaged = is_damage(errno);
    enum error error = report(operation, name);

    return damaged ? ERROR_CORRUPT : error;
}

static int open_flags(enum disk_open mode)
{
    switch (mode) {
    case DISK_READ:
        return O_RDONLY | O_CLOEXEC;
    case DISK_CREATE:
        return O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
    case DISK_BLOCKS:
        return O_RDWR | O_DIRECT | O_CLOEXEC;
    case DISK_WRITE:
    default:
        return O_RDWR | O_CLOEXEC;
    }
}

static enum error posix_open(struct disk *disk, const char *name, enum disk_open mode,
                             struct disk_file **file)
{
    int descriptor = openat(disk_of(disk)->directory, name, open_flags(mode), FILE_MODE);

    if (descriptor < 0 && mode == DISK_BLOCKS && errno == EINVAL)
        descriptor = openat(disk_of(disk)->directory, name, open_flags(DISK_WRITE));
    if (descriptor < 0)
        return mode != DISK_CREATE ? report_reading("open", name) : report("open", name);
    // After a failed flush, Linux can keep data in the page cache that the disk never got, and the
    // next process would take it for durable. So drop the cached pages. No test covers this: it
    // needs a device whose flush fails below a file system.
    if (mode == DISK_WRITE)
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
    struct posix_file *opened = memory_zalloc(sizeof *opened);
    opened->base.disk = disk;
    opened->descriptor = descriptor;
    opened->name = memory_string(name);
    *file = &opened->base;
    return ERROR_OK;
}

static void posix_close(struct disk_file *file)
{
    struct posix_file *closed = file_of(file);

    close(closed->descriptor);
    free(closed->name);
    free(closed);
}

static enum error posix_size(struct disk_file *file, uint64_t *bytes)
{
    struct stat status;

    if (fstat(file_of(file)->descriptor, &status) != 0)
        return report("stat", file_of(file)->name);
    *bytes = (uint64_t)status.st_size;
    return ERROR_OK;
}

static enum error posix_read(struct disk_file *file, uint64_t offset, void *into, size_t length)
{
    uint8_t *at = into;

    while (length > 0) {
        ssize_t got = pread(file_of(file)->descriptor, at, length, (off_t)offset);
        if (got < 0 && errno == EINTR)
            continue;
        if (got == 0)
            errno = EIO;
        if (got <= 0)
            return report_reading("read", file_of(file)->name);
        at += got;
        offset += (uint64_t)got;
        length -= (size_t)got;
    }
    return ERROR_OK;
}

// Switches O_DIRECT off, and returns whether it did. Some file systems accept O_DIRECT at open and
// then refuse 4 KiB writes, because the device has larger blocks. A refused write has written
// nothing.
static bool leave_direct(int descriptor)
{
    int flags = fcntl(descriptor, F_GETFL);

    return flags >= 0 && (flags & O_DIRECT) != 0 &&
           fcntl(descriptor, F_SETFL, flags & ~O_DIRECT) == 0;
}

static enum error posix_write(struct disk_file *file, uint64_t offset, const void *data,
                              size_t length)
{
    const uint8_t *at = data;

    while (length > 0) {
        ssize_t written = pwrite(file_of(file)->descriptor, at, length, (off_t)offset);
        if (written < 0 &&
            (errno == EINTR || (errno == EINVAL && leave_direct(file_of(file)->descriptor))))
            continue;
        if (written == 0)
            errno = EIO;
        if (written <= 0)
            return report("write", file_of(file)->name);
        at += written;
        offset += (uint64_t)written;
        length -= (size_t)written;
    }
    return ERROR_OK;
}

static enum error posix_sync(struct disk_file *file)
{
    // Never retried, not even for EINTR: after a failed flush the kernel may have dropped the
    // pages.
    if (fdatasync(file_of(file)->descriptor) != 0)
        return report("sync", file_of(file)->name);
    return ERROR_OK;
}

static enum error posix_write_out(struct disk_file *file, uint64_t bytes)
{
    const unsigned whole =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;

    // Like a failed sync, a failure is final: the kernel may report it only once.
    if (sync_file_range(file_of(file)->descriptor, 0, (off_t)bytes, whole) == 0)
        return ERROR_OK;
    if (errno == ENOSYS || errno == EPERM || errno == EINVAL)
        return posix_sync(file); // a sandbox, or a file system without a page cache
    return report("write out", file_of(file)->name);
}

static enum error posix_rename(struct disk *disk, const char *from, const char *to)
{
    int directory = disk_of(disk)->directory;

    if (renameat(directory, from, directory, to) != 0)
        return report("rename", from);
    return ERROR_OK;
}

static int open_directory(struct disk *disk, const char *directory)
{
    return openat(disk_of(disk)->directory, directory[0] == '\0' ? "." : directory,
                  O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static enum error posix_sync_directory(struct disk *disk, const char *directory)
{
    int descriptor = open_directory(disk, directory);

    if (descriptor < 0)
        return report("open directory", directory);
    enum error error = fsync(descriptor) == 0 ? ERROR_OK : report("sync directory", directory);
    close(descriptor);
    return error;
}

static enum error sync_parent_of(struct disk *disk, const char *name)
{
    const char *slash = strrchr(name, '/');
    char *parent = memory_string(name);

    parent[slash != NULL ? slash - name : 0] = '\0';
    enum error error = posix_sync_directory(disk, parent);
    free(parent);
    return error;
}

// Returns whether the file has no name left and is not open anywhere else. The kernel grants a
// write lease only if there is no other open descriptor. The lease is released immediately, because
// breaking it sends a signal that ends this process.
static bool is_ours_alone(int descriptor)
{
    struct stat status;

    return fstat(descriptor, &status) == 0 && status.st_nlink == 0 &&
           fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0 &&
           fcntl(descriptor, F_SETLEASE, F_UNLCK) == 0;
}

// If the file system discards freed blocks, the device does nothing else during that time: 40 ms
// for 100 MB, while every flush waits. So a large file is truncated in pieces before it is closed,
// once its removal is durable. No test covers this: the delay shows only on a real device mounted
// with `discard`.
static enum error shrink(struct disk *disk, const char *name, int descriptor)
{
    off_t size = lseek(descriptor, 0, SEEK_END);

    if (size <= DISK_BULK_BYTES)
        return ERROR_OK;
    // Return a failure: the kernel reports it only once, so the next sync of the directory would
    // miss it.
    enum error error = sync_parent_of(disk, name);
    if (error != ERROR_OK || !is_ours_alone(descriptor))
        return error;
    while (size > DISK_BULK_BYTES && ftruncate(descriptor, size - DISK_BULK_BYTES) == 0)
        size -= DISK_BULK_BYTES;
    return ERROR_OK;
}

static enum error posix_remove(struct disk *disk, const char *name)
{
    int directory = disk_of(disk)->directory;
    int descriptor = openat(directory, name, O_RDWR | O_CLOEXEC);

    if (unlinkat(directory, name, 0) != 0) {
        enum error error = report("remove", name);
        if (descriptor >= 0)
            close(descriptor);
        return error;
    }
    if (descriptor < 0)
        return ERROR_OK;
    enum error error = shrink(disk, name, descriptor);
    close(descriptor);
    return error;
}

static enum error posix_make_directory(struct disk *disk, const char *directory)
{
    if (mkdirat(disk_of(disk)->directory, directory, DIRECTORY_MODE) != 0 && errno != EEXIST)
        return report("make directory", directory);
    return sync_parent_of(disk, directory);
}

static enum error posix_list(struct disk *disk, const char *directory,
                             void (*visit)(void *context, const char *name), void *context)
{
    int descriptor = open_directory(disk, directory);

    if (descriptor < 0)
        return report("open directory", directory);
    DIR *stream = fdopendir(descriptor);
    if (stream == NULL) {
        close(descriptor);
        return report("list", directory);
    }
    struct dirent *entry;
    errno = 0;
    while ((entry = readdir(stream)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            visit(context, entry->d_name);
        errno = 0;
    }
    enum error error = errno == 0 ? ERROR_OK : report("list", directory);
    closedir(stream);
    return error;
}

static enum error posix_free_bytes(struct disk *disk, const char *directory, uint64_t *bytes)
{
    int descriptor = open_directory(disk, directory);
    struct statvfs status;

    int result = descriptor < 0 ? -1 : fstatvfs(descriptor, &status);
    if (descriptor >= 0)
        close(descriptor);
    if (result != 0)
        return report("statvfs", directory);
    *bytes = (uint64_t)status.f_bavail * (uint64_t)status.f_frsize;
    return ERROR_OK;
}

static const struct disk_operations posix_operations = {
    .open = posix_open,
    .close = posix_close,
    .size = posix_size,
    .read = posix_read,
    .write = posix_write,
    .sync = posix_sync,
    .write_out = posix_write_out,
    .rename = posix_rename,
    .remove = posix_remove,
    .make_directory = posix_make_directory,
    .sync_directory = posix_sync_directory,
    .list = posix_list,
    .free_bytes = posix_free_bytes,
};

static enum error sync_parent(int directory)
{
    int parent = openat(directory, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    // If the parent is not readable, the operator must make the directory entry durable.
    if (parent < 0)
        return errno == EACCES ? ERROR_OK : ERROR_IO;
    int result = fsync(parent);
    int reason = errno;
    close(parent);
    errno = reason;
    return result == 0 ? ERROR_OK : ERROR_IO;
}

// Reports a failure to open. A directory that belongs to another user gets advice, because this is
// a common reason for containers to restart in a loop.
static enum error refuse_access(const char *directory, const char *what, struct failure *failure)
{
    const char *reason = strerror(errno);
    struct stat status;

    if (errno == EACCES && stat(directory, &status) == 0)
        return failure_set(
            failure, ERROR_IO,
            "cannot open %s \"%s\": %s: the directory belongs to user %u, and curlewd runs as "
            "user %u; give it to that user (chown -R %u), or run as its owner",
            what, directory, reason, (unsigned)status.st_uid, (unsigned)geteuid(),
            (unsigned)geteuid());
    return failure_set(failure, ERROR_IO, "cannot open %s \"%s\": %s", what, directory, reason);
}

static enum error open_data_directory(const char *directory, int *descriptor,
                                      struct failure *failure)
{
    bool made = mkdir(directory, DIRECTORY_MODE) == 0;

    if (!made && errno != EEXIST)
        return failure_set(failure, ERROR_IO, "cannot create the data directory \"%s\": %s",
                           directory, strerror(errno));
    *descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*descriptor < 0)
        return refuse_access(directory, "the data directory", failure);
    if (!made || sync_parent(*descriptor) == ERROR_OK)
        return ERROR_OK;
    failure_set(failure, ERROR_IO, "cannot make the data directory \"%s\" durable: %s", directory,
                strerror(errno));
    close(*descriptor);
    return ERROR_IO;
}

// Returns whether this name shows that the directory is a data directory. Comparing prefixes also
// covers names such as "identity.copy", and the "checkpoint-archive" of docker/restore-volumes.sh.
static bool is_ours(const char *name)
{
    static const char *const ours[] = {"identity",   "restoring", "journal",
                                       "checkpoint", "take-over", "zookeeper-replaced"};

    for (size_t i = 0; i < sizeof ours / sizeof ours[0]; i++) {
        if (strncmp(name, ours[i], strlen(ours[i])) == 0)
            return true;
    }
    return false;
}

// Returns whether an otherwise empty directory may hold this name: it belongs to the file system,
// or was left by a start that ended early.
static bool is_ignorable(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "lost+found") == 0 ||
           strcmp(name, "lock") == 0 || strcmp(name, "live") == 0 ||
           strcmp(name, "needs-tls") == 0 || strcmp(name, "needs-tokens") == 0;
}

enum error disk_posix_refuse_other_files(const char *directory, struct failure *failure)
{
    DIR *stream = opendir(directory);
    char other[NAME_MAX + 1] = "";
    struct dirent *entry;
    bool ours = false;

    if (stream == NULL)
        return refuse_access(directory, "the data directory", failure);
    while ((entry = readdir(stream)) != NULL) {
        ours |= is_ours(entry->d_name);
        if (!is_ignorable(entry->d_name))
            snprintf(other, sizeof other, "%s", entry->d_name);
    }
    closedir(stream);
    if (ours || other[0] == '\0')
        return ERROR_OK;
    return failure_set(failure, ERROR_FOREIGN,
                       "\"%s\" is not a data directory and holds other files (\"%s\"): give the "
                       "node a directory of its own with --data-dir",
                       directory, other);
}

static enum error lock_in_use(const char *directory, int descriptor, struct failure *failure)
{
    char text[LOCK_TEXT_MAX] = "";
    ssize_t got = pread(descriptor, text, sizeof text - 1, 0);
    long owner = got > 0 ? strtol(text, NULL, 10) : 0;

    if (owner <= 0)
        return failure_set(failure, ERROR_LOCKED,
                           "the data directory \"%s\" is in use by another curlewd", directory);
    return failure_set(failure, ERROR_LOCKED,
                       "the data directory \"%s\" is in use by another curlewd (process %ld)",
                       directory, owner);
}

// Writes the process id to the lock file, for the error message of a process that finds it locked.
static void write_owner(int descriptor)
{
    if (ftruncate(descriptor, 0) == 0)
        dprintf(descriptor, "%ld\n", (long)getpid());
}

// Locks both the directory and the file "lock". The file alone is not enough: it can be removed
// while locked, and a second process would then lock a new one. But some file systems can lock only
// files.
static enum error lock_both(const char *directory, int data_directory, int lock,
                            struct failure *failure)
{
    enum error error = directory_lock_try(data_directory);

    if (error != ERROR_LOCKED)
        error = directory_lock_try(lock);
    if (error == ERROR_LOCKED)
        return lock_in_use(directory, lock, failure);
    if (error != ERROR_OK)
        return failure_set(failure, error, "cannot lock \"%s/lock\": %s", directory,
                           strerror(errno));
    write_owner(lock);
    return ERROR_OK;
}

static enum error lock_directory(const char *directory, int data_directory, int *lock,
                                 struct failure *failure)
{
    *lock = openat(data_directory, "lock", O_RDWR | O_CREAT | O_CLOEXEC, FILE_MODE);

    if (*lock < 0)
        return refuse_access(directory, "the file \"lock\" in", failure);
    enum error error = lock_both(directory, data_directory, *lock, failure);
    if (error != ERROR_OK)
        close(*lock);
    return error;
}

static bool is_btrfs(int directory)
{
    struct statfs status;

    return fstatfs(directory, &status) == 0 && (uint32_t)status.f_type == BTRFS_SUPER_MAGIC;
}

enum error disk_posix_open(const char *directory, struct disk **disk, struct failure *failure)
{
    int descriptor = -1;
    int lock = -1;
    enum error error = open_data_directory(directory, &descriptor, failure);

    if (error != ERROR_OK)
        return error;
    error = disk_posix_refuse_other_files(directory, failure);
    if (error == ERROR_OK)
        error = lock_directory(directory, descriptor, &lock, failure);
    if (error != ERROR_OK) {
        close(descriptor);
        return error;
    }
    struct posix_disk *opened = memory_zalloc(sizeof *opened);
    opened->base.operations = &posix_operations;
    opened->base.counts_late = is_btrfs(descriptor);
    opened->directory = descriptor;
    opened->lock = lock;
    *disk = &opened->base;
    return ERROR_OK;
}

struct disk *disk_posix_anywhere(void)
{
    struct posix_disk *opened = memory_zalloc(sizeof *opened);

    opened->base.operations = &posix_operations;
    opened->directory = AT_FDCWD;
    opened->lock = -1;
    return &opened->base;
}

void disk_posix_close(struct disk *disk)
{
    if (disk == NULL)
        return;
    if (disk_of(disk)->lock >= 0) {
        close(disk_of(disk)->lock);
        close(disk_of(disk)->directory);
    }
    free(disk);
}
