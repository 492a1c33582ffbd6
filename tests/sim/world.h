// SPDX-License-Identifier: Apache-2.0
// A simulated cluster: one thread, virtual time, and one stream of choices. An event happens at one
// instant, to one node or to the whole world. Anything that takes time is scheduled as a later
// event.
#pragma once

#include <setjmp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "paxos/types.h"
#include "tests/sim/choice.h"

enum {
    NODES_MAX = PAXOS_VOTERS_MAX + 2,
    NARROW_IN_STEP = 2000,  // bytes per ms of a narrow link at which bulk must wait for its node
    REPLAY_MAX = 128,       // bytes of the command that repeats a run
    NODE_NONE = UINT16_MAX, // the node of an event that belongs to no node
    SMALL_SEGMENT_BYTES = 256 << 10, // of the journal, so that starts skip segments
};

#define MICROSECOND_NS ((uint64_t)1000)
#define MILLISECOND_NS ((uint64_t)1000000)
#define SECOND_NS      ((uint64_t)1000000000)

enum sim_exit {
    SIM_OK = 0,
    SIM_CRASH = 10,       // a failed assertion or a signal
    SIM_CORRECTNESS = 11, // an oracle found a violation
    SIM_LIVENESS = 12,    // the cluster made no progress
    SIM_USAGE = 64,
};

// M(NAME, name): the modes.
// - safety: faults, then everything except damaged disks is healed.
// - liveness: faults, then a random subset of the nodes is healed and must serve without the rest.
// - power: the whole cluster loses power repeatedly.
// - quiet: no faults.
#define SIM_MODES(M)                                                                               \
    M(SAFETY, safety)                                                                              \
    M(LIVENESS, liveness)                                                                          \
    M(POWER, power)                                                                                \
    M(QUIET, quiet)

enum sim_mode {
#define MODE_ENUM(NAME, name) MODE_##NAME,
    SIM_MODES(MODE_ENUM)
#undef MODE_ENUM
        MODE_COUNT
};
const char *sim_mode_name(enum sim_mode mode);

// E(NAME, name, handler)
#define SIM_EVENTS(E)                                                                              \
    E(DELIVER, deliver, network_deliver)       /* data: struct packet */                           \
    E(UPLINK, uplink, uplink_on_free)          /* a: index of the sending node */                  \
    E(PEER_DOWN, peer_down, node_on_peer_down) /* a: node id */                                    \
    E(PEER_UP, peer_up, node_on_peer_up)       /* a: node id */                                    \
    E(ITERATION, turn, node_on_iteration)      /* an iteration of the core loop */                 \
    E(TICK, tick, node_on_tick)                /* a: number of the timer */                        \
    E(AFTER_TICK, after_tick, node_sessions_on_after_tick)                                         \
    E(NOTIFY, notify, notifier_on_run)          /* a: number of the round */                       \
    E(FLUSH_END, flush_end, flush_on_end)       /* the journal's write and flush have ended */     \
    E(PERSISTED, persisted, flush_on_persisted) /* a: persist sequence */                          \
    E(APPLY, apply, apply_on_run)               /* the apply thread runs a transaction */          \
    E(APPLIED, applied, apply_on_applied)       /* a: slot */                                      \
    E(BULK, bulk, bulk_on_check)                /* periodic storage maintenance */                 \
    E(TASK, task, catchup_on_task)              /* the catch-up thread runs a task */              \
    E(INSTALL, install, catchup_on_install)     /* data: struct paxos_install */                   \
    E(STOP, stop, node_on_stop)                 /* an orderly shutdown has ended */                \
    E(START, start, node_on_start)              /* the process starts */                           \
    E(CLIENT, client, workload_on_client)       /* a: client */                                    \
    E(CHANGE, change, epochs_on_change)         /* change the voters; a: tries left */             \
    E(VOTER_RULES, look, voter_changes_on_look) /* leaders apply the voter rules */                \
    E(FAULT, fault, faults_on_due)              /* the next fault */                               \
    E(POWER, power, faults_on_power)            /* power mode: the next power loss */              \
    E(HEAL, heal, faults_on_heal)               /* links heal, or the full disk of node id a */    \
    E(TRIGGER, trigger, trigger_on_fire)        /* a: action, b: sender's index, receiver's id */  \
    E(END_FAULTS, end_faults, trigger_on_end_faults) /* the final trigger has fired */             \
    E(WATCH, watch, watchers_on_event)               /* a: watcher, b: its connection */           \
    E(TAKE, take, lock_clients_on_event)             /* a: lock client, b: its connection */       \
    E(THROTTLE, throttle, distance_on_throttle)      /* a: node index */                           \
    E(FLOOD, flood, workload_on_flood)               /* a: node index, b: commands left, 0: start */

enum event_kind {
#define EVENT_ENUM(NAME, name, handler) EVENT_##NAME,
    SIM_EVENTS(EVENT_ENUM)
#undef EVENT_ENUM
        EVENT_COUNT
};

struct event {
    uint64_t at_ns;
    uint64_t order; // events at the same time run in the order of scheduling
    enum event_kind kind;
    uint16_t node; // index, or NODE_NONE
    uint32_t run;  // the event is dropped if this run of the node has ended; 0: never
    uint64_t a;
    uint64_t b;
    void *data; // owned by the event, freed with free(); NULL if there is none
};

struct event_queue {
    struct event *heap;
    size_t count;
    size_t capacity;
    uint64_t order;
};

// A(NAME, name): the actions of a trigger when its message is about to be sent.
#define SIM_TRIGGERS(A)                                                                            \
    A(LOSE, lose)                                                                                  \
    A(STALL, stall)                                                                                \
    A(HOLD, hold)                                                                                  \
    A(REPEAT, repeat)                                                                              \
    A(KILL_AFTER, kill_after)                                                                      \
    A(KILL_BEFORE, kill_before)                                                                    \
    A(KILL_SENDER, kill_sender)                                                                    \
    A(KILL_RECEIVER, kill_receiver)                                                                \
    A(POWER_BEFORE, power_before)                                                                  \
    A(POWER_SENDER, power_sender)                                                                  \
    A(POWER_RECEIVER, power_receiver)                                                              \
    A(ISOLATE_SENDER, isolate_sender)                                                              \
    A(ISOLATE_PAIR, isolate_pair)                                                                  \
    A(ISOLATE_RECEIVER, isolate_receiver)                                                          \
    A(CUT_OFF, cut_off)                                                                            \
    A(HANG_SENDER, hang_sender)                                                                    \
    A(HANG_RECEIVER, hang_receiver)                                                                \
    A(PAUSE_SENDER, pause_sender)                                                                  \
    A(PAUSE_RECEIVER, pause_receiver)                                                              \
    A(TRANSFER, transfer)                                                                          \
    A(CATCH_UP_SENDER, catch_up_sender)                                                            \
    A(CATCH_UP_RECEIVER, catch_up_receiver)

enum trigger_action {
#define TRIGGER_ENUM(NAME, name) TRIGGER_##NAME,
    SIM_TRIGGERS(TRIGGER_ENUM)
#undef TRIGGER_ENUM
        TRIGGER_COUNT
};
const char *trigger_name(enum trigger_action action);

enum { TRIGGERS_MAX = 8 };

struct trigger {
    uint8_t type;   // the message type; 0: not set
    uint8_t action; // enum trigger_action
    uint32_t skip;  // matching messages to let pass first
};

// T(NAME, name): themes. A theme is a combination of faults that some seeds concentrate on.
#define SIM_THEMES(T)                                                                              \
    T(NONE, none)                                                                                  \
    T(ELECTIONS, elections)                                                                        \
    T(READS, reads)                                                                                \
    T(LEARNING, learning)                                                                          \
    T(SESSIONS, sessions)                                                                          \
    T(CHECKPOINTS, checkpoints)                                                                    \
    T(MEMBERS, members)

enum sim_theme {
#define THEME_ENUM(NAME, name) THEME_##NAME,
    SIM_THEMES(THEME_ENUM)
#undef THEME_ENUM
        THEME_COUNT
};

// The parameters of a seed: its limits and its mix of faults. Probabilities are per million.
struct swarm {
    size_t nodes;
    size_t voters; // the first so many nodes vote in epoch 1
    size_t clients;
    size_t keys;
    uint8_t theme;         // enum sim_theme
    uint64_t faults_ns;    // longest duration of the fault phase
    uint64_t change_ns;    // mean time between changes of the voters; 0: none
    bool uses_voter_rules; // the daemon's rules choose the voters, instead of chance
    uint64_t away_ns;      // the last node starts only after this time
    uint32_t window;
    uint32_t retain;
    uint64_t heartbeat_us;
    uint64_t retransmit_us;
    uint64_t round_us;          // see replica_run; 0: as many slots in flight as the window allows
    uint32_t disk_replacements; // probability of a new disk when damage stops a node
    uint64_t entries_max;       // lag at which a peer gets a checkpoint; 0: no limit
    uint32_t segment_bytes;
    uint64_t think_ns;           // mean pause between a client's requests
    uint64_t request_timeout_ns; // timeout of a request
    uint64_t delay_ns;           // mean delay of a message, added to delay_least_ns
    uint64_t delay_least_ns;
    bool is_distant;                            // see distance.h
    uint64_t distance_ns[NODES_MAX][NODES_MAX]; // added to the delay between two nodes
    uint64_t quota_ns;                          // for which each node runs in a period; 0: no limit
    uint64_t uplink_bytes_per_ms; // a node's bandwidth, without heartbeats; 0: no limit
    uint64_t narrow_bytes_per_ms; // what the last node can receive from each other one; 0: no limit
    uint64_t large_from_ns;       // no value is large before this time
    uint32_t loss;
    uint32_t duplicates;
    uint32_t late_duplicates; // probability that a duplicate arrives much later
    uint32_t corruption;
    bool reorders;           // packets may overtake each other
    uint64_t flush_ns;       // mean duration of a flush, added to flush_least_ns
    uint64_t flush_least_ns; // minimum duration of every flush
    uint64_t strain_ns;      // extra time for a reply, because of slow links and disks
    uint64_t read_strain_ns; // the same for reads
    uint32_t slow_flush;
    uint64_t apply_ns;
    uint64_t bulk_ns;       // mean delay before a task of the catch-up thread
    uint32_t sessions;      // probability that a request is about the client's session
    uint32_t timeout_ms;    // longest session timeout
    uint32_t abandons;      // probability that the client then abandons its session
    bool waits_for_expiry;  // the run ends only after all sessions have expired
    uint32_t user_requests; // probability that a request is by or about a user
    uint32_t tenants;       // probability that a request is a tenant's
    uint32_t past_changes;  // maximum number of changes in a kept history
    uint32_t quota_step;    // znodes that a quota counts in one step
    size_t watchers;
    size_t lock_clients;    // number of lock clients
    bool locks_last;        // they hold their locks for seconds, and none may be cut
    uint64_t history_zxids; // limits of the history: see storage/state/history.h
    uint64_t history_bytes;
    uint64_t history_data;
    uint64_t notify_ns;           // mean time until the hub handles a change
    uint32_t probes;              // probability that other clients read right after a write
    uint32_t replays;             // probability of replaying old packets during an election
    uint32_t forced_catch_ups;    // probability of sending unrequested entries, per EVENT_BULK
    uint32_t floods;              // number of bursts of commands at one node
    uint32_t large;               // probability that a value is large
    struct trigger final_trigger; // the trigger that ends the fault phase
    uint64_t work_ns;             // how long clients continue after the fault phase
    uint64_t reserve;             // a disk with fewer free bytes counts as full
    uint32_t checkpoints;         // probability of a checkpoint, per EVENT_BULK
    uint64_t fault_interval_ns;   // mean time between faults; 0: no faults
    uint32_t fault_weights[20];   // by enum fault_kind
    uint64_t power_interval_ns;   // mode power: mean time between power losses
};

struct node;
struct network;
struct workload;
struct watchers;
struct lock_clients;
struct oracle;
struct epochs;

// N(NAME, name): statistics, summed over all seeds.
#define SIM_COUNTERS(N)                                                                            \
    N(SEEDS, seeds)                                                                                \
    N(EVENTS, events)                                                                              \
    N(SENT, messages_sent)                                                                         \
    N(LOST, messages_lost)                                                                         \
    N(CROWDED_OUT, messages_crowded_out)                                                           \
    N(DUPLICATED, messages_duplicated)                                                             \
    N(CORRUPTED, messages_corrupted)                                                               \
    N(STOPS, stops)                                                                                \
    N(KILLS, kills)                                                                                \
    N(POWER_LOSSES, power_losses)                                                                  \
    N(TORN_FLUSHES, torn_flushes)                                                                  \
    N(RESTARTS, restarts)                                                                          \
    N(PAUSES, pauses)                                                                              \
    N(CLOCK_JUMPS, clock_jumps)                                                                    \
    N(PARTITIONS, partitions)                                                                      \
    N(RESETS, connection_resets)                                                                   \
    N(STALLS, stalled_links)                                                                       \
    N(TRIGGERS, triggers)                                                                          \
    N(FIRED, triggers_fired)                                                                       \
    N(FLOODS, floods)                                                                              \
    N(REPLAYS, replays)                                                                            \
    N(FORCED_CATCH_UPS, catch_ups_forced)                                                          \
    N(PROBES, probes)                                                                              \
    N(TRANSFERS, transfers)                                                                        \
    N(SLOW_FLUSHES, slow_flushes)                                                                  \
    N(SLOW_APPLIES, stuck_apply_threads)                                                           \
    N(DISK_FAILURES, disk_failures)                                                                \
    N(DISK_FULL, disk_full)                                                                        \
    N(DAMAGE, damaged_disks)                                                                       \
    N(OUTGROWN, seeds_outgrown)                                                                    \
    N(SKIPPED, skipped_segments)                                                                   \
    N(REFUSED_STARTS, refused_starts)                                                              \
    N(EMPTIED, emptied_disks)                                                                      \
    N(ROLLED_BACK, rolled_back_disks)                                                              \
    N(REFUSED_PEERS, refused_peers)                                                                \
    N(WIPED, wiped_disks)                                                                          \
    N(CHECKPOINTS, checkpoints)                                                                    \
    N(LEARNS, learns)                                                                              \
    N(INSTALLS, checkpoints_installed)                                                             \
    N(CAMPAIGNS, campaigns)                                                                        \
    N(LEADERS, leaders)                                                                            \
    N(EPOCHS, changes_of_voters)                                                                   \
    N(OLD_ENTRIES, entries_of_old_nodes)                                                           \
    N(SWITCHED, switches_executed)                                                                 \
    N(REFUSED_RELEASES, refused_releases)                                                          \
    N(OUTDATED, old_nodes_ended)                                                                   \
    N(SLOTS, slots_decided)                                                                        \
    N(WRITES_OK, writes_acknowledged)                                                              \
    N(WRITES_REFUSED, writes_refused)                                                              \
    N(WRITES_UNKNOWN, writes_unknown)                                                              \
    N(READS_OK, reads_answered)                                                                    \
    N(READS_FAILED, reads_failed)                                                                  \
    N(OPENED, sessions_opened)                                                                     \
    N(SHORTCUTS, renewals_on_lagging_nodes)                                                        \
    N(RENEWED, sessions_renewed)                                                                   \
    N(BOUND, sessions_bound)                                                                       \
    N(CLOSED, sessions_closed)                                                                     \
    N(SILENT, sessions_silent)                                                                     \
    N(EXPIRIES_REPORTED, expiries_reported)                                                        \
    N(EXPIRED, sessions_expired)                                                                   \
    N(EPHEMERALS, ephemerals)                                                                      \
    N(TOUCH_FRAMES, touch_frames)                                                                  \
    N(WATCH_EVENTS, watch_events)                                                                  \
    N(USER_WATCH_EVENTS, watch_events_of_users)                                                    \
    N(RESUMES, watch_resumes)                                                                      \
    N(WATCH_RESETS, watch_resets)                                                                  \
    N(HELD, locks_held)

enum sim_counter {
#define COUNTER_ENUM(NAME, name) COUNT_##NAME,
    SIM_COUNTERS(COUNTER_ENUM)
#undef COUNTER_ENUM
        COUNT_COUNT
};

struct world {
    struct choice_stream choices;
    enum sim_mode mode;
    uint64_t seed;
    struct swarm swarm;
    uint64_t now_ns;
    uint32_t instant_events; // events so far at now_ns
    uint64_t second;         // the second of the last event
    uint32_t second_events;  // events so far in that second
    struct event_queue queue;
    struct node *nodes; // array of swarm.nodes
    struct network *network;
    struct workload *workload;
    struct watchers *watchers;
    struct lock_clients *lock_clients;
    struct oracle *oracle;
    struct epochs *epochs;
    struct trigger triggers[TRIGGERS_MAX];
    bool outgrown;           // a step's records do not fit into a small segment, which ends the run
    jmp_buf end;             // where an outgrown run jumps to
    bool end_faults;         // the final trigger has fired
    bool healing;            // the fault phase has ended
    bool switches;           // a leader has decided to switch the format
    bool partial_healing;    // only the nodes in `healed_nodes` are healed
    bool must_converge;      // the healed nodes reach no broken node, so all must converge
    bool only_reads;         // clients only read, which must also succeed
    uint32_t healed_nodes;   // bit set of the healed nodes, which must make progress
    uint32_t away;           // bit set of nodes that clients avoid: not started or not caught up
    uint64_t *counters;      // COUNT_COUNT totals over all runs
    uint64_t *effects;       // by operation type: how many had an effect, over all runs
    uint64_t digest;         // hash of everything that happened
    bool log;                // print every event
    char replay[REPLAY_MAX]; // the command that repeats this run
    bool strain;             // see world_options
    bool members;            // see world_options
    bool locks;              // see world_options
    bool distant;            // see world_options
    void (*made)(const struct choice_stream *choices); // see world_options
};

struct world_options {
    uint64_t seed;
    enum sim_mode mode;
    size_t nodes; // 0: the seed decides
    bool log;
    bool strain;             // force saturated links or slow disks
    bool members;            // force changes of the voters
    bool locks;              // force lock clients
    bool distant;            // force distance or throttling
    const uint32_t *choices; // choices to replay; NULL: draw them from the seed
    size_t choice_count;
    uint64_t *counters;
    uint64_t *effects; // array of OP_LAST + 1
    // If set, receives the choices at the end of the run, even if the run fails.
    void (*made)(const struct choice_stream *choices);
};
// Runs one seed up to the last check, and returns the digest of the run. Ends the process if an
// oracle fails.
uint64_t world_run(const struct world_options *options);
// Writes the command that repeats a run with these options.
void world_replay_command(const struct world_options *options, char *into, size_t size);

// The current run, for code that gets no pointer to it, such as machine.c and the crash handler.
extern struct world *world_current;

void world_schedule(struct world *world, uint64_t delay_ns, struct event event);
// Adds data to the run's digest.
void world_note(struct world *world, const void *data, size_t length);
void world_count(struct world *world, enum sim_counter counter);
// Returns how long a flush or an execution takes.
uint64_t world_work_ns(struct world *world, uint64_t mean_ns);

// Prints one line with mode, seed, oracle, simulated time, reason and the command that repeats the
// run. Then ends the process.
_Noreturn void world_fail(struct world *world, enum sim_exit status, const char *oracle,
                          const char *format, ...) __attribute__((format(printf, 4, 5)));
// Passes the choices to the callback `made`, if there is one. Call it when the run ends.
void world_end(struct world *world);
// Prints a line if --log full is set.
void world_log(struct world *world, const struct node *node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static inline struct choice_stream *choices_of(struct world *world)
{
    return &world->choices;
}
