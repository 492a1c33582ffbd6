// SPDX-License-Identifier: Apache-2.0
// Parts of replies that several resources share: a stat, a znode's value, a problem.
#pragma once

#include "api/request.h"

// Starts a JSON reply and returns a writer that appends to its body. End the document with
// json_end.
struct json_writer reply_json(struct request *request, int status);
// Writes the member "stat".
void reply_write_stat(struct json_writer *json, const struct stat_fields *stat);
// Writes the members "data" and "encoding". The data is text if it is valid UTF-8 and `encoding`
// does not ask for base64; otherwise it is base64. A null value is written as null.
void reply_write_data(struct json_writer *json, const struct znode *node,
                      enum encoding_kind encoding);
// Writes those of the members "ephemeral", "container", "ttl_ms", "next_sequence" and "acl" that
// apply to the znode.
void reply_write_origin(struct json_writer *json, const struct znode *node);
// Writes a znode of an export as an object: its path, its value, what a multi needs to recreate it,
// and its stat. node->name is the path.
void reply_write_export(struct json_writer *json, const struct znode *node,
                        enum encoding_kind encoding);
// Like reply_write_export, but writes only the members, into an open object.
void reply_write_export_members(struct json_writer *json, const struct znode *node,
                                enum encoding_kind encoding);
// Writes the placeholder that a list shows for a znode that the user may not read.
void reply_write_denied(struct json_writer *json, const char *path, size_t length);
// Sets Curlew-Stat, the stat as an RFC 8941 dictionary, for replies whose body is not JSON.
void reply_set_curlew_stat(struct request *request, const struct stat_fields *stat);
// Turns a finished reply into 304 if If-None-Match matches its tag. The body is kept but not sent,
// because Content-Length in a 304 must give its length.
void reply_check_unchanged(struct request *request);
// Sets the zxid of the state that the reply describes (X-Zxid).
void reply_set_zxid(struct request *request, uint64_t zxid);
// Replaces the reply with a problem. A problem without a path gets the request's znode path, if
// there is one.
void reply_problem(struct request *request, struct problem *problem);
// Replaces the reply with `problem` exactly as given, and leaves the JSON object open for more
// members. Finish with json_close and json_end.
struct json_writer reply_problem_open(struct request *request, const struct problem *problem);
// Takes back a JSON reply, a value or a problem, and frees its body.
void reply_discard(struct request *request);
