// SPDX-License-Identifier: Apache-2.0
// Timestamps for logs.
#pragma once

enum { TIMESTAMP_MAX = 32 };

// Writes the current time in UTC, with milliseconds.
void timestamp_write(char into[TIMESTAMP_MAX]);
