// SPDX-License-Identifier: Apache-2.0
// Quotas as ZooKeeper's clients see them. The quota of /a is the two znodes zookeeper_limits and
// zookeeper_stats in /zookeeper/quota/a. The state has no such znodes: reads compute them from the
// quotas, and changes become quota commands.
//
// A directory exists while a quota is at or below it. zkCli.sh also uses empty directories, before
// it creates a quota and after it deletes one. So each connection remembers its last one in
// `empty`, as the part of the path after /zookeeper/quota. That directory and its parents appear in
// no listing.
#pragma once

#include "zookeeper/identity.h"
#include "zookeeper/write.h"

// Like zk_read, for one path that zk_call_within_quotas accepts.
enum zk_error zk_quotas_read(struct view *view, const struct zk_identity *identity,
                             const struct buffer *empty, const struct zk_call *call,
                             struct buffer *body);
// Like zk_write, for a path that zk_call_below_quotas accepts. A change that needs no command
// writes none. Requires a client that may change quotas, and a view with all its earlier changes.
enum zk_error zk_quotas_write(struct view *view, const struct zk_writer *writer,
                              struct buffer *empty, const struct zk_call *call,
                              struct buffer *command, struct zk_written *written);
