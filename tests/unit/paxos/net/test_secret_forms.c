// SPDX-License-Identifier: Apache-2.0
// Token files and peer secrets, in the forms in which people save them.
#include <gnutls/crypto.h>
#include <string.h>

#include "base/credentials/secret_text.h"
#include "paxos/net/secret.h"
#include "tests/unit/cmocka_test.h"

#define S    "hushQ7mZ2xLp9RtV4bNc8KdW1yFg6JsA"
#define WIDE S "3eUo5iHq0TzX7vMn2BlC9aDr4GkP8wYj" // a full line of base64
#define BOM  "\xef\xbb\xbf"

struct form {
    const char *text;
    size_t length;
    const char *token;   // NULL: refused
    const char *message; // a part of the refusal, or of the doubt
    const char *peer;    // the line that a node presents; NULL: refused
    const char *peer_message;
};
#define FORM(text, ...) {text, sizeof(text) - 1, .token = __VA_ARGS__}

// A node presents the first line that is no comment, and all of that line.
static const struct form forms[] = {
    FORM(S, S, .peer = S),
    FORM("\n\r\n" S " \t\r\n\r\n", S, .peer = S),
    FORM("# a\r" S "\r", S, .peer = S),
    FORM(BOM S "\r\n", S, .peer = BOM S),
    FORM("  " S "\n", S, .peer = "  " S),
    FORM("\t" S "\n", S, .peer = S),
    FORM("\"" S "\"\n", S, .peer = "\"" S "\""),
    FORM("'" S "' # ours\n", S, .peer = "'" S "' # ours"),
    FORM("Bearer " S, S, .peer = "Bearer " S),
    FORM("Authorization: Bearer " S, S, .peer = "Authorization: Bearer " S),
    FORM("export CURLEW_TOKEN=" S, S, .peer = "export CURLEW_TOKEN=" S),
    FORM("SECRET=\"" S "\"", S, .peer = "SECRET=\"" S "\""),
    FORM("token: " S, S, .peer = "token: " S),
    FORM("TOKEN=" S, "TOKEN=" S, "NAME=", .peer = "TOKEN=" S),
    FORM("a=" S, "a=" S, .peer = "a=" S),
    FORM("//" S "token=", "//" S "token=", .peer = "//" S "token="),
    FORM("#" S, "#" S, "other characters", .peer_message = "only comments"),
    FORM("#" WIDE "\n" S, S, .peer = S),
    FORM(S "\xc2\xa0", S "\xc2\xa0", "other characters", .peer = S "\xc2\xa0"),
    FORM("# Ansible managed\n" S "\n", S, .peer = S),
    FORM("#Ansible managed\n" S "\n", S, .peer = S),
    FORM(BOM "; managed by Puppet\r\n" S, S, .peer = S),
    FORM("\n  // do not edit this\n" S, S, .peer = S),
    FORM("################\n" S, S, .peer = S),
    FORM(S "\r\n\r\n# valid since Monday", S, .peer = S),
    FORM("#\n# Ansible managed\n#\n" S "\n", S, .peer = S),
    FORM(BOM " #managed-by-our-ansible\n" S, S, .peer = S),
    FORM("#old\n" S, S, .peer = S),
    FORM("# Ansible managed\n", NULL, "only comments", .peer_message = "only comments"),
    FORM("#\n# Ansible managed\n", NULL, "only comments", .peer_message = "only comments"),
    FORM("{{ curlew_secret }}", NULL, "placeholder", .peer_message = "placeholder"),
    FORM("<your secret goes here>", NULL, "placeholder", .peer_message = "placeholder"),
    FORM("${CURLEW_PEER_SECRET}", NULL, "placeholder", .peer_message = "placeholder"),
    FORM("CURLEW_PEER_SECRET=\n", NULL, "placeholder", .peer_message = "placeholder"),
    FORM("xxxxxxxxxxxxxxxx", "xxxxxxxxxxxxxxxx", .peer_message = "guessed"),
    FORM("-----BEGIN PRIVATE KEY-----\n" S, S, .peer = S),
    FORM("{\"id\":\"0x2\",\"token\":\"" S "\"}", S, .peer = "{\"id\":\"0x2\",\"token\":\"" S "\"}"),
    FORM("{\n  \"label\": \"token\",\n  \"token\": \"" S "\"\n}", S, .peer_message = "shorter"),
    FORM("{\"token\":7}", NULL, "JSON", .peer_message = "shorter"),
    FORM(WIDE "\n" S "\n", WIDE, "wrapped", .peer = WIDE),
    FORM(WIDE "\nhush\n", WIDE, "wrapped", .peer_message = "wrapped"),
    FORM(S "\nuser: web\n", S, "several lines", .peer_message = "shorter"),
    FORM(S "\0", S, .peer_message = "not text"),
    FORM("hush\1\2" S, NULL, "not text", .peer_message = "not text"),
    FORM("\xff\xfeh\0u\0s\0h\0", NULL, "UTF-16", .peer_message = "UTF-16"),
    FORM("\0h\0u\0s\0h", NULL, "UTF-16", .peer_message = "UTF-16"),
    FORM("", NULL, "empty", .peer_message = "empty"),
    FORM(BOM "\r\n", NULL, "empty", .peer_message = "empty"),
};
enum { FORMS = sizeof forms / sizeof forms[0] };

static void assert_says(size_t row, const char *message, const char *part)
{
    if (message == NULL && part == NULL)
        return;
    if (message == NULL || part == NULL || !strstr(message, part) || strstr(message, "hush"))
        fail_msg("form %zu: \"%s\" instead of \"%s\"", row, message ? message : "",
                 part ? part : "");
}

static void each_form_gives_its_token_or_a_reason(void **state)
{
    (void)state;
    for (size_t i = 0; i < FORMS; i++) {
        const struct form *form = &forms[i];
        struct secret_token token;
        const char *problem = secret_text_token(form->text, form->length, &token);
        assert_says(i, form->token == NULL || problem != NULL ? problem : token.doubt,
                    form->message);
        if (form->token != NULL && (problem != NULL || token.value.length != strlen(form->token) ||
                                    memcmp(token.value.text, form->token, token.value.length) != 0))
            fail_msg("form %zu gives another token", i);
    }
}

// Returns whether the node presents and accepts a proof with exactly this key.
static bool uses_key(const struct secret *secret, const char *key)
{
    [[gnu::nonstring]] static const uint8_t nonce[NONCE_BYTES] = "of the other one";
    const struct introduction hello = {.hello = {.protocol = PEER_PROTOCOL, .node = 2, .to = 1}};
    uint8_t presented[PROOF_BYTES], expected[PROOF_BYTES];
    struct buffer statement = {0};

    buffer_u8(&statement, PROVER_DIALLER);
    buffer_append(&statement, nonce, sizeof nonce);
    hello_encode(&statement, &hello);
    gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, strlen(key), statement.data, statement.length,
                     expected);
    buffer_deinit(&statement);
    secret_prove(secret, PROVER_DIALLER, &hello, nonce, presented);
    return memcmp(presented, expected, sizeof expected) == 0 &&
           secret_is_proved(secret, PROVER_DIALLER, &hello, nonce, expected);
}

static void each_form_gives_its_peer_secret_or_a_reason(void **state)
{
    (void)state;
    for (size_t i = 0; i < FORMS; i++) {
        const struct form *form = &forms[i];
        struct secret *secret;
        assert_says(i, secret_parse(form->text, form->length, &secret), form->peer_message);
        if (secret != NULL && !uses_key(secret, form->peer))
            fail_msg("form %zu gives another secret", i);
        secret_free(secret);
    }
}

static void a_byte_order_mark_may_move_to_another_line(void **state)
{
    static const char *const texts[] = {BOM WIDE "\n" S, BOM S "\n" WIDE};
    [[gnu::nonstring]] static const uint8_t nonce[NONCE_BYTES] = "of the other one";
    const struct introduction hello = {.hello = {.protocol = PEER_PROTOCOL, .node = 2, .to = 1}};
    struct secret *secrets[2];
    uint8_t proof[PROOF_BYTES];

    (void)state;
    for (size_t i = 0; i < 2; i++)
        assert_null(secret_parse(texts[i], strlen(texts[i]), &secrets[i]));
    for (size_t i = 0; i < 2; i++) {
        secret_prove(secrets[i], PROVER_DIALLER, &hello, nonce, proof);
        assert_true(secret_is_proved(secrets[1 - i], PROVER_DIALLER, &hello, nonce, proof));
    }
    secret_free(secrets[0]);
    secret_free(secrets[1]);
}

static void a_secret_is_told_from_a_name(void **state)
{
    static const char *const secrets[] = {S,
                                          ("/" S),
                                          ("hvs." S),
                                          "Bearer clw_0123456789abcdef0123456789abcdef",
                                          "00000000111111112222222233333333",
                                          "aaaaaaaaaaaaaaaaaaaaaa==",
                                          "-----BEGIN PRIVATE KEY-----\nabc"};
    static const char *const names[] = {"",
                                        "/",
                                        "clw_web.token",
                                        "/run/secrets/curlew-root-token",
                                        ("/tmp/" S),
                                        ("./" S),
                                        ("~/" S),
                                        "secrets/prod-2024/web.token",
                                        "/k8s/tls/n1/k3y1.key",
                                        "/Users/Al/n1Key.pem"};

    (void)state;
    for (size_t i = 0; i < sizeof secrets / sizeof secrets[0]; i++)
        assert_non_null(strstr(secret_text_shown(secrets[i]), "not shown"));
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        assert_string_equal(secret_text_shown(names[i]), names[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_form_gives_its_token_or_a_reason),
        cmocka_unit_test(each_form_gives_its_peer_secret_or_a_reason),
        cmocka_unit_test(a_byte_order_mark_may_move_to_another_line),
        cmocka_unit_test(a_secret_is_told_from_a_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
