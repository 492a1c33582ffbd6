// SPDX-License-Identifier: Apache-2.0
// An access list as JSON: an array of strings of the form "scheme:id:permissions"
// (storage/command/acl.h).
#pragma once

#include "api/wire/json_reader.h"
#include "api/wire/json_writer.h"
#include "storage/command/acl.h"

// Reads the optional member "acl". The scheme "auth" stands for the user `principal`. *acl points
// into `list`, or is empty. Errors: BAD_JSON, INVALID_ACL.
enum error acl_json_read(struct json_object *object, const char *where,
                         const struct principal *principal, struct buffer *list, struct acl *acl,
                         enum json_presence *presence, struct problem *problem);
// Writes the member "acl". Password digests are hidden unless `plain` is set.
void acl_json_write(struct json_writer *json, struct acl acl, bool plain);
