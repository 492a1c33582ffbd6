// SPDX-License-Identifier: Apache-2.0
// An export shows nothing below a denied znode, but its children may exist and be readable. These
// functions read those whose paths are known, and add them to a copy of `top`.
#pragma once

#include "cli/copy/copy.h"

// Adds the znodes that `other` names.
enum status copy_load_named(struct call *call, const char *top, const struct copy *other,
                            struct copy *copy);
// Adds the znodes that have files in the directory, as from an earlier export. One that may not be
// read becomes a denied item that is `implied`, so that its file stays. Warns of each such file,
// because its value may be old.
enum status copy_refresh_hidden(struct call *call, const char *top, const char *directory,
                                struct copy *copy);
