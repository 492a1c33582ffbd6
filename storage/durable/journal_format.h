// SPDX-License-Identifier: Apache-2.0
// The journal's format on disk, and the functions that encode and decode it. Private to
// storage/durable/journal*.c and their tests. All integers are little-endian. Unused bytes are
// zero; in a group, the reader checks that.
//
// FILES. In the directory "journal", a segment's name is its sequence as 16 hex digits. Sequences
// start at 1 and have no gaps. A segment is created as "<name>.new": it is filled with a header and
// zeros, synced and renamed, and then the directory is synced. So a segment with its final name is
// a complete file, and writing groups into it changes no metadata. Segments after the newest one
// with groups are spares.
//
// SEGMENT. A header block of 4096 bytes, then flush groups without gaps, then zeros.
//
//   header block                     offset
//     magic "CURLEWJS"                    0
//     checksum                            8  u64, XXH3-64 of bytes 16..4095
//     format version                     16  u32, 1
//     node                               20  u16
//     zero                               22
//     segment sequence                   24  u64
//     segment bytes                      32  u64, size of the file
//     cluster                            40  16 bytes
//     incarnation                        56  16 bytes
//     zero                               72
//
// GROUP. One append writes one group, and one flush makes it durable. It consists of a multiple of
// 8 sectors of 512 bytes, so groups start and end at multiples of 4096. A group goes into the
// current segment if it fits there, and otherwise to the start of the next one.
//
//   sector
//     checksum                            0  u64, XXH3-64 of bytes 8..511, seeded with XXH3-64 of
//                                            (incarnation, u64 segment sequence, u64 number of the
//                                            sector in the file)
//     flush sequence                      8  u64, of the group; counts groups over the whole
//                                            journal, from 1; a torn group's number is reused
//     boot_count                         16  u64, of the boot that wrote it
//     index                              24  u32, of the sector in the group, from 0
//     sectors                            28  u32, in the group
//     payload                            32  480 bytes
//
// The concatenated payloads of a group's sectors hold:
//
//   HEAD   group header and one record header per record
//   BODY   the values of the APPEND records, concatenated
//   zeros
//   TAIL   a copy of HEAD that ends 4 bytes before the end and shares no sector with HEAD
//   u32    bytes of HEAD, in the last 4 bytes
//
// So damage to any one sector leaves one intact copy of HEAD: the accepted entries (slot, origin,
// hash) are known even if a value is lost. The number of sectors is the smallest multiple of 8 that
// holds these parts.
//
//   group header: counts, then struct paxos_scalars before the group's records, with the group's
//   decided mark
//     records                             0  u32, count
//     zero                                4  u32
//     body bytes                          8  u64
//     epoch                              16  u64
//     promised.round                     24  u64
//     log_ballot.round                   32  u64
//     promised.node                      40  u16
//     log_ballot.node                    42  u16
//     sealed                             44  u8, 0 or 1
//     zero                               45
//     last                               48  u64
//     last_hash                          56  u64 low, u64 high
//     decided                            72  u64
//
//   record header
//     type                                0  u8, enum record_type
//     entry type                          1  u8, APPEND
//     node                                2  u16, of the origin (APPEND), else of the ballot
//     count or length                     4  u32, entries that follow (SYNC, LEARN), or bytes of
//                                            the value (APPEND)
//     epoch                               8  u64, of the record, or of the entry (APPEND)
//     round                              16  u64, of the ballot or origin
//     slot                               24  u64
//     hash                               32  u64 low, u64 high
//     prev_hash                          48  u64 low, u64 high; APPEND
//     log time                           64  u64, us; APPEND
//     wall time                          72  u64, ms; APPEND
#pragma once

#include <stdbool.h>

#include "base/bytes.h"
#include "storage/durable/journal.h"

enum {
    JOURNAL_FORMAT = 1,
    JOURNAL_HEADER_BYTES = JOURNAL_ALIGNMENT,
    JOURNAL_SECTOR_HEADER_BYTES = 32,
    JOURNAL_PAYLOAD_BYTES = JOURNAL_SECTOR - JOURNAL_SECTOR_HEADER_BYTES,
    JOURNAL_BLOCK_SECTORS = JOURNAL_ALIGNMENT / JOURNAL_SECTOR,
    JOURNAL_GROUP_HEADER_BYTES = 80,
    JOURNAL_RECORD_HEADER_BYTES = 80,
    JOURNAL_FOOTER_BYTES = 4,
    JOURNAL_NAME_MAX = 40, // "journal/" and 16 digits and ".new"
};

// ---- Segment files (journal_format.c) ----------------------------------------------------------

// Writes "journal/<sequence><suffix>" to `name`.
void journal_segment_name(char name[JOURNAL_NAME_MAX], uint64_t sequence, const char *suffix);
// Parses a file name without the directory: 16 lower-case hex digits, optionally followed by
// ".new".
bool journal_parse_name(const char *name, uint64_t *sequence, bool *unfinished);

void journal_header_encode(uint8_t block[JOURNAL_HEADER_BYTES], const struct identity *identity,
                           uint64_t sequence, uint64_t segment_bytes);
// Errors: CORRUPT, FOREIGN; `failure` names the file.
enum error journal_header_check(const uint8_t block[JOURNAL_HEADER_BYTES],
                                const struct identity *identity, uint64_t sequence,
                                uint64_t segment_bytes, struct failure *failure);

// Returns whether the header has a wrong magic or checksum, but is not all zeros. Zeros are
// excluded because a completely zeroed file would pass for one without groups.
bool journal_header_is_damaged(const uint8_t block[JOURNAL_HEADER_BYTES]);

// Copies cluster, node and incarnation from the header. Errors: as for journal_header_check.
enum error journal_header_owner(const uint8_t block[JOURNAL_HEADER_BYTES],
                                struct identity *identity, const char *name,
                                struct failure *failure);

// ---- Sectors (journal_format.c) ----------------------------------------------------------------

// The seed for the sector checksums of one segment.
struct journal_seed {
    uint8_t bytes[32]; // incarnation, sequence, number of the sector
};
void journal_seed_init(struct journal_seed *seed, const struct identity *identity,
                       uint64_t sequence);

struct journal_sector {
    uint64_t flush;
    uint64_t boot_count;
    uint32_t index;
    uint32_t sectors;
};
// Writes the sector's header; the payload must already be there. `number` counts sectors from the
// start of the file.
void journal_sector_seal(uint8_t *at, const struct journal_sector *sector,
                         struct journal_seed *seed, uint64_t number);

enum journal_sector_state { JOURNAL_SECTOR_ZERO, JOURNAL_SECTOR_VALID, JOURNAL_SECTOR_BAD };
// Classifies a sector, and fills in `sector` if it is VALID.
enum journal_sector_state journal_sector_open(const uint8_t *at, struct journal_seed *seed,
                                              uint64_t number, struct journal_sector *sector);

// Returns whether a complete, intact group begins at `sectors` and ends within `bytes`. `number` is
// the number of its first sector in the file, and *first receives that sector's header.
bool journal_group_is_whole(const uint8_t *sectors, uint64_t bytes, struct journal_seed *seed,
                            uint64_t number, struct journal_sector *first);

// Copy between contiguous bytes and the payloads of `sectors`, starting at payload offset `offset`.
void journal_payload_put(uint8_t *sectors, uint64_t offset, const void *data, size_t length);
void journal_payload_get(const uint8_t *sectors, uint64_t offset, void *into, size_t length);

// ---- Groups (journal_group.c) ------------------------------------------------------------------

// Returns the number of sectors that a group needs, a multiple of 8.
uint64_t journal_group_sectors(size_t records, uint64_t body_bytes);
// Returns the total size of the records' values.
uint64_t journal_group_body(const struct paxos_record *records, size_t count);

// Writes the payload of a group into journal_group_sectors() sectors, which need not be zeroed.
// `head` is scratch memory.
void journal_group_encode(uint8_t *sectors, uint64_t sector_count,
                          const struct paxos_record *records, size_t count,
                          const struct paxos_scalars *scalars, struct buffer *head);

struct journal_group {
    struct paxos_scalars scalars;
    uint32_t count;
    uint64_t body_bytes;
    uint8_t *head; // owned: the record headers, count * JOURNAL_RECORD_HEADER_BYTES
};
// Reads HEAD, compares it with TAIL and checks the geometry and every record header. On failure
// *reason is a clause such as "its two heads differ". Ownership: journal_group_deinit.
enum error journal_group_open(const uint8_t *sectors, uint64_t sector_count,
                              struct journal_group *group, const char **reason);
// Reads only HEAD, or only TAIL if `tail` is set, in order to describe damage. Returns false if
// that copy is invalid.
bool journal_group_open_copy(const uint8_t *sectors, uint64_t sector_count, bool tail,
                             struct journal_group *group);
void journal_group_deinit(struct journal_group *group);
// Decodes record `index` without its value (entry.value is NULL). *value_length is the length of
// the value for APPEND, otherwise 0.
void journal_group_record(const struct journal_group *group, uint32_t index,
                          struct paxos_record *record, uint32_t *value_length);
// Returns the payload offset of BODY.
uint64_t journal_group_body_offset(const struct journal_group *group);
// Reads the value at payload offset `at` into entry->value; the caller owns the reference. Returns
// NULL, or an error clause if the entry with this value does not match its hash.
const char *journal_group_value(const uint8_t *sectors, uint64_t at, uint32_t length,
                                struct entry *entry);
