// SPDX-License-Identifier: Apache-2.0
// The options that decide the access mode are checked in a fixed order, and the deciding one is
// logged.
#include "server/entrance.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/log.h"

// ---- Open or closed ----------------------------------------------------------------------------

static bool is_local_address(const char *text)
{
    struct listen_address address;

    return listen_address_parse(text, &address) && host_is_loopback(address.host);
}

static bool has_remote_peer(const struct options *options, const struct peer_list *list)
{
    struct host_port own;

    for (size_t i = 0; i < list->count; i++) {
        if (!host_is_loopback(list->entries[i].host))
            return true;
    }
    return host_port_parse(options->peer_address, strlen(options->peer_address), 1, &own) &&
           !host_is_loopback(own.host);
}

// Returns the option that makes the node reachable from other machines, or NULL if there is none.
static const char *exposing_option(const struct options *options, const struct peer_list *list)
{
    if (options->published[0] != '\0')
        return is_local_address(options->published) ? NULL : "--published";
    if (!is_local_address(options->listen))
        return "--listen";
    return has_remote_peer(options, list) ? "--peers" : NULL;
}

bool entrance_is_local(const struct options *options, const struct peer_list *list)
{
    return exposing_option(options, list) == NULL;
}

// ---- Containers and other machines on the network ----------------------------------------------

// Docker Desktop, WSL and OrbStack run containers in a virtual machine that other machines cannot
// reach.
static bool is_in_desktop_machine(void)
{
    static const char *const kernels[] = {"linuxkit", "microsoft", "orbstack"};
    struct utsname system;

    if (uname(&system) != 0)
        return false;
    for (size_t i = 0; i < sizeof kernels / sizeof kernels[0]; i++) {
        if (strcasestr(system.release, kernels[i]) != NULL)
            return true;
    }
    return false;
}

// A rootless container engine maps exactly one id, that of its user, to root in the container. Its
// networks are private, so other machines cannot reach them.
static bool is_rootless(void)
{
    unsigned inside = 0, outside = 0, count = 0;
    FILE *map = fopen("/proc/self/uid_map", "re");

    if (map == NULL)
        return false;
    int read = fscanf(map, "%u %u %u", &inside, &outside, &count);
    fclose(map);
    return read == 3 && inside == 0 && outside != 0 && count == 1;
}

// Returns whether clients on the container's host always connect from the container's own networks,
// as they do with Docker on Linux. With the engines below, some connect from an address of the
// engine, so the address does not show whether a client is local.
static bool address_shows_local_clients(void)
{
    const char *engine = getenv("container"); // set by Podman

    return !is_in_desktop_machine() && !is_rootless() &&
           (engine == NULL || strcmp(engine, "podman") != 0);
}

// ---- Choosing the access mode ------------------------------------------------------------------

static void decide(const struct options *options, const struct peer_list *list,
                   struct entry_policy *entry)
{
    const char *way_in = exposing_option(options, list);

    entry->by_default = options->access[0] == '\0';
    entry->closed = entry->by_default ? way_in != NULL : strcmp(options->access, "closed") == 0;
    entry->only_near = entry->by_default && !entry->closed && options->published[0] != '\0' &&
                       address_shows_local_clients();
    if (!entry->by_default)
        way_in = "--access";
    else if (way_in == NULL && options->published[0] != '\0')
        way_in = "--published";
    log_write(LOG_INFO,
              entry->closed ? "the node is closed: clients need a token"
                            : "the node is open: clients need no token",
              "because=%s", way_in != NULL ? way_in : "\"only this machine reaches it\"");
}

static void warn(const struct options *options, const struct peer_list *list,
                 const struct entry_policy *entry)
{
    if (entry->closed && options->tls_certificate[0] == '\0' && !entrance_is_local(options, list))
        log_write(LOG_WARNING, "tokens are sent unencrypted and can be read on the network",
                  "action=\"set --tls-certificate and --tls-key, or terminate TLS in a proxy\"");
    // Local clients need no --allowed-host, so the option suggests a proxy. Not every proxy
    // identifies itself in its requests.
    if (entry->by_default && !entry->closed && options->published[0] == '\0' &&
        options->allowed_hosts.count > 0)
        log_write(LOG_WARNING,
                  "the node is open, and --allowed-host is given: if it is behind a proxy, every "
                  "client of the proxy can write",
                  "action=\"behind a proxy, use --access closed\"");
}

// ---- Allowed host names ------------------------------------------------------------------------

static void add_host(struct entrance *entrance, size_t *count, const char *host)
{
    if (host[0] != '\0')
        entrance->hosts[(*count)++] = host;
}

static void collect_hosts(const struct options *options, const struct peer_list *list,
                          struct entrance *entrance)
{
    size_t count = 0;

    for (size_t i = 0; i < options->allowed_hosts.count; i++)
        add_host(entrance, &count, options->allowed_hosts.values[i]);
    for (size_t i = 0; i < list->count; i++)
        add_host(entrance, &count, list->entries[i].host);
    gethostname(entrance->own_host, sizeof entrance->own_host - 1);
    add_host(entrance, &count, entrance->own_host);
    if (listen_address_parse(options->listen, &entrance->listen))
        add_host(entrance, &count, entrance->listen.host);
    if (listen_address_parse(options->published, &entrance->published))
        add_host(entrance, &count, entrance->published.host);
}

// ---- Public functions --------------------------------------------------------------------------

enum error entrance_open(const struct options *options, const struct peer_list *list, uint16_t node,
                         struct entrance *entrance, struct failure *failure)
{
    const char *given = options->root_token_file[0] != '\0' ? options->root_token_file : NULL;
    char *directory = options_live_dir(options);

    enum error error = root_token_open(node, directory, given, &entrance->entry.root, failure);
    free(directory);
    if (error != ERROR_OK)
        return error;
    decide(options, list, &entrance->entry);
    warn(options, list, &entrance->entry);
    collect_hosts(options, list, entrance);
    return ERROR_OK;
}

void entrance_compare(struct entrance *entrance, uint16_t node, bool closed)
{
    if (entrance->differs || !closed || entrance->entry.closed)
        return;
    entrance->differs = true;
    log_write(LOG_WARNING,
              "this node is open while another node is closed: clients need no token here",
              "closed_node=%u action=\"start all nodes with the same --access\"", (unsigned)node);
}

void entrance_refresh(struct entrance *entrance)
{
    root_token_refresh(entrance->entry.root);
}

void entrance_close(struct entrance *entrance)
{
    root_token_close(entrance->entry.root);
}
