// SPDX-License-Identifier: Apache-2.0
#include "server/takeover/target.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "server/backup/new_cluster.h"
#include "storage/durable/disk_posix.h"
#include "storage/durable/identity.h"

static bool has_same_order(const char *data_dir, const struct order *order)
{
    struct order stored;

    return order_read(data_dir, &stored, &(struct failure){0}) == ERROR_OK &&
           stored.leave_out == order->leave_out && strcmp(stored.zoo_cfg, order->zoo_cfg) == 0;
}

enum error target_arm(const struct options *node, const struct order *order,
                      struct failure *failure)
{
    struct disk *disk = NULL;

    // An armed node may be running, and may remove the order at any moment.
    if ((has_same_order(node->data_dir, order) && !new_cluster_has_node(node->data_dir)) ||
        order_is_fenced(node->data_dir))
        return ERROR_OK;
    char *lock = memory_format("%s/lock", node->data_dir);
    bool had_lock = access(lock, F_OK) == 0;
    enum error error = disk_posix_open(node->data_dir, &disk, failure);
    if (error == ERROR_OK)
        error = identity_require_none(disk, failure);
    if (error == ERROR_OK)
        error = order_write(node->data_dir, order, failure);
    // The node may run as another user, who could not open this file.
    if (disk != NULL && !had_lock)
        unlink(lock);
    disk_posix_close(disk);
    free(lock);
    return error;
}
