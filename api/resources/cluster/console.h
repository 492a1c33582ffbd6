// SPDX-License-Identifier: Apache-2.0
// Lets other handlers send a browser to the console.
#pragma once

#include "api/request.h"

// Replies with a redirect to the console.
void console_redirect(struct request *request);
