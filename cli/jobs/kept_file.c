// SPDX-License-Identifier: Apache-2.0
// See the header. Functions that fail leave the reason in errno.
#include "cli/jobs/kept_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/files/file.h"
#include "cli/text/notify.h"
#include "cli/text/output.h"
#include "cli/text/source.h"

enum { LINKS_MAX = 40, BESIDE_MAX = PATH_MAX + 32, ATTRIBUTE_MAX = 64 << 10 };
#define ACCESS_LIST "system.posix_acl_access"

static void report(const struct kept_file *file)
{
    notify("%s cannot be replaced: %s", file->name, strerror(errno));
}

// Returns whether errno is a permanent refusal, unlike a full disk, where a retry may help.
static bool is_forbidden(void)
{
    return errno == EACCES || errno == EPERM || errno == EROFS || errno == EBUSY ||
           errno == ENAMETOOLONG;
}

// ---- Names --------------------------------------------------------------------------------------

// Returns the length of the directory part, including the last slash.
static int directory_length(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? (int)(slash + 1 - path) : 0;
}

// The name begins with a dot, so that a service that reads `conf.d/*` does not see it.
static void name_beside(const struct kept_file *file, const char *suffix, char into[BESIDE_MAX])
{
    int length = directory_length(file->path);

    snprintf(into, BESIDE_MAX, "%.*s.%s.curlew%s", length, file->path, file->path + length, suffix);
}

// Unlike realpath, this also follows a link to a file that does not exist yet.
static bool follow_links(struct kept_file *file)
{
    char target[PATH_MAX];
    struct stat there;

    // The kernel refuses loops, and links that other users have put into /tmp.
    if (stat(file->name, &there) != 0 && errno != ENOENT)
        return false;
    snprintf(file->path, PATH_MAX, "%s", file->name);
    for (int i = 0; i < LINKS_MAX; i++) {
        ssize_t length = readlink(file->path, target, sizeof target);
        if (length <= 0)
            return true;
        int kept = target[0] == '/' ? 0 : directory_length(file->path);
        if (kept + length >= PATH_MAX)
            break;
        memcpy(file->path + kept, target, (size_t)length);
        file->path[kept + length] = '\0';
    }
    errno = ENAMETOOLONG;
    return false;
}

// ---- The mark -----------------------------------------------------------------------------------

// Other users cannot open the mark, so they cannot hold its lock and stop the agent.
static enum kept_file_state take_mark(struct kept_file *file)
{
    const int flags = O_RDWR | O_NOFOLLOW | O_CLOEXEC;
    char name[BESIDE_MAX];
    struct stat mark;

    name_beside(file, "", name);
    file->mark = open(name, flags | O_CREAT | O_EXCL, 0600);
    file->was_marked = file->mark < 0 && errno == EEXIST;
    if (file->was_marked)
        file->mark = open(name, flags);
    if (file->mark < 0 && !file->was_marked)
        return is_forbidden() ? KEPT_FILE_OPEN : KEPT_FILE_FAILED;
    if (file->mark < 0) // it was just removed, or belongs to another user
        return errno == ENOENT ? KEPT_FILE_BUSY : KEPT_FILE_OPEN;
    // The agent that held the lock may have removed the mark since it was opened.
    if ((flock(file->mark, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
        fstat(file->mark, &mark) == 0 && mark.st_nlink > 0)
        return KEPT_FILE_OPEN;
    close(file->mark);
    return KEPT_FILE_BUSY;
}

enum kept_file_state kept_file_open(struct kept_file *file, const char *name)
{
    *file = (struct kept_file){.name = name};
    if (!output_may_replace(name))
        return KEPT_FILE_FAILED;
    enum kept_file_state state = follow_links(file) ? take_mark(file) : KEPT_FILE_FAILED;
    if (state == KEPT_FILE_FAILED)
        report(file);
    if (state == KEPT_FILE_OPEN)
        file->has_old = access(file->path, F_OK) == 0 && source_read_file(file->path, &file->old);
    return state;
}

void kept_file_close(struct kept_file *file, bool owed)
{
    char name[BESIDE_MAX];

    buffer_deinit(&file->old);
    if (file->mark < 0)
        return;
    name_beside(file, "", name);
    if (!owed)
        unlink(name);
    close(file->mark);
}

// ---- Attributes ---------------------------------------------------------------------------------

// A security label that is already right is not set, because that may be forbidden.
static bool copy_attribute(const char *from, int to, const char *name)
{
    static char value[ATTRIBUTE_MAX], there[ATTRIBUTE_MAX];

    if (strcmp(name, "security.ima") == 0 || strcmp(name, "security.evm") == 0)
        return true; // these are checksums of the old file
    ssize_t length = getxattr(from, name, value, sizeof value);
    if (length < 0)
        return errno == ENODATA || errno == ENOTSUP;
    return (fgetxattr(to, name, there, sizeof there) == length &&
            memcmp(value, there, (size_t)length) == 0) ||
           fsetxattr(to, name, value, (size_t)length, 0) == 0;
}

// Copies the owner, mode and extended attributes as far as permitted. Returns whether it copied
// all.
static bool copy_attributes(const char *from, const struct stat *old, int to)
{
    static char names[ATTRIBUTE_MAX];
    ssize_t length = listxattr(from, names, sizeof names);
    bool all = length >= 0 || errno == ENOTSUP;

    fremovexattr(to, ACCESS_LIST); // inherited from the directory
    all &= fchown(to, old->st_uid, old->st_gid) == 0;
    for (ssize_t at = 0; at < length; at += (ssize_t)strlen(names + at) + 1) {
        if (strcmp(names + at, ACCESS_LIST) != 0)
            all &= copy_attribute(from, to, names + at);
    }
    // Last, because these can take away the permission to set the others.
    all &= copy_attribute(from, to, ACCESS_LIST);
    return fchmod(to, old->st_mode & 07777) == 0 && all;
}

// ---- Writing ------------------------------------------------------------------------------------

static bool fill(int to, const struct buffer *text)
{
    return lseek(to, 0, SEEK_SET) == 0 && file_write(to, text->data, text->length) &&
           ftruncate(to, (off_t)text->length) == 0;
}

// Reserves the space first and truncates last, so that a full disk leaves the old text.
static bool write_in_place(const struct kept_file *file, const struct buffer *text)
{
    int to = open(file->path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);

    if (to < 0)
        return false;
    bool room = fallocate(to, FALLOC_FL_KEEP_SIZE, 0, (off_t)text->length) == 0 ||
                (errno != ENOSPC && errno != EDQUOT);
    bool written = room && fill(to, text) && fsync(to) == 0;
    int cause = errno;
    if (room && !written && file->has_old) // not every file system can reserve space
        fill(to, &file->old);
    close(to);
    errno = cause;
    return written;
}

// Gives the new file the old one's attributes. If some cannot be copied, fails with EPERM, so that
// the caller writes in place. If that is not permitted either, it accepts the loss.
static bool prepare(const struct kept_file *file, const struct stat *old, int to)
{
    if (old == NULL || copy_attributes(file->path, old, to) || access(file->path, W_OK) != 0)
        return true;
    errno = EPERM;
    return false;
}

static bool replace(const struct kept_file *file, const struct buffer *text)
{
    char name[BESIDE_MAX], suffix[16] = "-new";
    struct stat old;
    bool exists = stat(file->path, &old) == 0;

    // Under the lock, the temporary name is fixed, so killed agents leave at most one such file.
    if (file->mark < 0)
        snprintf(suffix, sizeof suffix, "-%d", (int)getpid());
    name_beside(file, suffix, name);
    unlink(name);
    int to = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, exists ? 0600 : 0666);
    if (to < 0)
        return false;
    bool replaced = fill(to, text) && prepare(file, exists ? &old : NULL, to) &&
                    file_commit(to, name, file->path);
    int cause = errno;
    close(to);
    if (!replaced)
        unlink(name);
    errno = cause;
    return replaced;
}

bool kept_file_write(const struct kept_file *file, const struct buffer *text)
{
    bool marked = file->mark < 0 || (fsync(file->mark) == 0 && file_flush_name(file->path));
    bool written =
        marked && (replace(file, text) || (is_forbidden() && write_in_place(file, text)));

    if (!written)
        report(file);
    return written;
}
