// SPDX-License-Identifier: Apache-2.0
// GitHub, GitLab and Google sign JWTs for all their customers, with any audience. So a rule for one
// of them must name a customer.
#pragma once

#include "api/jwt/signed.h"

// Returns the claims of which the rule needs one, for a message. Returns NULL if it has one, or the
// issuer is another one. `star_names_user`: what the * matches becomes a part of the user's name.
const char *customers_missing_claim(const char *issuer, struct json_object *claims,
                                    bool star_names_user);
