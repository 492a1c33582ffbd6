// SPDX-License-Identifier: Apache-2.0
// Who a client is, and what he may read. What he may change is decided when it is executed.
//
// ZooKeeper's clients say who they are behind the beginning of their session, if at all: `addauth digest NAME:TOKEN`. On a closed
// node one who has not said it is the user `anonymous`, if there is one, and else a guest, who has a session and nothing more.
#pragma once

#include "storage/state/access.h"
#include "zookeeper/service.h"

struct zk_identity {
    struct principal principal;
    uint64_t root_generation; // of the root token that was shown
    bool closed;              // the node needs a token of this client
    struct buffer digests;    // as in struct who, of all credentials that are no tokens
};

void zk_identity_deinit(struct zk_identity *identity);
// Who has shown nothing. Errors: CORRUPT, IO.
enum error zk_identity_begin(struct zk_identity *identity, struct view *view);
// A credential "NAME:TOKEN" was shown. The name for a root token is `root` or `super`.
// One that is none of this cluster's is a password for access lists, and its digest one more
// thing that he has shown. Errors: ACCESS_FULL, when he has shown too many; CORRUPT, IO.
enum error zk_identity_show(struct zk_identity *identity, const struct zk_service *service,
                            struct view *view, const char *credential, size_t length);
// Users or tokens have changed. Errors: UNAUTHENTICATED, when his token is gone; CORRUPT, IO.
enum error zk_identity_renew(struct zk_identity *identity, struct view *view);
// Whether he has shown a root token that was replaced since.
bool zk_identity_is_over(const struct zk_identity *identity, const struct zk_service *service);
bool zk_identity_reads(const struct zk_identity *identity, const char *path, size_t length);
bool zk_identity_is_guest(const struct zk_identity *identity);
