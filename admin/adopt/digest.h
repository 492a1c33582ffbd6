// SPDX-License-Identifier: Apache-2.0
// ZooKeeper's digest of a tree, which 3.6 and later write into every log record. It is the sum of
// one CRC-32 for each znode that is not below /zookeeper, and covers path, value and stat.
#pragma once

#include "base/jute.h"
#include "storage/state/adopt.h"

// A digest as recorded in a snapshot or log.
struct stated_digest {
    bool known;
    uint64_t value;
};
// Reads a digest's version and value.
struct stated_digest digest_read(struct reader *reader);

// ZooKeeper encodes paths in the default charset of its JVM, which no file records. So every digest
// is computed for UTF-8, ISO-8859-1 and ASCII.
enum { CHARSETS = 3 };

// The CRC-32 of a znode's path and value, for each charset.
struct checksums {
    uint32_t in[CHARSETS];
};
struct checksums digest_checksums(struct jute_bytes path, struct jute_bytes value);

struct digest {
    uint64_t in[CHARSETS];
};
// Adds a znode (`times` is 1) or subtracts it (-1).
void digest_add(struct digest *digest, struct checksums start, const struct adopted_fields *fields,
                int times);
bool digest_is(const struct digest *digest, uint64_t value);

// Returns whether `path` is below /zookeeper, which the digest omits.
bool digest_omits(struct jute_bytes path);
// Sets the kind, the owner and the time to live from ZooKeeper's ephemeralOwner.
void digest_read_owner(uint64_t owner, uint64_t container_ms, struct adopted_fields *fields);
