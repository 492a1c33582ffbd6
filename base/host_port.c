// SPDX-License-Identifier: Apache-2.0
// An IPv6 address contains colons, so it is written in brackets.
#include "base/host_port.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { DIGITS_MAX = 5, NUMBER_MAX = 65535 };

uint16_t host_port_number(const char *text, size_t length)
{
    unsigned long value = 0;

    if (length == 0 || length > DIGITS_MAX)
        return 0;
    for (size_t i = 0; i < length; i++) {
        if (text[i] < '0' || text[i] > '9')
            return 0;
        value = value * 10 + (unsigned long)(text[i] - '0');
    }
    return value <= NUMBER_MAX ? (uint16_t)value : 0;
}

static bool host_is_plausible(const char *host, size_t length)
{
    if (length == 0 || length >= HOST_MAX)
        return false;
    for (size_t i = 0; i < length; i++) {
        if (host[i] <= ' ' || host[i] >= 127 || strchr("/@?#[]\"", host[i]) != NULL)
            return false;
    }
    return true;
}

// Returns the start of the port, after the last colon outside brackets, or NULL if there is none.
static const char *find_port(const char *text, const char *end)
{
    const char *colon = memrchr(text, ':', (size_t)(end - text));

    if (colon == NULL || (text[0] == '[' && memchr(colon, ']', (size_t)(end - colon)) != NULL))
        return NULL;
    return colon + 1;
}

bool host_port_parse(const char *text, size_t length, uint16_t port, struct host_port *into)
{
    const char *end = text + length;
    const char *digits = length > 0 ? find_port(text, end) : NULL;
    const char *host_end = digits != NULL ? digits - 1 : end;
    bool brackets = length > 0 && text[0] == '[' && host_end > text + 1 && host_end[-1] == ']';
    const char *host = brackets ? text + 1 : text;
    size_t host_length = (size_t)(host_end - host) - brackets;

    if (digits != NULL)
        port = host_port_number(digits, (size_t)(end - digits));
    if (!host_is_plausible(host, host_length) ||
        (!brackets && memchr(host, ':', host_length) != NULL) || port == 0)
        return false;
    into->port = port;
    for (size_t i = 0; i < host_length; i++)
        into->host[i] = (char)tolower((unsigned char)host[i]);
    into->host[host_length] = '\0';
    return true;
}

void host_port_text(const char *host, uint16_t port, char into[HOST_PORT_MAX])
{
    bool v6 = strchr(host, ':') != NULL;

    snprintf(into, HOST_PORT_MAX, "%s%s%s:%u", v6 ? "[" : "", host, v6 ? "]" : "", (unsigned)port);
}

bool host_is_loopback(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;

    if (strcasecmp(host, "localhost") == 0)
        return true;
    if (inet_pton(AF_INET6, host, &v6) == 1)
        return IN6_IS_ADDR_LOOPBACK(&v6);
    return inet_aton(host, &v4) != 0 && ntohl(v4.s_addr) >> 24 == IN_LOOPBACKNET;
}

// The shorter name must be a prefix of the longer one, and be followed there by a dot.
bool host_is_same(const char *a, const char *b)
{
    size_t length = strlen(a) < strlen(b) ? strlen(a) : strlen(b);

    return length > 0 && strncasecmp(a, b, length) == 0 &&
           (a[length] == '\0' || a[length] == '.') && (b[length] == '\0' || b[length] == '.');
}
