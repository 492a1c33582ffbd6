// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/copy/acl.h"

#include <string.h>

#include "storage/command/command.h"

#define OPEN   "world:anyone:cdrwa"
#define DIGEST "digest:"
#define HIDDEN ":x" // replaces the hash of a masked digest

enum { ENTRY_BYTES_MIN = 4 + 4 + 4, PERMISSION_READ = 1, PERMISSIONS_ALL = 31 };
enum { STORED_ENTRY_BYTES = 7 }; // excluding the id; see storage/command/acl.c

static const char letters[] = "rwcda"; // in the order of their bits

// A parsed entry of an access list.
struct rule {
    uint32_t permissions;
    const char *scheme, *id;
    size_t scheme_length, id_length;
};

static const struct rule anyone = {PERMISSIONS_ALL, "world", "anyone", 5, 6};

static const char *text_at(struct json_object *acl, size_t i)
{
    struct json_object *text = json_object_array_get_idx(acl, i);

    return json_object_is_type(text, json_type_string) ? json_object_get_string(text) : "";
}

// Parses entry `i`. The id may contain colons. A malformed entry gets an empty scheme.
static struct rule entry_at(struct json_object *acl, size_t i)
{
    const char *text = text_at(acl, i), *first = strchr(text, ':'), *last = strrchr(text, ':');
    struct rule entry = {.scheme = text, .id = text};

    if (first == last)
        return entry;
    entry.scheme_length = (size_t)(first - text);
    entry.id = first + 1;
    entry.id_length = (size_t)(last - entry.id);
    for (const char *at = last + 1; *at != '\0'; at++) {
        const char *letter = strchr(letters, *at);
        if (letter != NULL)
            entry.permissions |= 1u << (letter - letters);
    }
    return entry;
}

// ---- ZooKeeper's protocol -----------------------------------------------------------------------

static struct json_object *read_entry(struct reader *reader)
{
    static const char order[] = "cdrwa";
    uint32_t permissions = (uint32_t)jute_int(reader);
    struct jute_bytes scheme = jute_bytes(reader), id = jute_bytes(reader);
    struct buffer text = {0};

    buffer_append(&text, scheme.data, scheme.length);
    buffer_u8(&text, ':');
    buffer_append(&text, id.data, id.length);
    buffer_u8(&text, ':');
    for (const char *letter = order; *letter != '\0'; letter++) {
        if ((permissions & (1u << (strchr(letters, *letter) - letters))) != 0)
            buffer_u8(&text, (uint8_t)*letter);
    }
    struct json_object *entry =
        json_object_new_string_len((const char *)text.data, (int)text.length);
    buffer_deinit(&text);
    return entry;
}

// ZooKeeper's list can have duplicates, where `auth` was expanded to an entry that already existed.
static void add_once(struct json_object *acl, struct json_object *entry)
{
    for (size_t i = 0; i < json_length(acl); i++) {
        if (json_object_equal(json_object_array_get_idx(acl, i), entry)) {
            json_object_put(entry);
            return;
        }
    }
    json_object_array_add(acl, entry);
}

struct json_object *acl_read(struct reader *reader)
{
    struct json_object *acl = json_object_new_array();
    size_t count = jute_count(reader, ENTRY_BYTES_MIN);

    for (size_t i = 0; i < count && !reader->failed; i++)
        add_once(acl, read_entry(reader));
    if (json_length(acl) > 1 || (json_length(acl) == 1 && strcmp(text_at(acl, 0), OPEN) != 0))
        return acl;
    json_object_put(acl);
    return NULL;
}

static void write_entry(const struct rule *entry, struct buffer *into)
{
    jute_put_int(into, (int32_t)entry->permissions);
    jute_put_bytes(into, entry->scheme, entry->scheme_length);
    jute_put_bytes(into, entry->id, entry->id_length);
}

void acl_write(struct json_object *acl, struct buffer *into)
{
    size_t count = json_length(acl);

    jute_put_int(into, count > 0 ? (int32_t)count : 1);
    for (size_t i = 0; i < count; i++) {
        const struct rule entry = entry_at(acl, i);
        write_entry(&entry, into);
    }
    if (count == 0)
        write_entry(&anyone, into);
}

// ---- Comparisons and checks ---------------------------------------------------------------------

static bool same_identity(const struct rule *one, const struct rule *other)
{
    return one->scheme_length == other->scheme_length && one->id_length == other->id_length &&
           memcmp(one->scheme, other->scheme, one->scheme_length) == 0 &&
           memcmp(one->id, other->id, one->id_length) == 0;
}

bool acl_same(struct json_object *a, struct json_object *b)
{
    bool same = json_length(a) == json_length(b);

    for (size_t i = 0; i < json_length(a) && same; i++) {
        const struct rule one = entry_at(a, i), other = entry_at(b, i);
        same = one.permissions == other.permissions && same_identity(&one, &other);
    }
    return same;
}

static bool is_masked(const struct rule *entry)
{
    const size_t hidden = strlen(HIDDEN);

    return strncmp(entry->scheme, DIGEST, strlen(DIGEST)) == 0 && entry->id_length >= hidden &&
           memcmp(entry->id + entry->id_length - hidden, HIDDEN, hidden) == 0;
}

// Returns whether `masked` is a masked digest with the same user name as `other`.
static bool may_be(const struct rule *masked, const struct rule *other)
{
    return is_masked(masked) && strncmp(other->scheme, DIGEST, strlen(DIGEST)) == 0 &&
           strncmp(masked->id, other->id, masked->id_length - strlen(HIDDEN) + 1) == 0;
}

// Returns the permissions that the list gives to the identity of `client`.
static uint32_t granted(struct json_object *acl, const struct rule *client)
{
    uint32_t permissions = json_length(acl) == 0 ? PERMISSIONS_ALL : 0;

    for (size_t i = 0; i < json_length(acl); i++) {
        const struct rule entry = entry_at(acl, i);
        if (same_identity(&entry, &anyone) || same_identity(&entry, client) ||
            may_be(&entry, client) || may_be(client, &entry))
            permissions |= entry.permissions;
    }
    return permissions;
}

static bool lets_read(struct json_object *acl, const struct rule *reader)
{
    return (granted(acl, reader) & PERMISSION_READ) != 0;
}

bool acl_lets_all_read(struct json_object *acl, struct json_object *readers)
{
    bool lets = json_length(readers) > 0 || lets_read(acl, &anyone);

    for (size_t i = 0; i < json_length(readers) && lets; i++) {
        const struct rule reader = entry_at(readers, i);
        lets = (reader.permissions & PERMISSION_READ) == 0 || lets_read(acl, &reader);
    }
    return lets;
}

bool acl_hides(struct json_object *acl, struct json_object *before)
{
    return acl_lets_all_read(before, acl) && !acl_lets_all_read(acl, before);
}

bool acl_is_open(struct json_object *acl)
{
    return granted(acl, &anyone) == PERMISSIONS_ALL;
}

bool acl_widens(struct json_object *acl, struct json_object *before, struct buffer *gains)
{
    bool widens = json_length(acl) == 0 && !acl_is_open(before);

    for (size_t i = 0; i < json_length(acl); i++) {
        const struct rule entry = entry_at(acl, i);
        if ((entry.permissions & ~granted(before, &entry)) == 0)
            continue;
        const char *text = text_at(acl, i);
        bool is_digest = strncmp(text, DIGEST, strlen(DIGEST)) == 0;
        int shown = (int)(is_digest ? strcspn(entry.id, ":") : entry.id_length);
        if (gains != NULL)
            buffer_printf(gains, "%s%.*s:%.*s%s%s", widens ? ", " : "", (int)entry.scheme_length,
                          entry.scheme, shown, entry.id, is_digest ? HIDDEN : "",
                          entry.id + entry.id_length);
        widens = true;
    }
    return widens;
}

bool acl_fits(struct json_object *acl)
{
    static const char schemes[][8] = {"world:", "ip:", DIGEST, "sasl:", "x509:"};
    size_t bytes = 0, known = 0;

    for (size_t i = 0; i < json_length(acl); i++) {
        const struct rule entry = entry_at(acl, i);
        for (size_t j = 0; j < sizeof schemes / sizeof schemes[0]; j++)
            known += entry.id_length <= ACL_ID_MAX &&
                     strncmp(entry.scheme, schemes[j], strlen(schemes[j])) == 0;
        bytes += STORED_ENTRY_BYTES + entry.id_length;
    }
    return known == json_length(acl) && bytes <= ACL_BYTES_MAX;
}

bool acl_is_substitute(struct json_object *acl)
{
    return json_length(acl) == 1 && strcmp(text_at(acl, 0), "world:anyone:") == 0;
}

bool acl_is_whole(struct json_object *acl)
{
    for (size_t i = 0; i < json_length(acl); i++) {
        const struct rule entry = entry_at(acl, i);
        if (is_masked(&entry))
            return false;
    }
    return true;
}
