// SPDX-License-Identifier: Apache-2.0
// One connection's SASL exchange. The protocol names no mechanism: DIGEST-MD5 begins with an empty
// token, and Kerberos with a ticket. Checking a ticket opens and locks files, so it runs on the
// thread `login`. All other steps only compute, and run on the caller's thread.
#pragma once

#include "base/bytes.h"
#include "storage/command/command.h"
#include "zookeeper/sasl/sasl.h"

enum login_mechanism { LOGIN_DIGEST, LOGIN_KERBEROS, LOGIN_MECHANISMS };

static inline enum login_mechanism login_mechanism_of(size_t first_token_length)
{
    return first_token_length == 0 ? LOGIN_DIGEST : LOGIN_KERBEROS;
}

enum login_outcome {
    LOGIN_CONTINUES, // the client must send another token
    LOGIN_PROVEN,
    LOGIN_UNAVAILABLE, // this node cannot use its own files; another node may accept the client
    // The refusals:
    LOGIN_NO_PASSWORDS, // the mechanism is not enabled
    LOGIN_NO_KEYTAB,
    LOGIN_UNKNOWN_NAME,
    LOGIN_WRONG_PASSWORD,
    LOGIN_BAD_TICKET,
    LOGIN_MALFORMED,
};

struct login_result {
    enum login_mechanism mechanism;
    enum login_outcome outcome;
    struct buffer answer;      // for the client; empty: a null buffer
    char name[ACL_ID_MAX + 1]; // an id of the scheme `sasl`; counts only with LOGIN_PROVEN
    char reason[400];          // for the log, never for the client; may contain the client's text
};

struct sasl_login;

// The thread `login` calls `done` when a step that had to wait is complete. `done` must not block.
struct sasl_login *login_new(struct sasl *sasl, void (*done)(void *context), void *context);
// Handles the client's next token. Returns false if the result is not there until `done` is called.
// Requires that no step is waiting, and that all earlier ones gave LOGIN_CONTINUES.
bool login_step(struct sasl_login *login, const void *token, size_t length);
// Returns the result of the last step, borrowed until the next call.
const struct login_result *login_result(const struct sasl_login *login);
// Does not wait for a step. Returns true if one was cancelled, so that `done` is not called for it.
// NULL is allowed.
bool login_free(struct sasl_login *login);
