// SPDX-License-Identifier: Apache-2.0
// The service's file of variables. `curlewd take-over` owns one marked block of it. That block
// comes first, so the operator's lines override it.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"
#include "server/adopt/properties.h"

#define DEFAULTS_FILE "/etc/default/curlewd"

struct defaults {
    struct buffer rest;      // the text outside the block
    struct properties own;   // the variables of that text
    struct properties given; // the command's options in the block, unless `own` overrides them
};

// A missing file counts as empty. Errors: IO, CORRUPT, with a message. Ownership: defaults_deinit,
// even after an error.
enum error defaults_read(struct defaults *defaults, struct failure *failure);
// Replaces the block by `translated` and `given`. Errors: IO, with a message.
enum error defaults_write(const struct defaults *defaults, const struct properties *translated,
                          struct failure *failure);
// Accepts a zeroed struct.
void defaults_deinit(struct defaults *defaults);
// Adds the variable to `into` if the text is CURLEW_NAME=VALUE. Changes the text.
void defaults_take_assignment(char *text, struct properties *into);
