// SPDX-License-Identifier: Apache-2.0
// The API contract, openapi/openapi.yaml, and its reference page. openapi/embed.py compiles them
// into the program.
#pragma once

#include <stddef.h>

#include "api/console_files.h"

extern const unsigned char openapi_text[];
extern const size_t openapi_length;
extern const struct console_file openapi_json;
extern const struct console_file reference_page;
extern const char reference_policy[]; // the page's Content-Security-Policy
