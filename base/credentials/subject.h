// SPDX-License-Identifier: Apache-2.0
// The subject of a certificate as the text that names a user. `certtool -i` prints the same.
#pragma once

#include <stddef.h>

// Returns the subject of a certificate in DER, in RFC 4514 form. Different subjects never give the
// same text. Returns NULL if the bytes are not a certificate, or a part of the subject is neither
// ASCII nor UTF-8. Ownership: the caller frees it.
char *subject_of(const void *certificate, size_t length);
