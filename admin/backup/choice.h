// SPDX-License-Identifier: Apache-2.0
// Chooses among the surviving logs of a lost cluster. The chosen log contains every possibly
// acknowledged write that any of them contains.
#pragma once

#include <stddef.h>

#include "paxos/paxos.h"

// Returns the index of the log to continue from. Each core must be recovered but not started.
// `count`: 1..PAXOS_NODES_MAX.
size_t choice_best(const struct paxos *const *logs, size_t count);
