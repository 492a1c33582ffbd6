// SPDX-License-Identifier: Apache-2.0
// A client whose certificate or login belongs to no user is not refused. It gets the grants of the
// login user or of `anonymous`, or the rights of an open node. These functions warn of a change to
// a user after which such a client may do more than before. They use the options of this node.
#pragma once

#include "api/read.h"

// Calls `answer` with a view that has all acknowledged changes. If neither certificates nor logins
// identify clients, it calls `answer` immediately, and the view is NULL.
void wider_rights_read(struct request *request, read_answer answer);
// Sets Curlew-Wider-Rights if `op`, which puts or deletes a user, needs the warning. `view` is that
// of wider_rights_read. Errors: CORRUPT.
enum error wider_rights_check(struct request *request, struct view *view, const struct op *op,
                              struct problem *problem);
// Call it after the operation has succeeded. Logs the warning, and returns it as static text.
// Returns NULL if there is none.
const char *wider_rights_report(const struct request *request);
