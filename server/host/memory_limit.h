// SPDX-License-Identifier: Apache-2.0
// Finds how much memory this process may use: the minimum of the machine's memory, its cgroup
// limits (version 1 or 2) and RLIMIT_AS. Some defaults are derived from it.
#pragma once

#include <stdbool.h>
#include <stdint.h>

// Returns the limit in bytes, or UINT64_MAX if none is known. A limit that cannot be read is
// ignored. `root` is "" except in tests, which put their own files below it. `address_space` is
// RLIMIT_AS.
uint64_t memory_limit(const char *root, uint64_t address_space);
// Returns the limit of the cgroups alone. Without one, the result is above 2^62.
uint64_t memory_group_limit(const char *root);
// Returns how many processes the kernel has killed for lack of memory since the machine's boot, in
// all cgroups. Returns UINT64_MAX if that is unknown.
uint64_t memory_kernel_kills(const char *root);
// Returns the resident memory of the process that is not backed by a file, or 0 if it is unknown.
uint64_t memory_own(const char *root);
// Returns how much memory the process could take at this moment, beside all other processes of its
// machine and its cgroups, and without swap. Returns 0 if that is unknown, or if mapped pages count
// before they are used (vm.overcommit_memory=2, RLIMIT_DATA).
uint64_t memory_available(const char *root);
// Returns how much more memory this process may use, including swap. `tmpfs_bytes` is the size of
// its files in a tmpfs, which count as its memory. The process itself counts with at least what it
// needs to start again.
uint64_t memory_left(const char *root, uint64_t tmpfs_bytes);
// Returns the default of --max-bodies-bytes: an eighth of `limit`, at least 4 MiB and at most
// 1 GiB. Each write is copied several times on its way to the disk and the peers, and the database
// needs space in the page cache.
uint64_t memory_for_bodies(uint64_t limit);
// Returns the default of --max-connections: as many as fit in a quarter of `limit`, at most 10,000.
// `tls`: any connection may use TLS, which takes 50 % more memory.
uint64_t memory_for_connections(uint64_t limit, bool tls);
