// SPDX-License-Identifier: Apache-2.0
// The number from --id must match the directory. A number derived from the host name detects that
// the volumes of two containers were swapped.
#include "server/members/directory.h"

#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "server/backup/new_cluster.h"
#include "storage/durable/disk_posix.h"

// Chooses the number for a directory that has none: from --id, or by the host name.
static enum error choose_id(const struct directory_owner *owner, uint16_t *id,
                            struct failure *failure)
{
    char host[PEER_HOST_MAX] = "";

    *id = (uint16_t)owner->id;
    if (*id == 0 && owner->list->count > 0) {
        gethostname(host, sizeof host - 1);
        *id = peer_list_by_host(owner->list, host);
    } else if (*id == 0) {
        *id = 1;
    }
    if (*id != 0 && owner->list->count > 0 && peer_list_find(owner->list, *id) == NULL)
        return failure_set(failure, ERROR_USAGE, "--peers has no node %u, which --id names",
                           (unsigned)*id);
    return ERROR_OK;
}

static enum error format(const struct directory_owner *owner, struct disk *disk,
                         struct identity *identity, struct failure *failure)
{
    uint16_t id;
    enum error error = choose_id(owner, &id, failure);

    if (error == ERROR_OK)
        error = identity_format(disk, id, identity, failure);
    if (error != ERROR_OK)
        return error;
    char quoted[LOG_QUOTED_MAX];
    log_write(LOG_INFO, "the data directory was empty: starting as a new node",
              "directory=%s node=%u", log_quote(quoted, owner->path), id);
    return identity_boot(disk, id, identity, failure);
}

// Detects swapped container volumes: the host name then maps to a different number. A node that
// joined later is not checked, because its number is not in the list.
static enum error check_host(const struct directory_owner *owner, const struct identity *identity,
                             struct failure *failure)
{
    char host[PEER_HOST_MAX] = "";

    if (owner->id != 0)
        return ERROR_OK;
    gethostname(host, sizeof host - 1);
    uint16_t named = peer_list_by_host(owner->list, host);
    if (named == 0 || named == identity->node ||
        peer_list_find(owner->list, identity->node) == NULL)
        return ERROR_OK;
    if (identity->member_count <= 1)
        return failure_set(
            failure, ERROR_FOREIGN,
            "the data directory belongs to node %u, which was alone until now, but this host, %s, "
            "is node %u in --peers: if its data is not needed, start with an empty directory",
            (unsigned)identity->node, host, (unsigned)named);
    return failure_set(failure, ERROR_FOREIGN,
                       "the data directory belongs to node %u, but this host, %s, is node %u in "
                       "--peers: the directories (volumes) of two nodes were swapped",
                       (unsigned)identity->node, host, (unsigned)named);
}

enum error directory_open(const struct directory_owner *owner, struct disk **disk,
                          struct identity *identity, struct failure *failure)
{
    enum error error = disk_posix_open(owner->path, disk, failure);

    if (error == ERROR_OK)
        error = new_cluster_require_complete(*disk, failure);
    if (error == ERROR_OK)
        error = identity_boot(*disk, owner->id, identity, failure);
    if (error == ERROR_MISSING)
        error = format(owner, *disk, identity, failure);
    // The directory has no number yet: it was waiting to join, perhaps another cluster.
    else if (error == ERROR_OK && identity->node == 0)
        error = choose_id(owner, &identity->node, failure);
    return error == ERROR_OK ? check_host(owner, identity, failure) : error;
}
