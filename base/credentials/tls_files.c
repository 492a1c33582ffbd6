// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "base/credentials/tls_files.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/pkcs12.h>
#include <gnutls/x509.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/credentials/secret_text.h"
#include "base/utf8.h"

enum {
    KEY_ID_MAX = 64,
    CHAIN_MAX = 16, // certificates of a client; the limit of GnuTLS
};

static gnutls_datum_t bytes_of(const struct small_file *file)
{
    return (gnutls_datum_t){.data = (unsigned char *)file->bytes, .size = (unsigned)file->length};
}

static bool has(const struct small_file *file, const char *text)
{
    return memmem(file->bytes, file->length, text, strlen(text)) != NULL;
}

// ---- Parsing -----------------------------------------------------------------------------------

struct chain chain_read(const struct small_file *file, gnutls_x509_crt_fmt_t format)
{
    const gnutls_datum_t bytes = bytes_of(file);
    struct chain chain = {0};

    if (gnutls_x509_crt_list_import2(&chain.certificates, &chain.count, &bytes, format, 0) < 0)
        return (struct chain){0};
    return chain;
}

void chain_deinit(struct chain *chain)
{
    for (unsigned i = 0; i < chain->count; i++)
        gnutls_x509_crt_deinit(chain->certificates[i]);
    gnutls_free(chain->certificates);
}

static bool has_certificate(const struct small_file *file, gnutls_x509_crt_fmt_t format)
{
    struct chain chain = chain_read(file, format);
    bool found = chain.count > 0;

    chain_deinit(&chain);
    return found;
}

bool tls_files_has_chain(const struct small_file *file)
{
    return has_certificate(file, GNUTLS_X509_FMT_PEM);
}

struct key_id {
    unsigned char bytes[KEY_ID_MAX];
    size_t length; // 0: the file has no key that can be read
};

static struct key_id read_key(const struct small_file *file, gnutls_x509_crt_fmt_t format)
{
    const gnutls_datum_t bytes = bytes_of(file);
    struct key_id id = {.length = KEY_ID_MAX};
    gnutls_x509_privkey_t key;

    ASSERT(gnutls_x509_privkey_init(&key) == 0);
    if (gnutls_x509_privkey_import2(key, &bytes, format, NULL, 0) < 0 ||
        gnutls_x509_privkey_get_key_id(key, 0, id.bytes, &id.length) < 0)
        id.length = 0;
    gnutls_x509_privkey_deinit(key);
    return id;
}

static struct key_id key_of(gnutls_x509_crt_t certificate)
{
    struct key_id id = {.length = KEY_ID_MAX};

    if (gnutls_x509_crt_get_key_id(certificate, 0, id.bytes, &id.length) < 0)
        id.length = 0;
    return id;
}

static bool is_same_key(struct key_id one, struct key_id other)
{
    return one.length > 0 && one.length == other.length &&
           memcmp(one.bytes, other.bytes, one.length) == 0;
}

unsigned chain_find_own(const struct chain *chain, const struct small_file *key)
{
    const struct key_id wanted = read_key(key, GNUTLS_X509_FMT_PEM);

    for (unsigned i = 0; i < chain->count; i++) {
        if (is_same_key(key_of(chain->certificates[i]), wanted))
            return i;
    }
    return chain->count;
}

static bool is_pkcs12(const struct small_file *file)
{
    const gnutls_datum_t bytes = bytes_of(file);
    gnutls_pkcs12_t store;

    ASSERT(gnutls_pkcs12_init(&store) == 0);
    bool is = gnutls_pkcs12_import(store, &bytes, GNUTLS_X509_FMT_DER, 0) == 0;
    gnutls_pkcs12_deinit(store);
    return is;
}

// ---- What a file is instead --------------------------------------------------------------------

static const struct {
    const char *sign, *problem;
} signs[] = {
    {"-----\\n", "it has \\n in place of its line ends; restore them with `printf %b`"},
    {"LS0tLS1CRUdJTi", "it is PEM that was encoded once more; decode it with `base64 -d`"},
    {"CERTIFICATE REQUEST-----",
     "it is a request for a certificate (CSR); use the certificate that the authority returns"},
    {"BEGIN PKCS7-----", "it is PKCS#7; convert it with `openssl pkcs7 -print_certs -in FILE`"},
    {"BEGIN OPENSSH ", "it is an SSH key; use the files that were made for TLS"},
    {"PuTTY-User-Key", "it is an SSH key; use the files that were made for TLS"},
    {"ssh-rsa ", "it is an SSH key; use the files that were made for TLS"},
    {"ssh-ed25519 ", "it is an SSH key; use the files that were made for TLS"},
    {"ecdsa-sha2-", "it is an SSH key; use the files that were made for TLS"},
    {"PUBLIC KEY-----", "it is a public key; TLS needs the certificate and its private key"},
};

// Returns what the file is, if it has a form that is of no use in any role. Otherwise NULL.
static const char *foreign_form(const struct small_file *file)
{
    if (strspn(file->bytes, " \t\r\n") == file->length)
        return "it is empty; check the step that writes it";
    if (utf8_is_wide(file->bytes, file->length))
        return "it " UTF8_WIDE;
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        if (has(file, signs[i].sign))
            return signs[i].problem;
    }
    if (has(file, "-----BEGIN"))
        return NULL;
    if (file->length >= 4 && memcmp(file->bytes, "\xfe\xed\xfe\xed", 4) == 0)
        return "it is a Java key store; convert it to PKCS#12 with `keytool -importkeystore`, and "
               "that to PEM with `openssl pkcs12 -nodes -in FILE`";
    if (is_pkcs12(file))
        return "it is a PKCS#12 store; convert it to PEM with `openssl pkcs12 -nodes -in FILE`";
    if (has_certificate(file, GNUTLS_X509_FMT_DER))
        return "it is a certificate in DER; convert it with `openssl x509 -inform der -in FILE`";
    if (read_key(file, GNUTLS_X509_FMT_DER).length > 0)
        return "it is a key in DER; convert it with `openssl pkey -inform der -in FILE`";
    return "it is not PEM; use a file with a line that begins with -----BEGIN";
}

#define DAMAGED "its PEM block is damaged, cut off or of another kind; copy the file again"

static const char *certificate_problem(const struct small_file *file)
{
    if (has_certificate(file, GNUTLS_X509_FMT_PEM))
        return NULL;
    if (has(file, "PRIVATE KEY-----") && !has(file, "CERTIFICATE-----") && !has(file, "OPENSSH"))
        return "it is a private key; name the file that has BEGIN CERTIFICATE";
    const char *form = foreign_form(file);
    return form != NULL ? form : DAMAGED;
}

static const char *key_problem(const struct small_file *file)
{
    if (has(file, "BEGIN ENCRYPTED ") || has(file, "Proc-Type: 4,ENCRYPTED"))
        return "it has a passphrase; save a copy without one with `openssl pkey -in FILE`, and let "
               "only this user read it";
    if (read_key(file, GNUTLS_X509_FMT_PEM).length > 0)
        return NULL;
    if (has(file, "CERTIFICATE-----") && !has(file, "PRIVATE KEY-----"))
        return "it is a certificate without a key; name the file that has PRIVATE KEY";
    const char *form = foreign_form(file);
    return form != NULL ? form : DAMAGED;
}

const char *tls_files_problem_of_both(const struct small_file *file)
{
    const char *problem = key_problem(file);

    return problem != NULL ? problem : certificate_problem(file);
}

// ---- Checks ------------------------------------------------------------------------------------

static enum error check(const struct small_file *file, const char *role,
                        const char *(*problem_of)(const struct small_file *file),
                        struct failure *failure)
{
    if (file->problem != NULL)
        return failure_set(failure, ERROR_IO,
                           "the %s %s cannot be read: %s (this process runs as user %u)", role,
                           secret_text_shown(file->path), file->problem, (unsigned)geteuid());
    const char *problem = problem_of(file);
    if (problem == NULL)
        return ERROR_OK;
    return failure_set(failure, ERROR_IO, "the %s %s cannot be used: %s", role, file->path,
                       problem);
}

static enum error check_match(const struct small_file *certificate, const struct small_file *key,
                              struct failure *failure)
{
    struct chain chain = chain_read(certificate, GNUTLS_X509_FMT_PEM);
    unsigned own = chain_find_own(&chain, key), count = chain.count;

    chain_deinit(&chain);
    if (own == 0)
        return ERROR_OK;
    return failure_set(failure, ERROR_IO, "the certificate %s with the key %s cannot be used: %s",
                       certificate->path, key->path,
                       own < count ? "the key's certificate is not the first; move it to the top"
                                   : "they do not match; use the key that the certificate was "
                                     "made for");
}

enum error tls_files_check_pair(const struct small_file *certificate, const struct small_file *key,
                                struct failure *failure)
{
    if (certificate->problem == NULL && key->problem == NULL &&
        !has(certificate, "CERTIFICATE-----") && has(certificate, "PRIVATE KEY-----") &&
        has(key, "CERTIFICATE-----") && !has(key, "PRIVATE KEY-----"))
        return failure_set(failure, ERROR_IO,
                           "the certificate %s and the key %s are swapped; exchange the two names",
                           certificate->path, key->path);
    enum error error = check(certificate, "certificate", certificate_problem, failure);
    if (error == ERROR_OK)
        error = check(key, "key", key_problem, failure);
    return error == ERROR_OK ? check_match(certificate, key, failure) : error;
}

enum error tls_files_check_authority(const struct small_file *authority, struct failure *failure)
{
    return check(authority, "authority's certificates in", certificate_problem, failure);
}

// Returns 1 if a certificate in `authority` chains to one in `other`, 0 if none does, or a negative
// GnuTLS error. Validity periods are ignored, because the key of an expired certificate still
// works.
static int find_descent(gnutls_x509_trust_list_t list, const struct small_file *authority,
                        const struct small_file *other)
{
    gnutls_x509_crt_t *crts = NULL;
    const gnutls_datum_t text = bytes_of(authority), apart = bytes_of(other);
    unsigned count = 0, status = 0;

    int found = gnutls_x509_trust_list_add_trust_mem(list, &apart, NULL, GNUTLS_X509_FMT_PEM, 0, 0);
    if (found >= 0)
        found = gnutls_x509_crt_list_import2(&crts, &count, &text, GNUTLS_X509_FMT_PEM, 0);
    for (unsigned i = 0; i < count; i++) {
        if (found >= 0 &&
            gnutls_x509_trust_list_verify_crt(list, &crts[i], 1, GNUTLS_VERIFY_DISABLE_TIME_CHECKS,
                                              &status, NULL) == 0)
            found = status == 0 ? 1 : found;
        gnutls_x509_crt_deinit(crts[i]);
    }
    gnutls_free(crts);
    return found;
}

enum error tls_files_check_apart(const struct small_file *authority, const struct small_file *apart,
                                 struct failure *failure)
{
    gnutls_x509_trust_list_t list;

    if (apart->problem != NULL)
        return tls_files_check_authority(apart, failure);
    ASSERT(gnutls_x509_trust_list_init(&list, 0) == 0);
    int found = find_descent(list, authority, apart);
    gnutls_x509_trust_list_deinit(list, 1);
    if (found == 0)
        return ERROR_OK;
    if (found < 0)
        return failure_set(failure, ERROR_IO, "%s and %s cannot be compared: %s", authority->path,
                           apart->path, gnutls_strerror(found));
    return failure_set(failure, ERROR_IO,
                       "the authority in %s chains to the one in %s, so a client with its "
                       "certificate could pass for a node: create a separate authority for clients",
                       authority->path, apart->path);
}

bool tls_files_share_key(const struct small_file *one, const struct small_file *other)
{
    struct chain ones = chain_read(one, GNUTLS_X509_FMT_PEM);
    struct chain others = chain_read(other, GNUTLS_X509_FMT_PEM);
    bool shared = false;

    for (unsigned i = 0; i < ones.count; i++) {
        for (unsigned k = 0; k < others.count; k++)
            shared |= is_same_key(key_of(ones.certificates[i]), key_of(others.certificates[k]));
    }
    chain_deinit(&ones);
    chain_deinit(&others);
    return shared;
}

static void append_subject(struct buffer *text, gnutls_x509_crt_t certificate)
{
    gnutls_datum_t subject;

    if (gnutls_x509_crt_get_dn3(certificate, &subject, 0) < 0)
        return;
    for (const uint8_t *at = subject.data; at < subject.data + subject.size; at++)
        buffer_u8(text, *at < ' ' || *at == 0x7f ? '?' : *at);
    gnutls_free(subject.data);
}

// GnuTLS uses the valid one of two authorities with the same name and key. The twin of a client's
// own certificate does not help, because the client may still present the old one.
static bool is_renewed(const struct chain *all, gnutls_x509_crt_t old)
{
    for (unsigned i = 0; i < all->count; i++) {
        gnutls_x509_crt_t twin = all->certificates[i];
        if (gnutls_x509_crt_check_issuer(old, twin) &&
            gnutls_x509_crt_get_expiration_time(twin) >= time(NULL) &&
            gnutls_x509_crt_get_ca_status(twin, NULL) > 0 && is_same_key(key_of(old), key_of(twin)))
            return true;
    }
    return false;
}

void tls_files_list_expired(const struct small_file *file, struct buffer *lines)
{
    struct chain found = chain_read(file, GNUTLS_X509_FMT_PEM);
    char date[32];

    for (unsigned i = 0; i < found.count; i++) {
        time_t end = gnutls_x509_crt_get_expiration_time(found.certificates[i]);
        if (end < 0 || end >= time(NULL) || is_renewed(&found, found.certificates[i]))
            continue;
        strftime(date, sizeof date, "%F", gmtime_r(&end, &(struct tm){0}));
        buffer_printf(lines, "  certificate %u of %u expired on %s: ", i + 1, found.count, date);
        append_subject(lines, found.certificates[i]);
        buffer_u8(lines, '\n');
    }
    chain_deinit(&found);
}

static void append(struct buffer *text, gnutls_x509_crt_t certificate)
{
    gnutls_datum_t pem;

    if (gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &pem) < 0)
        return;
    buffer_append(text, pem.data, pem.size);
    gnutls_free(pem.data);
}

// GnuTLS sorts the certificates that follow the first.
void tls_files_reorder(const struct small_file *certificate, const struct small_file *key,
                       struct buffer *chain)
{
    struct chain found = chain_read(certificate, GNUTLS_X509_FMT_PEM);
    unsigned own = found.count > 1 ? chain_find_own(&found, key) : 0;

    for (unsigned i = 0; own > 0 && own < found.count && i < found.count; i++)
        append(chain, found.certificates[(own + found.count - i) % found.count]);
    chain_deinit(&found);
}

uint64_t tls_files_fingerprint(const struct small_file *file)
{
    uint64_t hash[4];

    ASSERT(gnutls_hash_fast(GNUTLS_DIG_SHA256, file->bytes, file->length, hash) == 0);
    return hash[0];
}

// ---- Authorities without basicConstraints ------------------------------------------------------

static bool is_old_authority(gnutls_x509_crt_t certificate)
{
    unsigned usage = 0;

    return gnutls_x509_crt_get_version(certificate) == 1 ||
           (gnutls_x509_crt_get_key_usage(certificate, &usage, NULL) >= 0 &&
            (usage & GNUTLS_KEY_KEY_CERT_SIGN) != 0);
}

gnutls_x509_trust_list_t tls_files_old_authorities(const struct small_file *authority, bool strict)
{
    struct chain found = chain_read(authority, GNUTLS_X509_FMT_PEM);
    gnutls_x509_trust_list_t list;

    ASSERT(gnutls_x509_trust_list_init(&list, 0) == 0);
    for (unsigned i = 0; i < found.count; i++) {
        bool may_sign = is_old_authority(found.certificates[i]) || (found.count == 1 && !strict);
        if (!may_sign || gnutls_x509_trust_list_add_cas(list, &found.certificates[i], 1, 0) != 1)
            gnutls_x509_crt_deinit(found.certificates[i]);
    }
    gnutls_free(found.certificates);
    return list;
}

void tls_files_verify_again(gnutls_x509_trust_list_t list, gnutls_session_t session,
                            gnutls_typed_vdata_st purpose, unsigned flags, unsigned *faults)
{
    unsigned count = 0, status = 0;
    const gnutls_datum_t *sent = gnutls_certificate_get_peers(session, &count);
    gnutls_x509_crt_t chain[CHAIN_MAX] = {0};
    bool parsed = count > 0 && count <= CHAIN_MAX;

    for (unsigned i = 0; parsed && i < count; i++) {
        ASSERT(gnutls_x509_crt_init(&chain[i]) == 0);
        parsed = gnutls_x509_crt_import(chain[i], &sent[i], GNUTLS_X509_FMT_DER) == 0;
    }
    if (parsed &&
        gnutls_x509_trust_list_verify_crt2(list, chain, count, &purpose, 1, flags, &status, NULL) ==
            0 &&
        (status & GNUTLS_CERT_SIGNER_NOT_FOUND) == 0)
        *faults = status;
    for (unsigned i = 0; i < CHAIN_MAX; i++)
        gnutls_x509_crt_deinit(chain[i]);
}
