// SPDX-License-Identifier: Apache-2.0
// Access control for HTTP requests: enforces the `needs` column of the route table.
//
// A request is refused by its head, before any znode is looked up, so a refusal does not reveal
// what exists. This node's copy of the users may be older than that of other nodes. A client that
// sends a credential is therefore refused only after a read barrier, by which time its body has
// been read. If that body may exceed ACCESS_BODY_MAX, the request is refused without a barrier.
// Writes are checked again when they are executed.
#pragma once

#include "api/request.h"

enum {
    ACCESS_BODY_MAX = 64 << 10
}; // The largest body that is read while the decision about its user is postponed.

// Checks access from the request head alone. If this node cannot decide yet, sets `postponed` and
// returns OK. Errors: UNAUTHENTICATED, NO_AUTH, CROSS_ORIGIN, RATE_LIMITED, CORRUPT.
enum error access_check(struct request *request, struct problem *problem);
// Returns whether the result of access_check is enough to run the handler. If not, call
// access_admit first.
bool access_is_settled(const struct request *request);
// Looks the user up again and checks access. Errors: as for access_check, and STARTING.
enum error access_admit(struct request *request, struct problem *problem);
// Returns whether `error` is a refusal that might be wrong, because other nodes may know of newer
// rights.
bool access_is_in_doubt(const struct request *request, enum error error);
// Checks that the request is still allowed in `view`, and makes the view apply the user's rights.
// Errors: UNAUTHENTICATED, NO_AUTH, CROSS_ORIGIN, CORRUPT.
enum error access_renew(struct request *request, struct view *view, struct problem *problem);
// Returns the request's user, or NULL if it has not been identified or the credential is wrong.
const struct principal *access_principal(const struct request *request);
// Returns whether the request may keep its session alive: its user must be valid, and the session
// must belong to that user (session_belongs).
bool access_may_keep_alive(struct request *request);

// Returns the user's level of access to `path`. For handlers.
enum level access_level(const struct request *request, const char *path, size_t length);
// Returns whether the user may read a child that view_children has visited. If so, `path` has the
// child's path. `parent` is not the root.
bool access_reads_child(const struct request *request, const char *parent, size_t parent_length,
                        const struct znode *child, struct buffer *path);
// Fills in a NO_AUTH problem that names the level that the user has on `path` and the level needed.
// An anonymous client gets UNAUTHENTICATED instead. Returns the error. `path` is borrowed.
enum error access_refuse(const struct request *request, const char *path, size_t length,
                         enum level needed, struct problem *problem);
// Adds the details of access_refuse to a refusal that came from executing a command. Leaves other
// problems unchanged.
void access_explain(struct request *request, struct problem *problem);
// Returns whether the user has admin on /.
bool access_is_admin(const struct request *request);
// Returns whether the credential is valid, but belongs to another user than Curlew-User names. A
// page sends that header, because another tab can replace its cookie at any time.
bool access_is_other_user(const struct request *request);
