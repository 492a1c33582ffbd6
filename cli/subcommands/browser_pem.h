// SPDX-License-Identifier: Apache-2.0
// What `curlew browser-pem` shares with `curlew new-cluster`.
#pragma once

#include "base/bytes.h"
#include "base/files/small_file.h"
#include "base/host_port.h"
#include "cli/text/notify.h"

// Parses an argument that must be a name or an address, without a port. Reports a failure.
enum status browser_pem_take_host(const char *text, struct host_port *host);
// Appends the authority for browsers to `pem`. It is valid for the hosts in the cluster key `file`,
// and for the arguments in `more`, which end with NULL. Reports a failure.
enum status browser_pem_make(const struct small_file *file, char *const *more, struct buffer *pem);
