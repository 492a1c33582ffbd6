// SPDX-License-Identifier: Apache-2.0
// There are few rows, so an operation reads all of them into a struct members. The records:
//   numbers       u8 given, u16 last, u32 departures, [u16 filled]
//   member        u8 `wish`, u16 replaces, incarnation, address, [u64 epoch]
//   invitation    u64 until
//   freed number  u16 node, keyed by u32 departures (big-endian); only the first is read
// Format 19 adds the freed numbers, and the fields in brackets unless they are 0.
#include "storage/state/members.h"

#include <string.h>

#include "storage/state/member_rows.h"
#include "storage/state/origins.h"

enum { ROW_NUMBERS = 0, ROW_MEMBER = 1, ROW_INVITATION = 2, ROW_FREED = 3 };
enum {
    MEMBER_KEY_BYTES = 3,
    FREED_KEY_BYTES = 5,
    NUMBERS_BYTES = 7,
    LISTED_NUMBERS = PAXOS_VOTERS_MAX, // a joining node can request a number up to this
};

// ---- Rows --------------------------------------------------------------------------------------

static struct bytes member_key(uint8_t key[MEMBER_KEY_BYTES], uint16_t node)
{
    key[0] = ROW_MEMBER;
    key[1] = (uint8_t)(node >> 8);
    key[2] = (uint8_t)node;
    return (struct bytes){.data = key, .length = MEMBER_KEY_BYTES};
}

static struct bytes invitation_key(uint8_t key[MEMBER_ADDRESS_MAX], const char *address)
{
    size_t length = strlen(address);

    key[0] = ROW_INVITATION;
    memcpy(key + 1, address, length);
    return (struct bytes){.data = key, .length = 1 + length};
}

static struct bytes freed_key(uint8_t key[FREED_KEY_BYTES], uint32_t departures)
{
    key[0] = ROW_FREED;
    for (unsigned i = 1; i < FREED_KEY_BYTES; i++)
        key[i] = (uint8_t)(departures >> 8 * (FREED_KEY_BYTES - 1 - i));
    return (struct bytes){.data = key, .length = FREED_KEY_BYTES};
}

static void copy_address(char into[MEMBER_ADDRESS_MAX], const void *text, size_t length)
{
    memcpy(into, text, length);
    into[length] = '\0';
}

static bool read_numbers(struct bytes value, struct members *members)
{
    struct reader reader;

    reader_init(&reader, value.data, value.length);
    members->given = reader_u8(&reader);
    members->last = reader_u16(&reader);
    members->departures = reader_u32(&reader);
    if (value.length > NUMBERS_BYTES)
        members->filled = reader_u16(&reader);
    return reader_done(&reader);
}

static bool read_member(struct bytes key, struct bytes value, struct members *members)
{
    const uint8_t *number = key.data;
    struct reader reader;
    size_t length;

    if (key.length != MEMBER_KEY_BYTES || members->count == PAXOS_NODES_MAX)
        return false;
    struct member *member = &members->row[members->count++];
    member->node = (uint16_t)(number[1] << 8 | number[2]);
    reader_init(&reader, value.data, value.length);
    member->wish = reader_u8(&reader);
    member->replaces = reader_u16(&reader);
    const uint8_t *incarnation = reader_bytes(&reader, sizeof member->incarnation);
    const uint8_t *address = reader_string(&reader, MEMBER_ADDRESS_MAX - 1, &length);
    if (!reader_done(&reader))
        member->epoch = reader_u64(&reader);
    if (!reader_done(&reader))
        return false;
    memcpy(member->incarnation, incarnation, sizeof member->incarnation);
    copy_address(member->address, address, length);
    return member->node != 0 && member->wish <= MEMBER_LEAVES;
}

static bool read_invitation(struct bytes key, struct bytes value, struct members *members)
{
    if (key.length < 2 || key.length > MEMBER_ADDRESS_MAX || value.length != sizeof(uint64_t) ||
        members->invited_count == MEMBER_INVITATIONS_MAX)
        return false;
    struct invitation *invitation = &members->invited[members->invited_count++];
    invitation->until_ms = bytes_get_u64(value.data);
    copy_address(invitation->address, (const uint8_t *)key.data + 1, key.length - 1);
    return true;
}

static bool read_freed(struct bytes key, struct bytes value, struct members *members)
{
    if (key.length != FREED_KEY_BYTES || value.length != sizeof members->freed)
        return false;
    for (unsigned i = 1; i < FREED_KEY_BYTES; i++)
        members->freed_at = members->freed_at << 8 | ((const uint8_t *)key.data)[i];
    members->freed = bytes_get_u16(value.data);
    return members->freed > LISTED_NUMBERS;
}

static bool read_row(struct bytes key, struct bytes value, struct members *members)
{
    switch (*(const uint8_t *)key.data) {
    case ROW_NUMBERS:
        return key.length == 1 && read_numbers(value, members);
    case ROW_MEMBER:
        return read_member(key, value, members);
    case ROW_INVITATION:
        return read_invitation(key, value, members);
    case ROW_FREED:
        return read_freed(key, value, members);
    default:
        return false;
    }
}

bool member_row_plausible(struct bytes key, struct bytes value)
{
    struct members members = {0};

    return read_row(key, value, &members);
}

static enum error read_rows(struct transaction *transaction, struct members *members)
{
    struct row row;

    *members = (struct members){0};
    enum error error = table_first(transaction, TABLE_MEMBER, &row);
    while (error == ERROR_OK && members->freed == 0) {
        if (!read_row(row.key, row.value, members))
            return ERROR_CORRUPT;
        error = table_next(transaction, TABLE_MEMBER, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error member_rows_read(struct transaction *transaction, const struct state_position *position,
                            struct members *members)
{
    const struct paxos_members *voters = &position->members;
    enum error error = read_rows(transaction, members);

    members->format = position->format;
    for (size_t i = 0; i < members->count; i++) {
        struct member *member = &members->row[i];
        member->role = paxos_members_contain(voters, member->node) ? MEMBER_VOTER : MEMBER_SPARE;
    }
    return error;
}

static enum error write_numbers(struct transaction *transaction, const struct members *members)
{
    static const uint8_t key[] = {ROW_NUMBERS};
    uint8_t at[NUMBERS_BYTES + sizeof members->filled];

    at[0] = members->given;
    bytes_put_u16(at + 1, members->last);
    bytes_put_u32(at + 3, members->departures);
    bytes_put_u16(at + NUMBERS_BYTES, members->filled);
    return table_put(transaction, TABLE_MEMBER, (struct bytes){key, sizeof key},
                     (struct bytes){at, members->filled != 0 ? sizeof at : NUMBERS_BYTES});
}

static enum error write_member(struct transaction *transaction, const struct member *member)
{
    uint8_t key[MEMBER_KEY_BYTES];
    struct buffer value = {0};

    buffer_u8(&value, member->wish);
    buffer_u16(&value, member->replaces);
    buffer_append(&value, member->incarnation, sizeof member->incarnation);
    buffer_string(&value, member->address, strlen(member->address));
    if (member->epoch != 0)
        buffer_u64(&value, member->epoch);
    enum error error = table_put(transaction, TABLE_MEMBER, member_key(key, member->node),
                                 (struct bytes){value.data, value.length});
    buffer_deinit(&value);
    return error;
}

// ---- Queries -----------------------------------------------------------------------------------

const struct member *members_find(const struct members *members, uint16_t node)
{
    for (size_t i = 0; i < members->count; i++) {
        if (members->row[i].node == node)
            return &members->row[i];
    }
    return NULL;
}

const struct member *members_of(const struct members *members, const uint8_t incarnation[16])
{
    for (size_t i = 0; i < members->count; i++) {
        if (memcmp(members->row[i].incarnation, incarnation, 16) == 0)
            return &members->row[i];
    }
    return NULL;
}

const struct member *members_replaced(const struct members *members, const struct member *member)
{
    const struct member *before = members_find(members, member->replaces);

    return before != NULL && strcmp(before->address, member->address) == 0 ? before : NULL;
}

// Returns the member that a new node at this address replaces, or NULL. A voter is preferred.
static const struct member *find_predecessor(const struct members *members, const char *address)
{
    const struct member *found = NULL;

    for (size_t i = 0; i < members->count; i++) {
        const struct member *member = &members->row[i];
        if (strcmp(member->address, address) != 0)
            continue;
        if (member->role == MEMBER_VOTER)
            return member;
        if (found == NULL && members_replaced(members, member) == NULL)
            found = member;
    }
    return found;
}

// Returns a spare at this address, other than the predecessor, that the new node makes obsolete; or
// NULL.
static const struct member *find_outdated(const struct members *members, const char *address)
{
    const struct member *predecessor = find_predecessor(members, address);

    for (size_t i = 0; i < members->count; i++) {
        const struct member *member = &members->row[i];
        if (member != predecessor && member->role == MEMBER_SPARE &&
            strcmp(member->address, address) == 0)
            return member;
    }
    return NULL;
}

static bool was_given(const struct members *members, uint16_t node)
{
    if (node > LISTED_NUMBERS)
        return node <= members->last;
    return node != 0 && (members->given >> (node - 1) & 1) != 0;
}

bool members_has_left(const struct members *members, uint16_t node)
{
    return was_given(members, node) && members_find(members, node) == NULL;
}

bool members_is_former(const struct members *members, uint16_t node, const uint8_t incarnation[16],
                       uint64_t boot)
{
    const struct member *member = members_find(members, node);

    if (member != NULL && memcmp(member->incarnation, incarnation, 16) == 0)
        return false;
    return was_given(members, node) && members_first_boot(members->departures) > boot;
}

uint16_t members_unused(const struct members *members, const struct paxos_members *initial_members)
{
    uint32_t next = 1u + (members->filled > LISTED_NUMBERS ? members->filled : LISTED_NUMBERS);

    for (size_t i = 0; i < initial_members->count; i++) { // in ascending order
        if (next < initial_members->node[i])
            return (uint16_t)next;
        next += next == initial_members->node[i];
    }
    return 0;
}

static size_t count_spares(const struct members *members)
{
    size_t count = 0;

    for (size_t i = 0; i < members->count; i++)
        count += members->row[i].role == MEMBER_SPARE;
    return count;
}

bool members_full(const struct members *members, const char *address)
{
    if (find_predecessor(members, address) == NULL)
        return count_spares(members) >= PAXOS_LEARNERS_MAX;
    return members->count == PAXOS_NODES_MAX && find_outdated(members, address) == NULL;
}

static const struct invitation *find_invitation(const struct members *members, const char *address)
{
    for (size_t i = 0; i < members->invited_count; i++) {
        if (strcmp(members->invited[i].address, address) == 0)
            return &members->invited[i];
    }
    return NULL;
}

bool members_invites(const struct members *members, const char *address, uint64_t wall_ms)
{
    const struct invitation *invitation = find_invitation(members, address);

    return invitation != NULL && wall_ms < invitation->until_ms;
}

enum error member_has_left(struct transaction *transaction, uint16_t node, bool *left)
{
    uint8_t key[MEMBER_KEY_BYTES];
    struct members members;
    struct bytes value;

    *left = false;
    enum error error = table_get(transaction, TABLE_MEMBER, member_key(key, node), &value);
    if (error != ERROR_MISSING)
        return error;
    error = read_rows(transaction, &members);
    *left = members_has_left(&members, node);
    return error;
}

// ---- Operations --------------------------------------------------------------------------------

static void give(struct members *members, uint16_t node)
{
    if (node <= LISTED_NUMBERS)
        members->given = (uint8_t)(members->given | 1u << (node - 1));
    if (node > members->last)
        members->last = node;
}

// Stores a new member. The caller has set its number and preferred role.
static enum error add(struct transaction *transaction, struct members *members,
                      const struct member_op *op, struct member *member)
{
    memcpy(member->incarnation, op->incarnation, sizeof member->incarnation);
    copy_address(member->address, op->address, op->address_length);
    give(members, member->node);
    enum error error = write_member(transaction, member);
    return error == ERROR_OK ? write_numbers(transaction, members) : error;
}

// Adds an initial member. One multi adds all of them.
static enum error found(struct transaction *transaction, struct members *members,
                        const struct member_op *op)
{
    struct member member = {.node = op->node};

    if (op->node == 0)
        return ERROR_BAD_ARGUMENTS;
    if (was_given(members, op->node) || members->count == PAXOS_VOTERS_MAX)
        return ERROR_MEMBER_EXISTS;
    return add(transaction, members, op, &member);
}

// Removes a member, and its row in TABLE_ORIGIN, because no more of its commands will run. A spare
// that leaves in the epoch in which it joined has never voted. Its number is freed if it is above
// LISTED_NUMBERS and the spare joined with format 19.
static enum error remove_member(struct tree *tree, struct members *members,
                                const struct member *member)
{
    struct transaction *transaction = tree->transaction;
    uint8_t bytes[MEMBER_KEY_BYTES], freed[FREED_KEY_BYTES], number[sizeof member->node];
    struct bytes key = member_key(bytes, member->node);
    struct bytes origin = {.data = bytes + 1, .length = sizeof member->node};

    members->departures++;
    bytes_put_u16(number, member->node);
    enum error error = table_remove(transaction, TABLE_MEMBER, key);
    if (error == ERROR_OK && member->node > LISTED_NUMBERS && member->epoch != 0 &&
        member->epoch == tree->position->members.epoch)
        error = table_put(transaction, TABLE_MEMBER, freed_key(freed, members->departures),
                          (struct bytes){number, sizeof number});
    if (error == ERROR_OK)
        error = table_remove(transaction, TABLE_ORIGIN, origin);
    if (error == ERROR_OK || error == ERROR_MISSING) // it may not have sent a command yet
        error = write_numbers(transaction, members);
    return error;
}

static enum error forget_invitation(struct transaction *transaction, const char *address)
{
    uint8_t key[MEMBER_ADDRESS_MAX];
    enum error error = table_remove(transaction, TABLE_MEMBER, invitation_key(key, address));

    return error == ERROR_MISSING ? ERROR_OK : error;
}

// Returns 0 if no number is free, or if another join has taken the unused number that this one
// names.
static uint16_t choose_number(const struct members *members, const struct member_op *op)
{
    uint16_t highest = members->last > LISTED_NUMBERS ? members->last : LISTED_NUMBERS;
    uint16_t wish = op->node;

    if (members->last < MEMBER_NUMBER_MAX)
        return wish != 0 && wish <= LISTED_NUMBERS && !was_given(members, wish)
                   ? wish
                   : (uint16_t)(highest + 1);
    if (op->wish != JOIN_UNUSED_NUMBER)
        return members->freed; // always 0 with format 18
    return wish > LISTED_NUMBERS && wish > members->filled && members_find(members, wish) == NULL
               ? wish
               : 0;
}

// Takes the first freed number. Makes late commands of its earlier holders ineffective, and clears
// `replaces` in members that name it, so that none replaces the new holder.
static enum error reuse(struct transaction *transaction, const struct members *members)
{
    uint8_t key[FREED_KEY_BYTES];
    struct members now;

    // Without the members that this join has removed.
    enum error error = read_rows(transaction, &now);
    for (size_t i = 0; i < now.count && error == ERROR_OK; i++) {
        if (now.row[i].replaces != members->freed)
            continue;
        now.row[i].replaces = 0;
        error = write_member(transaction, &now.row[i]);
    }
    if (error == ERROR_OK)
        error = origin_begin(transaction, members->freed, members_first_boot(members->departures));
    return error != ERROR_OK
               ? error
               : table_remove(transaction, TABLE_MEMBER, freed_key(key, members->freed_at));
}

// Adds a node, which inherits the preferred role of its predecessor. An older node that was to
// replace the same member is removed.
static enum error enter(struct tree *tree, struct members *members, const struct member_op *op,
                        const char *address)
{
    const struct member *predecessor = find_predecessor(members, address);
    const struct member *outdated = find_outdated(members, address);
    struct member member = {.node = choose_number(members, op)};
    enum error error = ERROR_OK;

    if (members->format >= FORMAT_19)
        member.epoch = tree->position->members.epoch;
    if (predecessor != NULL) {
        member.replaces = predecessor->node;
        member.wish = predecessor->wish == MEMBER_LEAVES ? MEMBER_AS_NEEDED : predecessor->wish;
    }
    if (outdated != NULL)
        error = remove_member(tree, members, outdated);
    if (error == ERROR_OK && member.node == members->freed)
        error = reuse(tree->transaction, members);
    else if (members->last == MEMBER_NUMBER_MAX)
        members->filled = member.node;
    return error == ERROR_OK ? add(tree->transaction, members, op, &member) : error;
}

static enum error move(struct transaction *transaction, const struct member *known,
                       const char *address)
{
    struct member member = *known;

    copy_address(member.address, address, strlen(address));
    return write_member(transaction, &member);
}

// A known incarnation that asks to join still has an empty directory. At another address it may be
// a copy, so it gets a new number: two nodes must never share one. Only an existing member can
// change its address; that command has its number and no incarnation.
static enum error join(struct tree *tree, struct members *members, const struct member_op *op,
                       const char *address, struct op_result *result)
{
    static const uint8_t none[16];
    bool outdated = members->count == 0 || op->departures != members->departures;
    bool moves = memcmp(op->incarnation, none, sizeof none) == 0;
    const struct member *known =
        moves ? members_find(members, op->node) : members_of(members, op->incarnation);
    enum error error = ERROR_OK;

    if (outdated || (known != NULL && strcmp(known->address, address) == 0) ||
        (known != NULL && !moves && known->role == MEMBER_VOTER) ||
        (known == NULL && (moves || members_full(members, address))) ||
        (!moves && choose_number(members, op) == 0)) {
        result->flags |= RESULT_NO_EFFECT;
        return ERROR_OK;
    }
    if (moves)
        return move(tree->transaction, known, address);
    if (known != NULL)
        error = remove_member(tree, members, known);
    if (error == ERROR_OK)
        error = forget_invitation(tree->transaction, address);
    return error == ERROR_OK ? enter(tree, members, op, address) : error;
}

static bool is_last_voter(const struct members *members, const struct member *member)
{
    return member->role == MEMBER_VOTER && members->count - count_spares(members) == 1;
}

static enum error leave(struct tree *tree, struct members *members, uint16_t node)
{
    const struct member *member = members_find(members, node);

    if (member == NULL)
        return ERROR_NO_MEMBER;
    if (member->role == MEMBER_VOTER)
        return is_last_voter(members, member) ? ERROR_LAST_VOTER : ERROR_QUORUM_AT_RISK;
    return remove_member(tree, members, member);
}

// Whether another member is allowed to vote if this one stops.
static bool has_other_candidate(const struct members *members, const struct member *member)
{
    for (size_t i = 0; i < members->count; i++) {
        if (&members->row[i] != member && members->row[i].wish < MEMBER_NEVER_VOTES)
            return true;
    }
    return false;
}

static enum error set_preferred_role(struct transaction *transaction, const struct members *members,
                                     const struct member_op *op)
{
    const struct member *member = members_find(members, op->node);

    if (member == NULL)
        return ERROR_NO_MEMBER;
    if (op->wish >= MEMBER_NEVER_VOTES &&
        (is_last_voter(members, member) || !has_other_candidate(members, member)))
        return ERROR_LAST_VOTER;
    struct member next = *member;
    next.wish = op->wish;
    return write_member(transaction, &next);
}

// Removes the expired invitations. If the list is still full, removes the one that expires first.
static enum error trim_invitations(struct transaction *transaction, const struct members *members,
                                   uint64_t now_ms)
{
    const struct invitation *first = &members->invited[0];
    enum error error = ERROR_OK;
    size_t left = members->invited_count;

    for (size_t i = 0; i < members->invited_count && error == ERROR_OK; i++) {
        const struct invitation *invitation = &members->invited[i];
        if (invitation->until_ms < first->until_ms)
            first = invitation;
        if (invitation->until_ms > now_ms)
            continue;
        error = forget_invitation(transaction, invitation->address);
        left--;
    }
    return error == ERROR_OK && left == MEMBER_INVITATIONS_MAX
               ? forget_invitation(transaction, first->address)
               : error;
}

// The address may belong to a member, which a new node can then replace.
static enum error invite(struct transaction *transaction, const struct members *members,
                         const char *address, uint64_t now_ms)
{
    uint8_t key[MEMBER_ADDRESS_MAX], until[sizeof(uint64_t)];

    enum error error = forget_invitation(transaction, address);
    if (error == ERROR_OK)
        error = trim_invitations(transaction, members, now_ms);
    if (error != ERROR_OK)
        return error;
    bytes_put_u64(until, now_ms + MEMBER_INVITATION_MS);
    return table_put(transaction, TABLE_MEMBER, invitation_key(key, address),
                     (struct bytes){until, sizeof until});
}

enum error member_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                          struct op_result *result)
{
    struct transaction *transaction = tree->transaction;
    char address[MEMBER_ADDRESS_MAX];
    struct members members;

    enum error error = member_rows_read(transaction, tree->position, &members);
    if (error != ERROR_OK)
        return error;
    if (members.count == 0 && (op->type == OP_MEMBER_WISH || op->type == OP_MEMBER_GONE))
        return ERROR_STARTING; // the initial members are about to be added
    copy_address(address, op->member.address, op->member.address_length);
    switch (op->type) {
    case OP_MEMBER_BOOTSTRAP:
        return found(transaction, &members, &op->member);
    case OP_MEMBER_JOIN:
        return join(tree, &members, &op->member, address, result);
    case OP_MEMBER_GONE:
        return leave(tree, &members, op->member.node);
    case OP_MEMBER_WISH:
        return set_preferred_role(transaction, &members, &op->member);
    default:
        return invite(transaction, &members, address, stamp->time_ms);
    }
}
