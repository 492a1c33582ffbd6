// SPDX-License-Identifier: Apache-2.0
// The rows of TABLE_ORIGIN: how far the commands of each node were executed. Private to storage/.
#pragma once

#include "storage/db/tables.h"
#include "storage/state/state.h"

struct progress {
    uint64_t boot;
    uint64_t next; // the sequence number of the next command to execute
};

// A node without a row has zeros. Errors: CORRUPT.
enum error origin_read(struct transaction *transaction, uint16_t node, struct progress *progress);
enum error origin_write(struct transaction *transaction, uint16_t node,
                        const struct progress *progress);
// Makes all commands of `node` with a start number below `boot` ineffective.
enum error origin_begin(struct transaction *transaction, uint16_t node, uint64_t boot);
