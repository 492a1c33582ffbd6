// SPDX-License-Identifier: Apache-2.0
// What can follow on a command line, for the completion of shells.
#pragma once

#include "cli/notify.h"

#define COMPLETE "__complete"

// `typed`: what stands behind `curlew`, of which the last word is incomplete, perhaps empty. Prints a line for each word that can
// take its place. Says nothing of errors, and is back within a moment.
enum status complete(char **typed);
