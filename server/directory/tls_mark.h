// SPDX-License-Identifier: Apache-2.0
// A node with a cluster key leaves a file in its data directory, so that it does not start without
// TLS if its settings are lost. Only the operator deletes the file. Older releases ignore it.
#pragma once

#include "server/config/options.h"
#include "storage/durable/disk.h"

#define TLS_MARK_FILE "needs-tls"

bool tls_mark_is_in(const char *directory);
// Fails if the data directory has the file, and the options have neither a cluster key nor
// certificates for both ports. Changes nothing. Errors: FOREIGN, with a message.
enum error tls_mark_check(const struct options *options, struct failure *failure);
// Durably creates the file in `directory`, which `disk` has locked. A failure is only logged,
// because a node with a full disk must start.
void tls_mark_set(struct disk *disk, const char *directory);
