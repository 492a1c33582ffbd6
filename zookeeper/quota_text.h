// SPDX-License-Identifier: Apache-2.0
// Formats and parses the values of zookeeper_limits and zookeeper_stats. Pure.
//
// ZooKeeper has a soft and a hard limit for each measure, and Curlew has one. The text shows that
// limit in both fields, and a change of either field changes it.
#pragma once

#include "base/jute.h"
#include "storage/state/quota.h"

void zk_quota_put_limits(struct buffer *into, const struct quota_op *limits);
void zk_quota_put_usage(struct buffer *into, const struct quota *quota);
// Updates `limits` from the text. Returns false, and changes nothing, if the text is not valid.
bool zk_quota_take_limits(struct jute_bytes text, struct quota_op *limits);
