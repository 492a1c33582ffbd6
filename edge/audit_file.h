// SPDX-License-Identifier: Apache-2.0
// The file of the audit log: lines on their way to it, and what happens when it is moved or full.
#pragma once

#include "base/failure.h"
#include "base/line_queue.h"

// Opens FILE to append, or takes standard output for "-", and starts the queue of its lines. Both
// stay until the process ends. The file reports how many lines were lost. Errors: IO.
enum error audit_file_open(const char *path, struct line_queue **lines, struct failure *failure);
