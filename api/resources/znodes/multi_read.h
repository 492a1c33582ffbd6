// SPDX-License-Identifier: Apache-2.0
// A multi that only reads. All its operations use the same view.
#pragma once

#include "api/resources/znodes/multi_parse.h"
#include "api/request.h"

// Executes the reads in `view` and writes the reply.
void multi_read(struct request *request, struct view *view, const struct multi *multi);
