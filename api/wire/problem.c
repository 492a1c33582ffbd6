// SPDX-License-Identifier: Apache-2.0
// Writes the members of a problem in the order that is easiest for a person to read.
#include "api/wire/problem.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "edge/access/credential.h"
#include "api/wire/etag.h"

enum error problem_set(struct problem *problem, enum error error, const char *format, ...)
{
    va_list arguments;

    problem->error = error;
    va_start(arguments, format);
    vsnprintf(problem->detail, sizeof problem->detail, format, arguments);
    va_end(arguments);
    return error;
}

void problem_name_path(struct problem *problem, const char *path)
{
    problem->path = path[0] == '/' ? path : NULL;
    problem->path_length = strlen(path);
}

static void write_type(struct json_writer *json, const struct error_entry *entry)
{
    char type[96];

    int length = snprintf(type, sizeof type, "/problems/%s", entry->slug);
    json_member_text(json, "type", type, (size_t)length);
    json_member_string(json, "title", entry->title);
    json_member_integer(json, "status", entry->status);
}

static void write_meaning(struct json_writer *json, const struct error_entry *entry, bool in_doubt)
{
    json_member_string(json, "code", entry->code);
    json_member_string(json, "outcome", outcome_name(in_doubt ? OUTCOME_UNKNOWN : entry->outcome));
    json_member_boolean(json, "retryable", entry->retryable);
}

void problem_write_kind(struct json_writer *json, enum error error)
{
    write_type(json, error_entry(error));
    write_meaning(json, error_entry(error), false);
}

static void write_current(struct json_writer *json, const struct problem *problem)
{
    char etag[ETAG_MAX], owner[SESSION_ID_MAX];

    etag_raw(etag, problem->current_mzxid);
    json_key(json, "current");
    json_open(json, '{');
    json_member_integer(json, "version", problem->current_version);
    json_member_string(json, "etag", etag);
    if (problem->current_owner != 0) {
        session_id_write(owner, problem->current_owner);
        json_member_string(json, "ephemeralOwner", owner);
    }
    json_close(json, '}');
}

void problem_write(struct json_writer *json, const struct problem *problem, uint64_t zxid,
                   const char *request_id)
{
    const struct error_entry *entry = error_entry(problem->error);

    write_type(json, entry);
    json_member_string(json, "detail", problem->detail[0] != '\0' ? problem->detail : entry->title);
    write_meaning(json, entry, problem->in_doubt);
    if (problem->path != NULL) {
        json_member_text(json, "path", problem->path, problem->path_length);
    }
    if (problem->has_current)
        write_current(json, problem);
    if (problem->user != NULL) {
        json_member_string(json, "user", problem->user);
        json_member_string(json, "has", problem->has);
        json_member_string(json, "needs", problem->needs);
    }
    json_member_number(json, "zxid", zxid);
    json_member_string(json, "request_id", request_id);
}
