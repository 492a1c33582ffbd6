// SPDX-License-Identifier: Apache-2.0
// ZooKeeper's four-letter commands. The node answers with text and closes the connection. They need
// no token and no TLS, so those that show paths or clients are refused.
#pragma once

#include "zookeeper/client.h"

enum { ZK_FOUR_LETTER_BYTES = 4 };

// Returns whether the bytes start with a four-letter command, even a refused one, or are a prefix
// of one.
bool zk_four_letter_know(const char *bytes, size_t length);
// Answers the command at the start of the client's input. Returns false if the input is something
// else, or too short.
bool zk_four_letter_take(struct zk_client *client);
