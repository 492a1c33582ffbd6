// SPDX-License-Identifier: Apache-2.0
// All checks come before the first write. Two need a stopped node: that the machine is no copy of
// another, and that a cluster was never used. The service stops before its settings change, so a
// node that runs always has those of the file.
#include "admin/tools/setup.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/directory/new_cluster.h"
#include "server/directory/ownership.h"
#include "server/config/certificate_names.h"
#include "server/config/debris.h"
#include "admin/service/key_store.h"
#include "admin/service/systemctl.h"
#include "admin/service/unit.h"
#include "admin/tools/health.h"
#include "admin/tools/setup_plan.h"

enum {
    POLL_US = 100000,
    STEADY_POLLS = 5, // until the reports have told the other nodes too
    READY_MS = 30000, // for a node that can get a quorum
};

// ---- The data directory ------------------------------------------------------------------------

// Returns whether the directory needs a new cluster, or has one that may have to give way. That of
// an earlier --new stays, unless another node has a cluster too.
static bool is_unsettled(const struct setup *setup)
{
    const struct occupant *occupant = &setup->occupant;

    if (!occupant->has_cluster)
        return setup->founds;
    if (occupant->is_used)
        return false;
    if (setup->founds)
        return occupant->node != setup->number || setup_has_other_key(setup);
    return !setup->is_known || setup->joins;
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
    setup->occupant = vacate_peek(setup->node.data_dir);
    return error == ERROR_NODE_EXISTS ? setup_judge_used_cluster(setup) : error;
}

static enum error prepare_directory(struct setup *setup)
{
    bool stores = setup->options->cluster_key[0] == '\0';

    mkdir(setup->node.data_dir, 0700);
    enum error error = settle_directory(setup);
    if (error == ERROR_OK && stores)
        error = key_store_write_for(setup->node.data_dir, &setup->key, &setup->failure);
    if (error != ERROR_OK)
        return error;
    defaults_print(&setup->defaults, &setup->settings);
    if (stores)
        fputs("curlewd: the key is stored in " KEY_STORE_FILE "\n", stderr);
    fprintf(
        stderr,
        "curlewd: %s is prepared, and no service was changed: start curlewd with these settings\n",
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

// A running node takes a new key by itself.
static enum error start_service(struct setup *setup, bool was_active)
{
    bool stops = !was_active || !setup->is_known ||
                 defaults_would_change(&setup->defaults, &setup->settings) || is_unsettled(setup);
    enum error error = stops ? systemctl_run("stop", UNIT, &setup->failure) : ERROR_OK;

    // A copy stays stopped.
    if (error == ERROR_OK && stops && !is_unsettled(setup) && setup_refuse_copy(setup) != ERROR_OK)
        return ERROR_FOREIGN;
    mkdir("/var/lib/private", 0700);
    if (error == ERROR_OK && stops)
        error = settle_directory(setup);
    if (error == ERROR_OK)
        error = write_service(setup);
    if (error == ERROR_OK) {
        if (was_active && stops)
            fputs("curlewd: restarting the node\n", stderr);
        return systemctl_run("start", UNIT, &setup->failure);
    }
    // With its former settings and an emptied directory, the service might create a cluster.
    if (was_active && new_cluster_has_node(SERVICE_DATA_DIR))
        systemctl_run("start", UNIT, &(struct failure){0});
    return error;
}

// Returns whether enough nodes run with the key for this one to become ready.
static bool can_serve(const struct setup *setup)
{
    size_t running = 1 + (size_t)__builtin_popcount(setup->trial.accepted);

    if (setup->occupant.has_others)
        return 2 * running > setup->trial.count + 1;
    return setup->joins || setup->occupant.has_cluster;
}

// Returns the number of other nodes that may run. A node is silent for a moment after it has
// joined, so the listed hosts count as far as the cluster has members for them.
static long long count_others(const struct key_trial *trial, const struct health_figures *cluster)
{
    long long listed = (long long)trial->count, accepted = __builtin_popcount(trial->accepted);
    long long members = cluster->voters + cluster->spares - 1;

    if (members > listed)
        return listed;
    return members > accepted ? members : accepted;
}

// Returns whether the cluster survives as many failures as its running nodes allow. New nodes vote
// only a few seconds after they have caught up. A dead voter lowers that number for as long as it
// is a member.
static bool is_complete(const struct setup *setup)
{
    char *live = options_live_dir(&setup->node);
    struct health_figures cluster = health_figures(setup->node.listen, live);
    bool lacks_voter =
        setup->trial.silent.text[0] != '\0' && cluster.tolerates < (cluster.voters - 1) / 2;

    free(live);
    return setup->occupant.has_others || cluster.tolerates < 0 || lacks_voter ||
           cluster.tolerates >= count_others(&setup->trial, &cluster) / 2;
}

// Returns the last result of health_ask, or MISSING if the node does not run.
static enum error await_node(const struct setup *setup, struct failure *status)
{
    uint64_t deadline_ns = clock_monotonic_ns() + READY_MS * 1000000ull;

    for (unsigned steady = 0;; usleep(POLL_US)) {
        enum error error = health_ask(setup->node.listen, status);
        if (error == ERROR_IO && !unit_is_active())
            return failure_set(status, ERROR_MISSING, "the node does not run");
        steady = error == ERROR_OK && is_complete(setup) ? steady + 1 : 0;
        if (clock_monotonic_ns() > deadline_ns || steady == STEADY_POLLS ||
            (error == ERROR_STARTING && !can_serve(setup)))
            return error;
    }
}

// A loop over the hosts must not stop one node after the other with a wrong option. The former
// settings may need the root token of the former key.
static void go_back(struct setup *setup)
{
    if (systemctl_run("stop", UNIT, &setup->failure) == ERROR_OK &&
        (setup->former_key.bytes == NULL ||
         key_store_write_for_service(&setup->former_key, &setup->failure) == ERROR_OK) &&
        defaults_restore(&setup->defaults, &setup->failure) == ERROR_OK &&
        systemctl_run("start", UNIT, &setup->failure) == ERROR_OK)
        fputs("curlewd: the node was started again with its former settings\n", stderr);
    else
        debris_print(&setup->failure);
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
    if (error == ERROR_STARTING && setup->trial.silent.text[0] != '\0')
        fprintf(stderr, "curlewd: %s\n", setup->trial.silent.text);
    if (error == ERROR_MISSING)
        systemctl_print_log(UNIT);
    if (waits && !setup->occupant.has_cluster && setup->number != 0)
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

// A second name makes browsers refuse the node even under its first one.
static void mention_names(const struct options *node)
{
    struct host_port self = {0};
    struct buffer names = {0};

    host_port_parse(node->peer_address, strlen(node->peer_address), PEER_PORT_DEFAULT, &self);
    if (certificate_names_own(node, &self, &names) > 1)
        fprintf(stderr,
                "curlewd: browsers accept this node only with a file from `curlew browser-pem` "
                "that has all these names: %s\n",
                (const char *)names.data);
    buffer_deinit(&names);
}

static int run(struct setup *setup, bool is_new)
{
    struct failure status;

    if (setup_plan(setup, is_new) != ERROR_OK)
        return refuse(setup);
    mention_names(&setup->node);
    if (!setup->is_service)
        return prepare_directory(setup) == ERROR_OK ? EXIT_SUCCESS : refuse(setup);
    bool was_active = unit_is_active();
    setup->former_key = small_file_read(KEY_STORE_FILE);
    if (start_service(setup, was_active) != ERROR_OK)
        return refuse(setup);
    enum error error = await_node(setup, &status);
    int result = report(setup, error, &status);
    if (error == ERROR_MISSING && was_active)
        go_back(setup);
    return result;
}

int setup_run(const struct options *options, bool is_new)
{
    struct setup setup = {.options = options, .is_service = !options_is_given(options, "data-dir")};

    log_set_level(LOG_WARNING);
    int status = run(&setup, is_new);
    setup_deinit(&setup);
    return status;
}
