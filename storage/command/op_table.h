// SPDX-License-Identifier: Apache-2.0
// The one table of operations. The decoder, execution, access control and the audit log read it, so
// no code depends on the order of the numbers. The log stores the numbers: a new operation gets the
// next one.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "storage/command/format.h"

// What an operation is about. The subject decides its encoding (command.c) and which file executes
// it (operations.c).
enum op_subject {
    ON_NOTHING, // the number is not an operation
    ON_ZNODE,
    ON_HISTORY, // of a subtree: history.h
    ON_QUOTA,   // of a subtree: quota.h
    ON_SESSION,
    ON_LOCK_ENTRY, // an entry in the queue of a lock, or a member of a group: lock_entries.h
    ON_MEMBER,     // of the cluster: members.h
    ON_ACCESS,     // users and tokens: access.h
};

// Which users may ask for an operation.
enum op_permission {
    BY_GRANT,    // a client whose grants allow it at the operation's path
    BY_CLIENT,   // any client; the code for the subject decides
    BY_OPERATOR, // a client with `admin` on /, or one without a credential on an open node
    BY_NODE,     // a node proposes it, or the API has checked the client; execution checks nothing
};

enum { OP_ALONE = 0 }; // never part of a multi

// X(number, name, subject, permission, first format, first format in a multi, takes data, stores)
// clang-format off
#define OP_TABLE(X)                                                                                \
    /* Checks the version, or only existence with version -1. */                                   \
    X(1, CHECK, ZNODE, GRANT, 18, 18, false, false)                                                \
    /* Fails if the znode exists. */                                                               \
    X(2, CREATE, ZNODE, GRANT, 18, 18, true, true)                                                 \
    /* Fails if the znode does not exist. */                                                       \
    X(3, SET, ZNODE, GRANT, 18, 18, true, true)                                                    \
    /* Fails if the znode has children. */                                                         \
    X(4, DELETE, ZNODE, GRANT, 18, 18, false, false)                                               \
    /* Sets the znode, or creates a persistent one. */                                             \
    X(5, PUT, ZNODE, GRANT, 18, 18, true, true)                                                    \
    /* Deletes the znode and its descendants, at most `limit` of work. */                          \
    X(6, DELETE_TREE, ZNODE, GRANT, 18, 18, false, false)                                          \
    /* Deletes an expired container or TTL znode. */                                               \
    X(7, REAP, ZNODE, NODE, 18, OP_ALONE, false, false)                                            \
    /* The session's id is the zxid of the result. */                                              \
    X(8, SESSION_OPEN, SESSION, CLIENT, 18, OP_ALONE, false, false)                                \
    X(9, SESSION_CLOSE, SESSION, CLIENT, 18, OP_ALONE, false, false)                               \
    /* Closes the session if it is still in that generation, and if the leader whose clock ran     \
       out proposed this itself. A former leader has missed the session's later renewals. */       \
    X(10, SESSION_EXPIRE, SESSION, NODE, 18, OP_ALONE, false, false)                               \
    /* Sets the session's binding and begins its next generation. */                               \
    X(11, SESSION_BIND, SESSION, CLIENT, 18, OP_ALONE, false, false)                               \
    /* Closes the session if it still has that binding. */                                         \
    X(12, SESSION_UNBIND_CLOSE, SESSION, NODE, 18, OP_ALONE, false, false)                         \
    /* Sets another timeout if the session still has that binding. */                              \
    X(13, SESSION_EXTEND, SESSION, NODE, 18, OP_ALONE, false, false)                               \
    /* Enters a queue. The entry's token and its session's id are the zxid of the result. */       \
    X(14, ENTER, LOCK_ENTRY, GRANT, 18, OP_ALONE, false, true)                                     \
    /* Adds an initial member under its number. One multi has all of them. */                      \
    X(15, MEMBER_BOOTSTRAP, MEMBER, NODE, 18, 18, false, false)                                    \
    /* Adds a directory as a spare, or records its new address. It is safe to repeat. */           \
    X(16, MEMBER_JOIN, MEMBER, NODE, 18, OP_ALONE, false, false)                                   \
    /* Removes a spare permanently. */                                                             \
    X(17, MEMBER_GONE, MEMBER, NODE, 18, OP_ALONE, false, false)                                   \
    /* An address may join for an hour. */                                                         \
    X(18, MEMBER_INVITE, MEMBER, NODE, 18, OP_ALONE, false, false)                                 \
    /* Sets whether a member should vote. */                                                       \
    X(19, MEMBER_WISH, MEMBER, NODE, 18, OP_ALONE, false, false)                                   \
    /* Users and tokens. `admin` on / allows all of it. Other users create and delete their own    \
       tokens. Such a token expires, allows no more than the token that created it, ends with that \
       one, and cannot create tokens. A token with grants of its own, or one created in this way,  \
       deletes only itself and the tokens that it created. */                                      \
    X(20, USER_PUT, ACCESS, CLIENT, 18, OP_ALONE, false, false)                                    \
    /* Also deletes the user's tokens. */                                                          \
    X(21, USER_DELETE, ACCESS, CLIENT, 18, OP_ALONE, false, false)                                 \
    /* Has no effect if the user already has a token with this text. */                            \
    X(22, TOKEN_MAKE, ACCESS, CLIENT, 18, OP_ALONE, false, true)                                   \
    /* Also deletes all tokens that depend on this one. */                                         \
    X(23, TOKEN_DELETE, ACCESS, CLIENT, 18, OP_ALONE, false, false)                                \
    /* Deletes the token if it has expired. */                                                     \
    X(24, TOKEN_EXPIRE, ACCESS, NODE, 18, OP_ALONE, false, false)                                  \
    /* Starts to keep the values that changes at and below the path replace. */                    \
    X(25, HISTORY_KEEP, HISTORY, OPERATOR, 18, OP_ALONE, false, true)                              \
    /* Stops keeping them. */                                                                      \
    X(26, HISTORY_FORGET, HISTORY, OPERATOR, 18, OP_ALONE, false, false)                           \
    /* Sets the znode's access list. `version` is that of the list. */                             \
    X(27, SET_ACL, ZNODE, GRANT, 18, 19, false, true)                                              \
    /* Sets or changes the limits of a subtree. */                                                 \
    X(28, QUOTA_PUT, QUOTA, OPERATOR, 18, OP_ALONE, false, false)                                  \
    X(29, QUOTA_DELETE, QUOTA, OPERATOR, 18, OP_ALONE, false, false)                               \
    /* Counts more of the znodes that existed when the quota was set. */                           \
    X(30, QUOTA_COUNT, QUOTA, NODE, 18, OP_ALONE, false, false)                                    \
    /* Erases old values or whole changes from all histories, about `limit` rows: erase.h. */      \
    X(31, HISTORY_ERASE, HISTORY, OPERATOR, 19, OP_ALONE, false, false)                            \
    /* Marks a change of the subtree as unfinished: unfinished.h. The data is the change's name.   \
       The condition is on the mark's mzxid. Without the znode, both have no effect. */            \
    X(32, MARK_UNFINISHED, ZNODE, GRANT, 21, 21, true, false)                                      \
    X(33, MARK_FINISHED, ZNODE, GRANT, 21, 21, false, false)
// clang-format on

enum op_type {
#define OP_ENUM(number, name, ...) OP_##name = (number),
    OP_TABLE(OP_ENUM)
#undef OP_ENUM
#define OP_ONE(...) +1
        OP_LAST = 0 OP_TABLE(OP_ONE)
#undef OP_ONE
};

struct op_entry {
    uint8_t subject;     // enum op_subject
    uint8_t permission;  // enum op_permission
    uint8_t since;       // the first format that has the operation
    uint8_t multi_since; // the first format that allows it in a multi, or OP_ALONE
    bool takes_data;
    // A full cluster refuses it. Sessions and members are few and needed, so they pass. So do users
    // and quotas, with which an operator stops the program that fills the cluster.
    bool stores;
};

// Returns the table's row for any number. The subject is ON_NOTHING if the number is not an
// operation.
static inline const struct op_entry *op_entry(uint8_t type)
{
    static const struct op_entry entries[OP_LAST + 1] = {
#define OP_ROW(number, name, subject, permission, since, multi_since, takes_data, stores)          \
    [number] = {ON_##subject, BY_##permission, since, multi_since, takes_data, stores},
        OP_TABLE(OP_ROW)
#undef OP_ROW
    };

    return &entries[type <= OP_LAST ? type : 0];
}

static inline enum op_subject op_subject(uint8_t type)
{
    return (enum op_subject)op_entry(type)->subject;
}
