// SPDX-License-Identifier: Apache-2.0
// The SASL mechanisms that a node offers to ZooKeeper's clients, with their files. GNU SASL does
// DIGEST-MD5, and MIT's GSSAPI does Kerberos. Neither is called unless its file is given.
#pragma once

#include <stdint.h>

#include "base/credentials/loader.h"

// The strings are borrowed until sasl_close.
struct sasl_settings {
    const char *passwords; // NULL: no DIGEST-MD5
    const char *keytab;    // NULL: no Kerberos
    const char *directory; // for Kerberos's replay cache, which the first login creates
    bool removes_host, removes_realm;
};

struct sasl;

// Reads and checks the files. The passwords are read again as loader_add says. Errors: USAGE (this
// build lacks the mechanism) or IO, with a message. Ownership: call sasl_close after loader_stop.
enum error sasl_open(const struct sasl_settings *settings, struct loader *loader,
                     struct sasl **sasl, struct failure *failure);
// Returns whether any mechanism is enabled.
bool sasl_is_enabled(const struct sasl *sasl);
bool sasl_has_password(struct sasl *sasl, const char *name);
// Returns a number that grows whenever new passwords are in use.
uint64_t sasl_generation(const struct sasl *sasl);
// Returns whether some client could log in with this name, as far as the settings and files show.
bool sasl_may_prove(struct sasl *sasl, const char *name, size_t length);
// Does not wait for a file that hangs. Requires that all logins were freed. NULL is allowed.
void sasl_close(struct sasl *sasl);
