// SPDX-License-Identifier: Apache-2.0
// Reports the requests of ZooKeeper's clients to the audit log.
#pragma once

#include "zookeeper/client.h"

// Records a submitted change, after its result has arrived or was lost.
void zk_audit_change(const struct zk_client *client, const struct zk_pending *pending);
// Records a request that was refused with NO_AUTH without being submitted, such as a read.
void zk_audit_refusal(const struct zk_client *client, const struct zk_call *call);
