// SPDX-License-Identifier: Apache-2.0
// Only the name of the file counts. A full disk often has room for that, although not for the text.
#include "server/directory/marks.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"
#include "base/memory.h"

static const char explanation[] =
    "This node has run with the protection that the name of this file says. While the file exists, "
    "lost settings do not remove that protection.\n";

// A certificate for clients is not enough, because it may be what is left of settings with a key.
// One for the nodes excludes a key, so the operator has chosen it.
static bool has_tls_on_both_ports(const struct options *options)
{
    return options_serve_tls(options) && options_peer_authority(options)[0] != '\0';
}

bool mark_is_in(const char *directory, const char *mark)
{
    char *path = memory_format("%s/%s", directory, mark);
    bool is_there = access(path, F_OK) == 0;

    free(path);
    return is_there;
}

enum error marks_require_tls(const struct options *options, struct failure *failure)
{
    if (has_tls_on_both_ports(options) || !mark_is_in(options->data_dir, MARK_TLS))
        return ERROR_OK;
    return failure_set(failure, ERROR_FOREIGN,
                       "this node has run with a cluster key, but has none now: restore its "
                       "settings with --cluster-key (in Compose, the .env of the former folder). "
                       "To do without the key, delete %s/" MARK_TLS
                       "; see docs/tls.md, Stop using the key",
                       options->data_dir);
}

static enum error create(struct disk *disk, const char *mark)
{
    struct disk_file *file;
    enum error error = disk->operations->open(disk, mark, DISK_CREATE, &file);

    if (error != ERROR_OK)
        return error;
    disk->operations->write(file, 0, explanation, sizeof explanation - 1);
    disk->operations->sync(file);
    disk->operations->close(file);
    return disk->operations->sync_directory(disk, "");
}

void mark_set(struct disk *disk, const char *directory, const char *mark)
{
    enum error error = mark_is_in(directory, mark) ? ERROR_OK : create(disk, mark);

    if (error != ERROR_OK)
        log_write(LOG_WARNING, "a file that protects the data directory cannot be created",
                  "file=%s error=%s action=\"check the disk, and restart the node\"", mark,
                  error_entry(error)->slug);
}

void marks_follow(struct disk *disk, const struct options *options, bool closed)
{
    if (options->cluster_key[0] != '\0')
        mark_set(disk, options->data_dir, MARK_TLS);
    if (closed)
        mark_set(disk, options->data_dir, MARK_TOKENS);
    else if (mark_is_in(options->data_dir, MARK_TOKENS))
        disk->operations->remove(disk, MARK_TOKENS);
}
