// SPDX-License-Identifier: Apache-2.0
// The subject of a certificate as X500Principal.getName() of Java 17 spells it. That is the id in
// the x509 entries of ZooKeeper's access lists.
//
// Two subjects have the same text only if they have in Java. Java ignores the type of a string and
// reads each as UTF-8, with U+FFFD for invalid bytes. Java 25 differs for a BMPString, and for a
// T61String or similar with bytes above 127.
#pragma once

#include <stddef.h>

// Returns the subject of a certificate in DER, as valid UTF-8. Returns NULL if the bytes are not a
// certificate, or if the subject is malformed, empty, or longer than `most` bytes. Ownership: the
// caller frees it.
char *java_subject_of(const void *certificate, size_t length, size_t most);
