// SPDX-License-Identifier: Apache-2.0
// The process_* metrics have the same names and meanings as in Prometheus' client libraries.
#include "server/node/node_metrics.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/credentials/reloads.h"
#include "base/exposition.h"
#include "base/log.h"
#include "config.h"
#include "server/node/node_parts.h"

enum { LABELS_MAX = 96 };

// ---- Consensus ---------------------------------------------------------------------------------

// No label is called `cluster`, because Prometheus adds that one to the targets (docs/monitoring).
static void write_info(struct buffer *text, const struct node_status *now)
{
    char id[CLUSTER_ID_TEXT_MAX] = "", labels[sizeof now->name + sizeof id + LABELS_MAX];

    if (!now->starting)
        node_status_cluster_id(now, id);
    snprintf(labels, sizeof labels, "name=\"%s\",colour=\"%s\",cluster_id=\"%s\"", now->name.name,
             now->name.colour, id);
    exposition_family(text, "curlew_info", "gauge",
                      "The cluster's name and colour (--cluster-name), and its id.");
    exposition_number(text, "curlew_info", labels, 1);
}

static void write_identity(struct buffer *text, const struct node *node,
                           const struct node_status *now)
{
    exposition_family(text, "curlew_build_info", "gauge", "The running version.");
    exposition_number(text, "curlew_build_info", "version=\"" PACKAGE_VERSION "\"", 1);
    exposition_gauge(text, "curlew_node_id", "Number of this node.", now->node);
    exposition_gauge(text, "curlew_ready", "Whether /readyz answers 200.", now->serving);
    exposition_gauge(text, "curlew_disk_full", "Whether this node is short of space.",
                     now->disk_full);
    exposition_gauge(text, "curlew_cluster_full", "Whether only reads and deletes are served.",
                     now->cluster_full);
    exposition_gauge(text, "curlew_disk_damaged",
                     "Whether a file was found damaged or unreadable since the node started.",
                     now->damaged);
    exposition_gauge(
        text, "curlew_reloads_failing",
        "Files and key sets that this node cannot read again; their old content stays.",
        reloads_failing());
    exposition_gauge(text, "curlew_access_open", "Whether clients need no token.",
                     !node->access_setup.access_mode.closed);
}

static void write_leadership(struct buffer *text, const struct node *node,
                             const struct paxos_status *status, uint64_t staleness_ms)
{
    exposition_gauge(text, "curlew_has_leader", "Whether this node knows a leader.",
                     status->leader != 0);
    exposition_gauge(text, "curlew_is_leader",
                     "Whether this node is the leader and serves requests.",
                     status->role == PAXOS_LEADER && status->serving);
    exposition_counter(text, "curlew_leader_changes_total",
                       "Elections whose winner this node has seen.",
                       counter_read(&node->metrics.elections));
    if (staleness_ms != UINT64_MAX) {
        exposition_family(text, "curlew_staleness_seconds", "gauge",
                          "Maximum age of the data that a local read on this node returns.");
        exposition_seconds(text, "curlew_staleness_seconds", NULL, staleness_ms * 1000000);
    }
}

static void write_log(struct buffer *text, const struct paxos_status *status, size_t pending)
{
    uint64_t decided = status->decided, applied = status->applied;

    exposition_gauge(text, "curlew_decided_slot",
                     "Newest log slot that this node knows to be decided.", decided);
    exposition_gauge(text, "curlew_applied_slot", "Newest log slot that this node has executed.",
                     applied);
    exposition_gauge(text, "curlew_apply_lag", "Decided slots that are not executed yet.",
                     decided > applied ? decided - applied : 0);
    exposition_gauge(text, "curlew_proposals_pending",
                     "Commands from this node's clients that are in flight.", pending);
}

static void write_bulk(struct buffer *text, const struct backlog_size *waiting)
{
    exposition_gauge(text, "curlew_bulk_waiting_commands",
                     "Large writes and recursive deletes that wait at this node for their turn.",
                     waiting->count);
    exposition_gauge(text, "curlew_bulk_waiting_bytes",
                     "Bytes of the large writes and recursive deletes that wait at this node.",
                     waiting->bytes);
}

// ---- Peers -------------------------------------------------------------------------------------

static void peer_labels(char into[LABELS_MAX], const struct core_loop_peer *peer)
{
    snprintf(into, LABELS_MAX, "peer=\"%u\"", (unsigned)peer->node);
}

static void write_peers(struct buffer *text, const struct node *node,
                        const struct core_loop_status *status)
{
    char labels[LABELS_MAX];

    exposition_family(text, "curlew_peer_connected", "gauge",
                      "Whether there is a connection to the peer.");
    for (size_t i = 0; i < status->peer_count; i++) {
        peer_labels(labels, &status->peers[i]);
        exposition_number(text, "curlew_peer_connected", labels,
                          status->peers[i].connection.connected);
    }
    exposition_family(text, "curlew_peer_zxid", "gauge", "Last zxid that the peer reported.");
    for (size_t i = 0; i < status->peer_count; i++) {
        peer_labels(labels, &status->peers[i]);
        exposition_number(text, "curlew_peer_zxid", labels, status->peers[i].report.zxid);
    }
    exposition_family(text, "curlew_peer_state_differs", "gauge",
                      "Whether the peer's state differs from this node's at the same slot.");
    for (size_t i = 0; i < status->peer_count; i++) {
        peer_labels(labels, &status->peers[i]);
        exposition_number(text, "curlew_peer_state_differs", labels,
                          status->peers[i].comparison.likeness == LIKENESS_DIFFERENT);
    }
    exposition_family(text, "curlew_peer_rtt_seconds", "histogram",
                      "Round-trip time of status reports between this node and the peer.");
    for (size_t i = 0; i < status->peer_count; i++) {
        peer_labels(labels, &status->peers[i]);
        exposition_histogram(text, "curlew_peer_rtt_seconds", labels,
                             &node->metrics.round_trip[status->peers[i].index]);
    }
}

// ---- Journal, state and disk -------------------------------------------------------------------

static void write_durations(struct buffer *text, const struct node_metrics *metrics)
{
    exposition_family(text, "curlew_wal_fsync_duration_seconds", "histogram",
                      "Time to write and flush one group of journal records.");
    exposition_histogram(text, "curlew_wal_fsync_duration_seconds", NULL, &metrics->flush);
    exposition_family(text, "curlew_apply_duration_seconds", "histogram",
                      "Time to execute one transaction of decided entries.");
    exposition_histogram(text, "curlew_apply_duration_seconds", NULL, &metrics->apply);
    exposition_counter(text, "curlew_session_expirations_total",
                       "Sessions that expired while this node was the leader.",
                       counter_read(&metrics->expirations));
}

static void write_state(struct buffer *text, struct live *live)
{
    struct live_view holder;
    uint64_t ephemerals = 0;

    if (live_acquire(live, &holder) != ERROR_OK)
        return;
    struct state_position position = *view_position(holder.view);
    enum error error = view_ephemerals(holder.view, &ephemerals);
    live_release(live, &holder);
    exposition_gauge(text, "curlew_zxid", "Zxid of this node's state.", position.zxid);
    exposition_gauge(text, "curlew_format", "The active format of the state.", position.format);
    exposition_gauge(text, "curlew_release_format",
                     "The format that is active once an upgrade to this release is complete.",
                     format_frozen());
    exposition_gauge(text, "curlew_znodes", "Znodes, including the root.", position.node_count);
    exposition_gauge(text, "curlew_sessions", "Open sessions in the whole cluster.",
                     position.session_count);
    if (error == ERROR_OK)
        exposition_gauge(text, "curlew_ephemerals", "Ephemeral znodes.", ephemerals);
    exposition_gauge(text, "curlew_idempotency_keys", "Stored Idempotency-Key results.",
                     position.key_count);
    exposition_gauge(text, "curlew_data_bytes",
                     "Size of the keys and values of all rows of the state.", position.data_bytes);
    exposition_gauge(text, "curlew_history_zxids",
                     "Zxids in the history, from which streams can resume.",
                     position.history_zxids);
}

static void write_disk(struct buffer *text, const struct node *node)
{
    struct journal_statistics journal;
    struct state_room room;
    uint64_t free_bytes;

    journal_statistics(node->journal, &journal);
    exposition_gauge(text, "curlew_journal_bytes",
                     "Size of the journal files, including spare segments.",
                     (journal.segments + journal.spares) * JOURNAL_SEGMENT_BYTES);
    exposition_counter(text, "curlew_journal_written_bytes_total", "Bytes written to the journal.",
                       journal.appended_bytes);
    if (live_room(node->live, 0, &room) == ERROR_OK) {
        exposition_gauge(text, "curlew_store_bytes",
                         "Size of the database, including its free pages.", room.used_bytes);
        exposition_gauge(text, "curlew_store_file_bytes",
                         "The part of the database that is in its file, not in the node's memory.",
                         room.used_bytes - room.front_bytes);
    }
    if (node->disk->operations->free_bytes(node->disk, "", &free_bytes) == ERROR_OK)
        exposition_gauge(text, "curlew_disk_free_bytes",
                         "Free space of the data directory's file system.", free_bytes);
}

// ---- The process -------------------------------------------------------------------------------

static uint64_t resident_bytes(void)
{
    FILE *file = fopen("/proc/self/statm", "re");
    uint64_t pages = 0;

    if (file == NULL)
        return 0;
    if (fscanf(file, "%*u %" SCNu64, &pages) != 1)
        pages = 0;
    fclose(file);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t count_descriptors(void)
{
    DIR *directory = opendir("/proc/self/fd");
    uint64_t count = 0;

    if (directory == NULL)
        return 0;
    while (readdir(directory) != NULL)
        count++;
    closedir(directory);
    return count > 3 ? count - 3 : 0; // ".", "..", and the directory itself
}

static uint64_t duration_ns(struct timeval duration)
{
    return (uint64_t)duration.tv_sec * NS_PER_S + (uint64_t)duration.tv_usec * 1000;
}

static void write_process(struct buffer *text)
{
    struct rusage usage;

    exposition_gauge(text, "process_resident_memory_bytes", "Resident memory.", resident_bytes());
    exposition_gauge(text, "process_open_fds", "Open file descriptors.", count_descriptors());
    exposition_counter(text, "curlew_log_lines_lost_total",
                       "Log lines dropped because the reader was too slow or the write failed.",
                       log_queue_lost());
    if (getrusage(RUSAGE_SELF, &usage) != 0)
        return;
    exposition_family(text, "process_cpu_seconds_total", "counter", "User and system CPU time.");
    exposition_seconds(text, "process_cpu_seconds_total", NULL,
                       duration_ns(usage.ru_utime) + duration_ns(usage.ru_stime));
}

void node_metrics_write(struct node *node, const struct node_status *now, uint64_t staleness_ms,
                        struct buffer *text)
{
    struct core_loop_status status = {0};

    write_info(text, now);
    write_identity(text, node, now);
    write_process(text);
    if (now->starting) {
        write_leadership(text, node, &status.paxos, staleness_ms);
        return;
    }
    core_loop_status(node->loop, &status);
    write_leadership(text, node, &status.paxos, staleness_ms);
    write_log(text, &status.paxos, replica_outstanding(node->replica));
    write_bulk(text, &status.waiting_bulk);
    write_peers(text, node, &status);
    write_durations(text, &node->metrics);
    write_state(text, node->live);
    write_disk(text, node);
}

// ---- Figures for ZooKeeper's tools --------------------------------------------------------------

void node_metrics_note_leader(struct node_metrics *metrics, bool known)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t before_ns = atomic_exchange(&metrics->leader_changed_ns, now_ns);

    if (known)
        summary_observe(&metrics->election_us,
                        metrics->has_leader ? 0 : (now_ns - before_ns) / 1000);
    else
        counter_add(&metrics->leaderless, 1);
    metrics->has_leader = known;
}

// Caches the count for one second, because any client may ask for it and counting reads a directory
// entry for each connection.
static uint64_t recent_descriptors(struct node_metrics *metrics, uint64_t now_ns)
{
    if (now_ns >= atomic_load(&metrics->open_files_ns) + NS_PER_S) {
        atomic_store(&metrics->open_files, count_descriptors());
        atomic_store(&metrics->open_files_ns, now_ns);
    }
    return atomic_load(&metrics->open_files);
}

void node_metrics_figures(struct node_metrics *metrics, struct figures *figures)
{
    uint64_t changed_ns = atomic_load(&metrics->leader_changed_ns);
    uint64_t now_ns = clock_monotonic_ns();
    struct rlimit files = {0};

    getrlimit(RLIMIT_NOFILE, &files);
    figures->open_files = recent_descriptors(metrics, now_ns);
    figures->open_files_max = files.rlim_cur;
    figures->leader_ms = (now_ns - changed_ns) / 1000000;
    figures->leaderless = counter_read(&metrics->leaderless);
    figures->installed = counter_read(&metrics->installed);
    figures->entry_bytes = summary_read(&metrics->entry_bytes);
    figures->flush_us = summary_read(&metrics->flush_us);
    figures->checkpoint_us = summary_read(&metrics->checkpoint_us);
    figures->election_us = summary_read(&metrics->election_us);
}
