// SPDX-License-Identifier: Apache-2.0
// The data that all workers share. Private to zookeeper/.
#pragma once

#include <stdatomic.h>

#include "base/metrics.h"
#include "edge/backend.h"
#include "edge/clients/refusal_log.h"
#include "edge/frontend.h"
#include "storage/view/live.h"
#include "zookeeper/refusals.h"
#include "zookeeper/sasl/login.h"
#include "zookeeper/settings.h"

enum zk_login_count {
    ZK_LOGINS_ACCEPTED,
    ZK_LOGINS_REFUSED,
    ZK_LOGINS_UNAVAILABLE,
    ZK_LOGIN_COUNTS
};

struct zk_service {
    struct zookeeper_settings settings;
    struct backend backend;
    struct frontend *frontend;
    _Atomic(struct live *) live;      // NULL: not open yet
    atomic_uint_fast64_t answered;    // the results of all changes up to this zxid were delivered
    atomic_uint_fast64_t access_zxid; // of the latest change of users or tokens
    atomic_size_t connections;
    atomic_size_t watches;
    struct admission *anonymous_clients; // owned; limits the anonymous clients of a closed node
    struct counter received;             // requests
    struct counter sent;                 // replies and events
    struct counter logins[LOGIN_MECHANISMS][ZK_LOGIN_COUNTS];
    struct refusal_log refusals[ZK_REFUSALS];
    // See struct client_figures.
    atomic_size_t waiting; // submissions in flight
    atomic_size_t syncs;
    struct counter received_bytes, rejected, dropped, resumed;
    struct summary latency_us;
};
