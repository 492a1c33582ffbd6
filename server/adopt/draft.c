// SPDX-License-Identifier: Apache-2.0
// A note is named by the hash of its znode's path. The row of an odd znode has stand-ins: an empty
// value, a list that allows nothing, a counter without its sign.
#include "server/adopt/draft.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <zlib.h>

#include "base/hash.h"
#include "base/utf8.h"
#include "edge/credential.h"
#include "storage/state/access.h"
#include "storage/state/acl.h"
#include "storage/state/path.h"
#include "storage/state/session.h"

#define OWNER_CONTAINER 0x8000000000000000u
#define OWNER_TTL       0xff00000000000000u // and the time to live in the lowest 40 bits

enum { NOTE_PATH_BYTES = sizeof DRAFT_NOTES + 32, LIST_ENTRY_LEAST = 12 };

// A znode of ZooKeeper, and where its rows are.
struct whereabouts {
    char note_path[NOTE_PATH_BYTES + 1];
    const char *row; // the path with its fields: its own or that of its note
    size_t row_length;
    bool noted; // the note exists
    struct note note;
};

void draft_deinit(struct draft *draft)
{
    buffer_deinit(&draft->note);
    buffer_deinit(&draft->list);
}

// ---- Checksums ---------------------------------------------------------------------------------

static uint32_t crc_of(uint32_t crc, struct jute_bytes bytes)
{
    return bytes.length > 0 ? (uint32_t)crc32_z(crc, bytes.data, bytes.length) : crc;
}

// Java writes '?' for a character that the charset does not have.
static uint32_t crc_of_narrow(struct jute_bytes path, uint32_t highest)
{
    const uint8_t *at = path.data, *end = at + path.length;
    uint32_t crc = 0, character;

    while (at < end && utf8_next(&at, end, &character)) {
        uint8_t byte = character <= highest ? (uint8_t)character : '?';
        crc = (uint32_t)crc32(crc, &byte, 1);
    }
    return crc;
}

struct checksums draft_checksums(struct jute_bytes path, struct jute_bytes value)
{
    uint8_t bits = 0;

    path.length = path.length == 1 ? 0 : path.length; // the root is the empty path
    for (size_t i = 0; i < path.length; i++)
        bits |= path.data[i];
    uint32_t crc = crc_of(crc_of(0, path), value);
    if (bits < 0x80)
        return (struct checksums){{crc, crc, crc}};
    return (struct checksums){
        {crc, crc_of(crc_of_narrow(path, 0xff), value), crc_of(crc_of_narrow(path, 0x7f), value)}};
}

// ---- Notes -------------------------------------------------------------------------------------

static void name_note(struct jute_bytes path, char into[NOTE_PATH_BYTES + 1])
{
    struct hash128 hash = hash128(path.data, path.length, 0);

    snprintf(into, NOTE_PATH_BYTES + 1, DRAFT_NOTES "/%016" PRIx64 "%016" PRIx64, hash.high,
             hash.low);
}

static enum error locate(struct draft *draft, struct jute_bytes path, struct whereabouts *where)
{
    struct adopted_fields fields;

    *where = (struct whereabouts){.row = (const char *)path.data, .row_length = path.length};
    if (path.length == 0 || path.data[0] != '/')
        return ERROR_BAD_PATH;
    bool legal = path_validate(where->row, path.length, FORMAT_NEWEST, NULL) == ERROR_OK;
    if (legal && !draft->has_notes)
        return ERROR_OK;
    name_note(path, where->note_path);
    if (!legal) {
        where->row = where->note_path;
        where->row_length = NOTE_PATH_BYTES;
        where->note.oddities = ODD_NAME;
    }
    enum error error =
        adoption_get(draft->adoption, where->note_path, NOTE_PATH_BYTES, &fields, &draft->note);
    where->noted = error == ERROR_OK;
    if (where->noted)
        memcpy(&where->note, draft->note.data, sizeof where->note);
    return error == ERROR_NO_NODE ? ERROR_OK : error;
}

static void mark(struct note *note, enum oddity oddity, bool applies)
{
    note->oddities = applies ? note->oddities | oddity : note->oddities & ~(uint32_t)oddity;
}

static enum error write_note(struct draft *draft, struct whereabouts *where, struct jute_bytes path,
                             const struct adopted_fields *fields)
{
    if (where->note.oddities == 0)
        return where->noted
                   ? adoption_remove(draft->adoption, where->note_path, NOTE_PATH_BYTES, false, 0)
                   : ERROR_OK;
    name_note(path, where->note_path);
    buffer_clear(&draft->note);
    buffer_append(&draft->note, &where->note, sizeof where->note);
    buffer_append(&draft->note, path.data,
                  path.length < ZNODE_PATH_MAX ? path.length : ZNODE_PATH_MAX);
    draft->has_notes = true;
    return adoption_put(draft->adoption, where->note_path, NOTE_PATH_BYTES, fields,
                        &(struct adopted_value){draft->note.data, draft->note.length, false}, NULL);
}

bool draft_note(const struct znode *node, struct note *note, struct jute_bytes *path)
{
    if (node->name_length != NOTE_PATH_BYTES || node->name[1] != DRAFT_NOTES[1])
        return false;
    memcpy(note, node->data, sizeof *note);
    *path = (struct jute_bytes){.data = node->data + sizeof *note,
                                .length = node->stat.data_length - sizeof *note};
    return true;
}

// ---- Znodes ------------------------------------------------------------------------------------

enum error draft_get(struct draft *draft, struct jute_bytes path, struct adopted_fields *fields)
{
    struct whereabouts where;
    enum error error = locate(draft, path, &where);

    if (error == ERROR_OK)
        error = adoption_get(draft->adoption, where.row, where.row_length, fields, NULL);
    if (error == ERROR_OK && (where.note.oddities & ODD_COUNTER) != 0)
        fields->creates += INT32_MIN;
    return error;
}

// Notes what is odd about a new value, and returns what the row gets.
static struct adopted_value take_value(struct note *note, struct jute_bytes path,
                                       struct jute_bytes value)
{
    mark(note, ODD_VALUE, value.length > DATA_MAX);
    if ((note->oddities & (ODD_NAME | ODD_VALUE)) == 0)
        return (struct adopted_value){value.data, value.length, value.null};
    note->checksums = draft_checksums(path, value);
    note->value_length = (uint32_t)value.length;
    return (struct adopted_value){0};
}

enum error draft_put(struct draft *draft, struct jute_bytes path,
                     const struct adopted_fields *fields, const struct jute_bytes *value,
                     const struct draft_list *list)
{
    struct adopted_fields kept = *fields;
    struct adopted_value kept_value;
    struct whereabouts where;
    struct note *note = &where.note;

    enum error error = locate(draft, path, &where);
    if (error != ERROR_OK)
        return error;
    mark(note, ODD_COUNTER, fields->creates < 0);
    kept.creates &= INT32_MAX;
    if (value != NULL)
        kept_value = take_value(note, path, *value);
    if (list != NULL)
        mark(note, ODD_LIST, list->fault != NULL);
    if (list != NULL && list->fault != NULL)
        snprintf(note->list_fault, sizeof note->list_fault, "%s", list->fault);
    if ((note->oddities & ODD_NAME) != 0)
        return write_note(draft, &where, path, &kept);
    error = adoption_put(draft->adoption, where.row, where.row_length, &kept,
                         value != NULL ? &kept_value : NULL, list != NULL ? &list->acl : NULL);
    return error != ERROR_OK ? error : write_note(draft, &where, path, &(struct adopted_fields){0});
}

enum error draft_remove(struct draft *draft, struct jute_bytes path, uint64_t zxid)
{
    struct whereabouts where;
    enum error error = path.length > 1 ? locate(draft, path, &where) : ERROR_BAD_PATH;

    if (error == ERROR_OK)
        error = adoption_remove(draft->adoption, where.row, where.row_length, false, zxid);
    if (error == ERROR_OK && where.noted && where.row != where.note_path)
        error = adoption_remove(draft->adoption, where.note_path, NOTE_PATH_BYTES, false, 0);
    return error;
}

// The changes have the new cluster's zxid, so that the watches of clients fire.
enum error draft_leave_out(struct draft *draft, const struct note *note, struct jute_bytes path,
                           uint64_t zxid)
{
    const char *text = (const char *)path.data;
    bool unnamed = (note->oddities & ODD_NAME) != 0;
    size_t length = unnamed ? path_parent_length(text, path.length) : path.length;
    struct adopted_fields fields;

    enum error error = adoption_get(draft->adoption, text, length, &fields, NULL);
    if (error != ERROR_OK)
        return error == ERROR_NO_NODE ? ERROR_OK : error; // an ancestor is left out
    if (unnamed)
        fields.pzxid = zxid;
    else if ((note->oddities & ODD_VALUE) != 0 && length > 1)
        return adoption_remove(draft->adoption, text, length, true, zxid);
    else if ((note->oddities & ODD_COUNTER) != 0)
        fields.creates = INT32_MAX;
    return adoption_put(draft->adoption, text, length, &fields, NULL, NULL);
}

// ---- Lists and owners --------------------------------------------------------------------------

struct draft_list draft_read_list(struct draft *draft, struct reader *reader)
{
    static const struct acl_words nothing = {0, "world", 5, "anyone", 6};
    static const struct principal guest = {.who.kind = WHO_GUEST};
    struct draft_list list = {0};
    enum error error = ERROR_OK;
    const char *reason;

    buffer_clear(&draft->list);
    for (size_t left = jute_count(reader, LIST_ENTRY_LEAST); left > 0; left--) {
        uint32_t permissions = (uint32_t)jute_int(reader);
        struct jute_bytes scheme = jute_bytes(reader), id = jute_bytes(reader);
        struct acl_words words = {permissions, (const char *)scheme.data, scheme.length,
                                  (const char *)id.data, id.length};
        if (error == ERROR_OK)
            error = acl_add(&draft->list, &words, &guest, &list.fault);
    }
    if (error == ERROR_OK && acl_take(&draft->list, &list.acl, &list.fault) == ERROR_OK)
        return list;
    buffer_clear(&draft->list);
    acl_add(&draft->list, &nothing, &guest, &reason);
    acl_take(&draft->list, &list.acl, &reason);
    return list;
}

// The sessions of server 255 also begin with 0xff, but the next 16 bits are part of their time.
void draft_set_owner(const struct draft *draft, struct adopted_fields *fields, uint64_t owner)
{
    if (owner == OWNER_CONTAINER) {
        fields->kind = ZNODE_CONTAINER;
        fields->ttl_ms = draft->container_ms;
    } else if (owner > OWNER_TTL && owner - OWNER_TTL <= TTL_MAX_MS) {
        fields->kind = ZNODE_TTL;
        fields->ttl_ms = owner - OWNER_TTL;
    } else if (owner != 0) {
        fields->kind = ZNODE_EPHEMERAL;
        fields->owner = owner;
    }
}

uint64_t draft_owner(const struct znode *node)
{
    if (node->kind == ZNODE_CONTAINER)
        return OWNER_CONTAINER;
    return node->kind == ZNODE_TTL ? OWNER_TTL | node->ttl_ms : node->stat.owner;
}

// ---- Sessions ----------------------------------------------------------------------------------

// ZooKeeper takes the password from java.util.Random, with the id and a constant as the seed.
static void derive_password(uint64_t id, uint8_t password[SECRET_BYTES])
{
    const uint64_t multiplier = 0x5DEECE66D;
    uint64_t state = id ^ 0xB3415C00 ^ multiplier;

    for (size_t at = 0; at < SECRET_BYTES; at += 4) {
        state = state * multiplier + 11;
        bytes_put_u32(password + at, (uint32_t)(state >> 16));
    }
}

enum error draft_open_session(struct draft *draft, uint64_t id, int32_t timeout_ms,
                              uint64_t time_ms)
{
    static const char name[] = "adopted";
    uint8_t password[SECRET_BYTES], proof[SESSION_PROOF_BYTES];

    if (timeout_ms < SESSION_TIMEOUT_MIN_MS)
        timeout_ms = SESSION_TIMEOUT_MIN_MS;
    if (timeout_ms > SESSION_TIMEOUT_MAX_MS)
        timeout_ms = SESSION_TIMEOUT_MAX_MS;
    derive_password(id, password);
    credential_prove(password, proof);
    struct session_op session = {.timeout_ms = (uint32_t)timeout_ms,
                                 .proof = proof,
                                 .name = name,
                                 .name_length = sizeof name - 1};
    return adoption_open_session(draft->adoption, id, time_ms, &session);
}

enum error draft_close_session(struct draft *draft, uint64_t id, uint64_t zxid)
{
    struct buffer row = {0};
    enum error error;

    while ((error = adoption_first_owned(draft->adoption, id, &row)) == ERROR_OK) {
        if (row.data[1] == DRAFT_NOTES[1])
            error = adoption_remove(draft->adoption, (const char *)row.data, row.length, false, 0);
        else
            error = draft_remove(draft, (struct jute_bytes){row.data, row.length, false}, zxid);
        if (error != ERROR_OK)
            break;
    }
    buffer_deinit(&row);
    return error == ERROR_MISSING ? adoption_close_session(draft->adoption, id) : error;
}
