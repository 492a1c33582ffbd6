// SPDX-License-Identifier: Apache-2.0
// Validates the values of --allowed-host, --cors-origin and --cors-token-origin. A value that can
// never match a request is a mistake, which would otherwise show only as refused requests.
#pragma once

#include "base/failure.h"

// Checks the lists, which end with NULL. Errors: USAGE, with a message that names the value and
// the correct form.
enum error names_check(const char *const *hosts, const char *const *origins,
                       const char *const *token_origins, struct failure *failure);
