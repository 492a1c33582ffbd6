// SPDX-License-Identifier: Apache-2.0
// A client's authentication, and what it may read. Permission for a change is checked when the
// change is executed.
//
// ZooKeeper's clients authenticate after their session has begun, if at all: `addauth digest
// NAME:TOKEN`. Until then, a client of a closed node is the user `anonymous`, if that exists.
// Otherwise it is an anonymous client (REQUESTER_ANONYMOUS), which has a session and no rights.
#pragma once

#include "storage/state/access.h"
#include "zookeeper/service.h"

struct zk_identity {
    struct principal principal;
    uint64_t root_generation; // of the root token that the client presented
    bool closed;              // the node requires a token from this client
    struct buffer digests;    // as in struct requester, for all credentials that are not tokens
};

void zk_identity_deinit(struct zk_identity *identity);
// Sets the identity of a client that has presented no token. Errors: CORRUPT, IO.
enum error zk_identity_begin(struct zk_identity *identity, struct view *view);
// Handles a credential "NAME:TOKEN". The name for a root token is `root` or `super`. A token with
// the wrong name is ignored. A credential that is not a token of this cluster is a password for
// access lists, and its digest is added to the identity. Errors: ACCESS_FULL if there are too many
// digests, or the name is too long or contains a NUL; INTERNAL, CORRUPT, IO.
enum error zk_identity_authenticate(struct zk_identity *identity, const struct zk_service *service,
                                    struct view *view, const char *credential, size_t length);
// Reloads the identity after users or tokens have changed. Errors: UNAUTHENTICATED if the client's
// token is gone; CORRUPT, IO.
enum error zk_identity_renew(struct zk_identity *identity, struct view *view);
// Returns whether the client authenticated as root before the operator's root token changed.
bool zk_identity_is_outdated(const struct zk_identity *identity, const struct zk_service *service);
bool zk_identity_reads(const struct zk_identity *identity, const char *path, size_t length);
bool zk_identity_is_anonymous(const struct zk_identity *identity);
