// SPDX-License-Identifier: Apache-2.0
// Turns the pairs of a log line into members of a JSON object.
#pragma once

#include <stddef.h>

// Writes `,"key":value` for every key=value in `pairs`. The input is as formatted by log_write:
// each value either has no spaces or comes from log_quote. Unsigned numbers stay numbers, other
// values become strings. Returns the length, at most `size`. A pair that does not fit is omitted,
// with all later ones.
size_t log_json_pairs(char *into, size_t size, const char *pairs);
// Writes `text` as a JSON string. Returns the length, or 0 if it does not fit.
size_t log_json_string(char *into, size_t size, const char *text, size_t length);
