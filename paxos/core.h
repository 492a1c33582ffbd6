// SPDX-License-Identifier: Apache-2.0
// The state of the core. Private to the files of paxos/.
#pragma once

#include "paxos/log.h"
#include "paxos/paxos.h"

enum {
    PEERS_MAX = PAXOS_VOTERS_MAX + PAXOS_LEARNERS_MAX,
    PERSISTS_MAX = PAXOS_WINDOW, // limit on outputs whose records are not yet durable
    // Limit on the bytes of values in a message that cannot be split. The undecided entries are
    // smaller than this, and LEARN can send the decided ones first.
    WHOLE_BYTES_MAX = PAXOS_WINDOW_BYTES_MAX + PAXOS_VALUE_MAX / 2,
    ROUNDS_KEPT = 5,                 // heartbeat rounds for which a reply still counts
    ROUNDS_NOTED = 64,               // rounds whose start is remembered; limits the round trip
    READS_MAX = 2 * (PEERS_MAX + 1), // per node: one in the current round, one for the next
};

_Static_assert(PEERS_MAX <= 32, "a set of peers is a uint32_t");

// The round trip of heartbeats to a peer. Written by timing.c, and `reported_us` by health.c.
struct trip {
    uint64_t distance_us; // 0: not measured yet
    uint64_t spread_us;
    uint64_t lag_us;
    uint64_t newest_us;   // of the last reply
    uint64_t slowest_us;  // of the replies that arrived in this round; 0: none
    bool was_very_late;   // in the last round with a reply
    uint64_t reported_us; // from its last TRIP; 0: none has arrived over this connection
};

// What another node has reported, and the leader's replication state for it.
struct peer {
    uint16_t node;
    bool voter;
    // From its heartbeat messages, mostly its newest reply, which may belong to an earlier round.
    uint64_t replied_round;
    uint64_t down_round; // its connection ended in this round, so earlier replies do not count
    bool accepts_leader;
    struct trip trip;
    struct paxos_health health; // as last reported; see message.h
    struct ballot ballot;       // the ballot that it leads or campaigns in
    struct ballot leader;       // the ballot that it follows
    struct ballot seen_promised;
    struct ballot seen_log_ballot; // its claim; only a hint about which node should lead
    paxos_slot seen_last;
    // Its claim, from a PROMISE of our ballot or (LEADER) from a later request or NACK. A heartbeat
    // reply must not change it, because the reply may be older than the promise.
    struct ballot log_ballot;
    paxos_slot last;
    struct hash128 last_hash; // set only by a PROMISE
    paxos_slot decided;
    // CANDIDATE, LEADER.
    bool promised;         // it has promised our ballot
    bool synced;           // it has our adopted log, or was sent it
    paxos_slot next;       // LEADER: next slot to send
    paxos_slot match;      // LEADER: last slot that it has accepted in our ballot
    paxos_slot refused_at; // LEADER: its executed slot in its last NACK
    // LEADER: when the wait for the peer's reply last began, and how long the reply may take from
    // then: the time for the network, and the time for the peer's flushes.
    uint64_t heard_us;
    uint64_t timeout_us;
    uint64_t flushes_us;
};

// What becomes durable when one persist sequence completes.
struct persist_note {
    paxos_slot last;               // last durable slot of the log
    struct ballot log_ballot;      // the log's ballot at that point
    struct ballot highest_promise; // highest promise so far, from any record
    bool accepted;                 // entries were accepted: send a vote
    bool promised;                 // a promise was made: send `promise`
    struct paxos_message promise;
};

// A read that waits on the leader.
struct read {
    uint16_t node;   // the requesting node, which may be this one
    uint64_t number; // assigned by the requesting node
    paxos_slot slot; // LEADER: the read index
};

// When a heartbeat round began, and the decided slot at that time.
struct heartbeat_round {
    uint64_t began_us;
    paxos_slot decided;
};

// What this node has promised to others. Written by acceptor.c, recovery.c, epochs.c and, for this
// node's own ballot, proposer.c.
struct acceptor {
    struct ballot promised;   // highest ballot promised; its record may not be durable yet
    struct ballot log_ballot; // ballot whose adopted log this log contains; <= promised
    // FOLLOWER: entries of this ballot were dropped for lack of room, and are requested again once
    // `dropped_until` is executed. Round 0: none were dropped.
    struct ballot dropped_ballot;
    paxos_slot dropped_until;
};

// What is durable, and which writes are outstanding. Written by paxos.c, by epochs.c when an epoch
// begins, and by recovery.c before the first step.
struct durable {
    paxos_slot last;          // last durable slot of the log
    struct ballot log_ballot; // the durable log's ballot
    struct ballot promised;   // highest durable promise
    uint64_t issued;          // persist sequence of the newest records given to the driver
    uint64_t done;            // persist sequence of the newest durable records
    struct persist_note notes[PERSISTS_MAX]; // indexed by sequence
};

// Progress of execution. Written by paxos.c, recovery.c and, when a checkpoint replaces the log,
// acceptor.c.
struct execution {
    paxos_slot handed_out; // last slot given to the driver for execution
    paxos_slot done;       // last executed slot; below log.applied during an installation
    struct paxos_position checkpoint; // the state that execution starts from
    uint64_t install_sequence;        // of an INSTALL that is not yet durable; 0: none
};

// Which leader this node accepts, and when it will campaign. Written by election.c, timing.c and
// health.c, and by proposer.c when this node campaigns, wins or withdraws.
struct election {
    uint64_t round;         // heartbeat round; never matches a reply to an earlier run
    uint64_t round_ends_us; // 0: no rounds (a single voter)
    struct heartbeat_round rounds[ROUNDS_NOTED]; // indexed by round number
    unsigned urgent_rounds;      // short rounds left, after a start, a new epoch or a lost leader
    struct ballot leader_ballot; // highest ballot in which a leader or candidate was seen
    bool accepts_leader;         // this node accepts that leader, which may be itself
    unsigned misses;             // consecutive rounds that did not confirm that leader
    bool leader_unhealthy;       // the leader itself reports that it is unhealthy
    uint64_t heard_leader_us;    // when a message of leader_ballot last arrived
    uint64_t campaign_us;        // when to campaign; 0: no campaign is planned
    uint64_t round_seen;         // highest ballot round ever seen
    unsigned preempted;          // consecutive failed campaigns, for the backoff
    uint64_t gave_up_us;         // when a campaign was last abandoned; 0: none since it last led
    uint64_t measured;           // rounds since the start
    bool asked;                  // its last campaign began with a TRANSFER
    uint64_t yielded_us;         // when it last led although its links were outdone; 0: never
    uint64_t yielded_trip_us;    // how long its quorum took then
    uint16_t timed_leader;       // the node of leader_ballot, as of the last round
    uint16_t lagging;            // the same node, if it lagged enough to be replaced; otherwise 0
    uint64_t lag_allowed_us;     // how much a leader may lag, because earlier ones did
    uint64_t distance_us;        // of the nearest quorum, as of the last round that had one
    uint64_t wait_us;            // the longest paxos__wait_us of a voter, as of the last round
    struct paxos_obstacle obstacle; // as of the last round
};

// CANDIDATE: the wait for promises and for missing entries. Written by proposer.c.
struct candidacy {
    uint64_t awaited_us;    // when the wait began: first for its own promise, then for the others
    uint64_t asked_us;      // when it last sent PREPARE
    uint16_t fetching_from; // the node whose entries are awaited; 0: none
    uint64_t fetching_since_us;
    paxos_slot fetching_to;
    struct hash128 fetching_hash; // chain hash at fetching_to
};

// LEADER: how its ballot began, and its progress. Written by proposer.c when the ballot begins,
// then by replication.c and, for what heartbeats show, election.c.
struct leadership {
    paxos_slot start_slot;        // slot of the ballot's LEADER_START entry; 0: not yet appended
    struct ballot adopted_ballot; // log_ballot of the adopted log
    paxos_slot adopted_last;      // last slot of the adopted log
    uint64_t since_us;            // monotonic time when it became leader
    uint64_t since_log_us;        // the log's time at that moment
    uint64_t decided_us;          // when `decided` last advanced, or the wait for a decision began
    bool transferring;            // proposals are paused until a follower has caught up
    uint16_t successor;           // the voter that is to take over; 0: the first to catch up
    uint64_t transfer_ends_us;    // when the handover times out
    uint64_t spaced_us;           // the next proposal waits until then; 0: it need not
    unsigned unhealthy_rounds;    // consecutive rounds in which it did not accept itself
    enum paxos_outdone outdone;   // as of the last round
    uint64_t confirmed_us;        // start of the newest round that a quorum followed; 0: none
    paxos_slot confirmed_decided; // the decided slot at that time
};

// LEADER: checks that entries would still reach a quorum. Written by probe.c.
struct probe {
    uint64_t asked_us; // when the last probe was sent
    uint64_t began_us; // since when the replies of a quorum are awaited; 0: they are not
    uint32_t acks;     // voters that replied, as a bit set of peer indexes
    // If no quorum is caught up, the voters must at least make progress:
    uint64_t progress_us; // when they last did; 0: a quorum is caught up
    uint64_t progress;    // their progress at that time, as a sum of slots
};

// Linearizable reads. Written by reads.c.
struct reads {
    uint64_t number; // number of this node's newest READ
    // LEADER: the round that confirms that it still leads.
    uint64_t round; // number of the current or last READ_CHECK
    bool checking;
    uint64_t began_us;
    uint64_t asked_us;              // when READ_CHECK was last sent
    uint32_t acks;                  // voters that replied, as a bit set of peer indexes
    struct read waiting[READS_MAX]; // the current round answers [0, covered)
    size_t count;
    size_t covered;
};

// Entries that were sent to a node in an earlier epoch, and may still be in flight.
struct catchup_send {
    uint16_t node; // 0: unused
    uint64_t boot;
    paxos_slot after;  // its decided slot when it asked
    uint64_t until_us; // when the entries should have arrived
};

// Catch-up between epochs. Written by epochs.c.
struct epoch_catchup {
    uint16_t by;          // the one node that is asked for missing entries; 0: none
    uint64_t asked_us;    // when it was last asked
    uint64_t received_us; // when it last sent entries, or was first asked
    uint64_t until_us;    // this node waits for entries until then; 0: none requested yet
    struct catchup_send given[PEERS_MAX];
};

// What recovery has read from the journal so far. Written by recovery.c. After recovery, only
// paxos_claim reads it.
struct recovery {
    struct hash128 covered_hash; // the log's hash at the checkpoint's slot, as replayed so far
    paxos_slot mark;             // highest decided mark of the groups so far
    paxos_slot learned;          // highest slot that a LEARN record declared decided
};

// The current step. Written by paxos_step, but every file adds to `output`.
struct step {
    uint64_t now_us;
    uint64_t wall_ms;
    uint64_t random;
    struct paxos_output *output;
};

// Fields that all files need are here. The others are grouped by the file that writes them.
struct paxos {
    struct paxos_config config;
    struct paxos_members members; // the voters of this epoch
    // The next voters, if the log ends with MEMBERS; otherwise its epoch is 0.
    struct paxos_members next;
    size_t quorum;
    struct peer peers[PEERS_MAX]; // the other nodes, voters first
    size_t peer_count;
    struct paxos_health health; // this node's, as last reported by the driver

    enum paxos_role role;
    struct ballot own;    // CANDIDATE, LEADER: its ballot; FOLLOWER: its last in this run and epoch
    uint16_t leader;      // the node that is known to lead (phase 2); 0: none
    struct paxos_log log; // log.applied: executed, or held by a checkpoint
    uint64_t log_time_us; // time of the last entry
    uint64_t wall_ms;     // wall time of the last entry
    paxos_slot decided;   // highest slot known decided, <= log.last

    struct acceptor acceptor;
    struct durable durable;
    struct execution execution;
    struct election election;
    struct candidacy candidacy;
    struct leadership leadership;
    struct probe probe;
    struct reads reads;
    struct epoch_catchup epoch_catchup;
    struct recovery recovery;
    struct step step;
};

// ---- paxos.c: output, durability, execution -----------------------------------------------------

// Adds a record to this step's output. The first record takes a new persist sequence.
struct paxos_record *paxos__record(struct paxos *paxos, enum record_type type);
// Returns the note for this step's records. Requires that the step has a record.
struct persist_note *paxos__note(struct paxos *paxos);
// Returns whether this step may add records. The number of outstanding notes is limited.
bool paxos__may_persist(const struct paxos *paxos);
// Adds a message to the output. Returns NULL if the output is full; the message counts as lost.
struct paxos_message *paxos__message(struct paxos *paxos, uint16_t to, enum paxos_message_type type,
                                     struct ballot ballot);
// Drops the log above `slot`. Outstanding journal writes then count only up to `slot`.
void paxos__truncate(struct paxos *paxos, paxos_slot slot);
// Appends the entry to the log and to the output's records.
void paxos__append(struct paxos *paxos, const struct entry *entry);
// Advances `decided` to `slot`, but not past the end of the log.
void paxos__learn_decided(struct paxos *paxos, paxos_slot slot);
// Reports that the histories differ or that decided entries are missing. The node must stop.
void paxos__fault(struct paxos *paxos, enum paxos_fault fault);
// Returns how many more entries the log can take.
size_t paxos__room(const struct paxos *paxos);
// Returns how many executed entries are to be kept for followers.
size_t paxos__retained(const struct paxos *paxos);
// Makes a leader or candidate a follower. Its pending reads fail.
void paxos__step_down(struct paxos *paxos);

// ---- epochs.c -----------------------------------------------------------------------------------

// Returns whether the log ends with the epoch's last entry, which is not yet decided.
bool paxos__is_sealed(const struct paxos *paxos);
// Returns whether this node is a voter.
bool paxos__is_voter(const struct paxos *paxos);
// Sets the voters and resets log_ballot: no ballot of the new epoch has synchronised the log yet.
void paxos__begin_epoch(struct paxos *paxos, const struct paxos_members *members);
// Enters the next epoch if the last entry of this one is decided.
void paxos__follow_epoch(struct paxos *paxos);
// Enters the epoch of a checkpoint, if it is later than the current one.
void paxos__jump_to_epoch(struct paxos *paxos, const struct paxos_members *members);
void paxos__change(struct paxos *paxos, const struct paxos_change *change);
void paxos__set_spares(struct paxos *paxos, const struct paxos_spares *spares);
void paxos__on_other_epoch(struct paxos *paxos, const struct paxos_message *message);
// Notes that `node` has sent decided entries.
void paxos__on_missing_received(struct paxos *paxos, uint16_t node);
// Forgets what was requested from or sent to `node`. Its connection has ended or is new, so
// messages may be lost.
void paxos__reset_catchup(struct paxos *paxos, uint16_t node);

// ---- election.c ---------------------------------------------------------------------------------

void paxos__election_start(struct paxos *paxos);
// Restarts the election for a new epoch. If `first`, this node led the previous epoch and campaigns
// immediately if it is still a voter.
void paxos__election_restart(struct paxos *paxos, bool first);
// Sends a heartbeat to `node`, which need not be a peer, so that it learns this node's epoch.
void paxos__greet(struct paxos *paxos, uint16_t node);
void paxos__election_tick(struct paxos *paxos);
// Handles a change of the peers: a node that was alone starts to send heartbeats.
void paxos__election_peers(struct paxos *paxos);
void paxos__on_heartbeat(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_heartbeat_reply(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_peer_down(struct paxos *paxos, uint16_t node);
// Notes that `ballot` supersedes the leaders of all lower ballots.
void paxos__raise_leader_ballot(struct paxos *paxos, struct ballot ballot);
// Accepts the owner of `ballot` as leader and cancels a planned campaign, unless a higher ballot is
// known or the leader reports that it is unhealthy.
void paxos__follow(struct paxos *paxos, struct ballot ballot);
// Steps down, because `ballot` has overtaken ours or our campaign failed. Increases the backoff.
void paxos__preempted(struct paxos *paxos, struct ballot ballot);
// Counts this node, and the voters that have replied in `round` or later and follow no higher
// ballot.
size_t paxos__followers(const struct paxos *paxos, uint64_t round);
uint64_t paxos__election_deadline_us(const struct paxos *paxos);

// ---- health.c -----------------------------------------------------------------------------------

void paxos__on_health(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_trip(struct paxos *paxos, const struct paxos_message *message);
// Sends this node's health to its peers. `could_lead`: this node reaches a quorum.
void paxos__send_health(struct paxos *paxos, bool could_lead);
// LEADER, CANDIDATE: returns whether the votes, promises or confirmation of a quorum are overdue.
bool paxos__is_stuck(const struct paxos *paxos);
// Returns whether a flush or an execution on this node hangs.
bool paxos__is_hanging(const struct paxos *paxos);
// Returns in what a voter that could lead is clearly faster than this node, if this node is slow.
enum paxos_outdone paxos__outdone(const struct paxos *paxos);
// Records whether this node leads although it is outdone. Call it at the end of each round.
void paxos__note_outdone(struct paxos *paxos);
// Records whether the leader lags so much that this node would replace it. Call it then too.
void paxos__judge_leader(struct paxos *paxos);
// Returns whether this node should delay its campaign, so that other nodes go first.
bool paxos__lets_others_go_first(const struct paxos *paxos);
// Returns whether this node has abandoned a campaign lately.
bool paxos__gave_up_lately(const struct paxos *paxos);
// Returns whether `peer` is clearly further from this node than a quorum is.
bool paxos__is_remote(const struct paxos *paxos, const struct peer *peer);

// ---- timing.c -----------------------------------------------------------------------------------

// Measures a reply to the heartbeat of `round`. Call it before `replied_round` is set.
void paxos__note_reply(const struct paxos *paxos, struct peer *peer, uint64_t round);
// Takes the measurements of a round into the estimates. Call it at the end of each round.
void paxos__update_trips(struct paxos *paxos);
// Returns what to add to each timeout for a reply of `peer`: 0 if it is near and answers promptly.
uint64_t paxos__wait_us(const struct paxos *paxos, const struct peer *peer);
// The same for the reply to a message with `bytes` bytes of values.
uint64_t paxos__delivery_us(const struct paxos *paxos, const struct peer *peer, size_t bytes);
// Returns whether the peer has answered one of the last `rounds` rounds, or still has time for it.
bool paxos__replied_within(const struct paxos *paxos, const struct peer *peer, uint64_t rounds);
// The usual round trip is the distance plus the lag.
enum trip_part { TRIP_USUAL, TRIP_LAG, TRIP_SPREAD };
// Returns that part of the round trip to the quorum for which it is least, or 0 if none answers.
uint64_t paxos__quorum_trip_us(const struct paxos *paxos, enum trip_part part);

// ---- probe.c ------------------------------------------------------------------------------------

void paxos__probe_tick(struct paxos *paxos);
// Counts a vote of `peer` in our ballot as its reply to the probe.
void paxos__probe_answered(struct paxos *paxos, const struct peer *peer);

// ---- acceptor.c ---------------------------------------------------------------------------------

void paxos__on_prepare(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_accept_sync(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_accept(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_decide(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_learn(struct paxos *paxos, const struct paxos_message *message);
void paxos__install(struct paxos *paxos, const struct paxos_install *install);
void paxos__on_fetch(struct paxos *paxos, const struct paxos_message *message);
// Sends our claim to the owner of a ballot, and asks for its PREPARE or its entries.
void paxos__request_prepare(struct paxos *paxos, uint16_t node);
void paxos__accepted_durable(struct paxos *paxos);
// Requests dropped entries again, if there is room for them now.
void paxos__ask_for_dropped(struct paxos *paxos);

// ---- proposer.c, replication.c ------------------------------------------------------------------

void paxos__campaign(struct paxos *paxos);
// Returns how many voters have promised this node's last ballot, including itself.
size_t paxos__promises(const struct paxos *paxos);
// Asks the other nodes for their promises. Called when our own promise is durable.
void paxos__promise_durable(struct paxos *paxos);
void paxos__on_promise(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_reject(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_entries(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_transfer(struct paxos *paxos, const struct paxos_message *message);
void paxos__start_ballot(struct paxos *paxos);
void paxos__proposer_tick(struct paxos *paxos);
// Handles a lost connection: a candidate that fetches from `node` tries another quorum.
void paxos__proposer_peer_down(struct paxos *paxos, uint16_t node);

void paxos__propose(struct paxos *paxos, struct blob *value);
void paxos__append_own(struct paxos *paxos, enum entry_type type, struct blob *value);
// Sends `node` one LEARN with the first decided entries after slot `after`, or asks the driver to
// send them. The message names their epoch. Returns the bytes of the values sent.
size_t paxos__send_missing(struct paxos *paxos, uint16_t node, paxos_slot after);
void paxos__sync_peer(struct paxos *paxos, struct peer *peer);
void paxos__send_to_synced(struct paxos *paxos);
void paxos__send_entries(struct paxos *paxos, struct peer *peer);
void paxos__on_accepted(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_nack(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_prepare_request(struct paxos *paxos, const struct paxos_message *message);
// Counts durable votes and advances `decided`.
void paxos__decide(struct paxos *paxos);
// Pauses proposals until the given voter (0: any voter) has caught up, then asks it to campaign.
void paxos__transfer(struct paxos *paxos, uint16_t successor);
void paxos__replication_tick(struct paxos *paxos);
// Handles a new connection to `node`: resends what was in flight.
void paxos__replication_peer_up(struct paxos *paxos, uint16_t node);
// Restarts the timeout for `node`, because its messages have not left this node yet.
void paxos__replication_peer_busy(struct paxos *paxos, uint16_t node);
// Returns whether the follower's reply is overdue. Requires that this node leads.
bool paxos__is_overdue(const struct paxos *paxos, const struct peer *peer);
uint64_t paxos__replication_deadline_us(const struct paxos *paxos);

// ---- reads.c ------------------------------------------------------------------------------------

void paxos__read(struct paxos *paxos);
void paxos__on_read_request(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_read_reply(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_read_check(struct paxos *paxos, const struct paxos_message *message);
void paxos__on_read_ack(struct paxos *paxos, const struct paxos_message *message);
void paxos__fail_reads(struct paxos *paxos);
// Drops the read requests of nodes that are no longer peers.
void paxos__forget_reads(struct paxos *paxos);
void paxos__reads_tick(struct paxos *paxos);

// Asserts the acceptor's invariants, which hold between any two steps.
void paxos__check(const struct paxos *paxos);

// Adds `value` to the `count` sorted values.
static inline void insert_ascending(uint64_t *values, size_t count, uint64_t value)
{
    for (; count > 0 && values[count - 1] > value; count--)
        values[count] = values[count - 1];
    values[count] = value;
}

// Returns NULL if the node is no peer.
static inline struct peer *paxos__peer(struct paxos *paxos, uint16_t node)
{
    for (size_t i = 0; i < paxos->peer_count; i++) {
        if (paxos->peers[i].node == node)
            return &paxos->peers[i];
    }
    return NULL;
}

static inline bool ballot_equal(struct ballot a, struct ballot b)
{
    return ballot_compare(a, b) == 0;
}
static inline bool ballot_less(struct ballot a, struct ballot b)
{
    return ballot_compare(a, b) < 0;
}
