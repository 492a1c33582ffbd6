// SPDX-License-Identifier: Apache-2.0
// The two mechanisms. A step sets `outcome`, and the other members of the result that go with it.
#pragma once

#include "zookeeper/sasl/login.h"
#include "zookeeper/sasl/passwords.h"

// Sets the outcome and its reason.
void login_fail(struct login_result *result, enum login_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

struct digest;          // GNU SASL's context
struct digest_exchange; // NULL before the first step

// `passwords` is borrowed. Errors: USAGE, IO, with a message.
enum error digest_open(struct passwords *passwords, struct digest **digest,
                       struct failure *failure);
void digest_step(struct digest *digest, struct digest_exchange **exchange, const void *token,
                 size_t length, struct login_result *result);
// Both allow NULL.
void digest_end(struct digest_exchange *exchange);
void digest_close(struct digest *digest);

struct kerberos {
    char *keytab, *replays; // as GSSAPI names them; owned
    bool removes_host, removes_realm;
};
struct kerberos_exchange; // NULL before the first step

// Checks that the keytab has keys. Errors: USAGE, IO, with a message.
enum error kerberos_check(const struct kerberos *kerberos, const char *path,
                          struct failure *failure);
// The first step. It uses files, and so may block.
void kerberos_accept(const struct kerberos *kerberos, struct kerberos_exchange **exchange,
                     const void *ticket, size_t length, struct login_result *result);
void kerberos_step(struct kerberos_exchange *exchange, const void *token, size_t length,
                   struct login_result *result);
// NULL is allowed.
void kerberos_end(struct kerberos_exchange *exchange);
