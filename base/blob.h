// SPDX-License-Identifier: Apache-2.0
// Immutable, reference-counted bytes: a slot's value, an encoded command, a result. Threads share a
// blob without copying it. The count is atomic, and the bytes are written before it is shared.
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct blob {
    atomic_uint references; // freed when this reaches zero
    size_t length;          // bytes in data
    uint8_t data[];
};

// Both return a blob with one reference, which the caller owns. After blob_new, fill in the bytes
// before sharing the blob. blob_copy accepts NULL if `length` is 0.
struct blob *blob_new(size_t length);
struct blob *blob_copy(const void *data, size_t length);
// Adds a reference and returns the same blob.
struct blob *blob_ref(struct blob *blob);
// Drops a reference; NULL is allowed. Thread: any.
void blob_unref(struct blob *blob);
