// SPDX-License-Identifier: Apache-2.0
// A cursor marks where the next page of a list begins. It is opaque to clients, so its format may
// change.
#pragma once

#include <stdbool.h>

#include "base/bytes.h"

// Appends the cursor for the page after the key `last`, such as a name or path, as base64url.
void cursor_encode(struct buffer *into, const void *last, size_t length);
// Decodes a cursor and appends its `last`. Returns false if `text` is not a valid cursor.
bool cursor_decode(struct buffer *into, const char *text, size_t length);
