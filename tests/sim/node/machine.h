// SPDX-License-Identifier: Apache-2.0
// The simulated machine: see machine.c.
#pragma once

// Makes the next call of random_bytes return only `value`, so that other nodes can know an
// incarnation in advance.
void machine_next_bytes(uint8_t value);
