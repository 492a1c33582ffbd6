// SPDX-License-Identifier: Apache-2.0
// A cursor is a version byte, then the key at which the previous page ended, such as a name or
// path. It is encoded as base64url without padding (RFC 4648 section 5).
#include "api/resources/cursor.h"

#include "api/wire/base64url.h"

enum { CURSOR_VERSION = 1 };

void cursor_encode(struct buffer *into, const void *last, size_t length)
{
    struct buffer bytes = {0};

    buffer_u8(&bytes, CURSOR_VERSION);
    buffer_append(&bytes, last, length);
    base64url_encode(&bytes, into);
    buffer_deinit(&bytes);
}

bool cursor_decode(struct buffer *into, const char *text, size_t length)
{
    struct buffer bytes = {0};
    bool valid = base64url_decode(text, length, &bytes) && bytes.length > 0 &&
                 bytes.data[0] == CURSOR_VERSION;

    if (valid)
        buffer_append(into, bytes.data + 1, bytes.length - 1);
    buffer_deinit(&bytes);
    return valid;
}
