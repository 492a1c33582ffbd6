// SPDX-License-Identifier: Apache-2.0
// Complete HTTP replies as raw bytes, for use outside the HTTP library: for refused connections,
// and for senders that are too slow.
#pragma once

#include "api/request.h"

enum { CANNED_MAX = 1536 };

// Writes a complete problem reply with "Connection: close", and returns its length.
size_t canned_reply(struct service *service, enum error error, const char *detail,
                    char into[CANNED_MAX]);
// Like canned_reply, for a connection that is refused (edge/protocol.h); the length may be 0. Above
// a limit, GET /livez gets 200 instead, because a supervisor that is refused would kill the
// process.
size_t canned_refusal(struct service *service, int first_line, enum error error,
                      char into[CANNED_MAX]);
