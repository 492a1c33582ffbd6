// SPDX-License-Identifier: Apache-2.0
// The API contract, openapi/openapi.yaml, which the build compiles into the program.
#pragma once

#include <stddef.h>

extern const unsigned char openapi_text[];
extern const size_t openapi_length;
