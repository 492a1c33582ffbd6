// SPDX-License-Identifier: Apache-2.0
// Reads a series of JSON values that people or other programs wrote, whatever the line breaks. The
// memory is that of one value. An array is read entry by entry, and so is the member `kvs` of an
// export of etcd.
#pragma once

#include <stdio.h>

#include "cli/text/json.h"

enum { JSON_WARNINGS_MAX = 10, JSON_SENTENCE_MAX = 512 };

// The position of a value in its input.
struct json_place {
    const char *file; // NULL: messages name no file
    size_t line;      // where the value begins, from 1
    size_t entry;     // its number in an array, from 1; 0: it is not in an array
    bool in_kvs;      // the array is the member `kvs`; the rest of that object follows as a value
    char fault[JSON_SENTENCE_MAX];
    char warnings[JSON_WARNINGS_MAX][JSON_SENTENCE_MAX];
    unsigned warning_count;
};

// Returns NULL, or what is wrong with the value, such as "has no path". JSON's null is NULL.
typedef const char *(*json_visit)(void *context, struct json_object *value,
                                  struct json_place *place);
// Formats an error text for json_visit to return.
const char *json_fault(struct json_place *place, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Prints the text after the position, but only where the input first gives reason for it.
void json_warn(struct json_place *place, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Both call `visit` for each value. They report the first error with its position, and return
// false. `expected` is the error text for input that is not JSON; NULL: report no such errors.
bool json_read_each(FILE *input, const char *file, const char *expected, json_visit visit,
                    void *context);
bool json_read_file(const char *file, const char *expected, json_visit visit, void *context);
