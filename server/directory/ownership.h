// SPDX-License-Identifier: Apache-2.0
// Root runs restore and adopt, but a service's user may own the data directory. systemd corrects
// the owners of the files only if that of the directory is wrong.
#pragma once

#include <time.h>

// If this process is root, gives root's files below `directory` to the owner of that directory, if
// they have changed since `began`. Failures are ignored: the node names a file that it cannot open.
void ownership_follow_directory(const char *directory, time_t began);
