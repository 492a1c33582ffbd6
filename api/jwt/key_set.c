// SPDX-License-Identifier: Apache-2.0
// GnuTLS does all the cryptography. A key has one algorithm, so a JWT cannot choose another.
#include "api/jwt/key_set.h"

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <json.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "api/wire/base64url.h"
#include "base/memory.h"

enum {
    RSA_BITS_MIN = 2048,
    RSA_BITS_MAX = 8192,
    RSA_EXPONENT_BYTES_MAX = 4, // bounds the time of a check
    P256_BYTES = 32,            // of a coordinate, and of each half of a signature
};

struct key {
    char *id; // empty: none
    enum jwt_algorithm algorithm;
    struct buffer numbers[2]; // n and e, or x and y
    gnutls_pubkey_t public;
};

struct key_set {
    atomic_uint references;
    size_t count;
    struct key keys[KEYS_MAX];
};

static gnutls_datum_t datum_of(const void *bytes, size_t length)
{
    return (gnutls_datum_t){.data = (unsigned char *)(uintptr_t)bytes, .size = (unsigned)length};
}

// ---- Reading keys -------------------------------------------------------------------------------

// Keycloak also publishes a key for encryption, and SPIRE those of its X.509 authorities.
static enum jwt_algorithm algorithm_of(struct json_object *jwk)
{
    const char *type = json_plain_member(jwk, "kty"), *use = json_plain_member(jwk, "use");
    const char *named = json_plain_member(jwk, "alg");
    enum jwt_algorithm algorithm = JWT_UNKNOWN;

    if (strcmp(type, "RSA") == 0)
        algorithm = JWT_RS256;
    else if (strcmp(type, "EC") == 0 && strcmp(json_plain_member(jwk, "crv"), "P-256") == 0)
        algorithm = JWT_ES256;
    bool signs = use[0] == '\0' || strcmp(use, "sig") == 0 || strcmp(use, "jwt-svid") == 0;
    return signs && (named[0] == '\0' || jwt_algorithm_of(named) == algorithm) ? algorithm
                                                                               : JWT_UNKNOWN;
}

// Some issuers pad these numbers, although they should not.
static bool read_number(struct json_object *jwk, const char *name, struct buffer *into)
{
    const char *text = json_plain_member(jwk, name);

    return base64url_decode(text, strcspn(text, "="), into) && into->length > 0;
}

static bool import(struct json_object *jwk, struct key *key)
{
    bool is_rsa = key->algorithm == JWT_RS256;
    unsigned bits = 0;

    if (!read_number(jwk, is_rsa ? "n" : "x", &key->numbers[0]) ||
        !read_number(jwk, is_rsa ? "e" : "y", &key->numbers[1]))
        return false;
    gnutls_datum_t first = datum_of(key->numbers[0].data, key->numbers[0].length);
    gnutls_datum_t second = datum_of(key->numbers[1].data, key->numbers[1].length);
    if (gnutls_pubkey_init(&key->public) != 0)
        memory_exhausted();
    if (!is_rsa)
        return first.size <= P256_BYTES && second.size <= P256_BYTES &&
               gnutls_pubkey_import_ecc_raw(key->public, GNUTLS_ECC_CURVE_SECP256R1, &first,
                                            &second) == 0;
    return second.size <= RSA_EXPONENT_BYTES_MAX &&
           gnutls_pubkey_import_rsa_raw(key->public, &first, &second) == 0 &&
           gnutls_pubkey_get_pk_algorithm(key->public, &bits) == GNUTLS_PK_RSA &&
           bits >= RSA_BITS_MIN && bits <= RSA_BITS_MAX;
}

static void key_deinit(struct key *key)
{
    free(key->id);
    buffer_deinit(&key->numbers[0]);
    buffer_deinit(&key->numbers[1]);
    if (key->public != NULL)
        gnutls_pubkey_deinit(key->public);
}

// Returns false if the key counts, but the set is full.
static bool add_key(struct key_set *set, struct json_object *jwk)
{
    struct key key = {.id = memory_string(json_plain_member(jwk, "kid")),
                      .algorithm = algorithm_of(jwk)};
    bool counts = key.algorithm != JWT_UNKNOWN && import(jwk, &key);

    if (counts && set->count < KEYS_MAX) {
        set->keys[set->count++] = key;
        return true;
    }
    key_deinit(&key);
    return !counts;
}

struct key_set *key_set_parse(struct json_object *document, struct problem *problem)
{
    struct json_object *keys = json_member(document, "keys");

    if (!json_object_is_type(keys, json_type_array)) {
        problem_set(problem, ERROR_BAD_JSON, "it is no key set (JWKS); %s",
                    json_member(document, "jwks_uri") != NULL
                        ? "put its \"jwks_uri\" into \"keys\""
                        : "that has the form {\"keys\": [KEY]}");
        return NULL;
    }
    struct key_set *set = memory_zalloc(sizeof *set);
    atomic_init(&set->references, 1);
    for (size_t i = 0; i < json_length(keys); i++) {
        if (!add_key(set, json_array_at(keys, i))) {
            problem_set(problem, ERROR_BAD_JSON, "it has more than %d keys", KEYS_MAX);
            key_set_release(set);
            return NULL;
        }
    }
    return set;
}

struct key_set *key_set_retain(struct key_set *set)
{
    if (set != NULL)
        atomic_fetch_add(&set->references, 1);
    return set;
}

void key_set_release(struct key_set *set)
{
    if (set == NULL || atomic_fetch_sub(&set->references, 1) > 1)
        return;
    for (size_t i = 0; i < set->count; i++)
        key_deinit(&set->keys[i]);
    free(set);
}

// ---- Using keys ---------------------------------------------------------------------------------

size_t key_set_count(const struct key_set *set)
{
    return set != NULL ? set->count : 0;
}

static bool has_key(const struct key_set *set, const struct key *wanted)
{
    for (size_t i = 0; i < key_set_count(set); i++) {
        const struct key *key = &set->keys[i];
        if (strcmp(key->id, wanted->id) == 0 &&
            buffer_equal(&key->numbers[0], &wanted->numbers[0]) &&
            buffer_equal(&key->numbers[1], &wanted->numbers[1]))
            return true;
    }
    return false;
}

bool key_set_covers(const struct key_set *set, const struct key_set *other)
{
    for (size_t i = 0; i < key_set_count(other); i++) {
        if (!has_key(set, &other->keys[i]))
            return false;
    }
    return true;
}

static bool verifies(const struct key *key, const struct signed_jwt *jwt)
{
    gnutls_datum_t data = datum_of(jwt->text, jwt->signed_length), der = {0};
    gnutls_datum_t signature = datum_of(jwt->signature.data, jwt->signature.length);

    if (key->algorithm == JWT_RS256)
        return signature.size > 0 && gnutls_pubkey_verify_data2(key->public, GNUTLS_SIGN_RSA_SHA256,
                                                                0, &data, &signature) >= 0;
    if (signature.size != 2 * P256_BYTES)
        return false;
    gnutls_datum_t r = datum_of(signature.data, P256_BYTES);
    gnutls_datum_t s = datum_of(signature.data + P256_BYTES, P256_BYTES);
    bool good =
        gnutls_encode_rs_value(&der, &r, &s) == 0 &&
        gnutls_pubkey_verify_data2(key->public, GNUTLS_SIGN_ECDSA_SHA256, 0, &data, &der) >= 0;
    gnutls_free(der.data);
    return good;
}

enum key_verdict key_set_verify(const struct key_set *set, const struct signed_jwt *jwt)
{
    bool is_named = jwt->key_id[0] != '\0';
    enum key_verdict verdict = KEY_UNKNOWN;

    if (!is_named && key_set_count(set) > 1)
        return KEY_AMBIGUOUS;
    for (size_t i = 0; i < key_set_count(set); i++) {
        const struct key *key = &set->keys[i];
        if (is_named && strcmp(key->id, jwt->key_id) != 0)
            continue;
        if (key->algorithm == jwt->algorithm)
            return verifies(key, jwt) ? KEY_VERIFIES : KEY_REFUSES;
        verdict = KEY_UNFIT; // keys of different kinds may share a name
    }
    return verdict;
}
