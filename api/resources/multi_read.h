// SPDX-License-Identifier: Apache-2.0
// A multi of reads: everything from one view.
#pragma once

#include "api/resources/multi_parse.h"
#include "api/request.h"

// Makes the reply from this view.
void multi_read(struct request *request, struct view *view, const struct multi *multi);
