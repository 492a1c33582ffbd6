// SPDX-License-Identifier: Apache-2.0
// Limits an authority to a list of hosts, with the name constraints of RFC 5280 section 4.2.1.10.
// A list has names in lower case and addresses, and ends with NULL.
#pragma once

#include <gnutls/x509.h>
#include <stdbool.h>

// Returns whether a host may be in a list. Firefox refuses all certificates of an authority that
// has a malformed name, such as "a-" or "10.0.0".
bool name_limits_allow(const char *host);
// Replaces the name constraints of `authority`, which must be signed afterwards. The list needs at
// least one name and one address, because a kind that is missing stays unlimited. Returns 0 or an
// error of GnuTLS.
int name_limits_set(gnutls_x509_crt_t authority, const char *const *hosts);
// Returns whether `authority` has name constraints.
bool name_limits_exist(gnutls_x509_crt_t authority);

// Constraints cannot permit a name and only some of the names below it. So if this function finds a
// host below `name`, the authority is valid for all names below `name`, or for none.
const char *name_limits_below(const char *name, const char *const *hosts);
// Returns whether it is then valid for all. A name without a dot may be a top-level domain.
bool name_limits_may_open(const char *name);
