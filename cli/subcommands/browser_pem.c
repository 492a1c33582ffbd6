// SPDX-License-Identifier: Apache-2.0
// curlew browser-pem: prints the authority of a cluster key, limited to the cluster's hosts. It
// asks no node for its names, because a stolen node could name any site.
#include "cli/subcommands/browser_pem.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/credentials/cluster_key.h"
#include "base/credentials/name_limits.h"
#include "base/credentials/secret_text.h"
#include "base/memory.h"
#include "cli/subcommands/subcommands.h"

#define NAME_BYTES "abcdefghijklmnopqrstuvwxyz0123456789_-."

enum { HOSTS_MAX = 200, ANY_PORT = 1 };

struct hosts {
    char *names[HOSTS_MAX + 1]; // ends with NULL
    size_t count;
};

// ---- The hosts ---------------------------------------------------------------------------------

static bool parse_host(const char *text, struct host_port *host)
{
    char *bracketed = memory_format(text[0] == '[' ? "%s" : "[%s]", text);
    bool is_plain = host_port_parse(bracketed, strlen(bracketed), ANY_PORT, host) &&
                    bracketed[strlen(bracketed) - 1] == ']';

    free(bracketed);
    if (!is_plain)
        return false;
    const char *name = host->host;
    return inet_pton(AF_INET6, name, &(struct in6_addr){0}) == 1 ||
           (name[strspn(name, NAME_BYTES)] == '\0' && name[0] != '.' &&
            strstr(name, "..") == NULL && name[strlen(name) - 1] != '.');
}

enum status browser_pem_take_host(const char *text, struct host_port *host)
{
    if (parse_host(text, host))
        return STATUS_DONE;
    return complain(STATUS_USAGE,
                    "\"%s\" is not a host; give each name or address as an argument of its own, "
                    "without user, port or final dot",
                    brief(text).text);
}

// A node can have a name that browsers cannot, and the file must still work for the other nodes.
static enum status add(struct hosts *hosts, const char *name)
{
    if (!name_limits_allow(name)) {
        notify("browsers will refuse %s, because it is not a valid name or address", name);
        return STATUS_DONE;
    }
    for (size_t i = 0; i < hosts->count; i++) {
        if (strcmp(hosts->names[i], name) == 0)
            return STATUS_DONE;
    }
    if (hosts->count == HOSTS_MAX)
        return complain(STATUS_USAGE, "a file for browsers has room for %d hosts", HOSTS_MAX);
    hosts->names[hosts->count++] = memory_string(name);
    return STATUS_DONE;
}

// The line is a value for --peers, so an entry may have a number and a port.
static enum status add_peers(struct hosts *hosts, const struct small_file *file)
{
    struct secret_span span = secret_text_setting(file->bytes, file->length, CLUSTER_KEY_PEERS);
    char *line = memory_format("%.*s", (int)span.length, span.text != NULL ? span.text : "");
    char *rest = line[0] != '\0' ? line : NULL;
    enum status status = STATUS_DONE;
    struct host_port peer, host;

    while (rest != NULL && status == STATUS_DONE) {
        const char *entry = strsep(&rest, ","), *equals = strchr(entry, '=');
        const char *address = equals != NULL ? equals + 1 : entry;
        if (host_port_parse(address, strlen(address), ANY_PORT, &peer) &&
            parse_host(peer.host, &host))
            status = add(hosts, host.host);
        else
            status = complain(STATUS_OUTPUT,
                              "the line \"" CLUSTER_KEY_PEERS
                              "\" in %s has \"%s\", which is not a "
                              "host; correct that line",
                              file->path, brief(entry).text);
    }
    free(line);
    return status;
}

static enum status collect(struct hosts *hosts, const struct small_file *file, char *const *more)
{
    enum status status = add_peers(hosts, file);
    struct host_port host;

    for (; *more != NULL && status == STATUS_DONE; more++) {
        status = browser_pem_take_host(*more, &host);
        if (status == STATUS_DONE)
            status = add(hosts, host.host);
    }
    for (const char *const *name = cluster_key_local_names; *name != NULL && status == STATUS_DONE;
         name++)
        status = add(hosts, *name);
    return status;
}

static void warn_of_nesting(const char *const *names)
{
    for (const char *const *name = names; *name != NULL; name++) {
        const char *below = name_limits_below(*name, names);
        if (below != NULL && name_limits_may_open(*name))
            notify("because %s is below %s, browsers will accept the key for all names below %s",
                   below, *name, *name);
        else if (below != NULL)
            notify(
                "browsers will refuse %s, because they would otherwise accept the key for all "
                "sites below %s; give the nodes only one of these names",
                below, *name);
    }
}

// ---- The file ----------------------------------------------------------------------------------

enum status browser_pem_make(const struct small_file *file, char *const *more, struct buffer *pem)
{
    struct hosts hosts = {0};
    const char *const *names = (const char *const *)hosts.names;
    struct cluster_key key;
    struct failure failure;
    enum status status = STATUS_DONE;

    if (cluster_key_open(file, &key, &failure) != ERROR_OK)
        status = complain(STATUS_OUTPUT, "%s", failure.text);
    if (status == STATUS_DONE)
        status = collect(&hosts, file, more);
    if (status == STATUS_DONE && cluster_key_limit(&key, names, pem, &failure) != ERROR_OK)
        status = complain(STATUS_OUTPUT, "%s", failure.text);
    if (status == STATUS_DONE)
        warn_of_nesting(names);
    for (size_t i = 0; i < hosts.count; i++)
        free(hosts.names[i]);
    cluster_key_close(&key);
    return status;
}

enum status subcommand_browser_pem(struct call *call)
{
    struct buffer pem = {0};
    enum status status;

    if (!call_parse(call, NULL, 1, -1, &status))
        return status;
    struct small_file file = small_file_read(call->operands.at[0]);
    status = browser_pem_make(&file, call->operands.at + 1, &pem);
    if (status == STATUS_DONE)
        fwrite(pem.data, 1, pem.length, stdout);
    small_file_deinit(&file);
    buffer_deinit(&pem);
    return status;
}
