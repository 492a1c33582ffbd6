// SPDX-License-Identifier: Apache-2.0
// One file of ZooKeeper's transaction log, record by record.
//
// The file begins with "ZKLG", the version 2 and 8 more bytes. A record is the Adler-32 of its body
// in 8 bytes, the body's length in 4, the body and the byte 'B'. Zeros fill the rest of the file.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

struct txn {
    uint64_t session;
    uint64_t zxid;
    uint64_t time_ms;
    int32_t type;
    struct reader body; // after these fields
    uint32_t checksum;
    uint64_t offset; // in the file
};

// The first error ends the reading, and is its result.
typedef enum error (*txn_visit)(void *context, const struct txn *txn);

// The server may still write the file. An incomplete last record is left out, because the server
// has not acknowledged it. Errors: IO, CORRUPT with a sentence.
enum error txn_log_read(const char *path, txn_visit visit, void *context, struct failure *failure);
// Writes the sentence for damage, and returns CORRUPT.
enum error txn_log_damaged(const char *path, uint64_t offset, struct failure *failure);
