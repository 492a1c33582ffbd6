// SPDX-License-Identifier: Apache-2.0
// Commands and results. A command is a client's request as the log stores it, and a result is the
// outcome of executing it. A result is a pure function of the state, the command and the slot's
// time, so every replica computes the same one. A command therefore carries the limits that apply
// to it.
//
// Encodings are little-endian, and a decoder must understand every byte. They are only ever
// extended, with a new format (format.h), because nodes of several releases execute the same log.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/blob.h"
#include "base/bytes.h"
#include "base/errors.h"
#include "base/hash.h"
#include "paxos/types.h"
#include "storage/command/logins.h"
#include "storage/command/op_table.h"

enum {
    COMMAND_OPS_MAX = 10000,     // operations that the decoder accepts in one command
    COMMAND_BYTES_MAX = 3 << 20, // of one encoded command; less than PAXOS_VALUE_MAX
    COMMAND_KEY_MAX = 255,       // bytes of an Idempotency-Key
    COMMAND_MATCH_MAX = 8,       // entity tags in one If-Match
    COMMAND_FENCE_MAX = 9,       // lock tokens in one command: 8 from Curlew-Lock, plus one
    LOCK_ENTRY_VALUE_MAX = 4096, // bytes of a lock entry's value
    LOCK_ENTRY_SLOTS_MAX = 1000,
    CHANGE_NAME_MAX = 250,    // bytes of the name of an unfinished change
    DATA_MAX = 2 << 20,       // bytes of one znode's data that the format allows
    MEMBER_ADDRESS_MAX = 272, // bytes of a member's address, with NUL
    TOKEN_HASH_BYTES = 32,    // SHA-256 of a token's text
    ACL_BYTES_MAX =
        900,          // bytes of an access list (acl.h); the history stores two for each deletion
    ACL_ID_MAX = 500, // bytes of an id in an access list
    DIGESTS_BYTES_MAX = 1000, // bytes of all digests that a ZooKeeper client has presented
};

// The kind of a znode decides when it is deleted.
enum znode_kind {
    ZNODE_PERSISTENT = 0, // only on request
    ZNODE_EPHEMERAL = 1,  // when its session ends
    ZNODE_CONTAINER = 2,  // some time after its last child is deleted
    ZNODE_TTL = 3,        // when it has no children and was not set during its time to live
};
#define TTL_MAX_MS 0xffffffffffull // the minimum is 1, or 0 for a container

// What HISTORY_ERASE erases.
enum erase_kind {
    ERASE_VALUES = 0,  // the old values at and below the path; the changes stay
    ERASE_CHANGES = 1, // all changes, with their paths; the path must be /
};

// The preferred role of a member. The leader applies it: server/members/voter_rules.h.
enum preferred_role {
    MEMBER_AS_NEEDED,    // votes if that makes the number of voters odd, or to replace a lost voter
    MEMBER_ALWAYS_VOTES, // even if that makes the number of voters even
    MEMBER_NEVER_VOTES,
    MEMBER_LEAVES, // leaves the cluster permanently, once it has stopped voting
};

enum op_flag {
    // CREATE: append the parent's child counter as ten digits; skip numbers whose name exists.
    OP_SEQUENTIAL = 1,
    OP_PARENTS = 2,         // CREATE, PUT: create missing ancestors, persistent and empty
    OP_NULL_DATA = 4,       // CREATE, SET, PUT: the data is null, which differs from empty
    OP_HAS_VERSION = 8,     // PUT: `version` was given, so the znode must exist
    OP_MUST_EXIST = 16,     // If-Match: *
    OP_MUST_NOT_EXIST = 32, // If-None-Match: *
    // DELETE_TREE: delete leaves first and stop after `limit` of work. Without this flag, more work
    // than `limit` is TOO_MANY_NODES.
    OP_PARTIAL = 64,
    OP_NUMBERED = 128, // CREATE, SET: next_sequence is given
    // PUT: add the data, a decimal number, to the value. The value must be a number, empty or
    // missing; otherwise WRONG_VALUE.
    OP_ADDS = 256,
};

// An encoded access list (acl.h), borrowed. Length 0 gives all permissions to all clients.
struct acl {
    const uint8_t *data;
    size_t length;
};

enum {
    SESSION_PROOF_BYTES = 32, // SHA-256 of the secret
    SESSION_NAME_MAX = 128,   // bytes of the name that the client gives a session
    SESSION_ADDRESS_MAX = 45, // of an IP address as text
};

// The connection that a session is tied to: its newest stream. `counter` is 0 if there is none.
// `node` is 0 only if the session was never bound.
struct session_binding {
    uint16_t node;    // the node that serves the stream
    uint64_t boot;    // that node's boot_count
    uint64_t counter; // the stream's number on that node
};

// The arguments of the SESSION operations. Each comment names the operations that use the field.
struct session_op {
    uint64_t id;                    // all but OPEN
    uint64_t generation;            // EXPIRE
    struct ballot leader;           // EXPIRE: the leader whose clock expired the session
    struct session_binding binding; // BIND, UNBIND_CLOSE, EXTEND; ENTER
    uint32_t timeout_ms;            // OPEN, EXTEND; ENTER: capped at LOCK_ENTRY_WAITING_MS
    uint32_t grace_ms;              // BIND; ENTER
    const uint8_t *proof;           // OPEN; ENTER; borrowed, SESSION_PROOF_BYTES
    const char *name;               // OPEN: for display; borrowed, not NUL-terminated; may be empty
    size_t name_length;
    const char *address; // OPEN, ENTER: the client's; borrowed, not NUL-terminated
    size_t address_length;
};

// How an entry shares a lock with the other entries in its queue: lock_entries.h.
enum lock_entry_kind {
    LOCK_ENTRY_WRITER, // holds the lock alone
    LOCK_ENTRY_READER, // shares the lock with other readers
    LOCK_ENTRY_SLOT,   // a semaphore: up to `slots` entries hold it together
    LOCK_ENTRY_MEMBER, // a member of a group: never waits
};

// The arguments of ENTER besides path, value, kind, time to live and session. An EPHEMERAL entry
// has a session of its own; a TTL entry has none.
struct entry_op {
    uint8_t sort;          // enum lock_entry_kind
    bool at_once;          // fail with LOCK_HELD instead of waiting
    uint16_t slots;        // SLOT: 1 to LOCK_ENTRY_SLOTS_MAX; else 0
    uint64_t retention_ms; // if ENTER creates the queue's container: its time to live
};

enum { JOIN_UNUSED_NUMBER = 1 }; // format 19: no member had the number `node` (members_unused)

// The arguments of the MEMBER operations.
struct member_op {
    uint16_t node; // BOOTSTRAP, GONE, WISH; JOIN: the requested number, 0 for any
    uint8_t wish;  // WISH: enum preferred_role. JOIN: 0 or JOIN_UNUSED_NUMBER
    // BOOTSTRAP, JOIN; borrowed, 16 bytes. All zero in a JOIN: `node` has a new address.
    const uint8_t *incarnation;
    uint32_t departures; // JOIN: has no effect unless members.departures still has this value
    const char *address; // BOOTSTRAP, JOIN, INVITE; borrowed, not NUL-terminated
    size_t address_length;
};

// The arguments of the operations on users and tokens. Strings are borrowed and not NUL-terminated.
struct access_op {
    const char *user; // name; all but TOKEN_EXPIRE
    size_t user_length;
    uint64_t user_id;      // TOKEN_EXPIRE
    uint64_t token;        // TOKEN_DELETE, TOKEN_EXPIRE
    const char *subject;   // USER_PUT: of the user's TLS certificate, RFC 4514
    size_t subject_length; // 0: no certificate
    const uint8_t *grants; // USER_PUT, TOKEN_MAKE: an encoded list (grants.h)
    size_t grants_length;
    uint32_t requests_per_s; // USER_PUT: rate limit on each node; 0: no limit
    // USER_PUT, format 20: `logins` replaces the user's. Without it they are removed, unless the op
    // has a `match`: that is how clients that do not know logins change the other settings.
    bool sets_logins;
    struct logins logins;
    bool narrowed; // TOKEN_MAKE: `grants` is set; otherwise the token has its user's grants
    // The token that TOKEN_MAKE creates, or that USER_PUT creates together with a new user:
    const uint8_t *hash; // SHA-256 of its text, TOKEN_HASH_BYTES; NULL: create no token
    bool chosen; // USER_PUT: the client chose the text, so an existing user gets the token too
    const char *label;
    size_t label_length;
    uint64_t ttl_ms; // 0: never expires
};

// The arguments of QUOTA_PUT. UINT64_MAX means no limit.
struct quota_op {
    uint64_t max_nodes;
    uint64_t max_bytes;
};

// One operation. Strings are borrowed: they point into the caller's or the decoded bytes.
struct op {
    uint8_t type;     // enum op_type
    uint8_t kind;     // enum znode_kind; CREATE, REAP, ENTER. HISTORY_ERASE: enum erase_kind
    uint16_t flags;   // enum op_flag
    const char *path; // not NUL-terminated
    size_t path_length;
    const uint8_t *data; // NULL when data_length is 0
    size_t data_length;
    int32_t version;     // expected version, -1 = any
    uint32_t limit;      // DELETE_TREE: sum of node_work. HISTORY_ERASE: rows
    uint8_t match_count; // If-Match: mzxid must be one of match[]; 0 = no such condition
    uint64_t match[COMMAND_MATCH_MAX]; // REAP: exactly one
    // CREATE, ENTER: the time to live; for a container, how long it stays without children.
    uint64_t ttl_ms;
    int32_t next_sequence; // NUMBERED: raise the znode's child counter to at least this
    struct acl acl;        // SET_ACL; CREATE: for the znode only, not for ancestors created with it
    struct session_op session;  // SESSION operations, which use no other field; ENTER
    struct entry_op lock_entry; // ENTER
    struct member_op member;    // MEMBER operations, which use no other field
    struct access_op access;    // USER and TOKEN operations; USER also uses `flags` and `match`
    struct quota_op quota;      // QUOTA_PUT
};

// The kind of requester. Its permissions are looked up when the command is executed.
enum requester_kind {
    REQUESTER_NODE, // a node itself; client operations are refused with UNAUTHENTICATED
    REQUESTER_OPEN, // a client of an open node without a credential: an operator with `write` on /
    REQUESTER_USER,
    REQUESTER_ROOT, // with a root token
    // An anonymous client of a closed node, whose protocol authenticates only after it has a
    // session. It may only open, take over and close that session.
    REQUESTER_ANONYMOUS,
};
struct requester {
    uint8_t kind;           // enum requester_kind
    uint8_t address_length; // 4, 16; 0: unknown
    uint8_t address[16];    // of the client, in network order
    uint64_t user;          // REQUESTER_USER: id
    uint64_t token; // REQUESTER_USER: id; 0 if no token was used (a certificate, or `anonymous`)
    const uint8_t
        *digests; // the client's ids of the scheme `digest`, each a u16 length and bytes; borrowed
    size_t digests_length;
    // Format 20: what a ZooKeeper client's connection has proven, as ids of the schemes `sasl` and
    // `x509`. Each must pass acl_is_id. Borrowed and not NUL-terminated; length 0: nothing.
    const char *sasl, *subject;
    size_t sasl_length, subject_length;
    // With proven names: requester_credential of the login or certificate subject by which `user`
    // was found. Once the user has lost it, the requester is UNAUTHENTICATED. 0: none.
    uint64_t credential;
};

// Returns a number other than 0 for a user's login, with its prefix, or certificate subject.
static inline uint64_t requester_credential(const char *text, size_t length)
{
    return hash64(text, length, 0) | 1;
}

static inline bool requester_has_proven(const struct requester *requester)
{
    return requester->sasl_length > 0 || requester->subject_length > 0;
}

// A command: one operation, or a multi of several, executed atomically at one zxid.
struct command {
    bool multi; // failures are reported per op, even for a single op
    bool tries; // a failure is not stored under the key, so repeating the request tries again
    uint32_t op_count;         // >= 1
    const uint8_t *key;        // Idempotency-Key, NULL when there is none
    size_t key_length;         // 1..COMMAND_KEY_MAX
    struct hash128 identity;   // hash of method, target, preconditions, session and body
    uint64_t key_retention_us; // how long the outcome is stored, in log time
    uint32_t key_capacity;     // a new key fails with KEYS_FULL if this many are stored
    // Limit on the node_work of a multi, and of a session's ephemerals. More is TOO_MANY_NODES; 0:
    // no limit.
    uint32_t work_max;
    uint64_t actor; // the requester's session, which owns the ephemerals that the command creates
    const uint8_t *proof; // the actor's, SESSION_PROOF_BYTES; NULL: there is no actor
    // The generation that the session must still have, plus one; 0: any. This stops a command from
    // an old connection once a newer connection has taken over the session.
    uint64_t tenure;
    uint8_t fence_count; // the number of tokens in `fence`
    // Curlew-Lock: tokens of lock entries that must all exist at execution, or else LOCK_LOST.
    uint64_t fence[COMMAND_FENCE_MAX];
    struct requester requester;
    uint32_t format;   // decoded commands: the first format that can execute it
    struct reader ops; // decoded commands: the encoded ops, read with command_next_op
};

// To encode a command, call command_encode_begin, and then command_encode_op `op_count` times.
// `command->ops` is ignored.
void command_encode_begin(struct buffer *into, const struct command *command);
void command_encode_op(struct buffer *into, const struct op *op);
// Decodes the header and checks that every op decodes and nothing is left over. The command borrows
// from data. Errors: BAD_ARGUMENTS.
enum error command_decode(const void *data, size_t length, struct command *command);
// Takes the next op from command->ops. Requires that fewer than op_count were taken.
void command_next_op(struct command *command, struct op *op);

// The *work* of changing a znode, in units of one small znode. Each WORK_VALUE_BYTES of its value
// add one.
enum { WORK_VALUE_BYTES = 16 << 10 };
static inline uint32_t node_work(size_t data_length)
{
    return 1 + (uint32_t)(data_length / WORK_VALUE_BYTES);
}

// A znode's stat as clients see it: cversion counts creates and deletes of children.
struct stat_fields {
    uint64_t czxid;
    uint64_t mzxid;
    uint64_t pzxid;
    uint64_t ctime; // ms since 1970
    uint64_t mtime;
    int32_t version;
    int32_t cversion;
    int32_t aversion;
    uint32_t data_length;
    uint32_t num_children;
    uint64_t owner; // session of an ephemeral, else 0
};
enum { STAT_BYTES = 68 };
void stat_write(struct buffer *into, const struct stat_fields *stat);
void stat_read(struct reader *reader, struct stat_fields *stat);

enum op_result_flag {
    RESULT_CREATED = 1,  // a PUT created the znode
    RESULT_HAS_STAT = 2, // stat is set: after the op on success, current on a failed precondition
    RESULT_HAS_PATH = 4, // path is set: the final name of a create
    RESULT_MORE = 8,     // a partial DELETE_TREE or a HISTORY_ERASE has more to do
    RESULT_HAS_ACCESS = 32, // access is set
    RESULT_NO_EFFECT = 16,  // nothing changed: the operation no longer applied, or was a repetition
    RESULT_HAS_NUMBER = 64, // `number` is set, by a PUT with OP_ADDS
};

// The result of an operation on a user or token.
struct access_result {
    uint64_t user;       // id
    uint64_t mzxid;      // the user's
    uint64_t token;      // id of the new token, or of the existing one with this text; 0: none
    uint64_t expires_ms; // of that token, wall clock; 0: never
};

struct op_result {
    uint8_t type;  // enum op_type
    uint8_t error; // enum error of this op; RUNTIME_INCONSISTENCY after the failing op
    uint8_t flags; // enum op_result_flag
    uint32_t
        deleted; // znodes deleted by DELETE_TREE, REAP or a session's end; HISTORY_ERASE: changes
    int64_t number;   // the new value after OP_ADDS
    const char *path; // borrowed from the encoded result
    size_t path_length;
    struct stat_fields stat;
    struct access_result access;
};

// A result, encoded in one blob. Decoding borrows from it.
struct result {
    uint8_t error;      // of the whole command, which is the failing op's error if there is one
    bool replayed;      // the stored outcome of an earlier command with the same key
    bool multi;         // as in the command
    uint64_t zxid;      // of the change; if nothing changed, the state's current zxid
    uint32_t failed_op; // index of the op that set `error`; otherwise UINT32_MAX
    uint32_t op_count;  // results that follow; 0 when the command failed before its first op
    struct reader ops;  // read with result_next_op
};

void result_encode_begin(struct buffer *into, const struct result *result);
void result_encode_op(struct buffer *into, const struct op_result *op);
// Errors: CORRUPT.
enum error result_decode(const void *data, size_t length, struct result *result);
void result_next_op(struct result *result, struct op_result *op);
// Sets `replayed` in an encoded result.
void result_mark_replayed(void *encoded, size_t length);

// ---- Batches: the value of an ENTRY_BATCH ------------------------------------------------------
// A batch is a list of parts. A part holds commands from one origin, with consecutive sequence
// numbers.

struct origin {
    uint16_t node;     // the node that received the requests
    uint64_t boot;     // that node's boot_count
    uint64_t sequence; // of the part's first command
};

struct batch_part {
    struct origin origin;
    uint32_t count;         // commands
    struct reader commands; // u32 length and bytes each; read with batch_next_command
};

// A batch names a format. The first batch that names one above the active format is the switch
// (format.h).
void batch_begin(struct buffer *into, uint32_t format);
// Starts a part. Call batch_add_command `count` times afterwards.
void batch_begin_part(struct buffer *into, const struct origin *origin, uint32_t count);
void batch_add_command(struct buffer *into, const void *command, size_t length);
// Errors: BAD_ARGUMENTS (malformed), FOREIGN (a format that this program does not know).
enum error batch_open(const void *data, size_t length, struct reader *parts);
// Returns the format that a batch names. Requires that batch_open has returned OK or FOREIGN.
uint32_t batch_format(const void *data);
// Takes the next part. Errors: MISSING (at the end), BAD_ARGUMENTS (malformed).
enum error batch_next_part(struct reader *parts, struct batch_part *part);
enum error batch_next_command(struct batch_part *part, const uint8_t **command, size_t *length);
