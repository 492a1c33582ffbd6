// SPDX-License-Identifier: Apache-2.0
// Shrinks a failing run: removes or zeroes parts of its choices as long as it still fails with the
// same exit status.
#pragma once

#include "tests/sim/world.h"

// Runs the seed and, if it fails, shrinks its choices for at most `seconds`. Prints the result and
// writes the choices to `file`, one per line. Returns the run's exit status.
int shrink_seed(const struct world_options *options, unsigned seconds, const char *file);
// Reads a file that shrink_seed wrote. Returns the choices, which the caller frees. Exits if the
// file cannot be opened.
uint32_t *shrink_read(const char *file, size_t *count);
