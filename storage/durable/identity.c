// SPDX-License-Identifier: Apache-2.0
// The identity file has two blocks of 4 KiB, each a complete copy. Version v is in block v mod 2,
// so the newest copy is never overwritten before the next is durable. A second file has the same
// content. An update returns only when both files are durable, so either is enough for recovery.
//
// A block, all little-endian:
//   0     magic u64, checksum u64 (XXH3-64 of all bytes after it), format u32, journal_made u8,
//         member_count u8, node u16, version u64, boot_count u64, cluster (16), incarnation (16)
//   72    for each of up to 12 members: node u16, 6 zeros, incarnation (16), boot u64, run u64
//   560   the initial members, u16 each, then zeros
//   632   log_end u64; 0.6.0 ignores it, and writes zeros
//   640   the runs, u64 each
//   1024  for each member: port u16, host (254)
#include "storage/durable/identity.h"

#include <inttypes.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/random.h"

enum {
    COPY_BYTES = 4096,
    COPIES = 2,
    IDENTITY_FORMAT = 3,
    CHECKSUM_AT = 8,
    CHECKED_AT = 16,
    FORMAT_AT = 16,
    JOURNAL_MADE_AT = 20,
    MEMBER_COUNT_AT = 21,
    NODE_AT = 22,
    VERSION_AT = 24,
    BOOT_AT = 32,
    CLUSTER_AT = 40,
    INCARNATION_AT = 56,
    MEMBERS_AT = 72,
    MEMBER_BYTES = 40,
    MEMBER_INCARNATION_AT = 8,
    MEMBER_BOOT_AT = 24,
    MEMBER_RUN_AT = 32,
    INITIAL_MEMBERS_AT = 560,
    LOG_END_AT = 632,
    RUNS_AT = 640,
    ADDRESSES_AT = 1024,
    ADDRESS_BYTES = sizeof(uint16_t) + HOST_MAX,
};
_Static_assert(MEMBERS_AT + PAXOS_NODES_MAX * MEMBER_BYTES <= INITIAL_MEMBERS_AT &&
                   INITIAL_MEMBERS_AT + PAXOS_VOTERS_MAX * 2 <= LOG_END_AT &&
                   RUNS_AT + PAXOS_RUNS_KEPT * 8 <= ADDRESSES_AT &&
                   ADDRESSES_AT + PAXOS_NODES_MAX * ADDRESS_BYTES <= COPY_BYTES,
               "the parts of a block do not overlap");

static const char file_name[] = "identity";
static const char second_name[] = "identity.copy";
static const uint8_t magic[8] = {'C', 'U', 'R', 'L', 'E', 'W', 'I', 'D'};

struct copy {
    bool valid;
    uint32_t format;
    uint64_t version;
    struct identity identity;
};

static void member_encode(uint8_t *block, size_t member_index, const struct cluster_member *member)
{
    uint8_t *at = block + MEMBERS_AT + member_index * MEMBER_BYTES;
    uint8_t *address = block + ADDRESSES_AT + member_index * ADDRESS_BYTES;

    bytes_put_u16(at, member->node);
    memcpy(at + MEMBER_INCARNATION_AT, member->incarnation, sizeof member->incarnation);
    bytes_put_u64(at + MEMBER_BOOT_AT, member->boot);
    bytes_put_u64(at + MEMBER_RUN_AT, member->run);
    bytes_put_u16(address, member->address.port);
    memcpy(address + sizeof(uint16_t), member->address.host,
           strnlen(member->address.host, HOST_MAX - 1));
}

static void member_decode(const uint8_t *block, size_t member_index, struct cluster_member *member)
{
    const uint8_t *at = block + MEMBERS_AT + member_index * MEMBER_BYTES;
    const uint8_t *address = block + ADDRESSES_AT + member_index * ADDRESS_BYTES;

    member->node = bytes_get_u16(at);
    memcpy(member->incarnation, at + MEMBER_INCARNATION_AT, sizeof member->incarnation);
    member->boot = bytes_get_u64(at + MEMBER_BOOT_AT);
    member->run = bytes_get_u64(at + MEMBER_RUN_AT);
    member->address.port = bytes_get_u16(address);
    memcpy(member->address.host, address + sizeof(uint16_t), HOST_MAX - 1);
}

static void copy_encode(uint8_t *block, const struct identity *identity, uint64_t version)
{
    memset(block, 0, COPY_BYTES);
    memcpy(block, magic, sizeof magic);
    bytes_put_u32(block + FORMAT_AT, IDENTITY_FORMAT);
    block[JOURNAL_MADE_AT] = identity->journal_made;
    bytes_put_u16(block + NODE_AT, identity->node);
    bytes_put_u64(block + VERSION_AT, version);
    bytes_put_u64(block + BOOT_AT, identity->boot_count);
    bytes_put_u64(block + LOG_END_AT, identity->log_end);
    memcpy(block + CLUSTER_AT, identity->cluster, sizeof identity->cluster);
    memcpy(block + INCARNATION_AT, identity->incarnation, sizeof identity->incarnation);
    block[MEMBER_COUNT_AT] = (uint8_t)identity->member_count;
    for (size_t i = 0; i < identity->member_count; i++)
        member_encode(block, i, &identity->members[i]);
    for (size_t i = 0; i < identity->initial_member_count; i++)
        bytes_put_u16(block + INITIAL_MEMBERS_AT + i * sizeof(uint16_t),
                      identity->initial_members[i]);
    for (size_t i = 0; i < PAXOS_RUNS_KEPT; i++)
        bytes_put_u64(block + RUNS_AT + i * sizeof(uint64_t), identity->runs.of[i]);
    bytes_put_u64(block + CHECKSUM_AT, hash64(block + CHECKED_AT, COPY_BYTES - CHECKED_AT, 0));
}

static void copy_decode(const uint8_t *block, struct copy *copy)
{
    struct identity *identity = &copy->identity;

    *copy = (struct copy){0};
    copy->valid = memcmp(block, magic, sizeof magic) == 0 &&
                  bytes_get_u64(block + CHECKSUM_AT) ==
                      hash64(block + CHECKED_AT, COPY_BYTES - CHECKED_AT, 0);
    copy->format = bytes_get_u32(block + FORMAT_AT);
    copy->version = bytes_get_u64(block + VERSION_AT);
    identity->journal_made = block[JOURNAL_MADE_AT] != 0;
    identity->node = bytes_get_u16(block + NODE_AT);
    identity->boot_count = bytes_get_u64(block + BOOT_AT);
    identity->log_end = bytes_get_u64(block + LOG_END_AT);
    memcpy(identity->cluster, block + CLUSTER_AT, sizeof identity->cluster);
    memcpy(identity->incarnation, block + INCARNATION_AT, sizeof identity->incarnation);
    for (size_t i = 0; i < PAXOS_RUNS_KEPT; i++)
        identity->runs.of[i] = bytes_get_u64(block + RUNS_AT + i * sizeof(uint64_t));
    identity->member_count = block[MEMBER_COUNT_AT];
    copy->valid = copy->valid && identity->member_count <= PAXOS_NODES_MAX;
    for (size_t i = 0; copy->valid && i < identity->member_count; i++)
        member_decode(block, i, &identity->members[i]);
    for (size_t i = 0; i < PAXOS_VOTERS_MAX; i++) {
        uint16_t initial_member = bytes_get_u16(block + INITIAL_MEMBERS_AT + i * sizeof(uint16_t));
        if (initial_member != 0)
            identity->initial_members[identity->initial_member_count++] = initial_member;
    }
}

static void note_name(void *context, const char *name)
{
    bool *any = context;

    // The directory may be the root of its own file system.
    *any |= strcmp(name, "lost+found") != 0;
}

static enum error holds_files(struct disk *disk, const char *directory, bool *any)
{
    enum error error = disk->operations->list(disk, directory, note_name, any);

    return error == ERROR_MISSING ? ERROR_OK : error;
}

// Called when the identity file is missing, which is valid only if there is no journal or
// checkpoint.
static enum error require_empty(struct disk *disk, struct failure *failure)
{
    bool any = false;
    enum error error = holds_files(disk, "journal", &any);

    if (error == ERROR_OK)
        error = holds_files(disk, "checkpoint", &any);
    if (error != ERROR_OK)
        return failure_set(failure, error, "cannot list the data directory: %s",
                           error_entry(error)->title);
    if (any)
        return failure_set(failure, ERROR_CORRUPT,
                           "the data directory holds a journal or checkpoints, but the files "
                           "\"identity\" and \"identity.copy\" are missing");
    return ERROR_OK;
}

enum error identity_require_none(struct disk *disk, struct failure *failure)
{
    struct disk_file *file;
    enum error error = disk->operations->open(disk, file_name, DISK_READ, &file);
    if (error == ERROR_OK) {
        disk->operations->close(file);
        return failure_set(failure, ERROR_FOREIGN,
                           "the data directory belongs to a node already (it holds the file "
                           "\"identity\"); use an empty directory");
    }
    return require_empty(disk, failure);
}

enum error identity_format(struct disk *disk, uint16_t node, struct identity *identity,
                           struct failure *failure)
{
    uint8_t blocks[COPIES * COPY_BYTES];
    enum error error = identity_require_none(disk, failure);

    if (error != ERROR_OK)
        return error;
    *identity = (struct identity){.node = node};
    random_bytes(identity->incarnation, sizeof identity->incarnation);
    copy_encode(blocks, identity, 0);
    copy_encode(blocks + COPY_BYTES, identity, 1);
    error = disk_replace(disk, "", file_name, blocks, sizeof blocks);
    if (error == ERROR_OK)
        error = disk_replace(disk, "", second_name, blocks, sizeof blocks);
    if (error != ERROR_OK)
        return failure_set(failure, error, "cannot write the file \"identity\": %s",
                           error_entry(error)->title);
    return ERROR_OK;
}

static enum error read_copies(struct disk_file *file, struct copy copies[COPIES],
                              struct failure *failure)
{
    const struct disk_operations *operations = file->disk->operations;
    uint8_t blocks[COPIES * COPY_BYTES];
    uint64_t size;

    // Sync first: the node must act only on data that is on the device, not just in a cache.
    enum error error = operations->sync_directory(file->disk, "");
    if (error == ERROR_OK)
        error = operations->sync(file);
    if (error == ERROR_OK)
        error = operations->size(file, &size);
    if (error == ERROR_OK && size != sizeof blocks)
        return failure_set(failure, ERROR_CORRUPT,
                           "the file \"identity\" has %llu bytes instead of %zu",
                           (unsigned long long)size, sizeof blocks);
    if (error == ERROR_OK)
        error = operations->read(file, 0, blocks, sizeof blocks);
    if (error != ERROR_OK)
        return failure_set(failure, error, "cannot read the file \"identity\": %s",
                           error_entry(error)->title);
    for (size_t i = 0; i < COPIES; i++)
        copy_decode(blocks + i * COPY_BYTES, &copies[i]);
    return ERROR_OK;
}

static bool copies_agree(const struct copy copies[COPIES])
{
    const struct identity *a = &copies[0].identity;
    const struct identity *b = &copies[1].identity;
    uint64_t low = copies[0].version < copies[1].version ? copies[0].version : copies[1].version;
    uint64_t high = copies[0].version < copies[1].version ? copies[1].version : copies[0].version;

    return high - low == 1 &&
           (a->member_count == 0 || b->member_count == 0 ||
            (a->node == b->node && memcmp(a->cluster, b->cluster, sizeof a->cluster) == 0)) &&
           memcmp(a->incarnation, b->incarnation, sizeof a->incarnation) == 0;
}

// Chooses the newer copy.
static enum error choose_copy(const struct copy copies[COPIES], const struct copy **chosen,
                              struct failure *failure)
{
    *chosen = NULL;
    for (size_t i = 0; i < COPIES; i++) {
        const struct copy *copy = &copies[i];
        if (!copy->valid)
            continue;
        if (copy->format != IDENTITY_FORMAT)
            return failure_set(failure, ERROR_FOREIGN,
                               "the file \"identity\" has format version %u; this program reads "
                               "version %u: use the version of curlewd that wrote it, and see "
                               "docs/upgrades-and-backups.md",
                               copy->format, (unsigned)IDENTITY_FORMAT);
        if (copy->version % COPIES == i && (*chosen == NULL || copy->version > (*chosen)->version))
            *chosen = copy;
    }
    if (*chosen == NULL || (copies[0].valid && copies[1].valid && !copies_agree(copies)))
        return failure_set(failure, ERROR_CORRUPT, "the file \"identity\" is damaged: %s",
                           *chosen == NULL ? "neither of its two copies is readable"
                                           : "its two copies contradict each other");
    return ERROR_OK;
}

// Returns whether the second file equals the first, apart from the copy at `written_at`.
static bool matches_other_copy(struct disk_file *second, const uint8_t *blocks, uint64_t written_at)
{
    const struct disk_operations *operations = second->disk->operations;
    uint64_t other_at = COPY_BYTES - written_at;
    uint8_t other[COPY_BYTES];
    uint64_t size;

    return operations->size(second, &size) == ERROR_OK && size == (uint64_t)COPIES * COPY_BYTES &&
           operations->read(second, other_at, other, sizeof other) == ERROR_OK &&
           memcmp(other, blocks + other_at, sizeof other) == 0;
}

// Updates the second file, in place if possible, because a node with a full disk must still be able
// to record its peers' starts. As in the first file, the older copy stays intact while the newer
// one is written.
static enum error write_second(struct disk_file *file, uint64_t written_at)
{
    const struct disk_operations *operations = file->disk->operations;
    uint8_t blocks[COPIES * COPY_BYTES];
    struct disk_file *second;
    enum error error = operations->read(file, 0, blocks, sizeof blocks);

    if (error != ERROR_OK)
        return error;
    if (operations->open(file->disk, second_name, DISK_WRITE, &second) != ERROR_OK)
        return disk_replace(file->disk, "", second_name, blocks, sizeof blocks);
    bool in_place = matches_other_copy(second, blocks, written_at);
    if (in_place)
        error = operations->write(second, written_at, blocks + written_at, COPY_BYTES);
    if (in_place && error == ERROR_OK)
        error = operations->sync(second);
    operations->close(second);
    return in_place ? error : disk_replace(file->disk, "", second_name, blocks, sizeof blocks);
}

// Writes the identity over the older copy, with the next version.
static enum error write_next(struct disk_file *file, const struct copy *newest,
                             const struct identity *identity, struct failure *failure)
{
    const struct disk_operations *operations = file->disk->operations;
    uint64_t version = newest->version + 1, at = version % COPIES * COPY_BYTES;
    uint8_t block[COPY_BYTES];

    copy_encode(block, identity, version);
    enum error error = operations->write(file, at, block, sizeof block);
    if (error == ERROR_OK)
        error = operations->sync(file);
    if (error == ERROR_OK)
        error = write_second(file, at);
    if (error != ERROR_OK)
        return failure_set(failure, error, "cannot write the file \"identity\": %s",
                           error_entry(error)->title);
    return ERROR_OK;
}

// Replaces `*identity` with the second file's newer copy, if that is newer than `intact`. No sync
// is needed, because the caller makes the identity durable before it is used.
static void take_newer_from_second(struct disk *disk, const struct copy *intact,
                                   struct identity *identity)
{
    uint64_t at = (intact->version + 1) % COPIES * COPY_BYTES;
    uint8_t block[COPY_BYTES];
    struct disk_file *second;
    struct copy copy = {0};

    if (disk->operations->open(disk, second_name, DISK_READ, &second) != ERROR_OK)
        return;
    if (disk->operations->read(second, at, block, sizeof block) == ERROR_OK)
        copy_decode(block, &copy);
    disk->operations->close(second);
    if (copy.valid && copy.format == IDENTITY_FORMAT && copy.version == intact->version + 1 &&
        memcmp(copy.identity.incarnation, identity->incarnation, sizeof identity->incarnation) == 0)
        *identity = copy.identity;
}

// An unreadable copy may have been the newer one, with the run that the peers saw last. The second
// file normally has it too. It may not, so one boot_count is skipped, because a boot_count must
// never be used twice.
static void count_boot(struct disk *disk, const struct copy copies[COPIES],
                       const struct copy *newest, struct identity *identity)
{
    bool damaged = !copies[0].valid || !copies[1].valid;

    *identity = newest->identity;
    if (damaged)
        take_newer_from_second(disk, newest, identity);
    identity->boot_count += damaged ? 2 : 1;
    identity->runs.of[identity->boot_count % PAXOS_RUNS_KEPT] = random_u64();
    if (damaged)
        log_write(LOG_WARNING, "one copy in the identity file was unreadable; rewriting it",
                  "file=%s boot_count=%llu", file_name, (unsigned long long)identity->boot_count);
}

static enum error require_node(uint16_t node, const struct copy *copy, struct failure *failure)
{
    const struct identity *stored = &copy->identity;

    if (node == 0 || stored->node == 0 || node == stored->node ||
        (stored->member_count > 0 && !identity_is_initial_member(stored, stored->node)))
        return ERROR_OK;
    if (stored->member_count <= 1)
        return failure_set(
            failure, ERROR_FOREIGN,
            "the data directory belongs to node %u, which was alone until now, but node %u was to "
            "be started: if nothing in it is needed, start node %u with an empty directory",
            (unsigned)stored->node, (unsigned)node, (unsigned)node);
    return failure_set(failure, ERROR_FOREIGN,
                       "the data directory belongs to node %u, but node %u was to be started; give "
                       "the directory of node %u, or leave the number out",
                       (unsigned)stored->node, (unsigned)node, (unsigned)node);
}

static enum error open_missing(struct disk *disk, enum error error, struct failure *failure)
{
    if (error != ERROR_MISSING)
        return failure_set(failure, error, "cannot open the file \"identity\": %s",
                           error_entry(error)->title);
    error = require_empty(disk, failure);
    if (error != ERROR_OK)
        return error;
    return failure_set(failure, ERROR_MISSING, "the data directory is empty");
}

static enum error boot(struct disk *disk, uint16_t node, struct identity *identity,
                       struct failure *failure)
{
    struct copy copies[COPIES];
    const struct copy *newest;
    struct disk_file *file;
    enum error error = disk->operations->open(disk, file_name, DISK_WRITE, &file);

    if (error != ERROR_OK)
        return open_missing(disk, error, failure);
    error = read_copies(file, copies, failure);
    if (error == ERROR_OK)
        error = choose_copy(copies, &newest, failure);
    if (error == ERROR_OK)
        error = require_node(node, newest, failure);
    if (error == ERROR_OK) {
        count_boot(disk, copies, newest, identity);
        error = write_next(file, newest, identity, failure);
    }
    disk->operations->close(file);
    return error;
}

// Replaces the first file with the content of the second, if that is valid. Returns whether it did.
static bool restore(struct disk *disk)
{
    const struct disk_operations *operations = disk->operations;
    uint8_t blocks[COPIES * COPY_BYTES];
    struct copy copies[COPIES];
    const struct copy *newest;
    struct disk_file *file;
    struct failure ignored;

    if (operations->open(disk, second_name, DISK_READ, &file) != ERROR_OK)
        return false;
    bool good = read_copies(file, copies, &ignored) == ERROR_OK &&
                choose_copy(copies, &newest, &ignored) == ERROR_OK &&
                operations->read(file, 0, blocks, sizeof blocks) == ERROR_OK;
    operations->close(file);
    return good && disk_replace(disk, "", file_name, blocks, sizeof blocks) == ERROR_OK;
}

// If `error` means that the first file is missing or damaged, restores it. Returns whether it did.
static bool try_restore(struct disk *disk, enum error error)
{
    if ((error != ERROR_MISSING && error != ERROR_CORRUPT) || !restore(disk))
        return false;
    log_write(LOG_WARNING, "the identity file was missing or damaged; restored it from its copy",
              "file=%s copy=%s", file_name, second_name);
    return true;
}

enum error identity_boot(struct disk *disk, uint16_t node, struct identity *identity,
                         struct failure *failure)
{
    enum error error = boot(disk, node, identity, failure);

    return try_restore(disk, error) ? boot(disk, node, identity, failure) : error;
}

bool identity_peek(struct disk *disk, struct identity *identity)
{
    struct copy copies[COPIES];
    const struct copy *newest;
    struct disk_file *file;
    struct failure ignored;

    if (disk->operations->open(disk, file_name, DISK_READ, &file) != ERROR_OK)
        return false;
    bool intact = read_copies(file, copies, &ignored) == ERROR_OK && copies[0].valid &&
                  copies[1].valid && choose_copy(copies, &newest, &ignored) == ERROR_OK;
    disk->operations->close(file);
    if (intact)
        *identity = newest->identity;
    return intact;
}

static enum error write_times(struct disk *disk, const struct identity *identity, unsigned times,
                              struct failure *failure)
{
    struct copy copies[COPIES];
    const struct copy *newest;
    struct disk_file *file;
    enum error error = disk->operations->open(disk, file_name, DISK_WRITE, &file);

    if (error != ERROR_OK)
        return failure_set(failure, error, "cannot open the file \"identity\": %s",
                           error_entry(error)->title);
    for (; times > 0 && error == ERROR_OK; times--) {
        error = read_copies(file, copies, failure);
        if (error == ERROR_OK)
            error = choose_copy(copies, &newest, failure);
        if (error == ERROR_OK)
            error = write_next(file, newest, identity, failure);
    }
    disk->operations->close(file);
    return error;
}

// Writes the identity `times` times. After two writes, both copies hold it.
static enum error update(struct disk *disk, const struct identity *identity, unsigned times,
                         struct failure *failure)
{
    enum error error = write_times(disk, identity, times, failure);

    return try_restore(disk, error) ? write_times(disk, identity, times, failure) : error;
}

enum error identity_note_journal(struct disk *disk, struct identity *identity,
                                 struct failure *failure)
{
    identity->journal_made = true;
    return update(disk, identity, 1, failure);
}

enum error identity_note_log_end(struct disk *disk, struct identity *identity, paxos_slot end,
                                 struct failure *failure)
{
    if (end <= identity->log_end)
        return ERROR_OK;
    identity->log_end = end;
    return update(disk, identity, 1, failure);
}

// ---- Members -----------------------------------------------------------------------------------

enum error identity_bootstrap(struct disk *disk, struct identity *identity,
                              const uint8_t cluster[16], const struct cluster_member *members,
                              size_t count, struct failure *failure)
{
    uint16_t initial_members[PAXOS_VOTERS_MAX];

    ASSERT(count <= PAXOS_VOTERS_MAX);
    for (size_t i = 0; i < count; i++)
        initial_members[i] = members[i].node;
    return identity_join(disk, identity, cluster, initial_members, count, members, count, failure);
}

enum error identity_join(struct disk *disk, struct identity *identity, const uint8_t cluster[16],
                         const uint16_t *initial_members, size_t initial_member_count,
                         const struct cluster_member *members, size_t count,
                         struct failure *failure)
{
    ASSERT(identity->member_count == 0 && count >= 1 && count <= PAXOS_NODES_MAX);
    ASSERT(initial_member_count >= 1 && initial_member_count <= PAXOS_VOTERS_MAX);
    memcpy(identity->cluster, cluster, sizeof identity->cluster);
    identity->initial_member_count = initial_member_count;
    memcpy(identity->initial_members, initial_members,
           initial_member_count * sizeof *initial_members);
    identity->member_count = count;
    memcpy(identity->members, members, count * sizeof *members);
    const struct cluster_member *self = identity_member(identity, identity->node);
    ASSERT(self != NULL &&
           memcmp(self->incarnation, identity->incarnation, sizeof self->incarnation) == 0);
    return update(disk, identity, COPIES, failure);
}

bool identity_is_initial_member(const struct identity *identity, uint16_t node)
{
    for (size_t i = 0; i < identity->initial_member_count; i++) {
        if (identity->initial_members[i] == node)
            return true;
    }
    return false;
}

enum error identity_note_members(struct disk *disk, const struct identity *identity,
                                 struct failure *failure)
{
    ASSERT(identity->member_count > 0 && identity->member_count <= PAXOS_NODES_MAX);
    return update(disk, identity, 1, failure);
}

const struct cluster_member *identity_member(const struct identity *identity, uint16_t node)
{
    for (size_t i = 0; i < identity->member_count; i++) {
        if (identity->members[i].node == node)
            return &identity->members[i];
    }
    return NULL;
}

struct paxos_members identity_initial_members(const struct identity *identity)
{
    struct paxos_members initial_members = {.epoch = 1};

    for (size_t i = 0; i < identity->initial_member_count; i++)
        initial_members.node[initial_members.count++] = identity->initial_members[i];
    return initial_members;
}

// Returns whether the peer's list of runs contains the run that this node saw last. A peer that has
// restarted too often for its list to reach back that far is trusted.
static bool remembers(const struct node_met *met, const struct cluster_member *known)
{
    if (known->boot == 0 || met->boot - known->boot >= PAXOS_RUNS_KEPT)
        return true;
    return met->runs.of[known->boot % PAXOS_RUNS_KEPT] == known->run;
}

static enum error check_met(const struct identity *identity, const struct node_met *met,
                            struct failure *failure)
{
    const struct cluster_member *known = identity_member(identity, met->node);

    if (known == NULL || met->node == identity->node)
        return failure_set(failure, ERROR_FOREIGN, "node %u is not another member of this cluster",
                           (unsigned)met->node);
    if (memcmp(known->incarnation, met->incarnation, sizeof met->incarnation) != 0)
        return failure_set(
            failure, ERROR_FOREIGN,
            "node %u has another data directory than when it became a member: its earlier votes "
            "are lost, so it cannot vote again; put its directory back",
            (unsigned)met->node);
    if (met->boot < known->boot || !remembers(met, known))
        return failure_set(
            failure, ERROR_FOREIGN,
            "node %u runs from an older copy of its data directory (this is its "
            "start %" PRIu64 ", and it has no record of start %" PRIu64
            ", which was seen here): its later votes are lost; put the newest copy back",
            (unsigned)met->node, met->boot, known->boot);
    return ERROR_OK;
}

enum error identity_meet(struct disk *disk, struct identity *identity, const struct node_met *met,
                         struct failure *failure)
{
    enum error error = check_met(identity, met, failure);

    if (error != ERROR_OK)
        return error;
    struct cluster_member *known = (struct cluster_member *)identity_member(identity, met->node);
    if (known->boot == met->boot)
        return ERROR_OK;
    known->boot = met->boot;
    known->run = met->runs.of[met->boot % PAXOS_RUNS_KEPT];
    return update(disk, identity, 1, failure);
}

bool identity_ran_before(const struct node_met *met, const struct node_met *newest)
{
    const size_t at = met->boot % PAXOS_RUNS_KEPT;

    return met->node == newest->node &&
           memcmp(met->incarnation, newest->incarnation, sizeof met->incarnation) == 0 &&
           met->boot < newest->boot && newest->boot - met->boot < PAXOS_RUNS_KEPT &&
           met->runs.of[at] == newest->runs.of[at];
}
