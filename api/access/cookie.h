// SPDX-License-Identifier: Apache-2.0
// A token in a browser's cookie, needed because EventSource cannot send Authorization. Scripts
// cannot read the cookie. It is ignored if the request's headers show that it comes from a page of
// another site, or of an origin in --cors-token-origin.
#pragma once

#include "api/request.h"

// Returns whether the request may use what a browser sends by itself: cookies and certificates.
bool cookie_counts(const struct request *request);
// Sets request->cookie to the equivalent Authorization value ("Bearer TOKEN"), or clears it if
// there is no usable cookie. Errors: CROSS_ORIGIN (a mutation with a cookie but without Origin).
enum error cookie_read(struct request *request, struct problem *problem);
// Makes the reply set the cookie to `token`, or delete it if `length` is 0.
void cookie_write(struct request *request, const char *token, size_t length);
