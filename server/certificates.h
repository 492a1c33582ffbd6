// SPDX-License-Identifier: Apache-2.0
// Tracks when the node's certificates expire, for the log, the metrics and /v1/cluster.
//
// This module reads the files itself. The peer transport reads them only for a new connection,
// which may be months away, and its thread must not poll files.
#pragma once

#include "base/bytes.h"
#include "edge/expiry.h"
#include "server/options.h"

struct certificates;

// Reads the certificate files for the first time. `has_peers`: the node listens for other nodes.
// `options` is borrowed. An unusable file is not an error here: the part of the node that needs it
// reports it.
struct certificates *certificates_open(const struct options *options, bool has_peers);
// Rereads changed files, at most once a second, and logs expiry warnings. Thread: always the same
// one.
void certificates_refresh(struct certificates *certificates);
// Copies the expiry of each certificate into `expiries`. Thread: any.
void certificates_expiries(struct certificates *certificates,
                           struct tls_expiry expiries[CERTIFICATE_USES]);
// Appends the expiry gauges to `text`. Thread: any.
void certificates_metrics(struct certificates *certificates, struct buffer *text);
// NULL is allowed.
void certificates_close(struct certificates *certificates);
