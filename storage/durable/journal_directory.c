// SPDX-License-Identifier: Apache-2.0
// Lists the journal's segments, before any of them is opened.
#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/memory.h"
#include "storage/durable/journal_internal.h"

enum { MISSING_MAX = 1000 };

// The sequence numbers of the files in the directory.
struct listing {
    uint64_t *sequences;
    size_t count;
    uint64_t *unfinished; // of ".new" files
    size_t unfinished_count;
};

static void add_sequence(uint64_t **list, size_t *count, uint64_t sequence)
{
    *list = memory_realloc(*list, (*count + 1) * sizeof **list);
    (*list)[(*count)++] = sequence;
}

static void visit_name(void *context, const char *name)
{
    struct listing *listing = context;
    char quoted[LOG_QUOTED_MAX];
    uint64_t sequence;
    bool unfinished;

    if (!journal_parse_name(name, &sequence, &unfinished))
        log_write(LOG_WARNING, "unknown file in the journal's directory is ignored", "file=%s",
                  log_quote(quoted, name));
    else if (unfinished)
        add_sequence(&listing->unfinished, &listing->unfinished_count, sequence);
    else
        add_sequence(&listing->sequences, &listing->count, sequence);
}

static int compare_sequences(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

static enum error remove_unfinished(struct disk *disk, const struct listing *listing)
{
    enum error error = ERROR_OK;

    for (size_t i = 0; i < listing->unfinished_count && error == ERROR_OK; i++) {
        char name[JOURNAL_NAME_MAX];
        journal_segment_name(name, listing->unfinished[i], ".new");
        error = disk->operations->remove(disk, name);
    }
    return error;
}

// Segments that are missing in between also get table entries, because recovery may not need their
// contents.
static enum error fill_table(struct journal *journal, const struct listing *listing,
                             struct failure *failure)
{
    uint64_t next = listing->count > 0 ? listing->sequences[0] : 0;

    for (size_t i = 0; i < listing->count; i++) {
        uint64_t sequence = listing->sequences[i];
        if (sequence - next > MISSING_MAX)
            return failure_set(
                failure, ERROR_CORRUPT,
                "the directory \"journal\": more than %d segments are missing before "
                "%016" PRIx64,
                MISSING_MAX, sequence);
        while (next <= sequence)
            journal_table_add(journal, next++);
    }
    return ERROR_OK;
}

static enum error make_first_segment(struct journal *journal)
{
    enum error error =
        journal_segment_make(journal->disk, &journal->identity, 1, journal->segment_bytes);

    if (error == ERROR_OK)
        journal_table_add(journal, 1);
    return error;
}

static enum error list_segments(struct journal *journal, struct listing *listing,
                                struct failure *failure)
{
    struct disk *disk = journal->disk;
    enum error error = disk->operations->make_directory(disk, "journal");

    if (error == ERROR_OK)
        error = disk->operations->list(disk, "journal", visit_name, listing);
    if (error == ERROR_OK)
        error = remove_unfinished(disk, listing);
    if (error == ERROR_OK)
        error = disk->operations->sync_directory(disk, "journal");
    if (error == ERROR_OK && listing->count == 0 && journal->identity.journal_made)
        return failure_set(failure, ERROR_CORRUPT,
                           "the directory \"journal\" is empty, but this node has had a journal");
    if (error == ERROR_OK && listing->count == 0)
        error = make_first_segment(journal);
    if (error != ERROR_OK)
        return failure_set(failure, error, "the directory \"journal\": %s",
                           error_entry(error)->title);
    if (listing->count > 0)
        qsort(listing->sequences, listing->count, sizeof *listing->sequences, compare_sequences);
    return fill_table(journal, listing, failure);
}

enum error journal_list(struct journal *journal, struct failure *failure)
{
    struct listing listing = {0};
    enum error error = list_segments(journal, &listing, failure);

    free(listing.sequences);
    free(listing.unfinished);
    return error;
}
