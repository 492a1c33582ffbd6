// SPDX-License-Identifier: Apache-2.0
// Reads the exports of Consul (an array) and etcd (an object with `kvs`). Keys become paths.
#pragma once

#include "cli/copy/copy.h"
#include "cli/text/json_input.h"

enum bad_keys { BAD_KEYS_REFUSE, BAD_KEYS_LEAVE_OUT, BAD_KEYS_RENAME };

struct key_rules {
    const char *prefix; // to remove from each key, in the form of copy_top; NULL: none was given
    enum bad_keys bad;  // what to do with a key that cannot be a znode
};

struct foreign {
    struct copy *copy;
    const struct key_rules *rules;
    // The caller zeroes the rest.
    size_t entries;         // of the current export
    bool valued;            // the current export has values
    bool keyless;           // the input has an export of etcd without keys
    struct buffer unvalued; // indexes of its items, while it has shown no value
    size_t bad, leased;     // numbers of keys
    enum status status;     // STATUS_DONE unless a bad key is refused
};

// Returns whether the value is an entry of such an export, or the rest of etcd's object.
bool foreign_is_part(struct json_object *value, const struct json_place *place);
// Adds such a value to the copy, with copy_gather. Returns NULL, or what is wrong with it.
const char *foreign_take(struct foreign *foreign, struct json_object *value,
                         struct json_place *place);
// Reports the number of bad keys and the remedy, and releases the memory.
enum status foreign_finish(struct foreign *foreign);
