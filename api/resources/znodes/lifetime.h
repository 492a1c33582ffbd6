// SPDX-License-Identifier: Apache-2.0
// The lifetime that a client requests for a new znode: persistent, ephemeral (ends with its
// session), container (ends after its last child), or with a TTL.
#pragma once

#include "api/wire/problem.h"
#include "storage/command/command.h"

struct lifetime {
    bool ephemeral;
    bool container;
    bool has_ttl;
    int64_t ttl_ms;
    uint64_t retention_ms; // for a container
};

// Sets the kind and TTL of a create operation. Returns the error `refusal` if the options are
// invalid or conflict. `where` is the subject of the error text ("the query", "ops[3]").
enum error lifetime_apply(const struct lifetime *lifetime, enum error refusal, const char *where,
                          struct op *op, struct problem *problem);
