// SPDX-License-Identifier: Apache-2.0
// An entry is encoded as u32 permissions, u8 scheme, u16 length and bytes of the id. Ids are
// validated as by ZooKeeper's authentication providers.
#include "storage/command/acl.h"

#include <arpa/inet.h>
#include <string.h>

#include "storage/command/principal.h"

enum { ENTRY_BYTES = 7, ADDRESS_MAX = INET6_ADDRSTRLEN + 4 };

#define ANYONE "anyone"

static const char *const names[SCHEME_COUNT] = {"world", "ip", "digest", "sasl", "x509"};
static const char letters[] = "rwcda"; // in the order of their bits

const char *acl_scheme_name(enum acl_scheme scheme)
{
    return names[scheme];
}

static bool is_text(const char *text, size_t length, const char *wanted)
{
    return length == strlen(wanted) && memcmp(text, wanted, length) == 0;
}

// ---- Lists -------------------------------------------------------------------------------------

bool acl_next(struct acl *rest, struct acl_entry *entry)
{
    if (rest->length < ENTRY_BYTES)
        return false;
    entry->permissions = bytes_get_u32(rest->data);
    entry->scheme = rest->data[4];
    entry->id_length = bytes_get_u16(rest->data + 5);
    entry->id = (const char *)rest->data + ENTRY_BYTES;
    size_t taken = ENTRY_BYTES + entry->id_length;
    if (taken > rest->length)
        return false;
    rest->data += taken;
    rest->length -= taken;
    return true;
}

static void append(struct buffer *list, const struct acl_entry *entry)
{
    buffer_u32(list, entry->permissions);
    buffer_u8(list, entry->scheme);
    buffer_u16(list, (uint16_t)entry->id_length);
    buffer_append(list, entry->id, entry->id_length);
}

static bool same_id(const struct acl_entry *a, const struct acl_entry *b)
{
    return a->scheme == b->scheme && a->id_length == b->id_length &&
           memcmp(a->id, b->id, a->id_length) == 0;
}

static void append_once(struct buffer *list, const struct acl_entry *entry)
{
    struct acl rest = {list->data, list->length};
    struct acl_entry other;

    while (acl_next(&rest, &other)) {
        if (other.permissions == entry->permissions && same_id(&other, entry))
            return;
    }
    append(list, entry);
}

// ---- Ids ---------------------------------------------------------------------------------------

struct network {
    uint8_t address[16];
    unsigned bytes; // 4 or 16
    unsigned bits;  // prefix length
};

// Parses a prefix length: one to three digits, with a value up to `most`.
static bool read_bits(const char *text, unsigned most, unsigned *bits)
{
    size_t length = strlen(text);

    *bits = 0;
    if (length == 0 || length > 3 || strspn(text, "0123456789") != length)
        return false;
    for (size_t i = 0; i < length; i++)
        *bits = *bits * 10 + (unsigned)(text[i] - '0');
    return *bits <= most;
}

static bool read_network(const char *id, size_t length, struct network *network)
{
    char text[ADDRESS_MAX];

    if (length >= sizeof text || memchr(id, '\0', length) != NULL)
        return false;
    memcpy(text, id, length);
    text[length] = '\0';
    char *slash = strchr(text, '/');
    if (slash != NULL)
        *slash = '\0';
    bool v6 = strchr(text, ':') != NULL;
    network->bytes = v6 ? 16 : 4;
    network->bits = network->bytes * 8;
    if ((v6 && strchr(text, '.') != NULL) ||
        inet_pton(v6 ? AF_INET6 : AF_INET, text, network->address) != 1)
        return false;
    return slash == NULL || read_bits(slash + 1, network->bits, &network->bits);
}

// Whether the id has the form name:hash. Trailing colons are ignored.
static bool is_digest(const char *id, size_t length)
{
    while (length > 0 && id[length - 1] == ':')
        length--;
    const char *colon = memchr(id, ':', length);
    return colon != NULL && memchr(colon + 1, ':', length - (size_t)(colon + 1 - id)) == NULL;
}

// Whether the id is a plain name or a Kerberos principal, name/host@REALM.
static bool is_sasl(const char *id, size_t length)
{
    const char *at = memchr(id, '@', length);
    const char *end = id + length;

    if (at == NULL)
        return true;
    const char *slash = memchr(id, '/', length);
    if (slash != NULL && slash < at)
        slash = memchr(slash + 1, '/', (size_t)(end - slash - 1));
    return slash == NULL && memchr(at + 1, '@', (size_t)(end - at - 1)) == NULL;
}

// Whether each comma-separated part has the form attribute=value. A value may be quoted.
static bool is_subject(const char *id, size_t length)
{
    bool named = false, escaped = false, quoted = false;

    for (size_t i = 0; i < length; i++) {
        if (id[i] == ',' && !escaped && !quoted) {
            if (!named)
                return false;
            named = false;
        }
        named = named || (id[i] == '=' && i > 0 && id[i - 1] != ',' && !escaped);
        quoted ^= id[i] == '"' && !escaped;
        escaped = id[i] == '\\' && !escaped;
    }
    return named;
}

bool acl_is_id(uint8_t scheme, const char *id, size_t length)
{
    struct network network;

    if (length == 0 || length > ACL_ID_MAX || memchr(id, '\0', length) != NULL)
        return false;
    switch (scheme) {
    case SCHEME_WORLD:
        return is_text(id, length, ANYONE);
    case SCHEME_IP:
        return read_network(id, length, &network);
    case SCHEME_DIGEST:
        return is_digest(id, length);
    case SCHEME_SASL:
        return is_sasl(id, length);
    case SCHEME_X509:
        return is_subject(id, length);
    default:
        return false;
    }
}

bool acl_plausible(struct acl acl)
{
    struct acl_entry entry;

    if (acl.length > ACL_BYTES_MAX)
        return false;
    while (acl_next(&acl, &entry)) {
        if (!acl_is_id(entry.scheme, entry.id, entry.id_length))
            return false;
    }
    return acl.length == 0;
}

// ---- The requester's identities ----------------------------------------------------------------

// Whether the requester has the name and the subject of its user, and not only the grants.
static bool is_its_user(const struct principal *principal)
{
    const struct requester *requester = &principal->requester;

    if (requester->kind != REQUESTER_USER)
        return requester->kind == REQUESTER_ROOT;
    return requester->token != 0 ||
           (!requester_has_proven(requester) && strcmp(principal->name, USER_ANONYMOUS) != 0);
}

enum { NAMES_MAX = 4 };

// Lists the requester's ids of the schemes `sasl` and `x509`, and returns their number.
static size_t list_names(const struct principal *principal, struct acl_entry ids[NAMES_MAX])
{
    const struct requester *requester = &principal->requester;
    const struct buffer *subject = &principal->subject;
    size_t count = 0;

    if (requester->sasl_length > 0)
        ids[count++] = (struct acl_entry){0, SCHEME_SASL, requester->sasl, requester->sasl_length};
    if (requester->subject_length > 0)
        ids[count++] =
            (struct acl_entry){0, SCHEME_X509, requester->subject, requester->subject_length};
    if (!is_its_user(principal))
        return count;
    ids[count++] = (struct acl_entry){0, SCHEME_SASL, principal->name, strlen(principal->name)};
    if (subject->length > 0)
        ids[count++] =
            (struct acl_entry){0, SCHEME_X509, (const char *)subject->data, subject->length};
    return count;
}

// Takes the next digest that a ZooKeeper client has presented. Each is a u16 length and its bytes.
static bool next_digest(struct acl *rest, const char **id, size_t *length)
{
    if (rest->length < 2)
        return false;
    *length = bytes_get_u16(rest->data);
    *id = (const char *)rest->data + 2;
    if (*length > rest->length - 2)
        return false;
    rest->data += 2 + *length;
    rest->length -= 2 + *length;
    return true;
}

static struct acl digests_of(const struct principal *principal)
{
    return (struct acl){principal->requester.digests, principal->requester.digests_length};
}

// ---- Building a list ---------------------------------------------------------------------------

static enum error refuse(const char **reason, const char *text)
{
    *reason = text;
    return ERROR_INVALID_ACL;
}

void acl_add_principal(struct buffer *list, uint32_t permissions, const struct principal *principal)
{
    struct acl digests = digests_of(principal);
    struct acl_entry ids[NAMES_MAX];
    const char *id;
    size_t length;

    while (next_digest(&digests, &id, &length))
        append_once(list, &(struct acl_entry){permissions, SCHEME_DIGEST, id, length});
    for (size_t i = 0, count = list_names(principal, ids); i < count; i++) {
        ids[i].permissions = permissions;
        append_once(list, &ids[i]);
    }
}

static enum error explain_id(uint8_t scheme, const char **reason)
{
    static const char *const forms[SCHEME_COUNT] = {
        [SCHEME_WORLD] = "the only id of \"world\" is \"anyone\"",
        [SCHEME_IP] = "an id of \"ip\" is an address, or a network such as 10.0.0.0/8",
        [SCHEME_DIGEST] = "an id of \"digest\" is name:hash",
        [SCHEME_SASL] =
            "an id of \"sasl\" is the name of a user, or a principal such as web/host@REALM",
        [SCHEME_X509] = "an id of \"x509\" is the subject of a certificate, as in CN=web,O=Example",
    };

    return refuse(reason, forms[scheme]);
}

enum error acl_add(struct buffer *list, const struct acl_words *words,
                   const struct principal *principal, const char **reason)
{
    struct acl_entry entry = {
        .permissions = words->permissions, .id = words->id, .id_length = words->id_length};

    if (list->length > ACL_BYTES_MAX)
        return ERROR_OK; // acl_take refuses it
    if (is_text(words->scheme, words->scheme_length, "auth")) {
        if (!is_its_user(principal) && !requester_has_proven(&principal->requester) &&
            principal->requester.digests_length == 0)
            return refuse(reason,
                          "the scheme \"auth\" needs an authenticated client: authenticate first");
        acl_add_principal(list, words->permissions, principal);
        return ERROR_OK;
    }
    while (entry.scheme < SCHEME_COUNT &&
           !is_text(words->scheme, words->scheme_length, names[entry.scheme]))
        entry.scheme++;
    if (entry.scheme == SCHEME_COUNT)
        return refuse(reason, "the schemes are world, auth, sasl, digest, ip and x509");
    if (!acl_is_id(entry.scheme, entry.id, entry.id_length))
        return explain_id(entry.scheme, reason);
    append_once(list, &entry);
    return ERROR_OK;
}

enum error acl_take(const struct buffer *list, struct acl *acl, const char **reason)
{
    struct acl rest = {list->data, list->length};
    struct acl_entry entry;

    *acl = rest;
    if (list->length == 0)
        return refuse(reason, "it has no entries");
    if (list->length > ACL_BYTES_MAX)
        return refuse(reason, "it is longer than 900 bytes");
    if (acl_next(&rest, &entry) && rest.length == 0 && entry.scheme == SCHEME_WORLD &&
        entry.permissions == PERMISSIONS_ALL)
        *acl = (struct acl){0};
    return ERROR_OK;
}

// ---- As text -----------------------------------------------------------------------------------

void acl_write_letters(struct buffer *into, uint32_t permissions)
{
    static const char order[] = "cdrwa";

    for (const char *letter = order; *letter != '\0'; letter++) {
        if ((permissions & (1u << (strchr(letters, *letter) - letters))) != 0)
            buffer_u8(into, (uint8_t)*letter);
    }
}

void acl_write_entry(struct buffer *into, const struct acl_entry *entry, bool plain)
{
    size_t shown = entry->id_length;

    if (entry->scheme == SCHEME_DIGEST && !plain)
        shown = (size_t)((const char *)memchr(entry->id, ':', entry->id_length) - entry->id);
    buffer_text(into, names[entry->scheme]);
    buffer_u8(into, ':');
    buffer_append(into, entry->id, shown);
    buffer_text(into, shown < entry->id_length ? ":x:" : ":");
    acl_write_letters(into, entry->permissions);
}

bool acl_read_words(const char *text, size_t length, struct acl_words *words)
{
    const char *first = memchr(text, ':', length), *last = memrchr(text, ':', length);

    if (first == NULL || first == last)
        return false;
    *words = (struct acl_words){.scheme = text,
                                .scheme_length = (size_t)(first - text),
                                .id = first + 1,
                                .id_length = (size_t)(last - first - 1)};
    for (const char *at = last + 1; at < text + length; at++) {
        const char *letter = memchr(letters, *at, sizeof letters - 1);
        if (letter == NULL)
            return false;
        words->permissions |= 1u << (letter - letters);
    }
    return true;
}

// ---- Evaluating a list -------------------------------------------------------------------------

static bool address_matches(const struct requester *requester, const struct acl_entry *entry)
{
    struct network network;

    if (!read_network(entry->id, entry->id_length, &network) ||
        requester->address_length != network.bytes)
        return false;
    unsigned whole = network.bits / 8, rest = network.bits % 8;
    return memcmp(requester->address, network.address, whole) == 0 &&
           (rest == 0 || (requester->address[whole] ^ network.address[whole]) >> (8 - rest) == 0);
}

static bool has_digest(const struct principal *principal, const struct acl_entry *entry)
{
    struct acl digests = digests_of(principal);
    const char *id;
    size_t length;

    while (next_digest(&digests, &id, &length)) {
        if (length == entry->id_length && memcmp(id, entry->id, length) == 0)
            return true;
    }
    return false;
}

static bool has_name(const struct principal *principal, const struct acl_entry *entry)
{
    struct acl_entry ids[NAMES_MAX];

    for (size_t i = 0, count = list_names(principal, ids); i < count; i++) {
        if (same_id(&ids[i], entry))
            return true;
    }
    return false;
}

static bool entry_matches(const struct principal *principal, const struct acl_entry *entry)
{
    switch (entry->scheme) {
    case SCHEME_WORLD:
        return true;
    case SCHEME_IP:
        return address_matches(&principal->requester, entry);
    case SCHEME_DIGEST:
        return has_digest(principal, entry);
    case SCHEME_SASL:
    case SCHEME_X509:
        return has_name(principal, entry);
    default:
        return false;
    }
}

uint32_t acl_given(struct acl acl, const struct principal *principal)
{
    uint32_t given = acl.length == 0 ? PERMISSIONS_ALL : 0;
    struct acl_entry entry;

    while (acl_next(&acl, &entry)) {
        if ((entry.permissions & ~given) != 0 && entry_matches(principal, &entry))
            given |= entry.permissions & PERMISSIONS_ALL;
    }
    return given;
}

bool acl_permits(struct acl acl, const struct principal *principal, const char *path, size_t length,
                 uint32_t permissions)
{
    return acl.length == 0 || (acl_given(acl, principal) & permissions) != 0 ||
           principal_level(principal, path, length, NULL) == LEVEL_ADMIN;
}
