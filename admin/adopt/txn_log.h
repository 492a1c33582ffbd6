// SPDX-License-Identifier: Apache-2.0
// Reads one file of ZooKeeper's transaction log, record by record.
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
    struct reader body; // the rest of the record, after the fields above
    uint32_t checksum;
    uint64_t offset; // in the file
};

// An error stops the reading, and txn_log_read returns it.
typedef enum error (*txn_visit)(void *context, const struct txn *txn);

// Calls `visit` for each record. The server may still be writing the file. An incomplete last
// record is skipped, because the server has not acknowledged it. Errors: IO, CORRUPT, with a
// message.
enum error txn_log_read(const char *path, txn_visit visit, void *context, struct failure *failure);
// Sets the error message for a damaged log, and returns CORRUPT.
enum error txn_log_damaged(const char *path, uint64_t offset, struct failure *failure);
