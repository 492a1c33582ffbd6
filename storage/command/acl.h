// SPDX-License-Identifier: Apache-2.0
// Access lists of single znodes, by ZooKeeper's rules: which lists are valid, and which permissions
// they give.
//
// Entries only add permissions, so their order does not matter. Lists are not inherited. They apply
// in addition to the grants (grants.h): a user without a grant for the subtree gets nothing from a
// list, and a user with `admin` there needs no entry.
#pragma once

#include "base/errors.h"
#include "storage/command/command.h"

enum acl_permission {
    PERMISSION_READ = 1, // read the value, the stat and the names of the children
    PERMISSION_WRITE = 2,
    PERMISSION_CREATE = 4, // create children
    PERMISSION_DELETE = 8, // delete children
    PERMISSION_ADMIN = 16, // set the access list
    PERMISSIONS_ALL = 31,
};

enum acl_scheme {
    SCHEME_WORLD,  // the id is "anyone"
    SCHEME_IP,     // address, or address/bits
    SCHEME_DIGEST, // name:hash, as in ZooKeeper
    SCHEME_SASL,   // a user name, or a name that was proven with SASL
    SCHEME_X509,   // the subject of a certificate
    SCHEME_COUNT,
};

struct acl_entry {
    uint32_t permissions; // as the client sent them; bits outside PERMISSIONS_ALL have no effect
    uint8_t scheme;       // enum acl_scheme
    const char *id;       // not NUL-terminated
    size_t id_length;
};

struct principal;

// Takes the next entry from *rest, or returns false at the end. Requires a list that passes
// acl_plausible.
bool acl_next(struct acl *rest, struct acl_entry *entry);
bool acl_plausible(struct acl acl);
const char *acl_scheme_name(enum acl_scheme scheme);
// Returns whether an entry of this scheme (enum acl_scheme) can have this id.
bool acl_is_id(uint8_t scheme, const char *id, size_t length);

// An entry as the client sent it, not validated yet.
struct acl_words {
    uint32_t permissions;
    const char *scheme;
    size_t scheme_length;
    const char *id;
    size_t id_length;
};
// Adds an entry to a list under construction, unless the list already has it. The scheme "auth"
// expands to all identities of `principal`. Errors: INVALID_ACL, with *reason set.
enum error acl_add(struct buffer *list, const struct acl_words *words,
                   const struct principal *principal, const char **reason);
// Adds an entry for each identity of the requester: its digests, its proven names, and the name and
// certificate subject of its user. A requester with proven names and no token has only the grants
// of its user, because many different clients can share that user.
void acl_add_principal(struct buffer *list, uint32_t permissions,
                       const struct principal *principal);
// Finishes a list and points *acl at it. *acl is empty if the list is just world:anyone with all
// permissions. Errors: INVALID_ACL (the list is empty or too long).
enum error acl_take(const struct buffer *list, struct acl *acl, const char **reason);

// Appends an entry as scheme:id:permissions, with the permissions as letters from "cdrwa". Unless
// `plain` is set, the hash of a digest is replaced by "x".
void acl_write_entry(struct buffer *into, const struct acl_entry *entry, bool plain);
void acl_write_letters(struct buffer *into, uint32_t permissions);
// Parses scheme:id:permissions. Returns false if the text has another form.
bool acl_read_words(const char *text, size_t length, struct acl_words *words);

// Returns the set of permissions that the list gives the requester. Ignores grants.
uint32_t acl_given(struct acl acl, const struct principal *principal);
// Returns whether the requester has at least one of these permissions for the znode at `path`,
// either from the list or through `admin` on that path.
bool acl_permits(struct acl acl, const struct principal *principal, const char *path, size_t length,
                 uint32_t permissions);
