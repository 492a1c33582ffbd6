// SPDX-License-Identifier: Apache-2.0
// Messages on standard error, and the exit status.
#pragma once

#include "base/text.h"

enum status {
    STATUS_DONE = 0,
    STATUS_NO = 1,       // not found, different, or unhealthy
    STATUS_CONFLICT = 2, // conflict with another client; the refused request changed nothing
    STATUS_USAGE = 64,
    // No node could serve a request; earlier requests may have made changes.
    STATUS_UNAVAILABLE = 69,
    STATUS_OUTPUT = 74, // a file or the output cannot be read or written
    STATUS_UNKNOWN = 75,
    STATUS_DENIED = 77,
};

// Prints a line on standard error, after "curlew: ". Unprintable bytes are shown as \xNN.
void notify(const char *format, ...) __attribute__((format(printf, 1, 2)));
// Calls notify, and evaluates to `status`.
#define complain(status, ...) (notify(__VA_ARGS__), (status))
// A path shortened for a message. A long path loses its middle, so that the rest of the message
// stays visible.
struct brief {
    char text[160];
};
struct brief brief(const char *path);
// A path as one word of a command that a message suggests.
struct shell_word shell_word(const char *path);
// Prints the file name and the text for errno. Returns STATUS_OUTPUT.
enum status complain_of_file(const char *name);
