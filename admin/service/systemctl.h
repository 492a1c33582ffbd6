// SPDX-License-Identifier: Apache-2.0
// Runs systemctl, journalctl and groupadd, without a shell and for a limited time. Their messages
// go to standard error.
#pragma once

#include <stdbool.h>

#include "base/failure.h"

// Returns whether systemd has started this machine.
bool systemctl_is_usable(void);
// Runs `systemctl --quiet VERB [UNIT]`. Errors: IO, with a message, unless it exits with status 0.
enum error systemctl_run(const char *verb, const char *unit, struct failure *failure);
// Returns a property of a unit, such as LoadState; it is empty if unknown. Ownership: free.
char *systemctl_show(const char *unit, const char *property);
bool systemctl_shows(const char *unit, const char *property, const char *expected);
// Prints the last lines of the unit's log on standard error.
void systemctl_print_log(const char *unit);
// Creates a system group with groupadd, unless it exists. Returns whether that has worked.
bool systemctl_add_group(const char *name);
