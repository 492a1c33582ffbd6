// SPDX-License-Identifier: Apache-2.0
// Idempotency keys: outcomes are stored so that a repeated request gets the same result as the
// first. Private to storage/.
#pragma once

#include "storage/state/due.h"
#include "storage/state/state_internal.h"

// A row of the idempotency table.
struct kept_outcome {
    const uint8_t *key;
    size_t key_length;
    struct hash128 identity;
    uint64_t deadline_us; // the log time at which it expires
    struct bytes result;  // encoded
};

// Returns whether a row of TABLE_DUE is a valid deadline of a key.
bool keys_due_plausible(struct bytes key, struct bytes value);
// Errors: CORRUPT.
enum error kept_outcome_decode(struct bytes value, struct kept_outcome *outcome);
// Finds the outcome of a key. Errors: MISSING, even if it has only expired or another key has the
// same hash; CORRUPT.
enum error keys_find(struct transaction *transaction, const void *key, size_t key_length,
                     uint64_t now_us, struct kept_outcome *outcome);
// Returns a copy of a stored result, marked as replayed.
struct blob *keys_replay(struct bytes result);

// Drops at most `limit` expired outcomes.
enum error keys_reap(struct state *state, uint64_t now_us, unsigned limit);
// Checks the key of a command. Returns MISSING if the command must be executed, or ERROR_OK with
// the stored result (one reference). Errors: KEY_REUSED, KEYS_FULL; any other is fatal for this
// replica.
enum error keys_admit(struct state *state, const struct command *command, uint64_t now_us,
                      struct blob **result);
// Stores a result. Requires that keys_admit has returned MISSING.
enum error keys_keep(struct state *state, const struct command *command, uint64_t now_us,
                     const struct blob *result);
