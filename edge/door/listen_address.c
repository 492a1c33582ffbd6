// SPDX-License-Identifier: Apache-2.0
// The port follows the last colon.
#include "edge/door/listen_address.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_port(const char *text)
{
    size_t digits = strspn(text, "0123456789");

    return digits > 0 && digits <= 5 && text[digits] == '\0' &&
           strtoul(text, NULL, 10) <= UINT16_MAX;
}

bool listen_address_parse(const char *text, struct listen_address *address)
{
    const char *colon = strrchr(text, ':');
    size_t length = colon != NULL ? (size_t)(colon - text) : 0;

    if (colon == NULL || length > LISTEN_HOST_MAX || !is_port(colon + 1))
        return false;
    bool bracketed = length > 2 && text[0] == '[' && text[length - 1] == ']';
    if (!bracketed && memchr(text, ':', length) != NULL)
        return false;
    bool all = length == 1 && text[0] == '*';
    snprintf(address->host, sizeof address->host, "%.*s",
             (int)(bracketed ? length - 2 : length - all), bracketed ? text + 1 : text);
    address->port = colon + 1;
    return true;
}
