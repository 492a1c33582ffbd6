// SPDX-License-Identifier: Apache-2.0
// What a reply that is not a good one means: a sentence on standard error and the exit status.
#pragma once

#include <stdio.h>

#include "cli/client.h"

enum status {
    STATUS_DONE = 0,
    STATUS_NO = 1,   // not there, different, not all well
    STATUS_LATE = 2, // somebody else was first, and nothing happened
    STATUS_USAGE = 64,
    STATUS_NOBODY = 69, // nobody could answer, and nothing happened
    STATUS_OUTPUT = 74, // a file or the output cannot be read or written
    STATUS_UNKNOWN = 75,
    STATUS_DENIED = 77,
};

// Prints a line on standard error, after "curlew: ". Bytes that are no text are shown as \xNN.
void notify(const char *format, ...) __attribute__((format(printf, 1, 2)));
// The same, as an expression whose value is the status.
#define complain(status, ...) (notify(__VA_ARGS__), (status))
// A path for a message. A long one loses its middle, so that the rest of the message is seen.
struct brief {
    char text[160];
};
struct brief brief(const char *path);
// Names the file and what errno says. Returns STATUS_OUTPUT.
enum status complain_of_file(const char *name);

// Tells a person at a terminal how to undo a change of several transactions, from this zxid on.
void problem_name_undo(int64_t first_zxid, const char *path);

// The slug of the problem, "" if the reply is none.
struct problem_slug {
    char text[64];
};
struct problem_slug problem_slug(const struct reply *reply);
enum status problem_status(const struct client *client, const struct request *request,
                           const struct reply *reply);
// Says it and returns the status. `json`: the problem as the API has told it.
enum status problem_tell(const struct client *client, const struct request *request,
                         const struct reply *reply, bool json, bool verbose);
// Reports the reply of a request that an agent will send again.
void problem_tell_retry(const struct settings *settings, const struct reply *reply);
