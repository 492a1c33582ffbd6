// SPDX-License-Identifier: Apache-2.0
// Parses Java's properties, the format of zoo.cfg. Keys and values are trimmed, as ZooKeeper does,
// and converted from Latin-1 to UTF-8.
#pragma once

#include "base/bytes.h"

enum { PROPERTIES_MAX = 1000 };

struct property {
    char *key, *value;
};

struct properties {
    size_t count;
    struct property *items; // each key once, in the order of first appearance
};

// Adds the properties of the text; a later value replaces an earlier one. Returns NULL, or what is
// wrong with the text, as the end of a sentence that begins with "it has".
const char *properties_parse(struct properties *properties, const char *text, size_t length);
// Copies the key and the value.
void properties_set(struct properties *properties, const char *key, const char *value);
void properties_set_all(struct properties *properties, const struct properties *from);
// Appends a line KEY=VALUE for each, without escapes.
void properties_print(const struct properties *properties, struct buffer *into);
// Returns NULL if the key is absent.
const char *properties_get(const struct properties *properties, const char *key);
// Converts a value back to Latin-1, in place. Returns false if it has other characters.
bool properties_to_latin1(char *value);
// Accepts a zeroed struct.
void properties_deinit(struct properties *properties);
