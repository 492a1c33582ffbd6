// SPDX-License-Identifier: Apache-2.0
// Every unit test includes this file, because cmocka needs these headers before its own.
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
