// SPDX-License-Identifier: Apache-2.0
// The status of an upgrade, as JSON.
#pragma once

#include "api/wire/json_writer.h"
#include "edge/status.h"

// Writes the status as one object. The node must have finished starting.
void format_write(struct json_writer *json, const struct node_status *status);
