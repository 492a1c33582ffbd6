// SPDX-License-Identifier: Apache-2.0
// A token is looked up by its hash, which an attacker cannot control, and an unknown token gets the
// same reply as a wrong user name. So neither the timing nor the message reveals how close a guess
// was.
#include "api/access/auth.h"

#include <gnutls/gnutls.h>
#include <string.h>
#include <strings.h>

#include "edge/access/root_token.h"
#include "edge/access/token.h"
#include "storage/command/acl.h"
#include "storage/command/format.h"
#include "storage/view/access.h"

enum { CREDENTIAL_BYTES_MAX = USER_NAME_MAX + 1 + TOKEN_TEXT_MAX };

// The parsed Authorization header.
struct shown {
    const char *name; // the user name of Basic; NULL matches any user
    size_t name_length;
    const char *token;
    size_t token_length;
    char decoded[CREDENTIAL_BYTES_MAX];
};

void auth_deinit(struct auth *auth)
{
    if (auth->shown.data != NULL)
        explicit_bzero(auth->shown.data, auth->shown.capacity);
    buffer_deinit(&auth->shown);
    principal_deinit(&auth->principal);
}

bool auth_has_jwt(const struct auth *auth)
{
    return auth->jwt.expires_ms != 0;
}

// Returns whether the credential must be checked again, although the state has not changed. Only
// this node can do that: the execution of a write knows neither root tokens nor JWTs.
static bool is_outdated(const struct auth *auth, const struct access_mode *access_mode)
{
    if (auth_has_jwt(auth))
        return !jwt_holds(access_mode->issuers, &auth->jwt);
    return auth->principal.requester.kind == REQUESTER_ROOT &&
           auth->root_generation != root_token_generation(access_mode->root);
}

bool auth_belongs_to(const struct auth *auth, const char *authorization)
{
    size_t length = authorization != NULL ? strlen(authorization) : 0;

    return auth->made && auth->silent == (authorization == NULL) && length == auth->shown.length &&
           (length == 0 || gnutls_memcmp(authorization, auth->shown.data, length) == 0);
}

bool auth_matches(const struct auth *auth, const struct access_mode *access_mode,
                  const char *authorization)
{
    return !is_outdated(auth, access_mode) && auth_belongs_to(auth, authorization);
}

// ---- Parsing Authorization ----------------------------------------------------------------------

static const char *after_scheme(const char *authorization, const char *scheme)
{
    size_t length = strlen(scheme);

    if (strncasecmp(authorization, scheme, length) != 0 || authorization[length] != ' ')
        return NULL;
    return authorization + length + strspn(authorization + length, " ");
}

static bool parse_basic(const char *text, struct shown *shown)
{
    gnutls_datum_t source = {.data = (unsigned char *)(uintptr_t)text,
                             .size = (unsigned)strlen(text)};
    gnutls_datum_t bytes = {0};

    if (source.size == 0 || gnutls_base64_decode2(&source, &bytes) != 0)
        return false;
    bool fits = bytes.size <= sizeof shown->decoded;
    if (fits)
        memcpy(shown->decoded, bytes.data, bytes.size);
    const char *colon = fits ? memchr(shown->decoded, ':', bytes.size) : NULL;
    explicit_bzero(bytes.data, bytes.size);
    gnutls_free(bytes.data);
    if (colon == NULL)
        return false;
    shown->name = shown->decoded;
    shown->name_length = (size_t)(colon - shown->decoded);
    shown->token = colon + 1;
    shown->token_length = bytes.size - shown->name_length - 1;
    return true;
}

static bool parse(const char *authorization, struct shown *shown)
{
    const char *bearer = after_scheme(authorization, "Bearer");
    const char *basic = after_scheme(authorization, "Basic");

    shown->name = NULL;
    if (basic != NULL)
        return parse_basic(basic, shown);
    if (bearer == NULL)
        return false;
    shown->token = bearer;
    shown->token_length = strlen(bearer);
    return true;
}

void auth_token(const struct auth *auth, struct buffer *into)
{
    struct shown shown;

    if (auth->shown.length > 0 && parse((const char *)auth->shown.data, &shown))
        buffer_append(into, shown.token, shown.token_length);
    explicit_bzero(shown.decoded, sizeof shown.decoded);
}

// ---- Identifying the user -----------------------------------------------------------------------

static void set_builtin_user(struct auth *auth, enum requester_kind kind, const char *name)
{
    struct principal *principal = &auth->principal;

    principal->requester.kind = (uint8_t)kind;
    principal->requester.user = principal->requester.token = 0;
    principal->dependent = false;
    principal->requests_per_s = 0;
    memset(principal->name, 0, sizeof principal->name);
    memcpy(principal->name, name, strlen(name));
    principal->label[0] = '\0';
    buffer_clear(&principal->grants);
    buffer_clear(&principal->subject);
}

static bool is_named(const struct shown *shown, const char *name)
{
    return shown->name == NULL || (strlen(name) == shown->name_length &&
                                   memcmp(name, shown->name, shown->name_length) == 0);
}

static enum error refuse(const struct shown *shown, struct problem *problem)
{
    uint16_t node = root_token_node(shown->token, shown->token_length);

    if (node != 0)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "this root token was made by node %u; it is valid only on that node, "
                           "and only until that node restarts",
                           node);
    return problem_set(
        problem, ERROR_UNAUTHENTICATED,
        "there is no such token, or it has expired or been revoked, or it belongs to another user");
}

static enum error look_up(struct auth *auth, const struct requester *requester, struct view *view)
{
    struct principal *principal = &auth->principal;
    struct requester asked = *requester;

    memcpy(asked.address, principal->requester.address, sizeof asked.address);
    asked.address_length = principal->requester.address_length;
    auth->as_of = view_position(view)->access_zxid;
    return view_principal(view, &asked, principal);
}

static enum error find_token(struct auth *auth, const struct shown *shown, struct view *view,
                             struct problem *problem)
{
    uint8_t hash[TOKEN_HASH_BYTES];
    struct token token;

    token_hash(shown->token, shown->token_length, hash);
    enum error error = view_token(view, hash, &token);
    if (error == ERROR_OK) {
        struct requester requester = {
            .kind = REQUESTER_USER, .user = token.user, .token = token.id};
        error = look_up(auth, &requester, view);
    }
    if (error == ERROR_OK && !is_named(shown, auth->principal.name))
        error = ERROR_UNAUTHENTICATED;
    if (error == ERROR_NOT_FOUND || error == ERROR_UNAUTHENTICATED)
        return refuse(shown, problem);
    problem->error = error;
    return error;
}

static enum error find_user_of_jwt(struct auth *auth, const struct jwt_login *login,
                                   struct view *view, struct problem *problem)
{
    struct user user;

    enum error error = view_user(view, login->user, strlen(login->user), &user);
    if (error == ERROR_NOT_FOUND)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "this JWT is for the user %s, which does not exist", login->user);
    if (error == ERROR_OK)
        error = look_up(auth, &(struct requester){.kind = REQUESTER_USER, .user = user.id}, view);
    memcpy(auth->principal.label, login->label, sizeof login->label);
    auth->jwt = login->term;
    return problem->error = error;
}

static enum error find_jwt(struct auth *auth, const struct access_mode *access_mode,
                           const struct shown *shown, struct view *view, struct problem *problem)
{
    struct jwt_login login;

    *problem = (struct problem){0};
    if (access_mode->issuers == NULL)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "there is no such token. It looks like a JWT, but this node accepts "
                           "none without --jwt-issuers");
    enum error error =
        jwt_check(access_mode->issuers, shown->token, shown->token_length, &login, problem);
    return error == ERROR_OK ? find_user_of_jwt(auth, &login, view, problem) : error;
}

static enum error find_holder(struct auth *auth, const struct access_mode *access_mode,
                              const char *authorization, struct view *view, struct problem *problem)
{
    struct shown shown;

    if (!parse(authorization, &shown))
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "Authorization must be \"Bearer TOKEN\", or \"Basic\" with a user name "
                           "and token, as curl -u NAME:TOKEN sends it. A JWT needs \"Bearer\"");
    bool root = root_token_is(access_mode->root, shown.token, shown.token_length);
    enum error error = ERROR_OK;
    if (root && is_named(&shown, USER_ROOT))
        set_builtin_user(auth, REQUESTER_ROOT, USER_ROOT);
    else if (root)
        error = refuse(&shown, problem);
    else if (view == NULL)
        error = problem->error = ERROR_STARTING;
    else
        error = find_token(auth, &shown, view, problem);
    if (error == ERROR_UNAUTHENTICATED && shown.name == NULL &&
        jwt_has_form(shown.token, shown.token_length))
        error = find_jwt(auth, access_mode, &shown, view, problem);
    explicit_bzero(shown.decoded, sizeof shown.decoded);
    return error;
}

// Finds the user whose subject equals the whole subject of the certificate. Returns NOT_FOUND if
// there is none.
static enum error find_by_certificate(struct auth *auth, struct view *view)
{
    struct user user;

    if (view == NULL)
        return ERROR_STARTING;
    auth->as_of = view_position(view)->access_zxid;
    enum error error = view_user_of_subject(view, auth->subject, strlen(auth->subject), &user);
    if (error != ERROR_OK)
        return error;
    return look_up(auth, &(struct requester){.kind = REQUESTER_USER, .user = user.id}, view);
}

// Identifies a client without a credential. If the node is open to it, the client is admitted.
// Otherwise it is the user `anonymous`, if that exists.
static enum error find_anonymous(struct auth *auth, struct view *view, struct problem *problem)
{
    struct user user;

    set_builtin_user(auth, auth->closed ? REQUESTER_USER : REQUESTER_OPEN,
                     auth->closed ? USER_ANONYMOUS : "");
    auth->found = !auth->closed;
    if (!auth->closed)
        return ERROR_OK;
    if (view == NULL)
        return problem->error = ERROR_STARTING;
    auth->as_of = view_position(view)->access_zxid;
    enum error error = view_user(view, USER_ANONYMOUS, strlen(USER_ANONYMOUS), &user);
    if (error == ERROR_NOT_FOUND)
        return ERROR_OK;
    auth->found = error == ERROR_OK;
    if (error == ERROR_OK)
        error = look_up(auth, &(struct requester){.kind = REQUESTER_USER, .user = user.id}, view);
    return problem->error = error;
}

static void cache_credential(struct auth *auth, const char *authorization)
{
    buffer_clear(&auth->shown);
    if (authorization != NULL)
        buffer_text(&auth->shown, authorization);
    buffer_u8(&auth->shown, '\0');
    auth->shown.length--;
}

static enum error find_without_token(struct auth *auth, struct view *view, struct problem *problem)
{
    enum error error = auth->subject != NULL ? find_by_certificate(auth, view) : ERROR_NOT_FOUND;

    auth->anonymous = error == ERROR_NOT_FOUND;
    auth->found = error == ERROR_OK;
    return auth->anonymous ? find_anonymous(auth, view, problem) : (problem->error = error);
}

enum error auth_find(struct auth *auth, const struct access_mode *access_mode,
                     const char *authorization, const struct client_address *client,
                     struct view *view, struct problem *problem)
{
    enum error error;

    auth->made = auth->anonymous = false;
    auth->jwt = (struct jwt_term){0};
    auth->silent = authorization == NULL;
    auth->subject = client->subject;
    auth->closed = authorization == NULL && access_mode_is_closed(access_mode, client);
    auth->found = true;
    auth->root_generation = root_token_generation(access_mode->root);
    cache_credential(auth, authorization);
    if (authorization == NULL)
        error = find_without_token(auth, view, problem);
    else
        error = find_holder(auth, access_mode, authorization, view, problem);
    auth->made = error == ERROR_OK;
    auth->changes++;
    return error;
}

// ---- Revalidating the user ----------------------------------------------------------------------

// A command carries a credential only together with proven names, which replace those of the user
// in access lists. So these must be the same two names.
struct requester auth_requester(const struct auth *auth)
{
    struct requester requester = auth->principal.requester;

    if (!auth->silent || auth->anonymous ||
        !acl_is_id(SCHEME_X509, auth->subject, strlen(auth->subject)))
        return requester;
    requester.sasl = auth->principal.name;
    requester.sasl_length = strlen(requester.sasl);
    requester.subject = auth->subject;
    requester.subject_length = strlen(requester.subject);
    requester.credential = requester_credential(requester.subject, requester.subject_length);
    return requester;
}

static enum error ended(struct auth *auth, struct problem *problem)
{
    auth->made = false;
    return problem_set(problem, ERROR_UNAUTHENTICATED, "the token has expired or been revoked");
}

static enum error renew_root(struct auth *auth, const struct access_mode *access_mode,
                             struct problem *problem)
{
    uint64_t generation = root_token_generation(access_mode->root);
    struct shown shown;

    bool root = parse((const char *)auth->shown.data, &shown) &&
                root_token_is(access_mode->root, shown.token, shown.token_length);
    explicit_bzero(shown.decoded, sizeof shown.decoded);
    auth->root_generation = generation;
    return root ? ERROR_OK : ended(auth, problem);
}

// A change of users or tokens needs no new check of the signature.
static enum error renew_jwt(struct auth *auth, const struct access_mode *access_mode,
                            struct view *view, struct problem *problem)
{
    struct jwt_login login = {.term = auth->jwt};

    memcpy(login.user, auth->principal.name, sizeof login.user);
    memcpy(login.label, auth->principal.label, sizeof login.label);
    enum error error =
        is_outdated(auth, access_mode)
            ? find_holder(auth, access_mode, (const char *)auth->shown.data, view, problem)
            : find_user_of_jwt(auth, &login, view, problem);
    auth->made = error == ERROR_OK;
    return error;
}

static enum error renew_user(struct auth *auth, const struct requester *requester,
                             struct view *view, struct problem *problem)
{
    enum error error =
        auth->silent ? find_without_token(auth, view, problem) : look_up(auth, requester, view);

    return error == ERROR_UNAUTHENTICATED ? ended(auth, problem) : (problem->error = error);
}

bool auth_is_current(const struct auth *auth, const struct access_mode *access_mode,
                     uint64_t access_zxid)
{
    uint8_t kind = auth->principal.requester.kind;

    if (kind == REQUESTER_ROOT)
        return auth->made && !is_outdated(auth, access_mode);
    if (kind == REQUESTER_USER || auth->subject != NULL)
        return auth->made && auth->as_of == access_zxid && !is_outdated(auth, access_mode);
    return true;
}

enum error auth_renew(struct auth *auth, const struct access_mode *access_mode, struct view *view,
                      struct problem *problem)
{
    struct principal *principal = &auth->principal;
    const struct requester requester = principal->requester;
    struct buffer grants = principal->grants;
    bool found = auth->found;

    if (auth_is_current(auth, access_mode, view_position(view)->access_zxid))
        return ERROR_OK;
    if (!auth->made)
        return ended(auth, problem); // an earlier check has already failed
    if (requester.kind == REQUESTER_ROOT)
        return renew_root(auth, access_mode, problem);
    principal->grants = (struct buffer){0};
    enum error error = auth_has_jwt(auth) ? renew_jwt(auth, access_mode, view, problem)
                                          : renew_user(auth, &requester, view, problem);
    if (found != auth->found || requester.user != principal->requester.user ||
        !buffer_equal(&grants, &principal->grants))
        auth->changes++;
    buffer_deinit(&grants);
    return error;
}
