// SPDX-License-Identifier: Apache-2.0
// A failed allocation ends the process: memory.h explains why.
#include "base/memory.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/assert.h"

static const char *last_words;

void memory_explain_with(const char *sentence)
{
    last_words = sentence;
}

_Noreturn void memory_exhausted(void)
{
    if (last_words == NULL)
        assert_failed("enough memory", __FILE__, __LINE__, __func__);
    fputs(last_words, stderr);
    _exit(EX_OSERR);
}

void *memory_alloc(size_t size)
{
    void *block = malloc(size > 0 ? size : 1);

    if (block == NULL)
        memory_exhausted();
    return block;
}

void *memory_zalloc(size_t size)
{
    void *block = calloc(1, size > 0 ? size : 1);

    if (block == NULL)
        memory_exhausted();
    return block;
}

void *memory_alloc_huge(size_t size)
{
    enum { HUGE_PAGE_BYTES = 2 << 20 };
    void *block;

    if (size < HUGE_PAGE_BYTES)
        return memory_alloc(size);
    if (posix_memalign(&block, HUGE_PAGE_BYTES, size) != 0)
        memory_exhausted();
    madvise(block, size, MADV_HUGEPAGE);
    return block;
}

void *memory_realloc(void *block, size_t size)
{
    void *larger = realloc(block, size > 0 ? size : 1);

    if (larger == NULL)
        memory_exhausted();
    return larger;
}

void *memory_copy(const void *block, size_t size)
{
    void *copy = memory_alloc(size);

    if (size > 0)
        memcpy(copy, block, size);
    return copy;
}

char *memory_string(const char *text)
{
    return memory_copy(text, strlen(text) + 1);
}

char *memory_format(const char *format, ...)
{
    va_list arguments;
    char *text;

    va_start(arguments, format);
    int length = vasprintf(&text, format, arguments);
    va_end(arguments);
    if (length < 0)
        memory_exhausted();
    return text;
}
