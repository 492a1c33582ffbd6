// SPDX-License-Identifier: Apache-2.0
// The options that decide the access mode are checked in a fixed order, and the deciding one is
// logged.
#include "server/node/access_setup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "api/jwt/jwt.h"
#include "base/log.h"
#include "server/config/client_url.h"
#include "server/directory/marks.h"

// ---- Open or closed ----------------------------------------------------------------------------

static bool is_local_address(const char *text)
{
    struct listen_address address;

    return listen_address_parse(text, &address) && host_is_loopback(address.host);
}

static const char *remote_peer_option(const struct options *options, const struct peer_list *list)
{
    struct host_port own;

    if (host_port_parse(options->peer_address, strlen(options->peer_address), 1, &own) &&
        !host_is_loopback(own.host))
        return "--peer-address";
    for (size_t i = 0; i < list->count; i++) {
        if (!host_is_loopback(list->entries[i].host))
            return "--peers";
    }
    return NULL;
}

static bool has_remote_tls_port(const struct options *options)
{
    return options->tls_listen[0] != '\0' && !is_local_address(options->tls_listen);
}

// Returns the option that makes the node reachable from other machines, or NULL if there is none.
// --published says nothing about where the port for TLS is published.
static const char *exposing_option(const struct options *options, const struct peer_list *list)
{
    if (has_remote_tls_port(options))
        return "--tls-listen";
    if (options->published[0] != '\0')
        return is_local_address(options->published) ? NULL : "--published";
    if (!is_local_address(options->listen))
        return "--listen";
    return remote_peer_option(options, list);
}

bool access_setup_is_local(const struct options *options, const struct peer_list *list)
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
// as they do with Docker or Podman as root on Linux. With a rootless engine or a desktop's virtual
// machine, some connect from an address of the engine.
static bool address_shows_local_clients(void)
{
    return !is_in_desktop_machine() && !is_rootless();
}

// ---- Choosing the access mode ------------------------------------------------------------------

// Returns why the node is closed if --access is not given, or NULL.
static const char *why_closed(const struct options *options, const struct peer_list *list)
{
    if (options->zookeeper_login_user[0] != '\0')
        return "--zookeeper-login-user";
    if (exposing_option(options, list) != NULL)
        return exposing_option(options, list);
    return mark_is_in(options->data_dir, MARK_TOKENS) ? MARK_TOKENS : NULL;
}

static const char *how_to_open(const char *why)
{
    if (strcmp(why, MARK_TOKENS) == 0)
        return ". The node is closed because its data has needed tokens before; one start with "
               "--access open ends that";
    if (strcmp(why, "--listen") == 0 || strcmp(why, "--published") == 0)
        return ". If this is a container that is published only on 127.0.0.1, it needs no tokens "
               "with -e CURLEW_PUBLISHED=127.0.0.1:2181 and a new volume";
    return NULL;
}

static void decide(const struct options *options, const struct peer_list *list,
                   struct access_mode *access_mode)
{
    const char *way_in = why_closed(options, list);

    access_mode->by_default = options->access[0] == '\0';
    access_mode->closed =
        access_mode->by_default ? way_in != NULL : strcmp(options->access, "closed") == 0;
    access_mode->only_near = access_mode->by_default && !access_mode->closed &&
                             options->published[0] != '\0' && address_shows_local_clients();
    access_mode->how_to_open =
        access_mode->by_default && way_in != NULL ? how_to_open(way_in) : NULL;
    access_mode->takes_logins =
        options->sasl_passwords[0] != '\0' || options->sasl_keytab[0] != '\0';
    access_mode->takes_certificates = options->tls_authority[0] != '\0';
    access_mode->certifies_logins = options->tls_client_auth[0] != '\0';
    access_mode->login_user = options_zookeeper_settings(options).login_user;
    if (!access_mode->by_default)
        way_in = "--access";
    else if (way_in == NULL && options->published[0] != '\0')
        way_in = "--published";
    log_write(LOG_INFO,
              access_mode->closed ? "the node is closed: clients need a token"
                                  : "the node is open: clients need no token",
              "because=%s", way_in != NULL ? way_in : "\"only this machine reaches it\"");
}

static void warn(const struct options *options, const struct peer_list *list,
                 const struct access_mode *access_mode)
{
    if (access_mode->closed && !options_serve_tls(options) && !access_setup_is_local(options, list))
        log_write(LOG_WARNING, "tokens are sent unencrypted and can be read on the network",
                  "action=\"set --tls-certificate and --tls-key, or terminate TLS in a proxy\"");
    // Local clients need no --allowed-host, so the option suggests a proxy. Not every proxy
    // identifies itself in its requests.
    if (access_mode->by_default && !access_mode->closed && options->published[0] == '\0' &&
        options->allowed_hosts.count > 0)
        log_write(LOG_WARNING,
                  "the node is open, and --allowed-host is given: if it is behind a proxy, every "
                  "client of the proxy can write",
                  "action=\"behind a proxy, use --access closed\"");
}

// ---- Allowed host names ------------------------------------------------------------------------

static void add_host(struct access_setup *access_setup, size_t *count, const char *host)
{
    if (host[0] != '\0')
        access_setup->hosts[(*count)++] = host;
}

static void collect_hosts(const struct options *options, const struct peer_list *list,
                          struct access_setup *access_setup)
{
    size_t count = 0;

    for (size_t i = 0; i < options->allowed_hosts.count; i++)
        add_host(access_setup, &count, options->allowed_hosts.values[i]);
    for (size_t i = 0; i < list->count; i++)
        add_host(access_setup, &count, list->entries[i].host);
    gethostname(access_setup->own_host, sizeof access_setup->own_host - 1);
    add_host(access_setup, &count, access_setup->own_host);
    if (listen_address_parse(options->listen, &access_setup->listen))
        add_host(access_setup, &count, access_setup->listen.host);
    if (listen_address_parse(options->tls_listen, &access_setup->tls_listen))
        add_host(access_setup, &count, access_setup->tls_listen.host);
    if (listen_address_parse(options->published, &access_setup->published))
        add_host(access_setup, &count, access_setup->published.host);
    if (client_url_parse(options->client_url, &access_setup->client_url))
        add_host(access_setup, &count, access_setup->client_url.host);
}

// ---- Public functions --------------------------------------------------------------------------

enum error access_setup_open(const struct options *options, const struct peer_list *list,
                             uint16_t node, struct loader *loader,
                             struct access_setup *access_setup, struct failure *failure)
{
    const char *given = options->root_token_file[0] != '\0' ? options->root_token_file : NULL;
    char *directory = options_live_dir(options);

    enum error error =
        root_token_open(node, directory, given, loader, &access_setup->access_mode.root, failure);
    free(directory);
    if (error == ERROR_OK && options->jwt_issuers[0] != '\0')
        error = jwt_open(options->jwt_issuers, loader, &access_setup->access_mode.issuers, failure);
    if (error != ERROR_OK)
        return error;
    decide(options, list, &access_setup->access_mode);
    warn(options, list, &access_setup->access_mode);
    collect_hosts(options, list, access_setup);
    return ERROR_OK;
}

void access_setup_compare(struct access_setup *access_setup, uint16_t node, bool closed)
{
    if (access_setup->differs || !closed || access_setup->access_mode.closed)
        return;
    access_setup->differs = true;
    log_write(LOG_WARNING,
              "this node is open while another node is closed: clients need no token here",
              "closed_node=%u action=\"start all nodes with the same --access\"", (unsigned)node);
}

void access_setup_close(struct access_setup *access_setup)
{
    jwt_close(access_setup->access_mode.issuers);
    root_token_close(access_setup->access_mode.root);
}
