// SPDX-License-Identifier: Apache-2.0
// A library that walks.py preloads into a program built with -finstrument-functions. It counts the
// calls of each function in the file $WALKS/PID, at the index of the function's address.
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <unistd.h>

enum { CODE_BYTES = 4 << 20, PAGE_BYTES = 4096 };

static atomic_uint *calls;
static uintptr_t program_start;

__attribute__((constructor)) static void open_counts(void)
{
    char name[4096];

    snprintf(name, sizeof name, "%s/%d", getenv("WALKS"), (int)getpid());
    int fd = open(name, O_RDWR | O_CREAT, 0600);
    if (fd < 0 || ftruncate(fd, CODE_BYTES * sizeof *calls) != 0)
        abort();
    calls = mmap(NULL, CODE_BYTES * sizeof *calls, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (calls == MAP_FAILED)
        abort();
    close(fd);
    program_start = getauxval(AT_PHDR) / PAGE_BYTES * PAGE_BYTES;
}

// The compiler dictates the name of the symbol.
void count_call(void *function, void *caller) __asm__("__cyg_profile_func_enter");

void count_call(void *function, void *caller)
{
    uintptr_t address = (uintptr_t)function - program_start;

    (void)caller;
    if (address < CODE_BYTES)
        atomic_fetch_add(&calls[address], 1);
}
