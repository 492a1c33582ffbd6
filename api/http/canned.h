// SPDX-License-Identifier: Apache-2.0
// Complete HTTP replies as raw bytes, for use outside the HTTP library: for refused connections,
// and for senders that are too slow.
#pragma once

#include "api/request.h"

enum { CANNED_MAX = 1536 };

// Writes a complete problem reply with "Connection: close", and returns its length.
size_t canned_reply(struct service *service, enum error error, const char *detail,
                    char into[CANNED_MAX]);
// Like canned_reply, for a connection that the door refuses (edge/protocol.h). If `probes` is set
// (GET /livez above a limit), writes 200 instead, because a supervisor that is refused would kill
// the process.
size_t canned_refusal(struct service *service, bool probes, enum error error,
                      char into[CANNED_MAX]);
// The same for HTTP/2: SETTINGS, and a GOAWAY that accepts no stream and names the reason.
size_t canned_goaway(enum error error, char into[CANNED_MAX]);
