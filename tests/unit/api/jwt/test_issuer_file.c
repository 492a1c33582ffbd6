// SPDX-License-Identifier: Apache-2.0
// Tests of which files of --jwt-issuers are refused, and with which words. The texts have ' for ".
#include "tests/unit/api/check.h"

#include <stdlib.h>

#include "api/jwt/issuer_file.h"
#include "base/memory.h"

struct row {
    const char *text;
    const char *reason; // NULL: it is accepted
};

static void check(const char *before, const struct row *row, const char *after)
{
    char *text = memory_format("%s%s%s", before, row->text, after);
    struct problem problem = {0};
    struct issuer_file file;

    for (char *at = strchr(text, '\''); at != NULL; at = strchr(at, '\''))
        *at = '"';
    enum error error = issuer_file_parse(text, strlen(text), &file, &problem);
    if ((error == ERROR_OK) != (row->reason == NULL))
        fail_msg("%s gives \"%s\"", text, problem.detail);
    if (row->reason != NULL)
        assert_contains(problem.detail, row->reason);
    assert_null(strstr(problem.detail, "hush"));
    issuer_file_deinit(&file);
    free(text);
}

static void a_file_is_a_list(void **state)
{
    static const struct row rows[] = {
        {"[]", NULL},
        {"\xef\xbb\xbf[]\r\n", NULL},
        {" \n", "it is empty"},
        {"{'issuer': 'a'}", "must be a list of issuers"},
        {"null", "must be a list of issuers"},
        {"[7]", "entry 1 must be an object"},
        {"[\n{}\n{}]", "malformed at line 3"},
        {"[\n// comment\n]", "at line 2 of the JSON text"},
        {"[{}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}]", "more than 16"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        check("", &rows[i], "");
}

static void an_entry_says_where_its_keys_are(void **state)
{
    static const struct row rows[] = {
        {"'issuer': 'https://b.example', 'audience': 'x'", NULL},
        {"'issuer': 'https://a.example', 'audience': 'y'", NULL},
        {"'issuer': 'https://a.example', 'audience': 'x'",
         "entry 2 (https://a.example) has the issuer and audience of entry 1"},
        {"'issuer': 'https://b.example'", "needs a text in \"audience\""},
        {"'audience': 'x'", "entry 2 needs a text in \"issuer\""},
        {"'issuer': 'b', 'audience': ['x']", "needs a text in \"audience\""},
        {"'issuer': 'b', 'audience': 'x', 'key': '/k'", "unknown member \"key\""},
        {"'issuer': 'b', 'audience': 'x'", "needs \"keys\""},
        {"'issuer': 'http://b.example', 'audience': 'x'", "needs \"keys\""},
        {"'issuer': 'https://u:hush@b.example', 'audience': 'x'", "entry 2 needs \"keys\""},
        {"'issuer': 'https://b.example', 'audience': 'x', 'keys': null", "a text in \"keys\""},
        {"'issuer': 'https://b.example', 'audience': 'x', 'token_file': '/t'", "needs a URL"},
        {"'issuer': 'b', 'audience': 'x', 'keys': '/k', 'token_file': '/t'", "needs a URL"},
        {"'issuer': 'b', 'audience': 'x', 'keys': 'https://k', 'token_file': '/t'", NULL},
    };
    static const struct row places[] = {
        {"/k", NULL},
        {"http://localhost:81/k", NULL},
        {"http://127.0.0.2/k", NULL},
        {"http://[::1]:81/k", NULL},
        {"k", "needs an absolute path"},
        {"file:///k", "needs an absolute path"},
        {"http://k.example/", "only on loopback"},
        {"http://127.0.0.1.example/", "only on loopback"},
        {"http://localhost@k.example/", "only on loopback"},
        {"https://u:hush@k.example/", "without a password"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        check("[{'issuer': 'https://a.example', 'audience': 'x', 'rules': []}, {", &rows[i],
              ", 'rules': []}]");
    for (size_t i = 0; i < COUNT_OF(places); i++)
        check("[{'issuer': 'b', 'audience': 'x', 'rules': [], 'keys': '", &places[i], "'}]");
    check("", &(struct row){"[{'issuer': 'https://b', 'audience': 'x'}]", "\"rules\" of entry 1"},
          "");
}

static void a_rule_names_some_holders_and_a_user(void **state)
{
    static const struct row rows[] = {
        {"'user': 'a', 'claims': {'id': 7}", NULL},
        {"'user': 'a.*', 'claims': {'a': {'b': '*x'}}", NULL},
        {"'user': 'a', 'claims': {'a': '*', 'b': '*', 'c': {'iss': 'x'}}", NULL},
        {"'user': 'a', 'claim': {'id': 7}", "rule 1 of entry 1 (https://a) has the unknown member"},
        {"'user': 'a'", "needs \"claims\""},
        {"'user': 'a', 'claims': {}", "needs \"claims\""},
        {"'user': 'a', 'claims': {'id': 7, 'a': ''}", "the claim \"a\" in rule 1 of entry 1"},
        {"'user': 'a', 'claims': {'id': 7, 'a': {'b': {}}}", "the claim \"b\""},
        {"'user': 'a', 'claims': {'id': 7, 'a': null}", "must be true, false"},
        {"'user': 'a', 'claims': {'id': 7.5}", "must be true, false"},
        {"'user': 'a', 'claims': {'id': 123456789012345678901}", "more than 64 bits"},
        {"'user': 'a', 'claims': {'a': ['x']}", "one rule for each item"},
        {"'user': 'a', 'claims': {'a': 'x*y*'}", "more than one *"},
        {"'user': 'a', 'claims': {'iss': 'x', 'aud': 'x', 'a': true, 'b': 'false', 'c': '*'}",
         "needs a claim with fixed text"},
        {"'claims': {'id': 7}", "needs a \"user\""},
        {"'user': 'root', 'claims': {'id': 7}", "other than root"},
        {"'user': 'anonymous', 'claims': {'id': 7}", "other than root"},
        {"'user': 'Ops', 'claims': {'id': 7}", "small letters"},
        {"'user': 'a**', 'claims': {'a': 'x*'}", "small letters"},
        {"'user': '*', 'claims': {'a': 'x*'}", "needs a prefix"},
        {"'user': 'a.*', 'claims': {'a': 'x'}", "exactly one claim"},
        {"'user': 'a.*', 'claims': {'a': 'x*', 'b': {'c': '*'}}", "exactly one claim"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        check("[{'issuer': 'https://a', 'audience': 'x', 'rules': [{", &rows[i], "}]}]");
}

static void check_claims(const char *issuer, const char *const *claims, const char *reason)
{
    char *before = memory_format(
        "[{'issuer': '%s', 'audience': 'x', 'keys': '/k', 'rules': [{'user': 'a', 'claims': {",
        issuer);

    for (; *claims != NULL; claims++)
        check(before, &(struct row){*claims, reason}, "}}]}]");
    free(before);
}

static void a_rule_for_github_names_a_customer(void **state)
{
    static const char github[] = "https://token.actions.githubusercontent.com";
    static const char *const safe[] = {"'repository_id': 7",
                                       "'repository_owner_id': '7', 'ref': '*'",
                                       "'enterprise_id': '7'",
                                       "'enterprise': 'acme'",
                                       "'repository_owner': 'acme'",
                                       "'repository': 'acme/*'",
                                       "'workflow_ref': 'acme/shop/.github/workflows/a.yml@*'",
                                       "'sub': 'repo:acme/shop:*'",
                                       "'sub': 'repo:acme@100/*'",
                                       "'sub': 'repository_owner_id:100:*'",
                                       "'sub': 'environment:prod:repository_id:7'",
                                       NULL};
    static const char *const unsafe[] = {"'ref': 'refs/heads/main'",
                                         "'environment': 'prod', 'actor_id': 7",
                                         "'repository_id': '7*'",
                                         "'repository': '*/shop'",
                                         "'repository': 'acme*'",
                                         "'repository_owner': '*', 'ref': 'a'",
                                         "'job_workflow_ref': 'acme/shop/a.yml@refs/heads/main'",
                                         "'sub': 'environment:prod'",
                                         "'sub': 'ref:refs/heads/*'",
                                         "'sub': 'job_workflow_ref:acme/*'",
                                         "'sub': 'repo:acme*'",
                                         "'sub': 'repo:*:ref:refs/heads/main'",
                                         "'sub': 'environment:repo:*'",
                                         "'sub': '*:prod'",
                                         "'sub': 'repository_owner_id:100*'",
                                         NULL};

    (void)state;
    check_claims(github, safe, NULL);
    check_claims(github, unsafe, "fits other customers of this issuer too; add the claim repo");
    check_claims("https://token.actions.githubusercontent.com/acme", unsafe, NULL);
    check("[{'issuer': 'https://token.actions.githubusercontent.com', 'audience': 'x', 'rules': [",
          &(struct row){"{'user': 'ci.*', 'claims': {'repository_id': '*', 'ref': 'a'}}", NULL},
          "]}]");
}

static void a_rule_for_gitlab_or_google_names_a_customer(void **state)
{
    static const char *const safe[] = {"'email': 'ann@shop.example'", "'sub': '1234'",
                                       "'email': '*@shop.example', 'email_verified': true", NULL};
    static const char *const unsafe[] = {"'ref': 'main'",
                                         "'email': 'ann@*'",
                                         "'email': '*@gmail.com'",
                                         "'email': '*shop.example'",
                                         "'sub': '1*'",
                                         "'email': '*@shop.example', 'email_verified': false",
                                         "'azp': 'ours'",
                                         "'hd': '*.com'",
                                         "'ci_config_ref_uri': 'gitlab.com/acme/a//b.yml@main'",
                                         "'sub': 'project_path:*'",
                                         NULL};
    static const char *const gitlab[] = {"'project_id': 28",
                                         "'job_project_id': '28'",
                                         "'source_project_path': 'acme/*'",
                                         "'sub': 'project_id:28:*'",
                                         "'sub': 'project_path:acme/*'",
                                         "'groups_direct': 'acme'",
                                         NULL};
    static const char *const google[] = {"'hd': 'shop.example'", "'hd': '*.shop.example'",
                                         "'google': {'compute_engine': {'project_id': 'shop'}}",
                                         NULL};
    static const char *const issuers[] = {"https://gitlab.com", "https://accounts.google.com",
                                          "accounts.google.com"};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(issuers); i++) {
        check_claims(issuers[i], safe, NULL);
        check_claims(issuers[i], i == 0 ? gitlab : google, NULL);
        check_claims(issuers[i], unsafe, "fits other customers");
    }
}

static void two_holders_never_get_one_user_from_stars(void **state)
{
    static const struct row users[] = {
        {"shop-*", NULL},
        {"shop.*", NULL},
        {"shop-eu-*", "same user"},
        {"sh*", "same user"},
        {"shop-*-admin", "\"shop-*\" and \"shop-*-admin\""},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(users); i++)
        check(
            "[{'issuer': 'https://a', 'audience': 'x', 'rules': [{'user': 'shop-*', 'claims': "
            "{'a': 'x*'}}]}, {'issuer': 'https://b', 'audience': 'x', 'rules': [{'user': '",
            &users[i], "', 'claims': {'a': 'y*'}}]}]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_a_list),
        cmocka_unit_test(a_rule_for_github_names_a_customer),
        cmocka_unit_test(a_rule_for_gitlab_or_google_names_a_customer),
        cmocka_unit_test(two_holders_never_get_one_user_from_stars),
        cmocka_unit_test(an_entry_says_where_its_keys_are),
        cmocka_unit_test(a_rule_names_some_holders_and_a_user),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
