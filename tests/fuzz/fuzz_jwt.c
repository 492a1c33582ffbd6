// SPDX-License-Identifier: Apache-2.0
// Fuzz target: the three inputs of a login with a JWT. They are the first lines of the input: the
// file of --jwt-issuers, a key set, and a JWT. The rest is more claims as plain JSON, because a
// fuzzer gets little through base64. The claims are used even if the signature is wrong.
#include <string.h>

#include "api/jwt/issuer_file.h"
#include "api/jwt/rules.h"
#include "base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint64_t now_ms = UINT64_C(1800000000000), life_max_ms = UINT64_C(31) * 86400 * 1000;

static struct json_string_value next_line(struct json_string_value *rest)
{
    const char *end = memchr(rest->text, '\n', rest->length);
    struct json_string_value line = {rest->text, rest->length};

    if (end != NULL)
        line.length = (size_t)(end - rest->text);
    rest->text += line.length + (end != NULL);
    rest->length -= line.length + (end != NULL);
    return line;
}

static struct json_document *parse(struct json_string_value text)
{
    struct json_document *document;

    json_parse(text.text, text.length, &jwt_json_limits, &document, &(struct problem){0});
    return document;
}

static void use_claims(const struct issuer_file *file, struct json_object *claims)
{
    const struct signed_jwt jwt = {.claims = claims};
    struct problem problem = {0};
    char user[USER_NAME_MAX + 1];
    uint64_t expires_ms;

    if (signed_jwt_check_times(&jwt, now_ms, &expires_ms, &problem) == ERROR_OK)
        ASSERT(expires_ms >= now_ms && expires_ms <= now_ms + life_max_ms);
    const struct issuer *issuer = issuer_file_find(file, claims, &problem);
    if (issuer == NULL || rules_find_user(issuer->rules, claims, "", user, &problem) != ERROR_OK) {
        ASSERT(problem.error == ERROR_UNAUTHENTICATED && problem.detail[0] != '\0');
        return;
    }
    ASSERT(strcmp(json_plain_member(claims, "iss"), issuer->place.issuer) == 0);
    ASSERT(user_name_valid(user, strlen(user)));
    ASSERT(strcmp(user, USER_ROOT) != 0 && strcmp(user, USER_ANONYMOUS) != 0);
}

static void use_jwt(const struct issuer_file *file, const struct key_set *keys,
                    struct json_string_value text)
{
    struct signed_jwt jwt;

    if (signed_jwt_parse(text.text, text.length, &jwt, &(struct problem){0}) == ERROR_OK) {
        if (key_set_verify(keys, &jwt) == KEY_VERIFIES) {
            jwt.signed_length--;
            ASSERT(key_set_verify(keys, &jwt) == KEY_REFUSES);
        }
        use_claims(file, jwt.claims);
    }
    signed_jwt_deinit(&jwt);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_string_value rest = {(const char *)data, size}, first = next_line(&rest);
    struct problem problem = {0};
    struct issuer_file file;

    if (issuer_file_parse(first.text, first.length, &file, &problem) != ERROR_OK)
        ASSERT(file.count == 0 && problem.detail[0] != '\0');
    struct json_document *jwks = parse(next_line(&rest));
    struct key_set *keys = jwks != NULL ? key_set_parse(json_root(jwks), &problem) : NULL;
    json_free(jwks);
    ASSERT(key_set_count(keys) <= KEYS_MAX && key_set_covers(keys, keys));
    use_jwt(&file, keys, next_line(&rest));
    struct json_document *claims = parse(rest);
    if (claims != NULL)
        use_claims(&file, json_root(claims));
    json_free(claims);
    key_set_release(keys);
    issuer_file_deinit(&file);
    return 0;
}
