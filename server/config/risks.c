// SPDX-License-Identifier: Apache-2.0
// Each of these settings has a legitimate use, so none stops the start.
#include "server/config/risks.h"

#include <linux/magic.h>
#include <string.h>
#include <sys/vfs.h>

#include "server/config/peer_list.h"

// Judges by names, as the default of --access does.
static bool has_reachable_peer_port(const struct options *options)
{
    struct failure ignored;
    struct peer_list list;
    struct host_port own;

    if (host_port_parse(options->peer_address, strlen(options->peer_address), 1, &own))
        return !host_is_loopback(own.host);
    peer_list_parse(options->peers, &list, &ignored);
    for (size_t i = 0; i < list.count; i++) {
        if (!host_is_loopback(list.entries[i].host))
            return true;
    }
    return false;
}

void risks_log(const struct options *options)
{
    if (!options_guard_peers(options) && has_reachable_peer_port(options))
        log_write(LOG_WARNING,
                  "the port for other nodes has neither secret nor certificate: any machine that "
                  "reaches it can act as a node",
                  "action=\"set --peer-secret or --peer-certificate on all nodes, or keep port "
                  "and nodes in a private network\"");
    if (options->zookeeper_login_user[0] != '\0' && !options_prove_names(options))
        log_write(LOG_WARNING, "--zookeeper-login-user is set, but no client can log in",
                  "action=\"set --sasl-passwords, --sasl-keytab or --tls-client-auth\"");
}

void risks_log_directory(const char *directory)
{
    struct statfs disk;

    if (statfs(directory, &disk) == 0 && disk.f_type == TMPFS_MAGIC)
        log_write(LOG_WARNING, "the data directory is in a tmpfs: a reboot loses all its data",
                  "action=\"unless this is a test, give --data-dir on a disk\"");
}
