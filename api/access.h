// SPDX-License-Identifier: Apache-2.0
// Whether who asks may: the column `needs` of the table of routes, on the way of a request from its head to the state.
//
// A refusal comes before the body is read and before the tree is looked at, so it does not tell what exists. What this node
// knows of users may be older than what others know: who shows a credential is refused only behind a read barrier, and then a small
// body has been read. Writes are decided once more when they are executed.
#pragma once

#include "api/request.h"

enum {
    ACCESS_BODY_MAX = 64 << 10
}; // read for whom this node does not know yet, or knows to have too little

// From the head alone. Errors: UNAUTHENTICATED, NO_AUTH, CORRUPT, STARTING.
enum error access_check(struct request *request, struct problem *problem);
// Whether the handler may run on what the head has decided. If not, access_admit comes first.
bool access_is_settled(const struct request *request);
// Looks the user up again and decides. Errors: as above, and RATE_LIMITED.
enum error access_admit(struct request *request, struct problem *problem);
// Whether this error is a refusal that newer rights could overturn, which other nodes may know of.
bool access_is_in_doubt(const struct request *request, enum error error);
// Whether it still holds in this view, which then reads for who asks. Errors: as above.
enum error access_renew(struct request *request, struct view *view, struct problem *problem);
// Who asks; NULL if nobody has found that out, or he has shown a wrong credential.
const struct principal *access_principal(const struct request *request);
// Whether the request may keep its session alive. A credential is of no use to another user, or to
// one whose token has ended.
bool access_may_keep_alive(struct request *request);

// For handlers.
enum level access_level(const struct request *request, const char *path, size_t length);
// Fills in a problem that says what he may there and what he would need, and returns its error: NO_AUTH, or UNAUTHENTICATED
// if he has shown no credential. The path is borrowed.
enum error access_refuse(const struct request *request, const char *path, size_t length,
                         enum level needed, struct problem *problem);
// Makes a refusal that execution has found as telling as those of this file; leaves all else.
void access_explain(struct request *request, struct problem *problem);
// Whether he has admin on /.
bool access_is_admin(const struct request *request);
