// SPDX-License-Identifier: Apache-2.0
// Encoding and decoding of commands. Fields in brackets are optional.
//
// - command: u8 flags, u32 op count, u32 work, [requester: u8 kind, u8 address length, address,
//   digests, [u64 user, u64 token]], [SASL name, subject, u64 credential], [u8 key length, key,
//   u64 x 2 identity, u64 retention, u32 capacity], [u64 actor, proof, u64 tenure], [u8 count,
//   u64 lock tokens], ops.
// - op on a path: u8 type, u8 kind, u16 flags, u32 version, u32 limit, u8 match count, u64 each,
//   path, data, [u64 TTL: CREATE of a TTL znode or container], [u32 next sequence: OP_NUMBERED],
//   [access list: SET_ACL or OP_LISTED], [u64 max znodes, u64 max bytes: QUOTA_PUT].
// - op on a session: u8 type, then see write_session.
// - ENTER: u8 type, then see write_entry.
// - op on a member: u8 type, u16 node, u8 `wish`, u32 departures, incarnation, address.
// - op on a user or token: u8 type, u16 flags, u8 match count, u64 each, u8 ACCESS_* flags, name,
//   u64 user, u64 token, [hash], grants, u32 requests per second, subject, label, u64 TTL,
//   [logins].
#include "storage/command/command.h"

#include <string.h>

#include "base/assert.h"
#include "base/hash_bytes.h"
#include "storage/command/principal.h"
#include "storage/command/acl.h"
#include "storage/command/path.h"
#include "storage/command/sum.h"

enum {
    COMMAND_MULTI = 1,
    COMMAND_KEYED = 2,
    COMMAND_ACTOR = 4,
    COMMAND_FENCED = 8,
    COMMAND_ASKED = 16, // the command has a requester
    COMMAND_TRIES = 32,
    COMMAND_PROVEN = 64, // format 20: the requester has proven names
    COMMAND_FLAGS = COMMAND_MULTI | COMMAND_KEYED | COMMAND_ACTOR | COMMAND_FENCED | COMMAND_ASKED |
                    COMMAND_TRIES | COMMAND_PROVEN,
};
enum {
    OP_FLAGS = OP_SEQUENTIAL | OP_PARENTS | OP_NULL_DATA | OP_HAS_VERSION | OP_MUST_EXIST |
               OP_MUST_NOT_EXIST | OP_PARTIAL | OP_NUMBERED | OP_ADDS,
    OP_LISTED = 512, // only in the encoding: an access list follows
};

static void write_requester(struct buffer *into, const struct requester *requester)
{
    buffer_u8(into, requester->kind);
    buffer_u8(into, requester->address_length);
    buffer_append(into, requester->address, requester->address_length);
    buffer_u16(into, (uint16_t)requester->digests_length);
    buffer_append(into, requester->digests, requester->digests_length);
    if (requester->kind == REQUESTER_USER) {
        buffer_u64(into, requester->user);
        buffer_u64(into, requester->token);
    }
}

static void read_requester(struct reader *reader, struct requester *requester)
{
    requester->kind = reader_u8(reader);
    requester->address_length = reader_u8(reader);
    const uint8_t *address = reader_bytes(reader, requester->address_length);
    bool plausible = requester->kind >= REQUESTER_OPEN && requester->kind <= REQUESTER_ANONYMOUS &&
                     requester->address_length <= sizeof requester->address;
    if (!plausible || address == NULL) {
        *requester = (struct requester){0};
        reader_fail(reader);
        return;
    }
    memcpy(requester->address, address, requester->address_length);
    requester->digests_length = reader_u16(reader);
    requester->digests = reader_bytes(reader, requester->digests_length);
    if (requester->digests_length > DIGESTS_BYTES_MAX)
        reader_fail(reader);
    if (reader->failed)
        requester->digests_length = 0;
    if (requester->kind == REQUESTER_USER) {
        requester->user = reader_u64(reader);
        requester->token = reader_u64(reader);
    }
}

static const char *read_id(struct reader *reader, uint8_t scheme, size_t *length)
{
    const char *id = (const char *)reader_string(reader, ACL_ID_MAX, length);

    if (*length > 0 && !acl_is_id(scheme, id, *length))
        reader_fail(reader);
    return id;
}

static void read_proven(struct reader *reader, struct requester *requester)
{
    requester->sasl = read_id(reader, SCHEME_SASL, &requester->sasl_length);
    requester->subject = read_id(reader, SCHEME_X509, &requester->subject_length);
    requester->credential = reader_u64(reader);
    if (requester->kind == REQUESTER_NODE || !requester_has_proven(requester))
        reader_fail(reader);
}

static void write_key(struct buffer *into, const struct command *command)
{
    ASSERT(command->key_length >= 1 && command->key_length <= COMMAND_KEY_MAX);
    buffer_u8(into, (uint8_t)command->key_length);
    buffer_append(into, command->key, command->key_length);
    buffer_hash128(into, command->identity);
    buffer_u64(into, command->key_retention_us);
    buffer_u32(into, command->key_capacity);
}

static void write_fence(struct buffer *into, const struct command *command)
{
    ASSERT(command->fence_count <= COMMAND_FENCE_MAX);
    buffer_u8(into, command->fence_count);
    for (unsigned i = 0; i < command->fence_count; i++)
        buffer_u64(into, command->fence[i]);
}

void command_encode_begin(struct buffer *into, const struct command *command)
{
    const struct requester *requester = &command->requester;
    bool keyed = command->key != NULL, acted = command->proof != NULL;
    bool fenced = command->fence_count > 0, asked = requester->kind != REQUESTER_NODE;
    bool proven = requester_has_proven(requester);

    buffer_u8(into, (uint8_t)((command->multi ? COMMAND_MULTI : 0) | (keyed ? COMMAND_KEYED : 0) |
                              (acted ? COMMAND_ACTOR : 0) | (fenced ? COMMAND_FENCED : 0) |
                              (asked ? COMMAND_ASKED : 0) | (command->tries ? COMMAND_TRIES : 0) |
                              (proven ? COMMAND_PROVEN : 0)));
    buffer_u32(into, command->op_count);
    buffer_u32(into, command->work_max);
    if (asked)
        write_requester(into, requester);
    if (proven) {
        buffer_string(into, requester->sasl, requester->sasl_length);
        buffer_string(into, requester->subject, requester->subject_length);
        buffer_u64(into, requester->credential);
    }
    if (keyed)
        write_key(into, command);
    if (acted) {
        buffer_u64(into, command->actor);
        buffer_append(into, command->proof, SESSION_PROOF_BYTES);
        buffer_u64(into, command->tenure);
    }
    if (fenced)
        write_fence(into, command);
}

// ---- Operations on sessions --------------------------------------------------------------------

static bool has_binding(uint8_t type)
{
    return type == OP_SESSION_BIND || type == OP_SESSION_UNBIND_CLOSE || type == OP_SESSION_EXTEND;
}

static void write_binding(struct buffer *into, const struct session_binding *binding)
{
    buffer_u16(into, binding->node);
    buffer_u64(into, binding->boot);
    buffer_u64(into, binding->counter);
}

static void read_binding(struct reader *reader, struct session_binding *binding)
{
    binding->node = reader_u16(reader);
    binding->boot = reader_u64(reader);
    binding->counter = reader_u64(reader);
}

static void write_session(struct buffer *into, uint8_t type, const struct session_op *session)
{
    if (type == OP_SESSION_OPEN) {
        buffer_u32(into, session->timeout_ms);
        buffer_append(into, session->proof, SESSION_PROOF_BYTES);
        buffer_string(into, session->name, session->name_length);
        buffer_string(into, session->address, session->address_length);
        return;
    }
    buffer_u64(into, session->id);
    if (type == OP_SESSION_EXPIRE) {
        buffer_u64(into, session->generation);
        buffer_u64(into, session->leader.round);
        buffer_u16(into, session->leader.node);
    }
    if (has_binding(type))
        write_binding(into, &session->binding);
    if (type == OP_SESSION_BIND)
        buffer_u32(into, session->grace_ms);
    if (type == OP_SESSION_EXTEND)
        buffer_u32(into, session->timeout_ms);
}

static void read_session(struct reader *reader, uint8_t type, struct session_op *session)
{
    if (type == OP_SESSION_OPEN) {
        session->timeout_ms = reader_u32(reader);
        session->proof = reader_bytes(reader, SESSION_PROOF_BYTES);
        session->name =
            (const char *)reader_string(reader, SESSION_NAME_MAX, &session->name_length);
        session->address =
            (const char *)reader_string(reader, SESSION_ADDRESS_MAX, &session->address_length);
        return;
    }
    session->id = reader_u64(reader);
    if (type == OP_SESSION_EXPIRE) {
        session->generation = reader_u64(reader);
        session->leader.round = reader_u64(reader);
        session->leader.node = reader_u16(reader);
    }
    if (has_binding(type))
        read_binding(reader, &session->binding);
    if (type == OP_SESSION_BIND)
        session->grace_ms = reader_u32(reader);
    if (type == OP_SESSION_EXTEND)
        session->timeout_ms = reader_u32(reader);
}

static bool has_nul(const char *text, size_t length)
{
    return length > 0 && memchr(text, '\0', length) != NULL;
}

static bool session_plausible(const struct session_op *session)
{
    return !has_nul(session->name, session->name_length) &&
           !has_nul(session->address, session->address_length);
}

// ---- Entering a lock queue ---------------------------------------------------------------------

static void write_entry(struct buffer *into, const struct op *op)
{
    buffer_u8(into, op->kind);
    buffer_u8(into, op->lock_entry.sort);
    buffer_u8(into, op->lock_entry.at_once);
    buffer_u16(into, op->lock_entry.slots);
    buffer_u64(into, op->lock_entry.retention_ms);
    buffer_string(into, op->path, op->path_length);
    buffer_string(into, op->data, op->data_length);
    if (op->kind == ZNODE_TTL) {
        buffer_u64(into, op->ttl_ms);
        return;
    }
    buffer_u32(into, op->session.timeout_ms);
    buffer_u32(into, op->session.grace_ms);
    write_binding(into, &op->session.binding);
    buffer_append(into, op->session.proof, SESSION_PROOF_BYTES);
    buffer_string(into, op->session.address, op->session.address_length);
}

static void read_entry(struct reader *reader, struct op *op)
{
    op->kind = reader_u8(reader);
    op->lock_entry.sort = reader_u8(reader);
    uint8_t at_once = reader_u8(reader);
    op->lock_entry.at_once = at_once != 0;
    if (at_once > 1)
        reader_fail(reader);
    op->lock_entry.slots = reader_u16(reader);
    op->lock_entry.retention_ms = reader_u64(reader);
    op->path = (const char *)reader_string(reader, ZNODE_PATH_MAX, &op->path_length);
    op->data = reader_string(reader, LOCK_ENTRY_VALUE_MAX, &op->data_length);
    if (op->data_length == 0)
        op->data = NULL;
    if (op->kind == ZNODE_TTL) {
        op->ttl_ms = reader_u64(reader);
        return;
    }
    op->session.timeout_ms = reader_u32(reader);
    op->session.grace_ms = reader_u32(reader);
    read_binding(reader, &op->session.binding);
    op->session.proof = reader_bytes(reader, SESSION_PROOF_BYTES);
    op->session.address =
        (const char *)reader_string(reader, SESSION_ADDRESS_MAX, &op->session.address_length);
}

static bool entry_plausible(const struct op *op)
{
    const struct entry_op *lock_entry = &op->lock_entry;
    bool slots = lock_entry->sort == LOCK_ENTRY_SLOT;

    return session_plausible(&op->session) && lock_entry->sort <= LOCK_ENTRY_MEMBER &&
           lock_entry->retention_ms <= TTL_MAX_MS &&
           (slots ? lock_entry->slots >= 1 && lock_entry->slots <= LOCK_ENTRY_SLOTS_MAX
                  : lock_entry->slots == 0) &&
           (op->kind == ZNODE_EPHEMERAL ||
            (op->kind == ZNODE_TTL && op->ttl_ms >= 1 && op->ttl_ms <= TTL_MAX_MS));
}

// ---- Operations on members ---------------------------------------------------------------------

enum { INCARNATION_BYTES = 16 };

static void write_member(struct buffer *into, const struct member_op *member)
{
    buffer_u16(into, member->node);
    buffer_u8(into, member->wish);
    buffer_u32(into, member->departures);
    if (member->incarnation != NULL)
        buffer_append(into, member->incarnation, INCARNATION_BYTES);
    else
        buffer_zero(into, INCARNATION_BYTES);
    buffer_string(into, member->address, member->address_length);
}

static void read_member(struct reader *reader, struct member_op *member)
{
    member->node = reader_u16(reader);
    member->wish = reader_u8(reader);
    member->departures = reader_u32(reader);
    member->incarnation = reader_bytes(reader, INCARNATION_BYTES);
    member->address =
        (const char *)reader_string(reader, MEMBER_ADDRESS_MAX - 1, &member->address_length);
}

// The member of a single-node cluster can have an empty address.
static bool member_plausible(const struct op *op)
{
    const struct member_op *member = &op->member;
    uint8_t most = op->type == OP_MEMBER_JOIN ? JOIN_UNUSED_NUMBER : 0;

    if (member->wish > (op->type == OP_MEMBER_WISH ? MEMBER_LEAVES : most))
        return false;
    if (member->address_length == 0)
        return op->type == OP_MEMBER_BOOTSTRAP || op->type == OP_MEMBER_GONE ||
               op->type == OP_MEMBER_WISH;
    return !has_nul(member->address, member->address_length);
}

// ---- Operations on users and tokens ------------------------------------------------------------

enum {
    ACCESS_HASH = 1,
    ACCESS_CHOSEN = 2,
    ACCESS_NARROWED = 4,
    ACCESS_LOGINS = 8, // format 20
    ACCESS_GIVEN = ACCESS_HASH | ACCESS_CHOSEN | ACCESS_NARROWED | ACCESS_LOGINS,
};

static void write_matches(struct buffer *into, const struct op *op)
{
    buffer_u8(into, op->match_count);
    for (unsigned i = 0; i < op->match_count; i++)
        buffer_u64(into, op->match[i]);
}

static void read_matches(struct reader *reader, struct op *op)
{
    op->match_count = reader_u8(reader);
    if (op->match_count > COMMAND_MATCH_MAX) {
        reader_fail(reader);
        op->match_count = 0;
    }
    for (unsigned i = 0; i < op->match_count; i++)
        op->match[i] = reader_u64(reader);
}

static void write_access(struct buffer *into, const struct op *op)
{
    const struct access_op *access = &op->access;

    buffer_u16(into, op->flags);
    write_matches(into, op);
    buffer_u8(into, (uint8_t)((access->hash != NULL ? ACCESS_HASH : 0) |
                              (access->chosen ? ACCESS_CHOSEN : 0) |
                              (access->narrowed ? ACCESS_NARROWED : 0) |
                              (access->sets_logins ? ACCESS_LOGINS : 0)));
    buffer_string(into, access->user, access->user_length);
    buffer_u64(into, access->user_id);
    buffer_u64(into, access->token);
    if (access->hash != NULL)
        buffer_append(into, access->hash, TOKEN_HASH_BYTES);
    buffer_string(into, access->grants, access->grants_length);
    buffer_u32(into, access->requests_per_s);
    buffer_string(into, access->subject, access->subject_length);
    buffer_string(into, access->label, access->label_length);
    buffer_u64(into, access->ttl_ms);
    if (access->sets_logins)
        buffer_string(into, access->logins.data, access->logins.length);
}

static void read_access(struct reader *reader, struct op *op)
{
    struct access_op *access = &op->access;

    op->flags = reader_u16(reader);
    read_matches(reader, op);
    uint8_t given = reader_u8(reader);
    access->chosen = (given & ACCESS_CHOSEN) != 0;
    access->narrowed = (given & ACCESS_NARROWED) != 0;
    access->user = (const char *)reader_string(reader, USER_NAME_MAX, &access->user_length);
    access->user_id = reader_u64(reader);
    access->token = reader_u64(reader);
    if ((given & ACCESS_HASH) != 0)
        access->hash = reader_bytes(reader, TOKEN_HASH_BYTES);
    access->grants = reader_string(reader, GRANTS_BYTES_MAX, &access->grants_length);
    access->requests_per_s = reader_u32(reader);
    access->subject =
        (const char *)reader_string(reader, USER_SUBJECT_MAX, &access->subject_length);
    access->label = (const char *)reader_string(reader, TOKEN_LABEL_MAX, &access->label_length);
    access->ttl_ms = reader_u64(reader);
    access->sets_logins = (given & ACCESS_LOGINS) != 0;
    if (access->sets_logins)
        access->logins.data = reader_string(reader, LOGINS_BYTES_MAX, &access->logins.length);
    if ((given & ~ACCESS_GIVEN) != 0)
        reader_fail(reader);
}

static bool access_plausible(const struct op *op)
{
    const struct access_op *access = &op->access;
    bool conditional = op->type == OP_USER_PUT || op->type == OP_USER_DELETE;

    return (op->flags & ~(conditional ? OP_MUST_EXIST | OP_MUST_NOT_EXIST : 0)) == 0 &&
           (conditional || op->match_count == 0) && access->ttl_ms <= TTL_MAX_MS &&
           (op->type == OP_TOKEN_EXPIRE || user_name_valid(access->user, access->user_length)) &&
           (op->type != OP_TOKEN_MAKE || access->hash != NULL) &&
           (op->type == OP_USER_PUT || !access->sets_logins) && logins_plausible(access->logins) &&
           grants_plausible((struct grants){access->grants, access->grants_length});
}

// ---- Operations --------------------------------------------------------------------------------

static bool has_ttl(const struct op *op)
{
    return op->type == OP_CREATE && (op->kind == ZNODE_TTL || op->kind == ZNODE_CONTAINER);
}

static void write_on_path(struct buffer *into, const struct op *op)
{
    bool listed = op->acl.length > 0 && op->type == OP_CREATE;
    buffer_u8(into, op->kind);
    buffer_u16(into, (uint16_t)(op->flags | (listed ? OP_LISTED : 0)));
    buffer_u32(into, (uint32_t)op->version);
    buffer_u32(into, op->limit);
    write_matches(into, op);
    buffer_string(into, op->path, op->path_length);
    buffer_string(into, op->data, op->data_length);
    if (has_ttl(op))
        buffer_u64(into, op->ttl_ms);
    if ((op->flags & OP_NUMBERED) != 0)
        buffer_u32(into, (uint32_t)op->next_sequence);
    if (listed || op->type == OP_SET_ACL)
        buffer_string(into, op->acl.data, op->acl.length);
    if (op->type == OP_QUOTA_PUT) {
        buffer_u64(into, op->quota.max_nodes);
        buffer_u64(into, op->quota.max_bytes);
    }
}

void command_encode_op(struct buffer *into, const struct op *op)
{
    ASSERT(op->match_count <= COMMAND_MATCH_MAX);
    buffer_u8(into, op->type);
    switch (op_subject(op->type)) {
    case ON_SESSION:
        write_session(into, op->type, &op->session);
        break;
    case ON_MEMBER:
        write_member(into, &op->member);
        break;
    case ON_LOCK_ENTRY:
        write_entry(into, op);
        break;
    case ON_ACCESS:
        write_access(into, op);
        break;
    default:
        write_on_path(into, op);
        break;
    }
}

static bool addend_plausible(const struct op *op)
{
    int64_t number;

    return op->type == OP_PUT && op->data_length > 0 &&
           sum_parse(op->data, op->data_length, &number);
}

static bool kind_plausible(const struct op *op)
{
    if (op->type == OP_CREATE)
        return op->kind <= ZNODE_TTL;
    if (op->type == OP_REAP)
        return op->kind == ZNODE_CONTAINER || op->kind == ZNODE_TTL;
    if (op->type == OP_HISTORY_ERASE)
        return op->kind <= ERASE_CHANGES;
    return op->kind == ZNODE_PERSISTENT;
}

static bool on_path_plausible(const struct op *op)
{
    if ((op->flags & OP_NUMBERED) != 0 &&
        ((op->type != OP_CREATE && op->type != OP_SET) || op->next_sequence < 0))
        return false;
    if ((op->flags & OP_ADDS) != 0 && !addend_plausible(op))
        return false;
    if (op->type == OP_MARK_UNFINISHED && op->data_length > CHANGE_NAME_MAX)
        return false;
    bool takes_data = op_entry(op->type)->takes_data && (op->flags & OP_NULL_DATA) == 0;
    return acl_plausible(op->acl) && kind_plausible(op) && (op->flags & ~OP_FLAGS) == 0 &&
           (op->type != OP_REAP || op->match_count == 1) && (op->data_length == 0 || takes_data);
}

static bool op_plausible(const struct op *op, bool multi)
{
    if (multi && op_entry(op->type)->multi_since == OP_ALONE)
        return false;
    switch (op_subject(op->type)) {
    case ON_NOTHING:
        return false;
    case ON_SESSION:
        return session_plausible(&op->session);
    case ON_MEMBER:
        return member_plausible(op);
    case ON_LOCK_ENTRY:
        return entry_plausible(op);
    case ON_ACCESS:
        return access_plausible(op);
    default:
        return on_path_plausible(op);
    }
}

// Returns the first format whose decoder accepts the operation. Add a condition here for each new
// flag or wider field.
static uint32_t op_format(const struct op *op, bool multi)
{
    const struct op_entry *entry = op_entry(op->type);

    if (op->type == OP_MEMBER_JOIN && op->member.wish == JOIN_UNUSED_NUMBER)
        return FORMAT_19;
    if (op->access.sets_logins)
        return FORMAT_20;
    return multi ? entry->multi_since : entry->since;
}

static void read_on_path(struct reader *reader, struct op *op)
{
    op->kind = reader_u8(reader);
    op->flags = reader_u16(reader);
    bool listed = (op->flags & OP_LISTED) != 0;
    op->flags = (uint16_t)(op->flags & ~OP_LISTED);
    op->version = (int32_t)reader_u32(reader);
    op->limit = reader_u32(reader);
    read_matches(reader, op);
    op->path = (const char *)reader_string(reader, ZNODE_PATH_MAX, &op->path_length);
    op->data = reader_string(reader, DATA_MAX, &op->data_length);
    if (op->data_length == 0)
        op->data = NULL;
    if (has_ttl(op))
        op->ttl_ms = reader_u64(reader);
    if ((op->flags & OP_NUMBERED) != 0)
        op->next_sequence = (int32_t)reader_u32(reader);
    if (listed || op->type == OP_SET_ACL)
        op->acl.data = reader_string(reader, ACL_BYTES_MAX, &op->acl.length);
    if (listed && (op->type != OP_CREATE || op->acl.length == 0))
        reader_fail(reader);
    if (op->type == OP_QUOTA_PUT) {
        op->quota.max_nodes = reader_u64(reader);
        op->quota.max_bytes = reader_u64(reader);
    }
}

static void read_op(struct reader *reader, struct op *op)
{
    *op = (struct op){.type = reader_u8(reader)};
    switch (op_subject(op->type)) {
    case ON_SESSION:
        read_session(reader, op->type, &op->session);
        break;
    case ON_MEMBER:
        read_member(reader, &op->member);
        break;
    case ON_LOCK_ENTRY:
        read_entry(reader, op);
        break;
    case ON_ACCESS:
        read_access(reader, op);
        break;
    default:
        read_on_path(reader, op);
        break;
    }
}

// ---- Commands ----------------------------------------------------------------------------------

static void read_key(struct reader *reader, struct command *command)
{
    command->key_length = reader_u8(reader);
    command->key = reader_bytes(reader, command->key_length);
    command->identity = reader_hash128(reader);
    command->key_retention_us = reader_u64(reader);
    command->key_capacity = reader_u32(reader);
    if (command->key_length == 0)
        reader_fail(reader);
}

static void read_fence(struct reader *reader, struct command *command)
{
    command->fence_count = reader_u8(reader);
    if (command->fence_count == 0 || command->fence_count > COMMAND_FENCE_MAX) {
        reader_fail(reader);
        command->fence_count = 0;
    }
    for (unsigned i = 0; i < command->fence_count; i++)
        command->fence[i] = reader_u64(reader);
}

enum error command_decode(const void *data, size_t length, struct command *command)
{
    struct reader reader;
    struct op op;

    *command = (struct command){0};
    if (length > COMMAND_BYTES_MAX)
        return ERROR_BAD_ARGUMENTS;
    reader_init(&reader, data, length);
    uint8_t flags = reader_u8(&reader);
    command->multi = (flags & COMMAND_MULTI) != 0;
    command->tries = (flags & COMMAND_TRIES) != 0;
    command->op_count = reader_u32(&reader);
    command->work_max = reader_u32(&reader);
    if ((flags & ~COMMAND_FLAGS) != 0 || command->op_count == 0 ||
        command->op_count > COMMAND_OPS_MAX || (!command->multi && command->op_count != 1))
        return ERROR_BAD_ARGUMENTS;
    if ((flags & COMMAND_ASKED) != 0)
        read_requester(&reader, &command->requester);
    if ((flags & COMMAND_PROVEN) != 0) {
        read_proven(&reader, &command->requester);
        command->format = FORMAT_20;
    }
    if ((flags & COMMAND_KEYED) != 0)
        read_key(&reader, command);
    if ((flags & COMMAND_ACTOR) != 0) {
        command->actor = reader_u64(&reader);
        command->proof = reader_bytes(&reader, SESSION_PROOF_BYTES);
        command->tenure = reader_u64(&reader);
    }
    if ((flags & COMMAND_FENCED) != 0)
        read_fence(&reader, command);
    command->ops = reader;
    for (uint32_t i = 0; i < command->op_count && !reader.failed; i++) {
        read_op(&reader, &op);
        if (!op_plausible(&op, command->multi))
            reader_fail(&reader);
        uint32_t format = op_format(&op, command->multi);
        if (format > command->format)
            command->format = format;
    }
    return reader_done(&reader) ? ERROR_OK : ERROR_BAD_ARGUMENTS;
}

void command_next_op(struct command *command, struct op *op)
{
    read_op(&command->ops, op);
    ASSERT(!command->ops.failed);
}
