// SPDX-License-Identifier: Apache-2.0
// The node's TLS contexts, for clients and for peers. Tracks when their certificates expire, for
// the log, the metrics and /v1/cluster.
#pragma once

#include "base/bytes.h"
#include "base/host_port.h"
#include "edge/expiry.h"
#include "server/config/options.h"

struct certificates;

// Reads the files. From then on, the thread of `loader` replaces them, renews a certificate from
// the cluster key, and logs expiry warnings. `self` is the address for other nodes; port 0: there
// is none. `options` is borrowed. Errors: those of tls_context_open. Ownership: certificates_close
// after loader_stop, even after an error.
enum error certificates_open(const struct options *options, const struct host_port *self,
                             struct loader *loader, struct certificates **certificates,
                             struct failure *failure);
// Returns NULL if the node has no certificate for this use.
struct tls_context *certificates_tls(const struct certificates *certificates,
                                     enum certificate_use use);
// Copies the expiry of each certificate into `expiries`. Thread: any.
void certificates_expiries(struct certificates *certificates,
                           struct tls_expiry expiries[CERTIFICATE_USES]);
// Appends the expiry gauges to `text`. Thread: any.
void certificates_metrics(struct certificates *certificates, struct buffer *text);
// NULL is allowed.
void certificates_close(struct certificates *certificates);
