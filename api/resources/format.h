// SPDX-License-Identifier: Apache-2.0
// Where an upgrade stands, as JSON.
#pragma once

#include "api/json_writer.h"
#include "edge/status.h"

// Writes one object. Requires that the node has started.
void format_write(struct json_writer *json, const struct node_status *status);
