// SPDX-License-Identifier: Apache-2.0
// All checks come before the first write, except for the proof that a cluster was never used, which
// needs a stopped node. The service stops before its settings change, so a node that runs always
// has those of the file.
#include "server/tools/setup.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/credentials/tls_files.h"
#include "base/log.h"
#include "edge/door/listen_address.h"
#include "server/backup/new_cluster.h"
#include "server/backup/ownership.h"
#include "server/config/debris.h"
#include "server/config/own_number.h"
#include "server/members/rivals.h"
#include "server/service/key_store.h"
#include "server/service/systemctl.h"
#include "server/service/vacate.h"
#include "server/takeover/host.h"
#include "server/takeover/service.h"
#include "server/tools/dial.h"
#include "server/tools/health.h"
#include "server/tools/key_trial.h"
#include "server/tools/setup_settings.h"

enum {
    POLL_US = 100000,
    STEADY_POLLS = 5, // until the reports have told the other nodes too
    READY_MS = 30000, // for a node that can get a quorum
};

struct setup {
    const struct options *options; // of the command
    bool is_service;               // there is no --data-dir
    struct small_file key;
    struct defaults defaults;
    struct properties present;  // the service's variables before this command
    struct properties own;      // the operator's variables, including defaults.given
    struct properties settings; // the derived ones
    struct options node;        // what the node will get
    struct peer_list list;
    uint16_t number; // of this host in the list; 0: it is not listed
    bool founds;     // it is the first host, and --new is given
    struct occupant occupant;
    bool has_authority; // the node has one already
    bool is_known;      // the key contains that authority
    unsigned accepted;  // the entries of the list whose nodes accept the key
    struct failure silent, failure;
};

// ---- The checks --------------------------------------------------------------------------------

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
static bool is_foreign(const struct setup *setup)
{
    return setup->has_authority && !setup->is_known && setup->accepted == 0;
}

// Decides whether a cluster that was used can go on with this key. A cluster of one must be this
// node of the list, or have had the key before.
static enum error judge_used_cluster(struct setup *setup)
{
    if (is_foreign(setup))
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

    return health_figure(had(setup, "CURLEW_LISTEN") ? listen : "127.0.0.1:2181",
                         SERVICE_DATA_DIR "/live", "zxid") > 0;
}

static enum error plan(struct setup *setup, bool is_new)
{
    const struct options *options = setup->options;
    enum error error = setup->is_service ? read_service(setup) : ERROR_OK;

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
    setup->founds = is_new && setup->number == setup->list.entries[0].node;
    error = check_machine(setup);
    if (error == ERROR_OK)
        error = key_trial_run(&setup->key, &setup->list, setup->number, &setup->accepted,
                              &setup->silent, &setup->failure);
    if (error == ERROR_OK && setup->occupant.is_used)
        error = judge_used_cluster(setup);
    if (error == ERROR_OK)
        keep_plain_clients(setup);
    return error;
}

// ---- The data directory ------------------------------------------------------------------------

static bool is_ready(const struct setup *setup)
{
    return health_ask(setup->node.listen, &(struct failure){0}) == ERROR_OK;
}

// Returns whether the directory needs a new cluster, or has one that may have to give way.
static bool is_unsettled(const struct setup *setup)
{
    const struct occupant *occupant = &setup->occupant;

    if (!occupant->has_cluster)
        return setup->founds;
    return !occupant->is_used &&
           (!setup->founds || occupant->node != setup->number || is_foreign(setup));
}

static enum error found(struct disk *disk, const struct options *node, const void *context,
                        struct failure *failure)
{
    enum error error = new_cluster_found(disk, node, &(struct identity){0}, failure);

    (void)context;
    ownership_follow_directory(node->data_dir, 0);
    return error;
}

// Looks again, because the node may have made or joined a cluster before it stopped.
static enum error settle_directory(struct setup *setup)
{
    enum error error = ERROR_OK;

    setup->occupant = vacate_peek(setup->node.data_dir);
    if (is_unsettled(setup))
        error = vacate_for(&setup->node, setup->founds ? found : NULL, NULL, &setup->failure);
    return error == ERROR_NODE_EXISTS ? judge_used_cluster(setup) : error;
}

static enum error prepare_directory(struct setup *setup)
{
    enum error error = settle_directory(setup);

    if (error == ERROR_OK && setup->options->cluster_key[0] == '\0')
        error = key_store_write_for(setup->node.data_dir, &setup->key, &setup->failure);
    if (error != ERROR_OK)
        return error;
    defaults_print(&setup->defaults, &setup->settings);
    fprintf(stderr, "curlewd: %s is prepared: start curlewd with these settings\n",
            setup->node.data_dir);
    return ERROR_OK;
}

// ---- The service -------------------------------------------------------------------------------

static enum error write_service(struct setup *setup)
{
    enum error error = key_store_write_for_service(&setup->key, &setup->failure);

    if (error == ERROR_OK)
        error = defaults_write(&setup->defaults, &setup->settings, &setup->failure);
    if (error == ERROR_OK)
        error = systemctl_run("daemon-reload", NULL, &setup->failure);
    return error == ERROR_OK ? systemctl_run("enable", UNIT, &setup->failure) : error;
}

// A running node takes a new key by itself. If it serves with this key, it has no rival.
static enum error start_service(struct setup *setup)
{
    bool was_active = unit_is_active();
    bool stops = !was_active || !setup->is_known ||
                 defaults_would_change(&setup->defaults, &setup->settings) ||
                 (is_unsettled(setup) && !is_ready(setup));
    enum error error = stops ? systemctl_run("stop", UNIT, &setup->failure) : ERROR_OK;

    mkdir("/var/lib/private", 0700);
    if (error == ERROR_OK && stops)
        error = settle_directory(setup);
    if (error == ERROR_OK)
        error = write_service(setup);
    if (error == ERROR_OK)
        return systemctl_run("start", UNIT, &setup->failure);
    // With its former settings and an emptied directory, the service might create a cluster.
    if (was_active && new_cluster_has_node(SERVICE_DATA_DIR))
        systemctl_run("start", UNIT, &(struct failure){0});
    return error;
}

// Returns whether enough nodes run with the key for this one to become ready.
static bool can_serve(const struct setup *setup)
{
    size_t others = (size_t)__builtin_popcount(setup->accepted);

    if (setup->occupant.has_cluster)
        return !setup->occupant.has_others || others >= setup->list.count / 2;
    return (setup->accepted & 1) != 0 || others > setup->list.count / 2;
}

// Returns whether the cluster survives as many failures as its running nodes allow. New nodes vote
// only a few seconds after they have caught up.
static bool is_complete(const struct setup *setup)
{
    char *live = options_live_dir(&setup->node);
    long long tolerates = health_figure(setup->node.listen, live, "tolerates");

    free(live);
    return tolerates < 0 || tolerates >= __builtin_popcount(setup->accepted) / 2;
}

static bool yields(const struct failure *status)
{
    return strstr(status->text, RIVALS_YIELDING) != NULL;
}

// Returns the last result of health_ask.
static enum error await_node(struct setup *setup, struct failure *status)
{
    uint64_t deadline_ns = clock_monotonic_ns() + READY_MS * 1000000ull;

    setup->occupant = vacate_peek(SERVICE_DATA_DIR);
    for (unsigned steady = 0;; usleep(POLL_US)) {
        *status = (struct failure){0};
        enum error error = health_ask(setup->node.listen, status);
        if (error == ERROR_IO && !unit_is_active())
            return failure_set(status, error, "the node does not run");
        steady = error == ERROR_OK && is_complete(setup) ? steady + 1 : 0;
        if (clock_monotonic_ns() > deadline_ns || steady == STEADY_POLLS ||
            (error == ERROR_STARTING && (!can_serve(setup) || yields(status))))
            return error;
    }
}

static int report(const struct setup *setup, enum error error, const struct failure *status)
{
    bool waits = error == ERROR_STARTING && !can_serve(setup);

    if (error == ERROR_OK || waits)
        puts(waits ? "waiting for the other nodes" : "ready");
    else
        printf("not ready: %s\n", status->text);
    fflush(stdout);
    if (error == ERROR_OK)
        return EXIT_SUCCESS;
    if (error == ERROR_STARTING && setup->silent.text[0] != '\0')
        fprintf(stderr, "curlewd: %s\n", setup->silent.text);
    if (error == ERROR_STARTING && !setup->occupant.has_cluster)
        fprintf(stderr, "curlewd: if the cluster is new, run curlewd setup --new on %s\n",
                setup->list.entries[0].host);
    fputs("curlewd: curlewd health shows the status later, and journalctl -u curlewd the log\n",
          stderr);
    return waits ? EXIT_SUCCESS : EXIT_FAILURE;
}

// ---- The run -----------------------------------------------------------------------------------

static int refuse(const struct setup *setup)
{
    debris_print(&setup->failure);
    return EXIT_FAILURE;
}

// If --new meets a cluster that exists, the node yields to it. The second round lets it join.
static int run(struct setup *setup, bool is_new)
{
    struct failure status;

    if (plan(setup, is_new) != ERROR_OK)
        return refuse(setup);
    if (!setup->is_service)
        return prepare_directory(setup) == ERROR_OK ? EXIT_SUCCESS : refuse(setup);
    for (;; setup->founds = false) {
        if (start_service(setup) != ERROR_OK)
            return refuse(setup);
        enum error error = await_node(setup, &status);
        if (!setup->founds || !yields(&status))
            return report(setup, error, &status);
    }
}

int setup_run(const struct options *options, bool is_new)
{
    struct setup setup = {.options = options, .is_service = !options_is_given(options, "data-dir")};

    log_set_level(LOG_WARNING);
    int status = run(&setup, is_new);
    small_file_deinit(&setup.key);
    defaults_deinit(&setup.defaults);
    properties_deinit(&setup.present);
    properties_deinit(&setup.own);
    properties_deinit(&setup.settings);
    return status;
}
