// SPDX-License-Identifier: Apache-2.0
// An address that stands for all addresses, such as 0.0.0.0, gives no URL, whichever option has it.
#include "server/config/client_url.h"

#include <stdio.h>
#include <string.h>

#include "edge/door/listen_address.h"

static const char path_bytes[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._~%/-";

bool client_url_parse(const char *url, struct host_port *into)
{
    bool tls = strncmp(url, "https://", 8) == 0;

    if ((!tls && strncmp(url, "http://", 7) != 0) || strlen(url) >= NODE_URL_MAX)
        return false;
    const char *authority = strstr(url, "://") + 3;
    size_t length = strcspn(authority, "/");
    const char *path = authority + length;
    return path[strspn(path, path_bytes)] == '\0' &&
           host_port_parse(authority, length, tls ? 443 : 80, into);
}

enum error client_url_check(const char *url, struct failure *failure)
{
    struct host_port address;

    if (url[0] == '\0' || client_url_parse(url, &address))
        return ERROR_OK;
    return failure_set(failure, ERROR_USAGE,
                       "--client-url is \"%.300s\"; it must be a URL such as "
                       "https://n1.example:2181, with at most %d bytes and without a user or query",
                       strchr(url, '@') != NULL ? "(not shown: it may have a password)" : url,
                       NODE_URL_MAX - 1);
}

static bool is_every_address(const char *host)
{
    return host[0] == '\0' || strcmp(host, "*") == 0 || strcmp(host, "0.0.0.0") == 0 ||
           strcmp(host, "::") == 0;
}

static void copy_given(const char *url, char into[NODE_URL_MAX])
{
    struct host_port address;
    size_t length = strlen(url);

    if (!client_url_parse(url, &address) || is_every_address(address.host))
        return;
    while (url[length - 1] == '/')
        length--;
    snprintf(into, NODE_URL_MAX, "%.*s", (int)length, url);
}

// All nodes of a cluster may have the same --published, which then only decides the default of
// --access. So it counts only if it names the host that the other nodes know this node by.
static bool parse_published(const struct client_url_sources *sources, struct host_port *into)
{
    return host_port_parse(sources->published, strlen(sources->published), 0, into) &&
           into->port != 0 && !is_every_address(into->host) &&
           (sources->peer->port == 0 || host_is_same(into->host, sources->peer->host));
}

void client_url_choose(const struct client_url_sources *sources, char into[NODE_URL_MAX])
{
    const char *scheme = sources->tls ? "https" : "http";
    const char *listen = sources->listen;
    struct listen_address bound;
    struct host_port published;

    into[0] = '\0';
    if (sources->given[0] != '\0')
        copy_given(sources->given, into);
    else if (listen_address_parse(listen, &bound) && !is_every_address(bound.host))
        snprintf(into, NODE_URL_MAX, "%s://%.*s:%u", scheme, (int)(strrchr(listen, ':') - listen),
                 listen, sources->port);
    else if (parse_published(sources, &published))
        snprintf(into, NODE_URL_MAX, "%s://%s", scheme, sources->published);
}
