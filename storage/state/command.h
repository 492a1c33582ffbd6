// SPDX-License-Identifier: Apache-2.0
// Commands and results: what clients ask for, as it stands in the log, and what executing it
// answered. A result is a pure function of (state, command, slot's time), so every replica computes
// the same; limits that execution obeys therefore travel inside the command.
//
// Encodings are little-endian and decode only when every byte is understood. They only grow, with a new format
// (format.h), because nodes of several releases execute one log.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/blob.h"
#include "base/bytes.h"
#include "base/errors.h"
#include "base/hash.h"
#include "paxos/types.h"
#include "storage/state/op_table.h"

enum {
    COMMAND_OPS_MAX = 10000,     // bound of what a decoder accepts
    COMMAND_BYTES_MAX = 3 << 20, // of one encoded command; less than PAXOS_VALUE_MAX
    COMMAND_KEY_MAX = 255,       // bytes of an Idempotency-Key
    COMMAND_MATCH_MAX = 8,       // entity tags in one If-Match
    COMMAND_FENCE_MAX = 9,       // places that a command names: 8 in one Curlew-Lock, and one
    PLACE_VALUE_MAX = 4096,      // bytes of what a place shows
    PLACE_SLOTS_MAX = 1000,
    DATA_MAX = 2 << 20,       // bytes of one znode's data that the format allows
    MEMBER_ADDRESS_MAX = 272, // bytes of a member's address, with NUL
    TOKEN_HASH_BYTES = 32,    // SHA-256 of a token's text
    ACL_BYTES_MAX =
        900, // of an access list (acl.h); the history of a command has two for each deletion
    ACL_ID_MAX = 500,         // bytes of an id in it
    DIGESTS_BYTES_MAX = 1000, // of all that a client of ZooKeeper has shown
};

// How a znode ends.
enum znode_kind {
    ZNODE_PERSISTENT = 0, // by a delete alone
    ZNODE_EPHEMERAL = 1,  // with its session
    ZNODE_CONTAINER = 2,  // some time after it has lost its last child
    ZNODE_TTL = 3,        // when it was not set for its time to live and has no children
};
#define TTL_MAX_MS 0xffffffffffull // rule C25; at least 1, for a container 0

// What HISTORY_ERASE erases.
enum erase_kind {
    ERASE_VALUES = 0,  // the old values at and below the path; the changes stay
    ERASE_CHANGES = 1, // all changes, with their paths; the path must be /
};

// What is wanted of a member. The leader sees to it: server/members/steward.h.
enum member_wish {
    MEMBER_AS_NEEDED,    // votes if that makes the number of voters odd, or for one that is lost
    MEMBER_ALWAYS_VOTES, // also if that makes their number even
    MEMBER_NEVER_VOTES,
    MEMBER_LEAVES, // for good, once it votes no more
};

enum op_flag {
    OP_SEQUENTIAL = 1, // CREATE: append the parent's child counter, ten digits; a number whose name
                       // exists is passed over
    OP_PARENTS = 2,    // CREATE, PUT: create missing ancestors, persistent and empty
    OP_NULL_DATA = 4,  // CREATE, SET, PUT: the node has no data, which is not empty data
    OP_HAS_VERSION = 8,     // PUT: `version` was given, so the node must exist
    OP_MUST_EXIST = 16,     // If-Match: *
    OP_MUST_NOT_EXIST = 32, // If-None-Match: *
    OP_PARTIAL = 64,        // DELETE_TREE: delete up to `limit` of work, leaves first, if there is
                            // more; without it more than `limit` is TOO_MANY_NODES
    OP_NUMBERED = 128,      // CREATE, SET: next_sequence is given
    OP_ADDS =
        256, // PUT: the data is a decimal number that is added to the value, which is another one,
             // or nothing; else WRONG_VALUE
};

// An access list: acl.h has its form. Length 0: everybody may do everything. Borrowed.
struct acl {
    const uint8_t *data;
    size_t length;
};

enum {
    SESSION_PROOF_BYTES = 32, // SHA-256 of the secret
    SESSION_NAME_MAX = 128,   // bytes of what its opener calls it
    SESSION_ADDRESS_MAX = 45, // of an IP address as text
};

// Which connection a session hangs on: the newest stream of it. Node 0: none.
struct session_binding {
    uint16_t node;    // that serves the stream
    uint64_t boot;    // its boot_count
    uint64_t counter; // of the stream, there
};

// What the SESSION operations say, each what it needs.
struct session_op {
    uint64_t id;                    // all but OPEN
    uint64_t generation;            // EXPIRE
    struct ballot leader;           // EXPIRE: whose clock says so
    struct session_binding binding; // BIND, UNBIND_CLOSE, EXTEND; ENTER
    uint32_t timeout_ms;            // OPEN, EXTEND; ENTER: once the place holds
    uint32_t grace_ms;              // BIND; ENTER
    const uint8_t *proof;           // OPEN; ENTER; borrowed, SESSION_PROOF_BYTES
    const char *name;               // OPEN: for people; borrowed, not NUL-terminated. Empty: none
    size_t name_length;
    const char *address; // OPEN, ENTER: of who asked; likewise
    size_t address_length;
};

// How a place shares with the others of its line: places.h.
enum place_sort {
    PLACE_WRITER, // holds alone
    PLACE_READER, // holds together with readers
    PLACE_SLOT,   // holds together with as many as there are slots
    PLACE_MEMBER, // stands in no line: it always holds
};

// What ENTER says besides path, value, kind, time to live and session: an EPHEMERAL place has a session of its
// own, a TTL one has none.
struct place_op {
    uint8_t sort;          // enum place_sort
    bool at_once;          // LOCK_HELD instead of a place behind others
    uint16_t slots;        // SLOT: 1 to PLACE_SLOTS_MAX; else 0
    uint64_t retention_ms; // of the line's znode, a container, where it is made
};

enum { JOIN_UNUSED_NUMBER = 1 }; // format 19: no member had the number `node` (members_unused)

// What the MEMBER operations say.
struct member_op {
    uint16_t node;              // FOUND, GONE, WISH; JOIN: the number that it would like, 0: any
    uint8_t wish;               // WISH: enum member_wish. JOIN: 0 or JOIN_UNUSED_NUMBER
    const uint8_t *incarnation; // FOUND, JOIN; borrowed, 16 bytes. JOIN: zero: `node` has moved
    uint32_t departures; // JOIN: how many had left when it was asked for; no effect when more have
    const char *address; // FOUND, JOIN, INVITE; borrowed, not NUL-terminated
    size_t address_length;
};

// What the operations on users and tokens say. All strings are borrowed and not NUL-terminated.
struct access_op {
    const char *user; // name; all but TOKEN_EXPIRE
    size_t user_length;
    uint64_t user_id;      // TOKEN_EXPIRE
    uint64_t token;        // TOKEN_DELETE, TOKEN_EXPIRE
    const char *subject;   // USER_PUT: of his TLS certificate, RFC 4514
    size_t subject_length; // 0: he has none
    const uint8_t *grants; // USER_PUT, TOKEN_MAKE: a list of grants.h
    size_t grants_length;
    uint32_t requests_per_s; // USER_PUT: at each node; 0: any number
    bool narrowed; // TOKEN_MAKE: the grants are given; else the token may do what its user may
    // Of the token, which a USER_PUT makes together with a new user:
    const uint8_t *hash; // SHA-256 of its text, TOKEN_HASH_BYTES; NULL: none is made
    bool chosen;         // USER_PUT: the text is the client's own: a user who exists gets it, too
    const char *label;
    size_t label_length;
    uint64_t ttl_ms; // 0: no end
};

// What QUOTA_PUT says. UINT64_MAX: no limit.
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
    uint64_t ttl_ms; // CREATE of a TTL node; of a container: how long it stays without children
    int32_t next_sequence; // NUMBERED: the node's child counter becomes at least this
    struct acl acl;        // CREATE: of the node, not of ancestors that are made with it; SET_ACL
    struct session_op session; // SESSION operations, which have nothing else; ENTER
    struct place_op place;     // ENTER
    struct member_op member;   // likewise MEMBER operations
    struct access_op access;   // and USER and TOKEN operations; of a user flags and match[], too
    struct quota_op quota;     // QUOTA_PUT
};

// Who asks. What he may is looked up when the command is executed.
enum who_kind {
    WHO_NODE, // a node by itself. Operations of clients are refused: UNAUTHENTICATED
    WHO_OPEN, // a client without a credential at an open node: write on /, and what operators do
    WHO_USER,
    WHO_ROOT,  // with a root token
    WHO_GUEST, // a client of a closed node whose protocol lets him say who he is only when he has a session: that he
               // may open, take over and end, and nothing else
};
struct who {
    uint8_t kind;           // enum who_kind
    uint8_t address_length; // 4, 16; 0: unknown
    uint8_t address[16];    // of the client, in network order
    uint64_t user;          // WHO_USER: id
    uint64_t token;         // WHO_USER: id; 0: known otherwise, as by a certificate, or `anonymous`
    const uint8_t *
        digests; // ids of the scheme `digest` that he has shown: u16 length and bytes each. Borrowed
    size_t digests_length;
};

// A command: one op, or a multi of several, executed all or nothing at one zxid.
struct command {
    bool multi;         // failures are reported per op, even for a single op
    bool tries;         // what is refused is not kept under the key: the same request tries again
    uint32_t op_count;  // >= 1
    const uint8_t *key; // Idempotency-Key, NULL when there is none
    size_t key_length;  // 1..COMMAND_KEY_MAX
    struct hash128 identity;   // of method, target, preconditions, session and body
    uint64_t key_retention_us; // log time for which the outcome is kept
    uint32_t key_capacity;     // keyed commands fail with KEYS_FULL when so many are kept
    uint32_t work_max;    // node_work of all that a multi changes, and of all that a session owns:
                          // TOO_MANY_NODES above; 0: no limit
    uint64_t actor;       // the session that asks and owns what is made ephemeral
    const uint8_t *proof; // the actor's, SESSION_PROOF_BYTES; NULL: there is no actor
    // The generation, plus one, in which the session must still be; 0: any. So a command from an
    // earlier connection of a ZooKeeper client is not executed once a newer one has the session.
    uint64_t tenure;
    uint8_t
        fence_count; // Curlew-Lock: all of these places must exist when the command is executed, else
    uint64_t fence[COMMAND_FENCE_MAX]; // it fails with LOCK_LOST. Tokens
    struct who who;
    uint32_t format;   // decoded commands: the first format that can execute it
    struct reader ops; // decoded commands: the encoded ops, read with command_next_op
};

// Encoding: command_encode_begin, then op_count times command_encode_op. `ops` is ignored.
void command_encode_begin(struct buffer *into, const struct command *command);
void command_encode_op(struct buffer *into, const struct op *op);
// Decodes the header and checks that every op decodes and nothing is left over. The command borrows
// from data. Errors: BAD_ARGUMENTS.
enum error command_decode(const void *data, size_t length, struct command *command);
// Takes the next op from command->ops. Requires that fewer than op_count were taken.
void command_next_op(struct command *command, struct op *op);

// What it costs to change a znode, in small znodes: the chunks of a large value count as well.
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
    RESULT_CREATED = 1,  // a PUT made the node
    RESULT_HAS_STAT = 2, // stat is set: after the op on success, current on a failed precondition
    RESULT_HAS_PATH = 4, // path is set: the final name of a create
    RESULT_MORE = 8,     // a partial DELETE_TREE or a HISTORY_ERASE left something
    RESULT_HAS_ACCESS = 32, // access is set
    RESULT_NO_EFFECT =
        16, // REAP, SESSION_EXPIRE, _UNBIND_CLOSE, _EXTEND, MEMBER_JOIN: it no longer applied
    RESULT_HAS_NUMBER = 64, // number is set: of a PUT that ADDS
};

// What an operation on a user or token has left.
struct access_result {
    uint64_t user;       // id
    uint64_t mzxid;      // the user's
    uint64_t token;      // id of the token that was made, or that this text was already; 0: none
    uint64_t expires_ms; // of that token, wall clock; 0: never
};

struct op_result {
    uint8_t type;  // enum op_type
    uint8_t error; // enum error of this op; RUNTIME_INCONSISTENCY behind the failing one
    uint8_t flags; // enum op_result_flag
    uint32_t
        deleted;    // nodes, by DELETE_TREE, REAP and what closed a session; HISTORY_ERASE: changes
    int64_t number; // the sum
    const char *path; // borrowed from the encoded result
    size_t path_length;
    struct stat_fields stat;
    struct access_result access;
};

// A result, encoded in one blob. Decoding borrows from it.
struct result {
    uint8_t error;      // of the whole command; the failing op's
    bool replayed;      // the stored outcome of an earlier command with the same key
    bool multi;         // as in the command
    uint64_t zxid;      // of the change; of the state that was looked at when nothing changed
    uint32_t failed_op; // index, when error is set by an op; UINT32_MAX otherwise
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
// A batch is a list of parts; a part holds commands of one origin with consecutive sequences.

struct origin {
    uint16_t node;     // that took the requests
    uint64_t boot;     // its boot_count
    uint64_t sequence; // of the part's first command
};

struct batch_part {
    struct origin origin;
    uint32_t count;         // commands
    struct reader commands; // u32 length and bytes each; read with batch_next_command
};

// A batch names a format. The first batch that names one above the active format is the switch (format.h).
void batch_begin(struct buffer *into, uint32_t format);
// Starts a part; count commands follow, each by batch_add_command.
void batch_begin_part(struct buffer *into, const struct origin *origin, uint32_t count);
void batch_add_command(struct buffer *into, const void *command, size_t length);
// Errors: BAD_ARGUMENTS (malformed), FOREIGN (a format that this program does not know).
enum error batch_open(const void *data, size_t length, struct reader *parts);
// The format that a batch names. Requires that batch_open has returned OK or FOREIGN.
uint32_t batch_format(const void *data);
// ERROR_OK with a part, ERROR_MISSING at the end, BAD_ARGUMENTS when malformed.
enum error batch_next_part(struct reader *parts, struct batch_part *part);
enum error batch_next_command(struct batch_part *part, const uint8_t **command, size_t *length);
