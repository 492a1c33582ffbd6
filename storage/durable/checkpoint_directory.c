// SPDX-License-Identifier: Apache-2.0
// Lists and removes the files in the checkpoint directory.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storage/durable/checkpoint.h"
#include "storage/durable/checkpoint_format.h"

// ---- Checkpoints -------------------------------------------------------------------------------

void checkpoint_name(char name[CHECKPOINT_NAME_MAX], paxos_slot slot, bool temporary)
{
    snprintf(name, CHECKPOINT_NAME_MAX, CHECKPOINT_DIRECTORY "/%016" PRIx64 "%s", slot,
             temporary ? ".new" : "");
}

struct names {
    struct buffer slots;    // u64 each
    struct buffer leftover; // names of temporary files, NUL-terminated
};

static bool parse_slot(const char *name, paxos_slot *slot)
{
    if (strlen(name) != 16 || strspn(name, "0123456789abcdef") != 16)
        return false;
    *slot = strtoull(name, NULL, 16);
    return true;
}

static void note_name(void *context, const char *name)
{
    struct names *names = context;
    size_t length = strlen(name);
    paxos_slot slot;

    if (parse_slot(name, &slot))
        buffer_append(&names->slots, &slot, sizeof slot);
    else if (length > 4 && strcmp(name + length - 4, ".new") == 0)
        buffer_append(&names->leftover, name, length + 1);
}

static int compare_slots(const void *a, const void *b)
{
    paxos_slot left = *(const paxos_slot *)a, right = *(const paxos_slot *)b;

    return (left < right) - (left > right);
}

// Lists the directory, with the slots newest first. The caller must call names_deinit.
static enum error read_names(struct disk *disk, struct names *names)
{
    *names = (struct names){0};
    enum error error = disk->operations->list(disk, CHECKPOINT_DIRECTORY, note_name, names);
    if (names->slots.length > 0)
        qsort(names->slots.data, names->slots.length / sizeof(paxos_slot), sizeof(paxos_slot),
              compare_slots);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static void names_deinit(struct names *names)
{
    buffer_deinit(&names->slots);
    buffer_deinit(&names->leftover);
}

static enum error remove_leftovers(struct disk *disk, const struct names *names)
{
    enum error error = ERROR_OK;
    struct buffer path = {0};

    for (size_t at = 0; at < names->leftover.length && error == ERROR_OK;) {
        const char *name = (const char *)names->leftover.data + at;
        buffer_clear(&path);
        buffer_printf(&path, CHECKPOINT_DIRECTORY "/%s", name);
        buffer_u8(&path, 0);
        error = disk->operations->remove(disk, (const char *)path.data);
        at += strlen(name) + 1;
    }
    buffer_deinit(&path);
    return error;
}

enum error checkpoint_list(struct disk *disk, paxos_slot *slots, size_t capacity, size_t *count)
{
    struct names names;
    enum error error = read_names(disk, &names);

    if (error == ERROR_OK)
        error = remove_leftovers(disk, &names);
    *count = names.slots.length / sizeof *slots;
    if (*count > capacity)
        *count = capacity;
    if (*count > 0)
        memcpy(slots, names.slots.data, *count * sizeof *slots);
    names_deinit(&names);
    return error;
}

static bool contains(const paxos_slot *slots, size_t count, paxos_slot slot)
{
    for (size_t i = 0; i < count; i++) {
        if (slots[i] == slot)
            return true;
    }
    return false;
}

static paxos_slot highest(const paxos_slot *slots, size_t count)
{
    paxos_slot found = 0;

    for (size_t i = 0; i < count; i++) {
        if (slots[i] > found)
            found = slots[i];
    }
    return found;
}

enum error checkpoint_prune(struct disk *disk, const paxos_slot *kept, size_t count)
{
    char name[CHECKPOINT_NAME_MAX];
    struct names names;
    paxos_slot slot;
    bool removed = false;

    enum error error = read_names(disk, &names);
    for (size_t at = 0; at < names.slots.length && error == ERROR_OK; at += sizeof slot) {
        memcpy(&slot, names.slots.data + at, sizeof slot);
        if (contains(kept, count, slot))
            continue;
        checkpoint_name(name, slot, false);
        error = disk->operations->remove(disk, name);
        removed = true;
    }
    names_deinit(&names);
    if (error == ERROR_OK)
        error = checkpoint_remove_parts(disk, NULL, highest(kept, count));
    if (error == ERROR_OK && removed)
        error = disk->operations->sync_directory(disk, CHECKPOINT_DIRECTORY);
    return error;
}

// ---- Partly received checkpoints ---------------------------------------------------------------

struct stale_parts {
    const char *kept;    // name without the directory; may be NULL
    paxos_slot up_to;    // parts of higher slots stay
    struct buffer names; // NUL-terminated
};

static bool is_part(const char *name, paxos_slot *slot)
{
    const char *suffix = strrchr(name, '.');

    if (suffix == NULL || strcmp(suffix, ".part") != 0)
        return false;
    *slot = strtoull(name, NULL, 16);
    return true;
}

static void note_part(void *context, const char *name)
{
    struct stale_parts *stale = context;
    paxos_slot slot;

    if (is_part(name, &slot) && slot <= stale->up_to &&
        (stale->kept == NULL || strcmp(name, stale->kept) != 0))
        buffer_append(&stale->names, name, strlen(name) + 1);
}

enum error checkpoint_remove_parts(struct disk *disk, const char *kept, paxos_slot up_to)
{
    struct stale_parts stale = {.kept = kept, .up_to = up_to};
    char path[sizeof CHECKPOINT_DIRECTORY + 256];

    enum error error = disk->operations->list(disk, CHECKPOINT_DIRECTORY, note_part, &stale);
    if (error == ERROR_MISSING)
        error = ERROR_OK;
    for (size_t at = 0; at < stale.names.length && error == ERROR_OK;) {
        const char *name = (const char *)stale.names.data + at;
        snprintf(path, sizeof path, CHECKPOINT_DIRECTORY "/%s", name);
        error = disk->operations->remove(disk, path);
        if (error == ERROR_MISSING)
            error = ERROR_OK; // it was renamed to a checkpoint in the meantime
        at += strlen(name) + 1;
    }
    buffer_deinit(&stale.names);
    return error;
}
