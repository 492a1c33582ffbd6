// SPDX-License-Identifier: Apache-2.0
// Reports requests to the audit log: changes, and refusals by access control.
#pragma once

#include "api/request.h"

// Audits a request that has its reply. Thread: any.
void auditing_replied(const struct request *request);
// Audits a request that ends without auditing_replied, for example because its client disconnected.
// Does nothing for other requests. Thread: any.
void auditing_ended(const struct request *request);
