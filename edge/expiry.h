// SPDX-License-Identifier: Apache-2.0
// Warns before a node's certificates expire. Times are seconds since 1970.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/credentials/tls.h"

// Reports between nodes contain one expiry for each, in this order.
enum certificate_use { CERTIFICATE_FOR_PEERS, CERTIFICATE_FOR_CLIENTS, CERTIFICATE_USES };

enum expiry_state { EXPIRY_FAR, EXPIRY_NEAR, EXPIRY_PAST };

enum { EXPIRY_WARNING_MAX = 256 };

// Returns EXPIRY_FAR if there is no certificate.
enum expiry_state expiry_state(enum certificate_use use, struct tls_expiry expiry, uint64_t now_s);

// Writes a warning about `node` (0: "this node"), as a sentence without a full stop. Returns false
// if the state is EXPIRY_FAR.
bool expiry_warning(uint16_t node, enum certificate_use use, struct tls_expiry expiry,
                    uint64_t now_s, char warning[EXPIRY_WARNING_MAX]);

// The last warning that was logged. Initialize it with zeros.
struct expiry_reminder {
    enum expiry_state state;
    uint64_t end_s;
    uint64_t logged_s;
};

// Returns whether to log the warning: when it is new or has changed, and then once a day.
bool expiry_remind(struct expiry_reminder *reminder, enum expiry_state state, uint64_t end_s,
                   uint64_t now_s);
