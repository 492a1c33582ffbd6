// SPDX-License-Identifier: Apache-2.0
// Reads a copy from a file with one JSON object, the form that `curlew get --object` prints. An
// object is a parent, and its member "" is its own value. A string is its exact text. A number, a
// boolean or a list is its JSON text. The file says nothing about access lists or kinds of znodes.
#pragma once

#include "cli/copy/copy.h"

// Returns whether the name is that of a file or a pipe, and not of a directory.
bool copy_is_object_file(const char *file);
// An object without "" has an empty value if `whole` is set. Otherwise it leaves the value open, as
// it does with all other members that it lacks.
enum status copy_read_object(const char *file, bool whole, struct copy *copy);
