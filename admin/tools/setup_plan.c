// SPDX-License-Identifier: Apache-2.0
// The checks ask the service, its running node, the data directory and the other nodes.
#include "admin/tools/setup_plan.h"

#include <string.h>
#include <unistd.h>

#include "base/credentials/tls_files.h"
#include "edge/door/listen_address.h"
#include "server/config/own_number.h"
#include "admin/service/key_store.h"
#include "admin/takeover/host.h"
#include "admin/takeover/service.h"
#include "admin/tools/dial.h"
#include "admin/tools/health.h"
#include "admin/tools/setup_settings.h"

static enum error read_service(struct setup *setup)
{
    enum error error = unit_require("setting up", &setup->failure);

    if (error == ERROR_OK)
        error = unit_read("setup", &setup->defaults, &setup->own, &setup->failure);
    properties_set(&setup->own, "CURLEW_DATA_DIR", SERVICE_DATA_DIR);
    unit_variables(&setup->present);
    return error;
}

static bool had(const struct setup *setup, const char *variable)
{
    const char *value = properties_get(&setup->present, variable);

    return value != NULL && value[0] != '\0';
}

// With --data-dir, a key from standard input would replace that of the service.
static enum error spare_service(struct setup *setup)
{
    struct properties variables = {0};

    unit_variables(&variables);
    bool has_key = properties_get(&variables, KEY_STORE_VARIABLE) != NULL;
    properties_deinit(&variables);
    if (!has_key || setup->options->cluster_key[0] != '\0')
        return ERROR_OK;
    return failure_set(&setup->failure, ERROR_FOREIGN,
                       "the service of this machine has a cluster key, and --data-dir does not "
                       "move its data. For another node, name its key with --cluster-key");
}

static void compare_authorities(struct setup *setup)
{
    const char *path = properties_get(&setup->present, KEY_STORE_VARIABLE);

    if (!had(setup, KEY_STORE_VARIABLE))
        path = properties_get(&setup->present, "CURLEW_PEER_AUTHORITY");
    if (!setup->is_service && setup->options->cluster_key[0] == '\0')
        path = KEY_STORE_FILE;
    struct small_file file = small_file_read(path != NULL ? path : "");
    setup->has_authority = file.problem == NULL && tls_files_has_chain(&file);
    setup->is_known = setup->has_authority && tls_files_share_key(&file, &setup->key);
    small_file_deinit(&file);
}

// A first certificate would end the sessions of ZooKeeper's clients on other machines.
static void keep_plain_clients(struct setup *setup)
{
    static const char variable[] = "CURLEW_ZOOKEEPER_PLAIN";

    if (!setup->occupant.is_used || !had(setup, "CURLEW_LISTEN") ||
        had(setup, "CURLEW_TLS_CERTIFICATE") || had(setup, KEY_STORE_VARIABLE) ||
        properties_get(&setup->own, variable) != NULL)
        return;
    properties_set(&setup->defaults.given, variable, "all");
    fputs(
        "curlewd: this cluster has run without TLS, so ZooKeeper's clients may go on without it; "
        "to require it, repeat this command with --zookeeper-plain local\n",
        stderr);
}

// The operator's lines override the block, so the node must be able to start with them.
static enum error derive(struct setup *setup)
{
    const struct properties none = {0};
    const struct setup_sources sources = {.key = &setup->key,
                                          .own = &setup->own,
                                          .kept =
                                              setup->occupant.has_others ? &setup->present : &none,
                                          .is_known = setup->is_known};

    enum error error = setup_settings_derive(&sources, &setup->settings, &setup->failure);
    for (size_t i = 0; i < setup->settings.count && error == ERROR_OK; i++) {
        if (properties_get(&setup->defaults.own, setup->settings.items[i].key) != NULL)
            error = failure_set(&setup->failure, ERROR_USAGE,
                                "the cluster key replaces the node's certificate: remove the lines "
                                "for that certificate, such as %s, from " DEFAULTS_FILE,
                                setup->settings.items[i].key);
    }
    if (error == ERROR_OK)
        error = defaults_parse(&setup->own, &setup->settings, &setup->node, &setup->failure);
    if (error == ERROR_OK && setup->is_service &&
        strcmp(setup->node.cluster_key, KEY_STORE_FILE) != 0)
        return failure_set(&setup->failure, ERROR_USAGE,
                           "the service has another " KEY_STORE_VARIABLE " than " KEY_STORE_FILE
                           ": remove that setting");
    return error;
}

// An enabled service would get the port of a ZooKeeper when that restarts.
static enum error require_free_port(struct setup *setup)
{
    struct listen_address address;
    int fd;

    listen_address_parse(setup->node.listen, &address);
    if (unit_is_active() || dial(address.host[0] != '\0' ? address.host : "localhost", address.port,
                                 &fd, &(struct failure){0}) != ERROR_OK)
        return ERROR_OK;
    close(fd);
    return failure_set(&setup->failure, ERROR_LOCKED,
                       "another program listens on %s. Stop it, or give another --listen. To "
                       "replace a ZooKeeper, use curlewd take-over with --cluster-key",
                       setup->node.listen);
}

static enum error check_machine(struct setup *setup)
{
    struct order order;

    if (order_read(setup->node.data_dir, &order, &(struct failure){0}) == ERROR_OK)
        return failure_set(&setup->failure, ERROR_FOREIGN,
                           "this node waits to take over ZooKeeper: repeat curlewd take-over with "
                           "--cluster-key, or run this command after the switch");
    enum error error = vacate_check(setup->node.data_dir, &setup->failure);
    if (error == ERROR_OK)
        error = host_check_addresses(&setup->node, &setup->failure);
    if (error == ERROR_OK && setup->is_service)
        error = service_check_files(&setup->node, &setup->failure);
    return error == ERROR_OK && setup->is_service ? require_free_port(setup) : error;
}

// A node that was off while the key was replaced has none of its authorities, but the others do.
bool setup_has_other_key(const struct setup *setup)
{
    return setup->has_authority && !setup->is_known && setup->trial.accepted == 0;
}

// A cluster of one must be this node of the list, or have had the key before.
enum error setup_judge_used_cluster(struct setup *setup)
{
    if (setup_has_other_key(setup))
        return failure_set(&setup->failure, ERROR_FOREIGN,
                           "this node belongs to a cluster with another key. To replace that key, "
                           "give the old one followed by the new one. To leave that cluster, stop "
                           "the node and move %s away",
                           setup->node.data_dir);
    if (setup->occupant.has_others || setup->is_known ||
        (setup->number != 0 && setup->occupant.node == setup->number))
        return ERROR_OK;
    return failure_set(&setup->failure, ERROR_FOREIGN,
                       "%s holds a cluster that has been used. To keep its data, make a key that "
                       "names this host first. Otherwise stop the node, move that directory away, "
                       "and repeat this command",
                       setup->node.data_dir);
}

// A running node shows its writes, which spares it a stop that could only end in a refusal.
static bool service_has_writes(const struct setup *setup)
{
    const char *listen = properties_get(&setup->present, "CURLEW_LISTEN");

    if (!had(setup, "CURLEW_LISTEN"))
        listen = "127.0.0.1:2181";
    return health_figures(listen, SERVICE_DATA_DIR "/live").zxid > 0;
}

// A member asks the other members, because the list may be out of date.
static void choose_others(struct setup *setup)
{
    struct key_trial *trial = &setup->trial;

    trial->count = setup->occupant.other_count;
    memcpy(trial->nodes, setup->occupant.others, sizeof trial->nodes);
    for (size_t i = 0; i < setup->list.count && !setup->occupant.has_others; i++) {
        const struct peer_entry *entry = &setup->list.entries[i];
        if (entry->node == setup->number)
            continue;
        struct host_port *other = &trial->nodes[trial->count++];
        memcpy(other->host, entry->host, sizeof other->host);
        other->port = entry->port;
        if (setup->is_service && !dial_resolves(entry->host))
            fprintf(stderr, "curlewd: the name %s has no address on this machine\n", entry->host);
    }
}

static bool is_same_address(const struct host_port *one, const struct host_port *other)
{
    return one->port == other->port && strcmp(one->host, other->host) == 0;
}

static bool is_of_another_node(const struct setup *setup, const struct host_port *address)
{
    for (size_t i = 0; i < setup->trial.count; i++) {
        if (is_same_address(&setup->trial.nodes[i], address))
            return true;
    }
    return false;
}

// Returns false if the service had no address for the other nodes.
static bool find_former_address(const struct setup *setup, struct host_port *address)
{
    const char *text = properties_get(&setup->present, "CURLEW_PEER_ADDRESS");
    struct peer_list list;

    if (had(setup, "CURLEW_PEER_ADDRESS"))
        return host_port_parse(text, strlen(text), PEER_PORT_DEFAULT, address);
    if (!had(setup, "CURLEW_PEERS") ||
        peer_list_parse(properties_get(&setup->present, "CURLEW_PEERS"), &list,
                        &(struct failure){0}) != ERROR_OK)
        return false;
    const struct peer_entry *entry = peer_list_find(&list, setup->occupant.node);
    if (entry == NULL)
        return false;
    memcpy(address->host, entry->host, sizeof address->host);
    address->port = entry->port;
    return true;
}

enum error setup_refuse_copy(struct setup *setup)
{
    const char *text = setup->node.peer_address;
    struct key_trial trial = {.count = 1};
    struct host_port own, *former = &trial.nodes[0];

    if (!setup->occupant.has_cluster || !find_former_address(setup, former) ||
        !host_port_parse(text, strlen(text), PEER_PORT_DEFAULT, &own) ||
        is_same_address(former, &own) || is_of_another_node(setup, former))
        return ERROR_OK;
    key_trial_run(&setup->key, &trial, &(struct failure){0});
    if (trial.accepted == 0)
        return ERROR_OK;
    return failure_set(&setup->failure, ERROR_FOREIGN,
                       "this machine has a copy of node %u, which still runs at %s. The copy is "
                       "stopped, and must not start again. To add this machine as a new node, move "
                       "%s away, and repeat this command",
                       (unsigned)setup->occupant.node, former->host, setup->node.data_dir);
}

// The cluster would believe a wrong address, and miss this node only after a restart.
static enum error check_own_address(struct setup *setup)
{
    const char *text = setup->node.peer_address;
    const char *before = properties_get(&setup->present, "CURLEW_PEER_ADDRESS");
    struct host_port own;

    if ((before != NULL && strcmp(before, text) == 0) ||
        !host_port_parse(text, strlen(text), PEER_PORT_DEFAULT, &own))
        return ERROR_OK;
    if (is_of_another_node(setup, &own))
        return failure_set(&setup->failure, ERROR_FOREIGN,
                           "%s is another node: give --peer-address the name of this machine",
                           own.host);
    if (!setup->is_service || dial_resolves(own.host))
        return ERROR_OK;
    return failure_set(&setup->failure, ERROR_USAGE,
                       "this node's name %s has no address: correct the name, or add it to the DNS",
                       own.host);
}

// A cluster without a quorum would not make a new one yield, so --new must not create one then.
static enum error check_others(struct setup *setup, bool is_new)
{
    choose_others(setup);
    enum error error = check_own_address(setup);
    if (error == ERROR_OK)
        error = key_trial_run(&setup->key, &setup->trial, &setup->failure);
    if (error != ERROR_OK || setup->occupant.has_others)
        return error;
    setup->joins = !key_trial_all_are_new(&setup->key, &setup->trial, setup->node.peer_secret);
    setup->founds = is_new && !setup->joins && setup->number == setup->list.entries[0].node;
    return ERROR_OK;
}

static bool is_given(const struct options *options, const char *variable)
{
    struct option_given given = {0};

    while (options_next_given(options, &given)) {
        if (strcmp(given.variable, variable) == 0)
            return true;
    }
    return false;
}

static void name_kept_options(const struct setup *setup)
{
    const struct properties *kept = &setup->defaults.given;

    for (size_t i = 0; i < kept->count; i++) {
        if (!is_given(setup->options, kept->items[i].key))
            fprintf(stderr, "curlewd: %s=%s stays; to drop it, remove its line from %s\n",
                    kept->items[i].key, kept->items[i].value, DEFAULTS_FILE);
    }
}

enum error setup_plan(struct setup *setup, bool is_new)
{
    const struct options *options = setup->options;
    enum error error = setup->is_service ? read_service(setup) : spare_service(setup);

    if (error == ERROR_OK)
        error = defaults_take_options(&setup->defaults, options, &setup->own, &setup->failure);
    if (error == ERROR_OK)
        error = key_store_read(options->cluster_key, &setup->key, &setup->failure);
    if (error != ERROR_OK)
        return error;
    setup->occupant = vacate_peek(setup->is_service ? SERVICE_DATA_DIR : options->data_dir);
    setup->occupant.is_used |= setup->is_service && service_has_writes(setup);
    compare_authorities(setup);
    error = derive(setup);
    if (error != ERROR_OK)
        return error;
    peer_list_parse(setup->node.peers, &setup->list, &setup->failure); // derive has checked it
    setup->number = own_number(&setup->node, &setup->list);
    name_kept_options(setup);
    error = check_machine(setup);
    if (error == ERROR_OK)
        error = check_others(setup, is_new);
    if (error == ERROR_OK && setup->occupant.is_used)
        error = setup_judge_used_cluster(setup);
    if (error == ERROR_OK)
        keep_plain_clients(setup);
    return error;
}

void setup_deinit(struct setup *setup)
{
    small_file_deinit(&setup->key);
    small_file_deinit(&setup->former_key);
    defaults_deinit(&setup->defaults);
    properties_deinit(&setup->present);
    properties_deinit(&setup->own);
    properties_deinit(&setup->settings);
}
