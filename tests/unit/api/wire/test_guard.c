// SPDX-License-Identifier: Apache-2.0
// Tests of the guard against requests that a proxy could parse differently, and requests that a web
// page could make a browser send.
#include "tests/unit/api/check.h"

#include "api/wire/guard.h"

static const char *const hosts[] = {"curlew.internal", NULL};
static const char *const origins[] = {"https://console.example", NULL};
static const struct guard_rules usual = {.any_host = false,
                                         .allowed_hosts = hosts,
                                         .allowed_origins = origins,
                                         .header_bytes = 1000,
                                         .header_memory = 4000};

struct field {
    const char *name;
    const char *value;
};

static struct headers collect(const struct field *fields)
{
    struct headers headers = {0};

    for (; fields->name != NULL; fields++)
        headers_add(&headers, fields->name, strlen(fields->name), fields->value,
                    strlen(fields->value));
    return headers;
}

static enum error framing(const struct field *fields, const char *version)
{
    struct headers headers = collect(fields);
    struct problem problem = {0};

    return guard_framing(&usual, &headers, version, &problem);
}

#define FRAMING(...) framing((const struct field[]){__VA_ARGS__, {NULL, NULL}}, "HTTP/1.1")

static void framing_accepts_unambiguous_requests(void **state)
{
    (void)state;
    assert_int_equal(FRAMING({"Host", "h"}), ERROR_OK);
    assert_int_equal(FRAMING({"host", "h"}, {"content-length", "5"}), ERROR_OK);
    assert_int_equal(FRAMING({"Host", "h"}, {"Transfer-Encoding", "Chunked"}), ERROR_OK);
    assert_int_equal(framing((const struct field[]){{NULL, NULL}}, "HTTP/1.0"), ERROR_OK);
}

static void framing_refuses_ambiguous_requests(void **state)
{
    (void)state;
    assert_int_equal(FRAMING({"Accept", "x"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"HOST", "h"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"Content-Length", "5"}, {"Content-Length", "5"}),
                     ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"Content-Length", "5, 5"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"Content-Length", "+5"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"Content-Length", ""}), ERROR_BAD_REQUEST);
    assert_int_equal(
        FRAMING({"Host", "h"}, {"Content-Length", "5"}, {"Transfer-Encoding", "chunked"}),
        ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"Transfer-Encoding", "gzip, chunked"}),
                     ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"Transfer-Encoding", "xchunked"}), ERROR_BAD_REQUEST);
    assert_int_equal(
        FRAMING({"Host", "h"}, {"Transfer-Encoding", "chunked"}, {"Transfer-Encoding", "chunked"}),
        ERROR_BAD_REQUEST);
}

static void framing_refuses_malformed_headers(void **state)
{
    (void)state;
    assert_int_equal(FRAMING({"Host", "h"}, {"Transfer-Encoding ", "chunked"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"", "x"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"X(y)", "x"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"X", "a\x01"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"X", "a\rb"}), ERROR_BAD_REQUEST);
    assert_int_equal(FRAMING({"Host", "h"}, {"X", "a\tb"}), ERROR_OK);
}

static void framing_limits_the_head(void **state)
{
    static char large[1001];

    (void)state;
    memset(large, 'x', sizeof large - 1);
    assert_int_equal(FRAMING({"Host", "h"}, {"X", large}), ERROR_HEADERS_TOO_LARGE);
}

static enum error ask(const struct guard_rules *rules, const struct field *fields,
                      const char *authority, bool mutation)
{
    struct headers headers = collect(fields);
    struct problem problem = {0};
    struct target target = {.authority = authority};

    if (authority != NULL)
        target.authority_length = strlen(authority);
    return guard_request(rules, &headers, &target, mutation, &problem);
}

static enum error ask_host(const struct guard_rules *rules, const char *host)
{
    return ask(rules, (const struct field[]){{"Host", host}, {NULL, NULL}}, NULL, false);
}

static void open_node_accepts_only_safe_hosts(void **state)
{
    static const char *const good[] = {"127.0.0.1",   "127.0.0.1:2181",      "[::1]:2181",
                                       "[::1]",       "10.1.2.3:80",         "localhost",
                                       "LOCALHOST:1", "curlew.internal:2181"};
    static const char *const evil[] = {"evil.example",     "localhost.evil.example",
                                       "127.0.0.1.nip.io", "evil.example:2181",
                                       "2130706433",       "curlew.internal."};
    struct guard_rules closed = usual;

    (void)state;
    closed.any_host = true;
    for (size_t i = 0; i < COUNT_OF(good); i++)
        assert_int_equal(ask_host(&usual, good[i]) + ask_host(&closed, good[i]), ERROR_OK);
    for (size_t i = 0; i < COUNT_OF(evil); i++) {
        assert_int_equal(ask_host(&usual, evil[i]), ERROR_MISDIRECTED);
        assert_int_equal(ask_host(&closed, evil[i]), ERROR_OK);
    }
}

static void malformed_host_is_refused(void **state)
{
    static const char *const hosts_[] = {"", ":80", "[::1", "[::1]x", "h:80a", "[]:80", "a:b:c"};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(hosts_); i++)
        assert_int_equal(ask_host(&usual, hosts_[i]), ERROR_BAD_REQUEST);
}

static void absolute_target_overrides_the_host_header(void **state)
{
    static const struct field fields[] = {{"Host", "localhost"}, {NULL, NULL}};

    (void)state;
    assert_int_equal(ask(&usual, fields, "evil.example", false), ERROR_MISDIRECTED);
    assert_int_equal(ask(&usual, fields, "127.0.0.1:2181", false), ERROR_OK);
}

static enum error ask_origin(const char *origin, bool mutation)
{
    return ask(&usual,
               (const struct field[]){{"Host", "localhost:2181"}, {"Origin", origin}, {NULL, NULL}},
               NULL, mutation);
}

static void page_of_another_origin_cannot_write(void **state)
{
    (void)state;
    assert_int_equal(ask_origin("http://localhost:2181", true), ERROR_OK);
    assert_int_equal(ask_origin("https://console.example", true), ERROR_OK);
    assert_int_equal(ask_origin("http://localhost:3000", true), ERROR_CROSS_ORIGIN);
    assert_int_equal(ask_origin("http://localhost:21811", true), ERROR_CROSS_ORIGIN);
    assert_int_equal(ask_origin("http://evil.example", true), ERROR_CROSS_ORIGIN);
    assert_int_equal(ask_origin("https://console.example.evil", true), ERROR_CROSS_ORIGIN);
    assert_int_equal(ask_origin("null", true), ERROR_CROSS_ORIGIN);
    assert_int_equal(ask_origin("", true), ERROR_CROSS_ORIGIN);
    assert_int_equal(ask_origin("http://evil.example", false), ERROR_OK);
}

static void if_match_must_not_repeat_but_accept_may(void **state)
{
    static const struct field twice[] = {
        {"Host", "localhost"}, {"If-Match", "\"1\""}, {"if-match", "\"2\""}, {NULL, NULL}};
    static const struct field accepts[] = {
        {"Host", "localhost"}, {"Accept", "a/b"}, {"Accept", "c/d"}, {NULL, NULL}};

    (void)state;
    assert_int_equal(ask(&usual, twice, NULL, true), ERROR_BAD_HEADER);
    assert_int_equal(ask(&usual, accepts, NULL, true), ERROR_OK);
}

static void encoded_bodies_are_refused(void **state)
{
    static const struct field gzip[] = {
        {"Host", "localhost"}, {"Content-Encoding", "gzip"}, {NULL, NULL}};
    static const struct field plain[] = {
        {"Host", "localhost"}, {"Content-Encoding", "identity"}, {NULL, NULL}};

    (void)state;
    assert_int_equal(ask(&usual, gzip, NULL, true), ERROR_UNSUPPORTED_ENCODING);
    assert_int_equal(ask(&usual, plain, NULL, true), ERROR_OK);
}

static void credential_is_allowed_once_and_not_echoed_in_the_error(void **state)
{
    static const char text[] = "0x1.00112233445566778899aabbccddeeff";
    struct headers headers = {0};
    struct credential credential = {.id = 7};
    struct problem problem = {0};

    (void)state;
    assert_int_equal(guard_credential(&headers, &credential, &problem), ERROR_OK);
    assert_int_equal(credential.id, 0);
    headers_add(&headers, "curlew-session", 14, text, strlen(text));
    assert_int_equal(guard_credential(&headers, &credential, &problem), ERROR_OK);
    assert_int_equal(credential.id, 1);
    headers_add(&headers, "Curlew-Session", 14, text, strlen(text));
    assert_int_equal(guard_credential(&headers, &credential, &problem), ERROR_BAD_HEADER);
    assert_int_equal(credential.id, 0);
    assert_null(strstr(problem.detail, "0011"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(framing_accepts_unambiguous_requests),
        cmocka_unit_test(framing_refuses_ambiguous_requests),
        cmocka_unit_test(framing_refuses_malformed_headers),
        cmocka_unit_test(framing_limits_the_head),
        cmocka_unit_test(open_node_accepts_only_safe_hosts),
        cmocka_unit_test(malformed_host_is_refused),
        cmocka_unit_test(absolute_target_overrides_the_host_header),
        cmocka_unit_test(page_of_another_origin_cannot_write),
        cmocka_unit_test(if_match_must_not_repeat_but_accept_may),
        cmocka_unit_test(encoded_bodies_are_refused),
        cmocka_unit_test(credential_is_allowed_once_and_not_echoed_in_the_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
