// SPDX-License-Identifier: Apache-2.0
// A token is looked up by its hash, which an attacker cannot control, and an unknown token gets the
// same reply as a wrong user name. So neither the timing nor the message reveals how close a guess
// was.
#include "api/asker.h"

#include <gnutls/gnutls.h>
#include <string.h>
#include <strings.h>

#include "edge/root_token.h"
#include "edge/token.h"

enum { CREDENTIAL_BYTES_MAX = USER_NAME_MAX + 1 + TOKEN_TEXT_MAX };

// The parsed Authorization header.
struct shown {
    const char *name; // the user name of Basic; NULL matches any user
    size_t name_length;
    const char *token;
    size_t token_length;
    char decoded[CREDENTIAL_BYTES_MAX];
};

void asker_deinit(struct asker *asker)
{
    if (asker->shown.data != NULL)
        explicit_bzero(asker->shown.data, asker->shown.capacity);
    buffer_deinit(&asker->shown);
    principal_deinit(&asker->principal);
}

bool asker_matches(const struct asker *asker, const struct entry_policy *entry,
                   const char *authorization)
{
    size_t length = authorization != NULL ? strlen(authorization) : 0;

    // A root token is not checked again when a write is executed, so check here that it is current.
    if (asker->principal.who.kind == WHO_ROOT &&
        asker->root_generation != root_token_generation(entry->root))
        return false;
    return asker->made && asker->silent == (authorization == NULL) &&
           length == asker->shown.length &&
           (length == 0 || gnutls_memcmp(authorization, asker->shown.data, length) == 0);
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

void asker_token(const struct asker *asker, struct buffer *into)
{
    struct shown shown;

    if (asker->shown.length > 0 && parse((const char *)asker->shown.data, &shown))
        buffer_append(into, shown.token, shown.token_length);
    explicit_bzero(shown.decoded, sizeof shown.decoded);
}

// ---- Identifying the user -----------------------------------------------------------------------

static void set_builtin_user(struct asker *asker, enum who_kind kind, const char *name)
{
    struct principal *principal = &asker->principal;

    principal->who.kind = (uint8_t)kind;
    principal->who.user = principal->who.token = 0;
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

static enum error look_up(struct asker *asker, const struct who *who, struct view *view)
{
    struct principal *principal = &asker->principal;
    struct who asked = *who;

    memcpy(asked.address, principal->who.address, sizeof asked.address);
    asked.address_length = principal->who.address_length;
    asker->as_of = view_position(view)->access_zxid;
    return view_principal(view, &asked, principal);
}

static enum error find_token(struct asker *asker, const struct shown *shown, struct view *view,
                             struct problem *problem)
{
    uint8_t hash[TOKEN_HASH_BYTES];
    struct token token;

    token_hash(shown->token, shown->token_length, hash);
    enum error error = view_token(view, hash, &token);
    if (error == ERROR_OK) {
        struct who who = {.kind = WHO_USER, .user = token.user, .token = token.id};
        error = look_up(asker, &who, view);
    }
    if (error == ERROR_OK && !is_named(shown, asker->principal.name))
        error = ERROR_UNAUTHENTICATED;
    if (error == ERROR_NOT_FOUND || error == ERROR_UNAUTHENTICATED)
        return refuse(shown, problem);
    problem->error = error;
    return error;
}

static enum error find_holder(struct asker *asker, const struct entry_policy *entry,
                              const char *authorization, struct view *view, struct problem *problem)
{
    struct shown shown;

    if (!parse(authorization, &shown))
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "Authorization must be \"Bearer TOKEN\", or \"Basic\" with a user name "
                           "and token, as curl -u NAME:TOKEN sends it");
    bool root = root_token_is(entry->root, shown.token, shown.token_length);
    enum error error = ERROR_OK;
    if (root && is_named(&shown, USER_ROOT))
        set_builtin_user(asker, WHO_ROOT, USER_ROOT);
    else if (root)
        error = refuse(&shown, problem);
    else if (view == NULL)
        error = problem->error = ERROR_STARTING;
    else
        error = find_token(asker, &shown, view, problem);
    explicit_bzero(shown.decoded, sizeof shown.decoded);
    return error;
}

// Finds the user whose subject equals the whole subject of the certificate. Returns NOT_FOUND if
// there is none.
static enum error find_by_certificate(struct asker *asker, struct view *view)
{
    struct user user;

    if (view == NULL)
        return ERROR_STARTING;
    asker->as_of = view_position(view)->access_zxid;
    enum error error = view_user_of_subject(view, asker->subject, strlen(asker->subject), &user);
    if (error != ERROR_OK)
        return error;
    return look_up(asker, &(struct who){.kind = WHO_USER, .user = user.id}, view);
}

// Identifies a client without a credential. If the node is open to it, the client is admitted.
// Otherwise it is the user `anonymous`, if that exists.
static enum error find_anonymous(struct asker *asker, struct view *view, struct problem *problem)
{
    struct user user;

    set_builtin_user(asker, asker->closed ? WHO_USER : WHO_OPEN,
                     asker->closed ? USER_ANONYMOUS : "");
    asker->found = !asker->closed;
    if (!asker->closed)
        return ERROR_OK;
    if (view == NULL)
        return problem->error = ERROR_STARTING;
    asker->as_of = view_position(view)->access_zxid;
    enum error error = view_user(view, USER_ANONYMOUS, strlen(USER_ANONYMOUS), &user);
    if (error == ERROR_NOT_FOUND)
        return ERROR_OK;
    asker->found = error == ERROR_OK;
    if (error == ERROR_OK)
        error = look_up(asker, &(struct who){.kind = WHO_USER, .user = user.id}, view);
    return problem->error = error;
}

static void cache_credential(struct asker *asker, const char *authorization)
{
    buffer_clear(&asker->shown);
    if (authorization != NULL)
        buffer_text(&asker->shown, authorization);
    buffer_u8(&asker->shown, '\0');
    asker->shown.length--;
}

static enum error find_without_token(struct asker *asker, struct view *view,
                                     struct problem *problem)
{
    enum error error = asker->subject != NULL ? find_by_certificate(asker, view) : ERROR_NOT_FOUND;

    asker->stranger = error == ERROR_NOT_FOUND;
    asker->found = error == ERROR_OK;
    return asker->stranger ? find_anonymous(asker, view, problem) : (problem->error = error);
}

enum error asker_find(struct asker *asker, const struct entry_policy *entry,
                      const char *authorization, const struct client_address *client,
                      struct view *view, struct problem *problem)
{
    enum error error;

    asker->made = asker->stranger = false;
    asker->silent = authorization == NULL;
    asker->subject = client->subject;
    asker->closed = authorization == NULL && entry_is_closed(entry, client);
    asker->found = true;
    asker->root_generation = root_token_generation(entry->root);
    cache_credential(asker, authorization);
    if (authorization == NULL)
        error = find_without_token(asker, view, problem);
    else
        error = find_holder(asker, entry, authorization, view, problem);
    asker->made = error == ERROR_OK;
    asker->changes++;
    return error;
}

// ---- Revalidating the user ----------------------------------------------------------------------

static enum error ended(struct asker *asker, struct problem *problem)
{
    asker->made = false;
    return problem_set(problem, ERROR_UNAUTHENTICATED, "the token has expired or been revoked");
}

static enum error renew_root(struct asker *asker, const struct entry_policy *entry,
                             struct problem *problem)
{
    uint64_t generation = root_token_generation(entry->root);
    struct shown shown;

    if (asker->root_generation == generation)
        return ERROR_OK;
    bool root = parse((const char *)asker->shown.data, &shown) &&
                root_token_is(entry->root, shown.token, shown.token_length);
    explicit_bzero(shown.decoded, sizeof shown.decoded);
    asker->root_generation = generation;
    return root ? ERROR_OK : ended(asker, problem);
}

static bool same_bytes(const struct buffer *a, const struct buffer *b)
{
    return a->length == b->length && (a->length == 0 || memcmp(a->data, b->data, a->length) == 0);
}

enum error asker_renew(struct asker *asker, const struct entry_policy *entry, struct view *view,
                       struct problem *problem)
{
    struct principal *principal = &asker->principal;
    const struct who who = principal->who;
    struct buffer grants = principal->grants;
    bool found = asker->found;

    bool depends = who.kind == WHO_USER || who.kind == WHO_ROOT || asker->subject != NULL;
    if (!depends)
        return ERROR_OK;
    if (!asker->made)
        return ended(asker, problem); // an earlier check has already failed
    if (who.kind == WHO_ROOT)
        return renew_root(asker, entry, problem);
    if (asker->as_of == view_position(view)->access_zxid)
        return ERROR_OK;
    principal->grants = (struct buffer){0};
    enum error error =
        asker->silent ? find_without_token(asker, view, problem) : look_up(asker, &who, view);
    if (found != asker->found || who.user != principal->who.user ||
        !same_bytes(&grants, &principal->grants))
        asker->changes++;
    buffer_deinit(&grants);
    if (error == ERROR_UNAUTHENTICATED)
        return ended(asker, problem);
    return problem->error = error;
}
