// SPDX-License-Identifier: Apache-2.0
// This function has a file of its own, so that tests can link a later release in its place.
#include "storage/state/format.h"

uint32_t format_frozen(void)
{
    return FORMAT_18;
}
