// SPDX-License-Identifier: Apache-2.0
// Recognises commands that only ask a daemon or another machine to run a job, such as
// `docker exec`. That job is no descendant of the command, so it can outlive the lock.
#pragma once

#include <stdbool.h>

struct remote {
    char name[48]; // such as "docker compose exec"; empty: the command is not known as remote
    bool is_unit;  // the job is in a unit file, not in the arguments
    bool triggers; // it is a usual way to trigger a job that is not meant to end with it
};

// Looks only at the words of the NULL-terminated command, not into scripts. A job that is itself
// `curlew lock` or `curlew elect` does not count, because it has its own guard.
struct remote remote_find(char *const *command);
