// SPDX-License-Identifier: Apache-2.0
// Shell completion.
#pragma once

#include "cli/text/notify.h"

#define COMPLETE "__complete"

// Prints the completions of the last argument, one per line. `typed` has the arguments after
// `curlew`; the last one is incomplete and may be empty. Prints no errors, and uses a short
// timeout.
enum status complete(char **typed);
