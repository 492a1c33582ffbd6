// SPDX-License-Identifier: Apache-2.0
// The header only chooses among the keys of the operator's issuers. Members that name other keys,
// such as jku, jwk and x5u, are never read.
#include "api/jwt/signed.h"

#include <json.h>
#include <string.h>

#include "api/wire/base64url.h"

const struct json_limits jwt_json_limits = {
    .depth = 32, .containers = 4000, .scalars = 40000, .too_many = "it has too many values"};

enum { NOT_BEFORE_SLACK_S = 60, LIFE_MAX_DAYS = 31, DAY_S = 86400 };

enum jwt_algorithm jwt_algorithm_of(const char *name)
{
    if (strcmp(name, "RS256") == 0)
        return JWT_RS256;
    return strcmp(name, "ES256") == 0 ? JWT_ES256 : JWT_UNKNOWN;
}

static bool parse_object(const char *from, const char *to, struct json_document **document)
{
    struct problem ignored;
    struct buffer bytes = {0};

    bool parsed =
        base64url_decode(from, (size_t)(to - from), &bytes) && bytes.length > 0 &&
        json_parse(bytes.data, bytes.length, &jwt_json_limits, document, &ignored) == ERROR_OK;
    buffer_deinit(&bytes);
    return parsed && json_object_is_type(json_root(*document), json_type_object);
}

enum error signed_jwt_parse(const char *text, size_t length, struct signed_jwt *jwt,
                            struct problem *problem)
{
    const char *first = memchr(text, '.', length), *last = memrchr(text, '.', length);

    *jwt = (struct signed_jwt){.text = text};
    if (first == last || !parse_object(text, first, &jwt->documents[0]) ||
        !parse_object(first + 1, last, &jwt->documents[1]) ||
        !base64url_decode(last + 1, (size_t)(text + length - last - 1), &jwt->signature))
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "there is no such token, and it is not a whole JWT either");
    struct json_object *header = json_root(jwt->documents[0]);
    jwt->algorithm = jwt_algorithm_of(json_plain_member(header, "alg"));
    jwt->key_id = json_plain_member(header, "kid");
    jwt->claims = json_root(jwt->documents[1]);
    jwt->signed_length = (size_t)(last - text);
    if (jwt->algorithm == JWT_UNKNOWN)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "the algorithm of this JWT, \"%.20s\", is neither RS256 nor ES256",
                           json_plain_member(header, "alg"));
    if (json_object_object_get_ex(header, "crit", NULL))
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "the header of this JWT has \"crit\", but no extension is supported");
    return ERROR_OK;
}

void signed_jwt_deinit(struct signed_jwt *jwt)
{
    json_free(jwt->documents[0]);
    json_free(jwt->documents[1]);
    buffer_deinit(&jwt->signature);
}

enum error signed_jwt_check_times(const struct signed_jwt *jwt, uint64_t now_ms,
                                  uint64_t *expires_ms, struct problem *problem)
{
    double now = (double)now_ms / 1000, issued = now, begins = now, ends = 0;

    json_real(jwt->claims, "iat", &issued);
    if (!json_real(jwt->claims, "exp", &ends))
        return problem_set(problem, ERROR_UNAUTHENTICATED, "this JWT has no number in \"exp\"");
    if (ends <= now)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "this JWT expired %.0f s ago, by the node's clock; get a new one",
                           now - (ends > 0 ? ends : 0));
    if (ends - (issued < now ? issued : now) > LIFE_MAX_DAYS * DAY_S)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "this JWT lives for more than %d days, and could not be revoked; "
                           "request a shorter one",
                           LIFE_MAX_DAYS);
    if (json_object_object_get_ex(jwt->claims, "nbf", NULL) &&
        !json_real(jwt->claims, "nbf", &begins))
        return problem_set(problem, ERROR_UNAUTHENTICATED, "this JWT has no number in \"nbf\"");
    if (begins > now + (double)NOT_BEFORE_SLACK_S)
        return problem_set(
            problem, ERROR_UNAUTHENTICATED,
            "this JWT is not valid yet; check the clocks of the issuer and the node");
    *expires_ms = (uint64_t)(ends * 1000);
    return ERROR_OK;
}
