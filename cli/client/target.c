// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/client/target.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

static void add_encoded(struct buffer *target, const char *text, size_t length, const char *allowed)
{
    for (size_t i = 0; i < length; i++) {
        unsigned char byte = (unsigned char)text[i];
        if (byte < 0x80 && (isalnum(byte) || strchr(allowed, byte) != NULL))
            buffer_u8(target, byte);
        else
            buffer_printf(target, "%%%02X", byte);
    }
}

void target_path(struct buffer *target, const char *resource, const char *path)
{
    size_t length = strlen(path);

    while (length > 0 && path[length - 1] == '/')
        length--;
    buffer_clear(target);
    buffer_text(target, resource);
    if (length > 0 && path[0] != '/')
        buffer_u8(target, '/');
    add_encoded(target, path, length, "/-._~:@=,");
}

void target_value(struct buffer *target, const char *text)
{
    add_encoded(target, text, strlen(text), "-._~/:");
}

void target_duration(struct buffer *target, const char *name, int64_t ms)
{
    if (ms <= 999999999)
        buffer_printf(target, "%s=%" PRId64 "ms", name, ms);
    else
        buffer_printf(target, "%s=%" PRId64 "s", name, (ms + 999) / 1000);
}

const char *target_text(struct buffer *target)
{
    *buffer_reserve(target, 1) = '\0';
    return (const char *)target->data;
}
