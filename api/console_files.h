// SPDX-License-Identifier: Apache-2.0
// The files of console/ and the JavaScript client, which the build compiles into the program.
#pragma once

#include <stddef.h>

struct console_text {
    const unsigned char *bytes;
    size_t length;
    const char *etag; // the same for all files of the console; includes the quotes
};

struct console_file {
    const char *name; // without a folder
    const char *content_type;
    struct console_text plain, gzip;
};

extern const struct console_file console_files[]; // the HTML page comes first
extern const size_t console_file_count;
extern const struct console_file client_script; // clients/js/curlew.js
