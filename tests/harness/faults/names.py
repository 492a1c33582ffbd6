# SPDX-License-Identifier: Apache-2.0
"""Replaces the name servers of a process. A test decides which addresses a name has, and when a lookup ends."""
from harness.faults.unreadable import preloading

# In the directory $NAMES, the file NAME has the addresses, and lookups wait while NAME.held exists.
SHIM = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints, struct addrinfo **found)
{
    __typeof__(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
    const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    struct addrinfo **end = found;
    char path[4096], address[64];

    snprintf(path, sizeof path, "%s/lookups", getenv("NAMES"));
    FILE *file = fopen(path, "ae");
    fprintf(file, "%s\n", name);
    fclose(file);
    snprintf(path, sizeof path, "%s/%s.held", getenv("NAMES"), name);
    while (access(path, F_OK) == 0)
        usleep(10000);
    snprintf(path, sizeof path, "%s/%s", getenv("NAMES"), name);
    *found = NULL;
    if ((file = fopen(path, "re")) == NULL)
        return EAI_NONAME;
    while (fscanf(file, "%63s", address) == 1 && real(address, port, &numeric, end) == 0)
        end = &(*end)->ai_next;
    fclose(file);
    return *found != NULL ? 0 : EAI_AGAIN;
}
"""


def build(directory):
    """Compiles the library, and returns the environment that loads it."""
    return preloading(directory, SHIM)


class Names:
    """`environ` makes a process use these names. No other name exists."""

    def __init__(self, preloaded, directory):
        self.directory = directory
        directory.mkdir()
        (directory / 'lookups').touch()
        self.environ = {**preloaded, 'NAMES': str(directory)}

    def set(self, name, *addresses):
        """Without addresses, lookups of the name fail."""
        (self.directory / 'new').write_text(' '.join(addresses))
        (self.directory / 'new').replace(self.directory / name)

    def hold(self, *names):
        """Lookups of these names do not end until `release`."""
        for name in names:
            (self.directory / f'{name}.held').touch()

    def release(self):
        for file in self.directory.glob('*.held'):
            file.unlink()

    def lookups(self):
        """Returns the name of each lookup that has begun."""
        return (self.directory / 'lookups').read_text().split()
