// SPDX-License-Identifier: Apache-2.0
// Takes a cluster key from the operator, and stores it for the node.
#pragma once

#include "base/failure.h"
#include "base/files/small_file.h"

#define KEY_STORE_VARIABLE "CURLEW_CLUSTER_KEY"
#define KEY_STORE_FILE     "/etc/curlew/cluster.key"
#define KEY_STORE_GROUP    "curlew-keys"

// Reads the file, or standard input if `path` is empty. Refuses a key that no node could use today.
// Errors: IO, with a message. Ownership: small_file_deinit, even after an error.
enum error key_store_read(const char *path, struct small_file *key, struct failure *failure);
// Returns whether the key has a root token. Accepts a zeroed struct.
bool key_store_has_token(const struct small_file *key);
// Stores the key for the group, and gives the service that group from its next start. The caller
// reloads systemd. Errors: IO, with a message.
enum error key_store_write_for_service(const struct small_file *key, struct failure *failure);
// Stores the key for the owner of the directory. Errors: IO, with a message.
enum error key_store_write_for(const char *data_dir, const struct small_file *key,
                               struct failure *failure);
