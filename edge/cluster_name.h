// SPDX-License-Identifier: Apache-2.0
// The name and colour by which people tell clusters apart (--cluster-name).
//
// They are an option and not replicated state, for two reasons. A staging cluster that is restored
// from a backup of production must not get its name. And a node must know the name without a
// majority, because people need it most during an outage.
#pragma once

#include "base/failure.h"

enum { CLUSTER_NAME_MAX = 40, CLUSTER_COLOUR_MAX = 15 };

// An empty string means "not set". Neither string needs escaping in JSON or in a metric label.
struct cluster_name {
    char name[CLUSTER_NAME_MAX + 1];
    char colour[CLUSTER_COLOUR_MAX + 1];
};

// Parses NAME or NAME:COLOUR; an empty text sets neither. Errors: USAGE.
enum error cluster_name_parse(const char *text, struct cluster_name *parsed,
                              struct failure *failure);
