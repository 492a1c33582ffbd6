// SPDX-License-Identifier: Apache-2.0
// Writes the audit log to its file, and handles log rotation and a full disk.
#pragma once

#include "base/failure.h"
#include "base/line_queue.h"

// Opens `path` for appending, or uses standard output for "-", and starts the queue for its lines.
// Both last until the process ends. Lost lines are reported in the file itself. Errors: IO.
enum error audit_file_open(const char *path, struct line_queue **lines, struct failure *failure);
