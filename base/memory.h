// SPDX-License-Identifier: Apache-2.0
// Heap allocation that cannot fail. External sizes are checked before they get here, so a failure
// means that the machine is out of memory. The process then stops, and the next start rebuilds its
// state.
#pragma once

#include <stddef.h>

// All return memory that the caller frees with free(), never NULL.
void *memory_alloc(size_t size);
void *memory_zalloc(size_t size);
void *memory_alloc_huge(size_t size); // for megabytes that are all used: has fewer page faults
void *memory_realloc(void *block, size_t size);
void *memory_copy(const void *block, size_t size);
char *memory_string(const char *text);
char *memory_format(const char *format, ...) __attribute__((format(printf, 1, 2)));

// Ends the process after a failed allocation, also one of a library. By default it ends like a
// failed ASSERT, which suits a daemon's log.
_Noreturn void memory_exhausted(void);
// Makes memory_exhausted print this line instead, and exit with status 71. The text is borrowed.
void memory_explain_with(const char *sentence);
