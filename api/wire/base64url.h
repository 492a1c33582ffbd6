// SPDX-License-Identifier: Apache-2.0
// Base64 for URLs, without padding (RFC 4648, section 5).
#pragma once

#include "base/bytes.h"

// Both append to `into`.
void base64url_encode(const struct buffer *bytes, struct buffer *into);
// Returns false for any other text.
[[nodiscard]] bool base64url_decode(const char *text, size_t length, struct buffer *into);
