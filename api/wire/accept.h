// SPDX-License-Identifier: Apache-2.0
// Minimal content negotiation: each function checks whether the client prefers one alternative to
// the default.
#pragma once

#include <stdbool.h>

// Returns whether an Accept header (NULL allowed) gives application/octet-stream a greater weight
// than application/json (RFC 9110 section 12.5.1).
bool accept_prefers_bytes(const char *accept);
// Returns whether Accept prefers text/html to application/json.
bool accept_prefers_page(const char *accept);
// Returns whether Accept prefers application/x-ndjson to text/event-stream.
bool accept_prefers_lines(const char *accept);
// Returns whether Accept prefers text/event-stream to text/plain.
bool accept_prefers_events(const char *accept);
// Returns whether Accept prefers application/json to text/plain. For resources whose default is
// text.
bool accept_prefers_json(const char *accept);
// Returns whether an Accept-Encoding header (NULL allowed) gives gzip a greater weight than
// identity.
bool accept_prefers_gzip(const char *accept_encoding);
// Returns whether Accept prefers text/plain to application/octet-stream.
bool accept_prefers_text(const char *accept);
// Returns whether an Accept header (NULL allowed) names this type, and gives it no charset.
bool accept_names_without_charset(const char *accept, const char *type);
