// SPDX-License-Identifier: Apache-2.0
// An exclusive lock on a directory or file, which keeps a second process from using it.
#pragma once

#include "base/errors.h"

// Locks the file for as long as it stays open. Retries for 250 ms, so that an exiting process can
// release it. Errors: LOCKED, IO (see errno).
enum error directory_lock_try(int descriptor);
