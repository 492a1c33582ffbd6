// SPDX-License-Identifier: Apache-2.0
// Entity tags (RFC 9110 section 8.8). They use zxids instead of versions, because a version
// restarts when a znode is deleted and created again.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storage/command/command.h"

enum { ETAG_MAX = 72 };

// These write a tag with its quotes. In order: "<mzxid>", "<mzxid>.<pzxid>.<aversion>", "c<pzxid>".
void etag_raw(char into[ETAG_MAX], uint64_t mzxid);
void etag_node(char into[ETAG_MAX], const struct stat_fields *stat);
void etag_children(char into[ETAG_MAX], const struct stat_fields *stat);
// Writes "c<hash of the body>". The contract's pattern for tags allows no other letter.
void etag_body(char into[ETAG_MAX], const void *body, size_t length);

// etag_next reads the next member of a comma-separated list of entity tags. `opaque` is the text
// between the quotes. It returns false at the end of the list, or if the list is malformed. In the
// second case *at does not point to the terminating NUL.
struct etag_member {
    const char *opaque;
    size_t length;
    bool weak; // the tag has the prefix W/
};
bool etag_next(const char **at, struct etag_member *member);

// Returns whether the value of If-Match or If-None-Match is "*".
bool etag_is_star(const char *list);
// Returns whether an If-None-Match value ("*" or a list) matches `etag`, by weak comparison.
bool etag_list_has(const char *list, const char *etag);
// Returns the mzxid in a tag: its leading digits, which must end at a dot, a hyphen or the end of
// the tag. (Apache appends the content coding with a hyphen: "41-gzip".) Otherwise returns
// UINT64_MAX, which no znode has.
uint64_t etag_mzxid(const struct etag_member *member);
