// SPDX-License-Identifier: Apache-2.0
// Makes curlewd stand for the next release, in the place of storage/state/format.c and history.c. Its newest format is frozen, so
// clusters switch by themselves. If OTHER_RULE is set, its history is shorter: a rule that has changed without a new format.
#include <stdlib.h>

#include "storage/state/format.h"
#include "storage/state/history.h"

uint32_t format_frozen(void)
{
    return FORMAT_NEWEST;
}

static uint64_t history_zxids_max(void)
{
    return getenv("OTHER_RULE") != NULL ? 3 : HISTORY_ZXIDS_MAX;
}

#define HISTORY_ZXIDS_MAX history_zxids_max()
#include "storage/state/history.c" // NOLINT(bugprone-suspicious-include)
