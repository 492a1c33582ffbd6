// SPDX-License-Identifier: Apache-2.0
// Only the name of the file counts. A full disk often has room for that, although not for the text.
#include "server/directory/tls_mark.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"
#include "base/memory.h"

static const char explanation[] =
    "This node has run with a cluster key. While this file exists, it does not start without "
    "TLS.\n";

// A certificate for clients is not enough, because it may be what is left of settings with a key.
// One for the nodes excludes a key, so the operator has chosen it.
static bool has_tls_on_both_ports(const struct options *options)
{
    return options_serve_tls(options) && options_peer_authority(options)[0] != '\0';
}

bool tls_mark_is_in(const char *directory)
{
    char *path = memory_format("%s/" TLS_MARK_FILE, directory);
    bool is_there = access(path, F_OK) == 0;

    free(path);
    return is_there;
}

enum error tls_mark_check(const struct options *options, struct failure *failure)
{
    if (has_tls_on_both_ports(options) || !tls_mark_is_in(options->data_dir))
        return ERROR_OK;
    return failure_set(failure, ERROR_FOREIGN,
                       "this node has run with a cluster key, but has none now: restore its "
                       "settings with --cluster-key (in Compose, the .env of the former folder). "
                       "To do without the key, delete %s/" TLS_MARK_FILE
                       "; see docs/tls.md, Stop using the key",
                       options->data_dir);
}

static enum error create(struct disk *disk)
{
    struct disk_file *file;
    enum error error = disk->operations->open(disk, TLS_MARK_FILE, DISK_CREATE, &file);

    if (error != ERROR_OK)
        return error;
    disk->operations->write(file, 0, explanation, sizeof explanation - 1);
    disk->operations->sync(file);
    disk->operations->close(file);
    return disk->operations->sync_directory(disk, "");
}

void tls_mark_set(struct disk *disk, const char *directory)
{
    enum error error = tls_mark_is_in(directory) ? ERROR_OK : create(disk);

    if (error != ERROR_OK)
        log_write(LOG_WARNING, "the file needs-tls cannot be created",
                  "error=%s action=\"check the disk, and restart the node with its cluster key\"",
                  error_entry(error)->slug);
}
