// SPDX-License-Identifier: Apache-2.0
// Reads the owner of a journal from its oldest segment, for a directory whose identity file is
// lost.
#include <string.h>

#include "storage/durable/journal_format.h"

static void note_oldest(void *context, const char *name)
{
    uint64_t *oldest = context;
    uint64_t sequence;
    bool unfinished;

    if (journal_parse_name(name, &sequence, &unfinished) && !unfinished && sequence < *oldest)
        *oldest = sequence;
}

enum error journal_owner(struct disk *disk, struct identity *identity, struct failure *failure)
{
    uint8_t block[JOURNAL_HEADER_BYTES];
    char name[JOURNAL_NAME_MAX];
    uint64_t oldest = UINT64_MAX;
    struct disk_file *file;

    enum error error = disk->operations->list(disk, "journal", note_oldest, &oldest);
    if (error == ERROR_OK && oldest == UINT64_MAX)
        error = ERROR_MISSING;
    if (error != ERROR_OK)
        return failure_set(failure, error, "%s",
                           error == ERROR_MISSING ? "there is no journal"
                                                  : "the journal's directory cannot be read");
    journal_segment_name(name, oldest, "");
    error = disk->operations->open(disk, name, DISK_READ, &file);
    if (error != ERROR_OK)
        return failure_set(failure, error, "%s: cannot open it", name);
    error = disk->operations->read(file, 0, block, sizeof block);
    disk->operations->close(file);
    if (error != ERROR_OK)
        return failure_set(failure, error, "%s: cannot read its header", name);
    return journal_header_owner(block, identity, name, failure);
}
