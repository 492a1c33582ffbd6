// SPDX-License-Identifier: Apache-2.0
// Validates the values of --allowed-host and --cors-origin. A value that can never match a request
// is a mistake, which would otherwise show only as refused requests.
#pragma once

#include "base/failure.h"

// Checks both lists, which end with NULL. Errors: USAGE, with a message that names the value and
// the correct form.
enum error names_check(const char *const *hosts, const char *const *origins,
                       struct failure *failure);
