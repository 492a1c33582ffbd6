// SPDX-License-Identifier: Apache-2.0
// GnuTLS writes the text.
#include "base/credentials/subject.h"

#include <gnutls/x509.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/assert.h"
#include "base/memory.h"

// Returns whether a part of a subject has an ASCII or UTF-8 string type. GnuTLS 3.7 writes other
// types as "\\#" and hexadecimal digits, which can also be the text of another value. Two subjects
// would then be one user.
static bool is_text(const gnutls_x509_ava_st *part)
{
    enum { UTF8_STRING = 12, PRINTABLE_STRING = 19, IA5_STRING = 22 };

    return part->value_tag == UTF8_STRING || part->value_tag == PRINTABLE_STRING ||
           part->value_tag == IA5_STRING;
}

static bool is_all_text(gnutls_x509_crt_t certificate)
{
    gnutls_x509_ava_st part;
    gnutls_x509_dn_t name;
    int code = gnutls_x509_crt_get_subject(certificate, &name);

    for (int i = 0, j = 0; code == 0; j++) {
        code = gnutls_x509_dn_get_rdn_ava(name, i, j, &part);
        if (code == GNUTLS_E_ASN1_ELEMENT_NOT_FOUND && j > 0) {
            i++;
            j = -1;
            code = 0;
        } else if (code == 0 && !is_text(&part)) {
            return false;
        }
    }
    return code == GNUTLS_E_ASN1_ELEMENT_NOT_FOUND;
}

char *subject_of(const void *certificate, size_t length)
{
    const gnutls_datum_t bytes = {(unsigned char *)(uintptr_t)certificate, (unsigned)length};
    gnutls_x509_crt_t parsed;
    gnutls_datum_t name = {0};
    char *subject = NULL;

    ASSERT(gnutls_x509_crt_init(&parsed) == 0);
    if (gnutls_x509_crt_import(parsed, &bytes, GNUTLS_X509_FMT_DER) == 0 && is_all_text(parsed) &&
        gnutls_x509_crt_get_dn3(parsed, &name, 0) == 0)
        subject = memory_string((const char *)name.data);
    gnutls_free(name.data);
    gnutls_x509_crt_deinit(parsed);
    return subject;
}
