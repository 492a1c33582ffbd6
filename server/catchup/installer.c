// SPDX-License-Identifier: Apache-2.0
// The directories are used in rotation, so that readers can finish with an old database.
#include "server/catchup/installer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <time.h>

#include "base/bytes.h"
#include "server/host/database_space.h"
#include "server/room/footprint.h"

enum { LOCKED_TRIES = 500, LOCKED_PAUSE_NS = 10000000 };

static void name_directories(struct installer *installer, const char *directory)
{
    for (unsigned i = 0; i < INSTALLER_TREES; i++) {
        struct buffer name = {0};
        buffer_text(&name, directory);
        if (i > 0)
            buffer_printf(&name, "/installed-%u", i);
        buffer_u8(&name, 0);
        installer->directories[i] = (char *)name.data;
    }
}

static enum error open_database(const struct installer *installer, unsigned index,
                                struct state **state, struct failure *failure)
{
    enum error error = state_open(installer->directories[index],
                                  database_map_bytes(installer->map_bytes), state, failure);

    if (error == ERROR_OK)
        state_limit(*state, installer->map_bytes);
    return error;
}

enum error installer_check_size(const struct installer *installer, struct state *state,
                                struct failure *failure)
{
    struct database_usage usage;
    struct view *view;
    enum error error = view_open(state, &view);

    if (error == ERROR_OK) {
        error = database_usage_read(view, &usage);
        view_close(view);
    }
    if (error != ERROR_OK)
        return failure_set(failure, error, "the database could not be read");
    if (!database_is_far_too_small(installer->map_bytes, usage.znode_bytes))
        return ERROR_OK;
    return failure_set(failure, ERROR_DISK_FULL,
                       "the database needs more space: its znodes take %" PRIu64
                       " bytes; raise --map-size",
                       usage.znode_bytes);
}

static enum error remove_remains(struct installer *installer, struct failure *failure)
{
    enum error error = ERROR_OK;

    for (unsigned i = 1; i < INSTALLER_TREES && error == ERROR_OK; i++) {
        struct state *remains = NULL;
        error = state_open(installer->directories[i], installer->map_bytes, &remains, failure);
        state_close(remains);
    }
    return error;
}

enum error installer_start(struct installer *installer, const char *directory, struct state **state,
                           struct failure *failure)
{
    name_directories(installer, directory);
    enum error error = open_database(installer, 0, state, failure);

    if (error != ERROR_OK)
        return error;
    error = remove_remains(installer, failure);
    if (error != ERROR_OK)
        state_close(*state);
    return error;
}

void installer_deinit(struct installer *installer)
{
    for (unsigned i = 0; i < INSTALLER_TREES; i++)
        free(installer->directories[i]);
}

enum error installer_room(const struct installer *installer, uint64_t *bytes)
{
    struct statvfs status;

    if (statvfs(installer->directories[0], &status) != 0)
        return ERROR_IO;
    *bytes = (uint64_t)status.f_bavail * status.f_frsize;
    return ERROR_OK;
}

// Opens a database in one of the other directories, and retries while they are locked. They may
// still have readers: requests briefly, and in one of them a checkpoint writer for longer.
static enum error open_other(const struct installer *installer, unsigned *index,
                             struct state **state, struct failure *failure)
{
    const struct timespec pause = {.tv_nsec = LOCKED_PAUSE_NS};
    enum error error = ERROR_LOCKED;

    for (unsigned i = 0; error == ERROR_LOCKED && i < LOCKED_TRIES; i++) {
        if (i >= INSTALLER_TREES)
            nanosleep(&pause, NULL);
        *index = (installer->current + 1 + i % (INSTALLER_TREES - 1)) % INSTALLER_TREES;
        error = open_database(installer, *index, state, failure);
    }
    return error;
}

enum error installer_load(struct installer *installer, paxos_slot slot, struct state **state,
                          struct checkpoint_info *info, struct failure *failure)
{
    struct footprint footprint = {.kills = installer->kills};
    unsigned index;
    enum error error = open_other(installer, &index, state, failure);

    if (error != ERROR_OK)
        return error;
    state_hide_file(*state);
    footprint_follow_load(&footprint, *state);
    error = checkpoint_load(installer->disk, installer->identity, slot, *state, info, failure);
    state_follow_memory(*state, NULL, NULL);
    if (error == ERROR_OK)
        error = installer_check_size(installer, *state, failure);
    if (error != ERROR_OK) {
        state_close(*state);
        return error;
    }
    installer->current = index;
    return ERROR_OK;
}
