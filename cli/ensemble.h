// SPDX-License-Identifier: Apache-2.0
// A session with servers that speak ZooKeeper's protocol. Requests are written one behind the other; replies come in their
// order, so many can be under way. Whatever goes wrong is said in a sentence, once; then nothing more is sent or read.
#pragma once

#include "base/host_port.h"
#include "base/jute.h"
#include "cli/copy.h"

// "zookeeper://HOST[:PORT][,HOST[:PORT]]...[/PATH]". Digest credentials, NAME:PASSWORD, a line for each, are taken
// from $CURLEW_ZOOKEEPER_AUTH, where other users of the machine do not see them.
bool ensemble_is_url(const char *text);
// The part behind the hosts; "" if there is none.
const char *ensemble_path(const char *url);

// Takes the subtree of the URL, not at one moment: stop the writers for that. Ephemeral znodes are
// left out, and /zookeeper is not there. A znode that may not be read is an error.
enum status ensemble_load(const char *url, struct copy *copy);

enum { ENSEMBLE_FRAME_MAX = 0xfffff }; // bytes of a request that servers take by default

struct ensemble {
    char name[HOST_PORT_MAX]; // of the server
    int socket;               // -1: not connected
    int32_t xid;
    struct buffer out; // what is not sent yet
    size_t start;      // of the request that is being written
    struct buffer in;  // the last reply
};

enum ensemble_error {
    ENSEMBLE_OK = 0,
    ENSEMBLE_NO_NODE = -101,
    ENSEMBLE_NO_AUTH = -102,
    ENSEMBLE_BAD_VERSION = -103,
    ENSEMBLE_NODE_EXISTS = -110,
    ENSEMBLE_NOT_EMPTY = -111,
    ENSEMBLE_INVALID_ACL = -114,
};

// Ended with ensemble_close, also when it has failed.
enum status ensemble_open(struct ensemble *ensemble, const char *url);
void ensemble_close(struct ensemble *ensemble);
// Begins a request; what it says follows in `out`.
void ensemble_begin(struct ensemble *ensemble, int32_t type);
void ensemble_end(struct ensemble *ensemble);
// Sends what was written, and waits for the next reply. *body: borrowed until the next one.
enum status ensemble_reply(struct ensemble *ensemble, int32_t *error, struct reader *body);
