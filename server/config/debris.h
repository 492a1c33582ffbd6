// SPDX-License-Identifier: Apache-2.0
// Debris is what the writer of a settings file expected a shell to remove or expand, such as
// quotes, a comment or "~/". systemd, Docker and Kubernetes pass it on as part of the value.
#pragma once

#include "base/failure.h"

// Returns the debris in `text` and its remedy, as the end of a sentence about the setting, or NULL
// if there is none. The result contains nothing of the text.
const char *debris_find(const char *text);
// If `text` has debris, adds a sentence about it to the message. `subject` names the setting.
void debris_explain(const char *subject, const char *text, struct failure *failure);
// Prints the message on standard error, with line ends escaped, so that a terminal shows all of it.
void debris_print(const struct failure *failure);
