// SPDX-License-Identifier: Apache-2.0
// The logins of a user. A login is a name that a client proves without a token, and that gives it
// the user's grants. Its prefix says how it is proven; the only prefix is LOGIN_SASL.
//
// A list has the same encoding in commands, rows and memory: each login is a string
// (buffer_string). These functions do not use the state. Thread: any.
#pragma once

#include "base/bytes.h"

#define LOGIN_SASL "sasl:"

enum {
    LOGINS_MAX = 16, // of one user
    LOGIN_MAX = 505, // bytes: LOGIN_SASL and the longest id of an access list
    LOGINS_BYTES_MAX = LOGINS_MAX * (4 + LOGIN_MAX),
};

// An encoded list, borrowed. A zeroed struct is the empty list.
struct logins {
    const uint8_t *data;
    size_t length;
};

struct login {
    const char *text; // not NUL-terminated
    size_t length;
};

bool login_valid(struct login login);
// Takes the first login from *rest, or returns false if there is none.
bool logins_next(struct logins *rest, struct login *login);
bool logins_contain(struct logins logins, struct login login);
// Returns whether the bytes are a list of up to LOGINS_MAX different, valid logins.
bool logins_plausible(struct logins logins);
