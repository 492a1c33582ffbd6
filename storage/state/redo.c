// SPDX-License-Identifier: Apache-2.0
// Execution is deterministic, so each attempt runs the same commands in the same order.
#include "storage/state/redo.h"

void redo_keep_entry(struct redo *redo, const struct entry *entry)
{
    buffer_append(&redo->entries, entry, sizeof *entry);
    if (entry->value != NULL)
        redo->entry_bytes += blob_ref(entry->value)->length;
}

size_t redo_entry_count(const struct redo *redo)
{
    return redo->entries.length / sizeof(struct entry);
}

const struct entry *redo_entry(const struct redo *redo, size_t index)
{
    return (const struct entry *)(const void *)redo->entries.data + index;
}

const struct failed_run *redo_next_run(struct redo *redo)
{
    const struct failed_run *failures = (const void *)redo->failures.data;

    redo->runs++;
    if (redo->passed == redo->failures.length / sizeof *failures ||
        failures[redo->passed].number != redo->runs)
        return NULL;
    return &failures[redo->passed++];
}

void redo_note_failure(struct redo *redo, struct failed_run failure)
{
    failure.number = redo->runs;
    buffer_append(&redo->failures, &failure, sizeof failure);
    redo->passed = 0;
    redo->runs = 0;
}

void redo_clear(struct redo *redo)
{
    for (size_t i = 0; i < redo_entry_count(redo); i++)
        blob_unref(redo_entry(redo, i)->value);
    buffer_clear(&redo->entries);
    buffer_clear(&redo->failures);
    *redo = (struct redo){.entries = redo->entries, .failures = redo->failures};
}

void redo_deinit(struct redo *redo)
{
    redo_clear(redo);
    buffer_deinit(&redo->entries);
    buffer_deinit(&redo->failures);
}
