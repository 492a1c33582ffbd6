// SPDX-License-Identifier: Apache-2.0
// The tag is the first four bytes of the cluster's ID, in hexadecimal.
#include "api/wire/event_id.h"

#include <stdlib.h>
#include <string.h>

#include "api/wire/decimal.h"

enum { TAG_DIGITS = 8, ZXID_DIGITS_MAX = 16 };

uint32_t event_id_tag(const uint8_t cluster[16])
{
    return (uint32_t)cluster[0] << 24 | (uint32_t)cluster[1] << 16 | (uint32_t)cluster[2] << 8 |
           cluster[3];
}

void event_id_write(char into[EVENT_ID_MAX], uint32_t tag, uint64_t zxid)
{
    for (int i = 0; i < 8; i++)
        into[i] = "0123456789abcdef"[tag >> (28 - 4 * i) & 15];
    into[8] = '.';
    *decimal_put(into + 9, zxid) = '\0';
}

bool event_id_parse(const char *text, struct event_id *id)
{
    struct event_id parsed = {0};

    if (strspn(text, "0123456789abcdef") == TAG_DIGITS && text[TAG_DIGITS] == '.') {
        parsed.has_tag = true;
        parsed.tag = (uint32_t)strtoul(text, NULL, 16);
        text += TAG_DIGITS + 1;
    }
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > ZXID_DIGITS_MAX || text[digits] != '\0')
        return false;
    parsed.zxid = strtoull(text, NULL, 10);
    if (parsed.zxid >> 53 != 0)
        return false;
    *id = parsed;
    return true;
}
