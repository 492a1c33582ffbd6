// SPDX-License-Identifier: Apache-2.0
// Failures are ignored, because the start has already failed for a reason that matters more.
#include "server/directory/traces.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "edge/access/root_token.h"
#include "server/directory/marks.h"

// Takes ownership of `path`. A link counts as existing even if its target does not.
static char *if_absent(char *path)
{
    struct stat status;

    if (lstat(path, &status) != 0 && errno == ENOENT)
        return path;
    free(path);
    return NULL;
}

void traces_init(struct traces *traces, const struct options *options)
{
    const char *data = options->data_dir;
    char *live = options_live_dir(options);

    *traces = (struct traces){.inside = {if_absent(memory_format("%s/" ROOT_TOKEN_FILE, live)),
                                         if_absent(memory_format("%s/installed-1", live)),
                                         if_absent(memory_format("%s/installed-2", live)),
                                         if_absent(memory_string(live)),
                                         if_absent(memory_format("%s/journal", data)),
                                         if_absent(memory_format("%s/checkpoint", data)),
                                         if_absent(memory_format("%s/" MARK_TLS, data)),
                                         if_absent(memory_format("%s/" MARK_TOKENS, data)),
                                         if_absent(memory_format("%s/lock", data))},
                              .data_dir = if_absent(memory_string(data))};
    if (options->audit[0] != '\0' && strcmp(options->audit, "-") != 0)
        traces->audit = if_absent(memory_string(options->audit));
    free(live);
}

void traces_remove(const struct traces *traces, bool locked)
{
    struct stat status;

    if (traces->audit != NULL && stat(traces->audit, &status) == 0 && status.st_size == 0)
        unlink(traces->audit);
    for (size_t i = 0; i < TRACES_INSIDE && locked; i++) {
        if (traces->inside[i] != NULL)
            remove(traces->inside[i]);
    }
    if (traces->data_dir != NULL)
        rmdir(traces->data_dir);
}

void traces_deinit(struct traces *traces)
{
    for (size_t i = 0; i < TRACES_INSIDE; i++)
        free(traces->inside[i]);
    free(traces->audit);
    free(traces->data_dir);
}
