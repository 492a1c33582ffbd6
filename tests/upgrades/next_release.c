// SPDX-License-Identifier: Apache-2.0
// Replaces storage/state/format.c and history.c, so that curlewd acts like the next release. Its
// newest format is frozen, so clusters switch automatically. If OTHER_RULE is set, its history is
// shorter, which simulates a rule that changed without a new format.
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
