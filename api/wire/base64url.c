// SPDX-License-Identifier: Apache-2.0
// GnuTLS has only the standard alphabet, so these functions translate its two other digits.
#include "api/wire/base64url.h"

#include <ctype.h>
#include <gnutls/gnutls.h>

#include "base/assert.h"

void base64url_encode(const struct buffer *bytes, struct buffer *into)
{
    gnutls_datum_t source = {.data = bytes->data, .size = (unsigned)bytes->length}, text = {0};

    ASSERT(gnutls_base64_encode2(&source, &text) == 0);
    for (unsigned i = 0; i < text.size && text.data[i] != '='; i++) {
        uint8_t byte = text.data[i];
        buffer_u8(into, byte == '+' ? '-' : byte == '/' ? '_' : byte);
    }
    gnutls_free(text.data);
}

bool base64url_decode(const char *text, size_t length, struct buffer *into)
{
    struct buffer padded = {0};
    gnutls_datum_t bytes = {0};
    bool valid = length % 4 != 1;

    if (length == 0)
        return true;
    for (size_t i = 0; i < length; i++) {
        uint8_t digit = (uint8_t)text[i];
        valid &= isalnum(digit) || digit == '-' || digit == '_';
        buffer_u8(&padded, digit == '-' ? '+' : digit == '_' ? '/' : digit);
    }
    while (padded.length % 4 != 0)
        buffer_u8(&padded, '=');
    gnutls_datum_t source = {.data = padded.data, .size = (unsigned)padded.length};
    valid = valid && gnutls_base64_decode2(&source, &bytes) == 0;
    if (valid)
        buffer_append(into, bytes.data, bytes.size);
    gnutls_free(bytes.data);
    buffer_deinit(&padded);
    return valid;
}
