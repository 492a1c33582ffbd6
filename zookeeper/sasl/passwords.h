// SPDX-License-Identifier: Apache-2.0
// The file of --sasl-passwords: lines of NAME:PASSWORD, split at the first colon. Blank lines and
// lines that begin with # are skipped. No message contains any part of a line. Thread: any.
#pragma once

#include <stdint.h>

#include "base/credentials/loader.h"

struct passwords;

struct passwords *passwords_new(void);
// Replaces all passwords with those of the file. After an error the old ones stay. Errors: IO, with
// a message.
enum error passwords_take(struct passwords *passwords, const struct small_file *file,
                          struct failure *failure);
// Returns how many files were taken.
uint64_t passwords_generation(const struct passwords *passwords);
// Returns a copy of the name's password, or NULL. Ownership: passwords_forget.
char *passwords_find(struct passwords *passwords, const char *name);
// Overwrites and frees a copy. NULL is allowed.
void passwords_forget(char *password);
// NULL is allowed.
void passwords_free(struct passwords *passwords);
