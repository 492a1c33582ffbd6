// SPDX-License-Identifier: Apache-2.0
// A node leaves a file in its data directory for each protection that it has had, so that lost
// settings do not open its data.
#pragma once

#include "server/config/options.h"
#include "storage/durable/disk.h"

#define MARK_TLS    "needs-tls"    // it does not start without TLS. Only the operator deletes it
#define MARK_TOKENS "needs-tokens" // it is closed by default. --access open deletes it

bool mark_is_in(const char *directory, const char *mark);
// Durably creates the file in `directory`, which `disk` has locked. A failure is only logged,
// because a node with a full disk must start.
void mark_set(struct disk *disk, const char *directory, const char *mark);
// Sets and deletes the files for a node that starts with these options.
void marks_follow(struct disk *disk, const struct options *options, bool closed);
// Fails if the data directory has MARK_TLS, and the options have neither a cluster key nor
// certificates for both ports. Changes nothing. Errors: FOREIGN, with a message.
enum error marks_require_tls(const struct options *options, struct failure *failure);
