// SPDX-License-Identifier: Apache-2.0
// Fuzz target: client credentials. Each input line is one request on the same connection, and its
// first letter selects how the rest is presented (`enum way`). The client may be authenticated only
// as the owner of the token. Nothing may carry over from the previous request. An invalid
// credential must never count as a missing one, because the client's certificate would then
// authenticate it.
#include <gnutls/gnutls.h>
#include <string.h>
#include <sys/stat.h>

#include "api/access/cookie.h"
#include "edge/access/token.h"
#include "tests/unit/storage/fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum way {
    AS_IT_IS = 'a', // the whole Authorization header
    AS_BEARER = 'b',
    AS_BASIC = 'u',
    AS_COOKIE = 'c',
    AS_COOKIE_OF_A_CHANGE = 'o', // a PUT with an Origin header
    AS_COOKIE_WITHOUT_ORIGIN = 'p',
    AS_COOKIE_FROM_ELSEWHERE = 'x',
}; // any other letter: no credential

enum { LINE_MAX_BYTES = 4096 };

static const char certified[] = "board"; // the user that `subject` identifies
static const char subject[] = "CN=board,O=Shop";
static const struct client_address guest = {.encrypted = true, .subject = subject};

static const struct holder {
    const char *name;
    const char *token;
} holders[] = {{"root", "the-root-token-of-all-nodes-0123456789"},
               {"web", "clw_00112233445566778899aabbccddeeff"}};

// ---- One-time setup ----------------------------------------------------------------------------

struct stage {
    struct fixture *fixture;
    struct view *view;
    struct service service;
    struct access_mode access_mode;
    char directory[SCRATCH_PATH_MAX];
    char given[SCRATCH_PATH_MAX + 16];
    char own[SCRATCH_PATH_MAX + 16];
    char cookie[64]; // the cookie's name, followed by "="
};

static struct stage stage;

static void clear_stage(void)
{
    void *fixture = stage.fixture;

    view_close(stage.view);
    fixture_teardown(&fixture);
    root_token_close(stage.access_mode.root);
    unlink(stage.given);
    unlink(stage.own);
    rmdir(stage.directory);
}

static void make_user(const char *name, const char *token, const char *certificate)
{
    uint8_t hash[TOKEN_HASH_BYTES];
    struct op op = {.type = OP_USER_PUT,
                    .access = {.user = name, .user_length = strlen(name), .subject = certificate}};

    if (token != NULL) {
        token_hash(token, strlen(token), hash);
        op.access.hash = hash;
    }
    if (certificate != NULL)
        op.access.subject_length = strlen(certificate);
    ASSERT(run(stage.fixture, op) == ERROR_OK);
}

static void make_root_token(void)
{
    struct failure failure;

    scratch_make(stage.directory);
    snprintf(stage.given, sizeof stage.given, "%s/given", stage.directory);
    snprintf(stage.own, sizeof stage.own, "%s/" ROOT_TOKEN_FILE, stage.directory);
    FILE *file = fopen(stage.given, "w");
    ASSERT(file != NULL && chmod(stage.given, 0600) == 0);
    ASSERT(fputs(holders[0].token, file) >= 0 && fclose(file) == 0);
    ASSERT(root_token_open(1, stage.directory, stage.given, NULL, &stage.access_mode.root,
                           &failure) == ERROR_OK);
}

// Takes the cookie's name from a Set-Cookie header that the service writes.
static void learn_name_of_cookie(const struct client_address *client)
{
    struct request request = {.service = &stage.service, .client = client};

    cookie_write(&request, "", 0);
    size_t length = strcspn((const char *)request.reply.set_cookie.data, "=") + 1;
    ASSERT(length < sizeof stage.cookie);
    memcpy(stage.cookie, request.reply.set_cookie.data, length);
    buffer_deinit(&request.reply.set_cookie);
}

static void set_stage(const struct client_address *client)
{
    void *fixture;

    if (stage.view != NULL)
        return;
    ASSERT(fixture_setup(&fixture) == 0);
    stage.fixture = fixture;
    stage.fixture->requester.kind = REQUESTER_ROOT;
    make_user(holders[1].name, holders[1].token, NULL);
    make_user(certified, NULL, subject);
    ASSERT(view_open(stage.fixture->state, &stage.view) == ERROR_OK);
    make_root_token();
    stage.access_mode.closed = true;
    stage.service.access_mode = &stage.access_mode;
    service_open(&stage.service, NULL, 0x1234);
    learn_name_of_cookie(client);
    atexit(clear_stage);
}

// ---- The expected user (NULL: authentication must fail) ----------------------------------------

static const char *holder_of(const char *name, size_t name_length, const char *token, size_t length)
{
    for (size_t i = 0; i < sizeof holders / sizeof *holders; i++) {
        const struct holder *holder = &holders[i];
        bool named = name == NULL || (strlen(holder->name) == name_length &&
                                      memcmp(holder->name, name, name_length) == 0);
        if (named && strlen(holder->token) == length && memcmp(holder->token, token, length) == 0)
            return holder->name;
    }
    return NULL;
}

static const char *bearer_of(const char *token)
{
    token += strspn(token, " ");
    return holder_of(NULL, 0, token, strlen(token));
}

static const char *named_by(const char *text, size_t length)
{
    const char *colon = memchr(text, ':', length);

    return colon == NULL ? NULL
                         : holder_of(text, (size_t)(colon - text), colon + 1,
                                     length - (size_t)(colon - text) - 1);
}

// Copies the value of the first cookie with the service's name. Returns false if it is missing or
// empty.
static bool find_cookie(const char *text, char value[LINE_MAX_BYTES])
{
    size_t name = strlen(stage.cookie), length;

    for (;; text += length + 1) {
        text += strspn(text, " ");
        length = strcspn(text, ";");
        if (length >= name && memcmp(text, stage.cookie, name) == 0) {
            memcpy(value, text + name, length - name);
            value[length - name] = '\0';
            return length > name;
        }
        if (text[length] == '\0')
            return false;
    }
}

// ---- Requests ----------------------------------------------------------------------------------

// Authenticates a request as access.c does, and checks the result.
static void ask(struct auth *auth, const char *authorization, const char *expected, bool silent)
{
    struct problem problem = {0};
    enum error error;

    if (auth_matches(auth, &stage.access_mode, authorization))
        error = auth_renew(auth, &stage.access_mode, stage.view, &problem);
    else
        error = auth_find(auth, &stage.access_mode, authorization, &guest, stage.view, &problem);
    if (expected == NULL) {
        ASSERT(error == ERROR_UNAUTHENTICATED && problem.detail[0] != '\0');
        ASSERT(!auth_matches(auth, &stage.access_mode, authorization));
        return;
    }
    ASSERT(error == ERROR_OK && auth->found && !auth->anonymous && auth->silent == silent);
    ASSERT(strcmp(auth->principal.name, expected) == 0);
    ASSERT(auth_matches(auth, &stage.access_mode, authorization));
}

static void ask_with(struct auth *auth, const char *scheme, const char *text, const char *expected)
{
    struct buffer header = {0};

    buffer_printf(&header, "%s %s", scheme, text);
    buffer_u8(&header, '\0');
    ask(auth, (const char *)header.data, expected, false);
    buffer_deinit(&header);
}

static void ask_by_name(struct auth *auth, const char *text, size_t length)
{
    const gnutls_datum_t source = {(unsigned char *)(uintptr_t)text, (unsigned)length};
    gnutls_datum_t encoded = {0};

    if (length == 0)
        return;
    ASSERT(gnutls_base64_encode2(&source, &encoded) == 0);
    ask_with(auth, "Basic", (const char *)encoded.data, named_by(text, length));
    gnutls_free(encoded.data);
}

// Uses `text` as the whole header. If it is accepted, the user must own the token that was parsed
// from it.
static void ask_as_it_is(struct auth *auth, const char *text)
{
    struct problem problem = {0};
    struct buffer token = {0};

    if (auth_find(auth, &stage.access_mode, text, &guest, stage.view, &problem) == ERROR_OK) {
        auth_token(auth, &token);
        const char *holder = holder_of(NULL, 0, (const char *)token.data, token.length);
        ASSERT(holder != NULL && strcmp(auth->principal.name, holder) == 0);
    }
    buffer_deinit(&token);
}

static void ask_by_cookie(struct auth *auth, const struct client_address *client, enum way way,
                          const char *text)
{
    struct request request = {.service = &stage.service, .client = client, .method = METHOD_GET};
    char value[LINE_MAX_BYTES];
    struct problem problem = {0};
    bool shown = find_cookie(text, value) && way != AS_COOKIE_FROM_ELSEWHERE;

    request.headers.value[HEADER_COOKIE] = text;
    if (way == AS_COOKIE_OF_A_CHANGE || way == AS_COOKIE_WITHOUT_ORIGIN)
        request.method = METHOD_PUT;
    if (way == AS_COOKIE_OF_A_CHANGE)
        request.headers.value[HEADER_ORIGIN] = "https://here";
    if (way == AS_COOKIE_FROM_ELSEWHERE)
        request.headers.value[HEADER_FETCH_SITE] = "cross-site";
    enum error error = cookie_read(&request, &problem);
    ASSERT(error == (shown && way == AS_COOKIE_WITHOUT_ORIGIN ? ERROR_CROSS_ORIGIN : ERROR_OK));
    ASSERT(error != ERROR_OK || shown == (request.cookie.length > 0));
    if (error == ERROR_OK)
        ask(auth, shown ? (const char *)request.cookie.data : NULL,
            shown ? bearer_of(value) : certified, !shown);
    buffer_deinit(&request.cookie);
}

static void ask_in_a_way(struct auth *auth, const struct client_address *client, char way,
                         const char *text, size_t length)
{
    switch (way) {
    case AS_IT_IS:
        ask_as_it_is(auth, text);
        break;
    case AS_BEARER:
        ask_with(auth, "Bearer", text, bearer_of(text));
        break;
    case AS_BASIC:
        ask_by_name(auth, text, length);
        break;
    case AS_COOKIE:
    case AS_COOKIE_OF_A_CHANGE:
    case AS_COOKIE_WITHOUT_ORIGIN:
    case AS_COOKIE_FROM_ELSEWHERE:
        ask_by_cookie(auth, client, (enum way)way, text);
        break;
    default:
        ask(auth, NULL, certified, true);
        break;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = data + size;
    struct auth auth = {0};
    char line[LINE_MAX_BYTES];

    set_stage(&guest);
    while (data < end) {
        const uint8_t *newline = memchr(data, '\n', (size_t)(end - data));
        size_t length = (size_t)((newline != NULL ? newline : end) - data);
        if (length > 0 && length < sizeof line) {
            memcpy(line, data, length);
            line[length] = '\0';
            ask_in_a_way(&auth, &guest, line[0], line + 1, length - 1);
        }
        data += length + (newline != NULL);
    }
    auth_deinit(&auth);
    return 0;
}
