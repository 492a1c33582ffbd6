// SPDX-License-Identifier: Apache-2.0
// A client whose certificate or login belongs to no user is not refused. It gets the grants of the
// login user or of `anonymous`, or the rights of an open node. These functions refuse a change to
// a user after which such a client may do more than before. They use the options of this node.
#pragma once

#include "api/read.h"

// Calls `answer` with a view that has all acknowledged changes. With ?widen, or if neither
// certificates nor logins identify clients, it calls `answer` immediately, and the view is NULL.
void wider_rights_read(struct request *request, read_answer answer);
// Checks `op`, which puts or deletes a user. `view` is that of wider_rights_read. Errors:
// WIDER_RIGHTS, CORRUPT.
enum error wider_rights_check(struct request *request, struct view *view, const struct op *op,
                              struct problem *problem);
