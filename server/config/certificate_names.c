// SPDX-License-Identifier: Apache-2.0
// A browser refuses a certificate with any name that its authority lacks, so a further source of
// names would break the files that people have imported.
#include "server/config/certificate_names.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/credentials/cluster_key.h"
#include "base/memory.h"
#include "edge/door/listen_address.h"
#include "server/config/client_url.h"
#include "server/config/own_number.h"

static void add_name(char **names, const char *host)
{
    char **name = names;

    if (host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0)
        return;
    while (*name != NULL && strcasecmp(*name, host) != 0)
        name++;
    if (*name == NULL)
        *name = memory_string(host);
}

static void add_listen_name(char **names, const char *text)
{
    struct listen_address address;

    if (listen_address_parse(text, &address))
        add_name(names, address.host);
}

// Other nodes dial an initial member by its entry in --peers, even if it announces another address.
void certificate_names_collect(char **names, const struct options *options,
                               const struct host_port *self)
{
    struct peer_list list = {0};
    struct host_port url;

    add_name(names, self->host);
    peer_list_parse(options->peers, &list, &(struct failure){0}); // options_parse has checked it
    const struct peer_entry *entry = peer_list_find(&list, own_number(options, &list));
    if (entry != NULL)
        add_name(names, entry->host);
    add_listen_name(names, options->published);
    add_listen_name(names, options->listen);
    add_listen_name(names, options->tls_listen);
    if (client_url_parse(options->client_url, &url))
        add_name(names, url.host);
    for (const char *const *host = options->allowed_hosts.values; *host != NULL; host++)
        add_name(names, *host);
    for (const char *const *host = cluster_key_local_names; *host != NULL; host++)
        add_name(names, *host);
}

static bool is_local(const char *name)
{
    for (const char *const *host = cluster_key_local_names; *host != NULL; host++) {
        if (strcasecmp(*host, name) == 0)
            return true;
    }
    return false;
}

size_t certificate_names_own(const struct options *options, const struct host_port *self,
                             struct buffer *text)
{
    char *names[CERTIFICATE_NAMES_MAX] = {0};
    size_t count = 0;

    if (options->cluster_key[0] != '\0' && options->tls_certificate[0] == '\0')
        certificate_names_collect(names, options, self);
    for (char **name = names; *name != NULL; name++) {
        if (!is_local(*name))
            buffer_printf(text, "%s%s", count++ > 0 ? " " : "", *name);
        free(*name);
    }
    buffer_u8(text, 0);
    return count;
}
