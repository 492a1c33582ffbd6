// SPDX-License-Identifier: Apache-2.0
// Deletes the files of a node from its locked data directory.
#pragma once

#include "base/failure.h"
#include "storage/durable/disk.h"

// Returns false only if it is certain that there is no file of a journal or checkpoint.
bool erase_finds_data(struct disk *disk);
// Durably removes the journal and the checkpoints. Errors: IO.
enum error erase_data(struct disk *disk);
// Removes the identity too. After a crash the node is either intact, or erase_resume removes the
// rest. Errors: IO, DISK_FULL, with a message.
enum error erase_node(struct disk *disk, struct failure *failure);
// Completes an interrupted erase_node, if there was one. Errors: IO, with a message.
enum error erase_resume(struct disk *disk, struct failure *failure);
