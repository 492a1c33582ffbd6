// SPDX-License-Identifier: Apache-2.0
// Verifies the checksums of a backup while it arrives, so that it needs no file. It does not read
// the rows, so it works for every format of the state, and needs no database.
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct backup_check;

struct backup_check *backup_check_new(void);
// Takes the next bytes. Returns false if they cannot be part of a backup.
bool backup_check_take(struct backup_check *check, const void *data, size_t length);
// Returns whether the bytes so far are a whole backup. Of a file format that only a later release
// knows, it checks just the first bytes.
bool backup_check_is_whole(const struct backup_check *check);
void backup_check_free(struct backup_check *check);
