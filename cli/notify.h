// SPDX-License-Identifier: Apache-2.0
// Messages on standard error, and the exit status.
#pragma once

enum status {
    STATUS_DONE = 0,
    STATUS_NO = 1,   // not there, different, not all well
    STATUS_LATE = 2, // another client was first, and nothing happened
    STATUS_USAGE = 64,
    STATUS_NOBODY = 69, // no node could answer, and nothing happened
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
