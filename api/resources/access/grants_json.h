// SPDX-License-Identifier: Apache-2.0
// The JSON form of grants: {"/web":"write","/shared":"read"}.
#pragma once

#include "api/wire/json_reader.h"
#include "api/wire/json_writer.h"
#include "storage/state/access.h"

// Encodes the member "grants" of `object`, if there is one, and appends it to `into`.
// Errors: BAD_JSON.
enum error grants_json_read(struct json_object *object, const char *where, struct buffer *into,
                            enum json_presence *presence, struct problem *problem);
// Writes the member "grants".
void grants_json_write(struct json_writer *json, struct grants grants);
// Writes the members "user" and "grants". A principal that has no stored grants, such as root, is
// shown with its access level on "/".
void grants_json_write_principal(struct json_writer *json, const struct principal *principal);
