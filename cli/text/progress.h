// SPDX-License-Identifier: Apache-2.0
// One line on standard error that shows how far a long task is. It appears only at a terminal, and
// only after a second. Any other message on stderr erases it first. For one thread only.
#pragma once

// Replaces the line with a short text, such as "read 12 MB". Cheap enough to call for each item.
// The first call starts the clock.
void progress_show(const char *format, ...) __attribute__((format(printf, 1, 2)));
// Erases the line. Call it at the end, and before a prompt, standard output or another program.
void progress_end(void);
