# SPDX-License-Identifier: Apache-2.0
"""Simulates bad disk blocks: once a block is spoiled, a process that reads it gets EIO, as from a real disk."""
import os
import pathlib
import subprocess

from harness.needs import find, need

BLOCK = 4096

# $UNREADABLE names a file with one line per bad block: the file's inode and the block's offset.
SHIM = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_spoiled(int descriptor, long from, long to)
{
    struct stat status;
    long inode, at;
    int found = 0;
    FILE *places = fopen(getenv("UNREADABLE"), "re");
    if (places == NULL)
        return 0;
    if (fstat(descriptor, &status) != 0)
        status.st_ino = 0;
    while (!found && fscanf(places, "%ld %ld", &inode, &at) == 2)
        found = from < at + 4096 && to > at && inode == (long)status.st_ino;
    fclose(places);
    return found;
}

ssize_t pread64(int descriptor, void *into, size_t length, off_t offset)
{
    if (is_spoiled(descriptor, offset, offset + (long)length)) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_pread64, descriptor, into, length, offset);
}

ssize_t read(int descriptor, void *into, size_t length)
{
    off_t offset = lseek(descriptor, 0, SEEK_CUR);
    if (offset >= 0 && is_spoiled(descriptor, offset, offset + (long)length)) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_read, descriptor, into, length);
}

ssize_t copy_file_range(int from, off_t *from_at, int to, off_t *to_at, size_t length, unsigned flags)
{
    off_t offset = lseek(from, 0, SEEK_CUR);
    if (is_spoiled(from, offset, offset + (long)length)) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_copy_file_range, from, from_at, to, to_at, length, flags);
}

ssize_t pread(int descriptor, void *into, size_t length, off_t offset)
{
    return pread64(descriptor, into, length, offset);
}
"""


def preloading(directory, source):
    """Compiles the C `source`, and returns an environment in which its functions replace those of a process's
    libraries."""
    need('cc')
    library = pathlib.Path(directory) / 'preloaded.so'
    subprocess.run([find('cc'), '-x', 'c', '-shared', '-fPIC', '-O2', '-Wall', '-Werror', '-o', library, '-'], input=source.encode(), check=True)
    return {'LD_PRELOAD': str(library), 'ASAN_OPTIONS': 'verify_asan_link_order=0:' + os.environ.get('ASAN_OPTIONS', '')}


class BadPlaces:
    """Provides the environment for a process, and keeps the list of blocks that it cannot read."""

    def __init__(self, directory):
        self.preloading = preloading(directory, SHIM)
        self.places = pathlib.Path(directory) / 'unreadable'

    def environment(self):
        return {**self.preloading, 'UNREADABLE': str(self.places)}

    def spoil(self, path, offset):
        with open(self.places, 'a', encoding='utf-8') as file:
            file.write(f'{path.stat().st_ino} {offset // BLOCK * BLOCK}\n')

    def heal(self):
        self.places.unlink(missing_ok=True)
