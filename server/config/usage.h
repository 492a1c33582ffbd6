// SPDX-License-Identifier: Apache-2.0
// The part of `curlewd --help` that comes before the table of options.
#pragma once

#include <stdio.h>

void usage_print(FILE *to);
